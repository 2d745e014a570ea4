/* Access times of what programs read through this mount.
 *
 * As with relatime, a time is set only if it is not after the last change, or a
 * day old. The cluster is told after a second, many inodes in one step. If a
 * file has changed meanwhile its access time stays, so that it looks unread.
 * This mount shows the new time at once, from the inode table.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_ATIME_H
#define RAFTFS_CLIENT_MOUNT_FILE_ATIME_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/mount/cache/cache.h"
#include "client/mount/cache/inodes.h"
#include "client/mount/file/files.h"

/* While so many inodes wait for the cluster, reads of others set no time. */
#define ATIME_WAITING_MAX (1u << 20)

enum atime_rule {
	ATIME_RELATIVE = 0, /* relatime */
	ATIME_FILES,	    /* the same, but not of directories: nodiratime */
	ATIME_ALWAYS,	    /* strictatime: at the first read after each open */
	ATIME_FILES_ALWAYS, /* strictatime,nodiratime */
	ATIME_NEVER,	    /* noatime */
};

struct atime_inode {
	uint64_t ino;
	uint64_t version;
	int64_t read_ns; /* file time */
};

struct atime {
	struct raftfs *fs;
	struct nodepages *node; /* for the time */
	struct inodes *inodes;
	/* True: the cluster would ignore a time of this file. May be NULL. */
	bool (*has_changed)(void *ctx, uint64_t ino);
	void *ctx;
	_Atomic enum atime_rule rule; /* a remount changes it */
	pthread_mutex_t lock; /* the next three; taken after an entry's lock */
	struct atime_inode *waiting; /* these outlive a FORGET */
	uint32_t count;
	uint32_t room;
	/* When the cluster last refused, or did not answer. */
	_Atomic int64_t refused_raw_ns;
	struct flush_queue *flushes;
	struct flush_item flush;
};

void atime_init(struct atime *atime, struct cache *cache, struct files *files);

/* A program has read this. Any thread. */
void atime_note(struct atime *atime, const struct raftfs_attr *attr);

/* Put the time of such a read into *attr, unless that has a later one. */
void atime_show(struct atime *atime, struct raftfs_attr *attr);

/* Tell the rest, and stop. */
void atime_stop(struct atime *atime);

/* A delegated change has outdated the file's read. has_changed would forget
 * that when the delegation ends. */
void atime_cancel(struct atime *atime, uint64_t ino);

#endif
