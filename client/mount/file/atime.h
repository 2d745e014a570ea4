/* Access times of what programs read through this mount.
 *
 * As with relatime, an access time is updated only if it is not later than the
 * file's last change, or is a day old. The updates are sent after a second, for
 * many inodes in one command. If a file has changed meanwhile its access time
 * stays, so that it looks unread. This mount shows the new time at once, from
 * the inode table.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_ATIME_H
#define RAFTFS_CLIENT_MOUNT_FILE_ATIME_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/mount/cache/cache.h"
#include "client/mount/cache/inodes.h"
#include "client/mount/file/files.h"

/* The most inodes whose access times wait to be sent. At this limit, reads of
 * other inodes set no access time. */
#define ATIME_WAITING_MAX (1u << 20)

enum atime_rule {
	ATIME_RELATIVE = 0, /* relatime */
	ATIME_FILES,	    /* nodiratime: as relatime, but only for files */
	/* strictatime: update at the first read after each open. */
	ATIME_ALWAYS,
	ATIME_FILES_ALWAYS, /* strictatime,nodiratime */
	ATIME_NEVER,	    /* noatime */
};

struct atime_inode {
	uint64_t ino;
	uint64_t version;
	/* The time of the read, which becomes the access time. */
	int64_t read_ns;
};

struct atime {
	struct raftfs *fs;
	/* The memory that the node shares with the mount. The time of a read is
	 * taken from there. */
	struct nodepages *node;
	struct inodes *inodes;
	/* Returns true if the file has delegated changes, so that the cluster
	 * would ignore its access time. May be NULL. */
	bool (*has_changed)(void *ctx, uint64_t ino);
	void *ctx;
	_Atomic enum atime_rule rule; /* a remount changes it */
	/* Protects the next three fields. Take it after the lock of an inode's
	 * entry. */
	pthread_mutex_t lock;
	/* The unsent access times. An entry stays even if the kernel forgets
	 * the inode. */
	struct atime_inode *waiting;
	uint32_t count;
	uint32_t room;
	/* When the cluster last refused an update of access times, or did not
	 * answer one. */
	_Atomic int64_t refused_raw_ns;
	struct flush_queue *flushes;
	struct flush_item flush;
};

void atime_init(struct atime *atime, struct cache *cache, struct files *files);

/* Records that a program has read the inode. Any thread may call this. */
void atime_note(struct atime *atime, const struct raftfs_attr *attr);

/* Puts the time of the mount's latest read into *attr, unless *attr has a later
 * access time. */
void atime_show(struct atime *atime, struct raftfs_attr *attr);

/* Sends the remaining access times, and stops. */
void atime_stop(struct atime *atime);

/* Drops the file's unsent access time. Call it when the mount changes the file
 * under a directory delegation, which makes the earlier read irrelevant. The
 * callback atime.has_changed cannot replace this call, because it reports a
 * change only until the delegation ends. */
void atime_cancel(struct atime *atime, uint64_t ino);

#endif
