/* The tickets of a user who is not root. A ticket proves that the user has
 * reached an inode by a path, and libraftfs must send it with a request that
 * names the inode by number (storaged/auth/ticketing.h). Tickets come with
 * attributes and directory entries.
 *
 * Root on a node gets no tickets, and this module then costs nothing. The
 * TICKETS_KEPT most recently used files are remembered, and as many
 * directories. For a forgotten inode the node answers STALE, and it has to be
 * looked up again. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_LIB_TICKETS_H
#define RAFTFS_CLIENT_LIB_TICKETS_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "common/table.h"
#include "proto/files.pb-c.h"

#define TICKETS_KEPT 262144u

/* A copy of the tickets, in memory that outlives the process, so its layout is
 * fixed. In both arrays, the first index is 0 for files and 1 for directories.
 */
struct tickets_copy {
	_Atomic uint64_t counts[2];
	struct tickets_record {
		/* 0 while this record is being replaced */
		_Atomic uint64_t ino;
		uint64_t ticket;
		uint64_t writer;
	} records[2][TICKETS_KEPT];
};

struct tickets {
	pthread_mutex_t lock;
	/* The tickets, keyed by inode number, with the most recently used last.
	 * Directories have their own table, so that files do not evict them: a
	 * tree walk needs a directory again after all files below it. */
	struct table files;
	struct table dirs;
	/* The inode of a directory whose ticket is never forgotten; 0 if none.
	 */
	uint64_t pinned;
	_Atomic size_t known;	   /* 0 if no ticket was ever seen */
	struct tickets_copy *copy; /* NULL if no copy is kept */
};

void tickets_init(struct tickets *tickets);
void tickets_fini(struct tickets *tickets);

/* Loads the tickets that an earlier process has saved in *copy. `tickets` must
 * be empty. From now on, *copy is kept up to date. */
void tickets_attach(struct tickets *tickets, struct tickets_copy *copy);

/* Remembers the tickets (proofs of access to inodes) that a reply contains. If
 * memory runs out, they are not remembered. */
void tickets_learn(struct tickets *tickets,
		   const DistributedFs__FileReply *reply);

/* Keeps the ticket of this directory for ever. `ticket` is 0 if none is known
 * yet. */
void tickets_pin(struct tickets *tickets, uint64_t dir, uint64_t ticket);

/* Returns the inode's ticket, or 0 if there is none. */
uint64_t tickets_get(struct tickets *tickets, uint64_t ino);

/* Adds to the request the tickets of the inodes that it names. */
void tickets_show(struct tickets *tickets, DistributedFs__FileRequest *request);

#endif
