/* Takes the program locks of the executable files that this mount's programs
 * run or write, and answers other hosts that want these files (rule F54,
 * STORAGE.md). core/program_lock.h decides. Thread-safe.
 *
 * All functions accept PROGRAM_UNUSED, and then do nothing.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_PROGRAMS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_PROGRAMS_H

#include "client/mount/base/recall_listener.h"
#include "client/mount/core/program_lock.h"
#include "common/table.h"

struct programs {
	struct raftfs *fs;
	struct recall_listener *listener;
	struct worker_thread thread;
	/* Protects the fields below. It is not held during calls to the node.
	 */
	pthread_mutex_t lock;
	pthread_cond_t put_down; /* signalled when a file is busy no more */
	struct table files;	 /* by inode number */
	/* The number of files on which the cluster may have a lock. */
	_Atomic size_t held_count;
	struct program_pace pace;
	int64_t turn_raw_ns; /* the thread's next turn; INT64_MAX if none */
};

void programs_init(struct programs *programs, struct raftfs *fs,
		   struct recall_listener *listener);
void programs_stop(struct programs *programs);

/* Begins a use for the caller in `fs`, and may wait for the cluster and for
 * other hosts for some seconds. is_unsent says that the cluster may lack the
 * file. Returns false, and begins no use, if another host's use is in the way.
 */
RFS_MUST_USE bool programs_begin(struct programs *programs,
				 const struct raftfs *fs, uint64_t ino,
				 enum program_use use, bool is_unsent);

/* Begins a use without waiting. */
void programs_add(struct programs *programs, uint64_t ino,
		  enum program_use use);

void programs_end(struct programs *programs, uint64_t ino,
		  enum program_use use);

/* Begins the uses of the descriptions that the mount's previous process has
 * left open. */
void programs_resume(struct programs *programs);

#endif
