/* flock(2) and fcntl(2) locks of the mount, valid in the whole cluster.
 *
 * The requests of a file are served in order, by one thread at a time;
 * core/lockfile.h says how. A FUSE worker serves a request itself only if that
 * needs no waiting. Otherwise the file gets a thread until its last request has
 * ended. So programs that wait occupy no worker, and a worker is left for the
 * WRITE requests of a mapping when a lock is given up.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_LOCKS_H

#ifndef FUSE_USE_VERSION
#define FUSE_USE_VERSION 312
#endif

#include <fuse3/fuse_lowlevel.h>
#include <pthread.h>
#include <stdbool.h>

#include "client/lib/session.h"
#include "client/mount/core/lockfile.h"
#include "client/mount/base/recall_listener.h"
#include "client/mount/lock/file_note.h"
#include "common/table.h"

/* Brings all that was written to the file, also through mappings, into the
 * cluster. It waits for WRITE requests, so no FUSE worker may call it. */
struct locks_writer {
	void (*write)(void *ctx, uint64_t ino);
	/* Must it be called before any release (F51)? Without the mutex. */
	bool (*has_unsent)(void *ctx);
	void *ctx;
};

/* Follows the owners of exclusive locks, as in core/holders.h. They are called
 * under the mutex. */
struct locks_holders {
	struct holder *(*add)(void *ctx, const struct lock *lock,
			      uint64_t handle, uint64_t session);
	void (*release)(void *ctx, struct holder *holder);
	void (*lose)(void *ctx, struct holder *holder);
	void *ctx;
};

struct locks {
	struct raftfs *fs;
	/* These four are set before the first request. */
	struct inodes *inodes;
	struct locks_holders holders;
	struct locks_writer writer;
	/* Answers a request that has got its lock. It must not wait for other
	 * FUSE requests. */
	void (*reply_granted)(fuse_req_t req, uint64_t ino);

	pthread_mutex_t lock;	/* the rest; not held in calls */
	struct table entries;	/* by inode number */
	_Atomic size_t count;	/* files with an entry */
	pthread_cond_t changed; /* the first entry, a new session, the end */
	pthread_cond_t served;	/* a close, a recall, the end of a thread */
	unsigned int threads;	/* of files */
	bool started;
	bool stopping;
	pthread_t sweeper;
	int64_t sweep_raw_ns; /* when it looks at the entries next */
	struct recall_listener *listener;
};

void locks_init(struct locks *locks, struct raftfs *fs,
		struct recall_listener *listener);

/* Ends the threads; requests that still wait are interrupted. */
void locks_stop(struct locks *locks);

/* For a hand-over. True: no lock changes until locks_thaw(), only requests that
 * wait are unanswered, and the shared state is complete. */
RFS_MUST_USE bool locks_freeze(struct locks *locks);
void locks_thaw(struct locks *locks);

/* Takes the locks over from the shared state, before the first request. Those
 * of another session than the one in use are lost. Returns for how many files
 * programs have locks. */
unsigned int locks_resume(struct locks *locks, bool has_crashed);

/* Before a new session is used: asks the cluster for the locks of a file. With
 * OK, *outcome says whether it has got them. It changes nothing here. */
enum locks_outcome {
	LOCKS_NONE, /* the previous session had none */
	LOCKS_KEPT,
	LOCKS_LOST,
	LOCKS_PAGES_LOST, /* only mapped changes relied on a former lock */
};
RFS_MUST_USE enum rfs_err
locks_reclaim_file(struct locks *locks, struct raftfs *fs,
		   const struct session_change *change, uint64_t ino,
		   enum locks_outcome *outcome);

/* The new session will be used: the file follows that outcome. */
void locks_settle(struct locks *locks, uint64_t session, uint64_t ino,
		  enum locks_outcome outcome);

/* The mount has stopped. Programs that wait for a lock get EIO soon. */
void locks_fail_waits(struct locks *locks);

/* The session of the locks that programs here have on this file; 0: none. */
uint64_t locks_session(struct locks *locks, uint64_t ino);

/* After an error, the file's data must not be used. IO: a lock of it is lost.
 * Others: the cluster does not answer. */
RFS_MUST_USE enum rfs_err locks_confirm(struct locks *locks, struct raftfs *fs,
					uint64_t ino);

/* Is a lock of this file lost, as far as the mount knows? It never waits. */
bool locks_have_ended(struct locks *locks, uint64_t ino);

/* A program closes its descriptor: its ranges are free, as POSIX says. With
 * is_last: the open file ends, and its locks by flock(2) and F_OFD_SETLK. */
void locks_close(struct locks *locks, uint64_t ino,
		 const struct fuse_file_info *fi, bool is_last);

/* The files with locks or requests. The caller frees *inos. */
size_t locks_list(struct locks *locks, uint64_t **inos);

/* Fills in the claims of note->ino. False: they are changing just now. */
RFS_MUST_USE bool locks_claims(struct locks *locks, struct file_note *note);

/* A note with this checksum is about to be sent. False: it was the last one. */
bool locks_note_is_new(struct locks *locks, uint64_t ino, uint32_t sum);

/* A FUSE request, which is answered now or later. Of `asked`, op, lock and
 * blocks count. handle: of the open file. */
void locks_ask(struct locks *locks, fuse_req_t req, uint64_t ino,
	       uint64_t handle, const struct lockfile_request *asked);

#endif
