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

#include "proto/files.pb-c.h"

#define TICKETS_KEPT 262144u

struct ticket {
	uint64_t ino; /* 0: a free slot */
	uint64_t ticket;
	uint64_t writer; /* 0: none */
};

/* A hash table with open addressing. */
struct tickets_table {
	struct ticket *slots;
	size_t capacity; /* a power of two, or 0 */
	size_t count;
};

struct tickets_set {
	struct tickets_table recent;
	struct tickets_table older; /* what was used goes to `recent` */
};

struct tickets {
	pthread_mutex_t lock;
	/* Apart, because a walk returns to a directory after all files below.
	 */
	struct tickets_set files;
	struct tickets_set dirs;
	_Atomic size_t known; /* 0: never saw one */
};

void tickets_init(struct tickets *tickets);
void tickets_fini(struct tickets *tickets);

/* Take the tickets out of an answer. Without memory they are forgotten. */
void tickets_learn(struct tickets *tickets,
		   const DistributedFs__FileReply *reply);

/* Put those of the inodes that the request names into it. */
void tickets_show(struct tickets *tickets, DistributedFs__FileRequest *request);

#endif
