/* Access times of what programs read through this mount.
 *
 * As with relatime, a time is set only if it is not after the last change, or a
 * day old. The cluster is told after a second, many inodes in one step. If a
 * file has changed meanwhile its access time stays, so that it looks unread.
 */
#ifndef RAFTFS_CLIENT_MOUNT_ACCESSED_H
#define RAFTFS_CLIENT_MOUNT_ACCESSED_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "client/mount/writeback.h"

/* Inodes that wait; a place that is taken is for the latest. */
#define ACCESSED_PLACES 4096u

enum accessed_rule {
	ACCESSED_RELATIVE = 0, /* relatime */
	ACCESSED_FILES,	 /* the same, but not of directories: nodiratime */
	ACCESSED_ALWAYS, /* strictatime: at the first read after each open */
	ACCESSED_FILES_ALWAYS, /* strictatime,nodiratime */
	ACCESSED_NEVER,	       /* noatime */
};

struct accessed_inode {
	uint64_t ino; /* 0: a free place */
	uint64_t version;
};

struct accessed {
	struct raftfs *fs;
	_Atomic enum accessed_rule rule; /* a remount changes it */
	pthread_mutex_t lock;		 /* the next three */
	struct accessed_inode places[ACCESSED_PLACES];
	uint32_t count;
	int64_t since_raw_ns;	/* when the first of them was read */
	int64_t refused_raw_ns; /* the cluster cannot do it, or does not answer
				 */
	struct writeback writer;
};

void accessed_init(struct accessed *accessed, struct raftfs *fs);

/* A program has read this. Any thread. */
void accessed_note(struct accessed *accessed, const struct raftfs_attr *attr);

/* Tell the rest, and stop. */
void accessed_stop(struct accessed *accessed);

#endif
