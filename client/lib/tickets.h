/* The tickets of a user who is not root: what libraftfs must send with a
 * request that names an inode by number (storaged/auth/ticketing.h). They come
 * with attributes and directory entries.
 *
 * Root on a node gets none, and then nothing here costs anything. Of more than
 * TICKETS_KEPT files, or directories, those used last are remembered; the node
 * answers STALE for a forgotten one, which has to be looked up again. Safe from
 * any thread.
 */
#ifndef RAFTFS_CLIENT_LIB_TICKETS_H
#define RAFTFS_CLIENT_LIB_TICKETS_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "common/table.h"
#include "proto/files.pb-c.h"

#define TICKETS_KEPT 262144u

/* The tickets in memory that outlives the process, so the layout is fixed. The
 * first index is 0 for files, and 1 for directories. */
struct tickets_copy {
	_Atomic uint64_t counts[2];
	struct tickets_record {
		_Atomic uint64_t ino; /* 0 while it is being replaced */
		uint64_t ticket;
		uint64_t writer;
	} records[2][TICKETS_KEPT];
};

struct tickets {
	pthread_mutex_t lock;
	/* By inode number, the last used last. Apart, because a walk returns to
	 * a directory after all files below. */
	struct table files;
	struct table dirs;
	uint64_t pinned;      /* a directory that is never forgotten; 0: none */
	_Atomic size_t known; /* 0: never saw one */
	struct tickets_copy *copy; /* NULL: none */
};

void tickets_init(struct tickets *tickets);
void tickets_fini(struct tickets *tickets);

/* Loads the copy into empty tables, and keeps it current from now on. */
void tickets_attach(struct tickets *tickets, struct tickets_copy *copy);

/* Take the tickets out of an answer. Without memory they are forgotten. */
void tickets_learn(struct tickets *tickets,
		   const DistributedFs__FileReply *reply);

/* Never forget the ticket of this directory. ticket: 0 if none is known yet. */
void tickets_pin(struct tickets *tickets, uint64_t dir, uint64_t ticket);

/* 0: there is none. */
uint64_t tickets_get(struct tickets *tickets, uint64_t ino);

/* Put those of the inodes that the request names into it. */
void tickets_show(struct tickets *tickets, DistributedFs__FileRequest *request);

#endif
