/* Serves flock(2) and fcntl(2) locks on the mount. The locks are valid in the
 * whole cluster.
 *
 * The lock requests of a file are served in order, by one thread at a time
 * (core/lockfile.h). A FUSE worker serves a request itself only if that needs
 * no waiting. Otherwise the file gets its own thread until its last request has
 * ended. So programs that wait for a lock occupy no worker. That leaves workers
 * free for the WRITE requests that flush mapped pages when a lock is released.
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
#include "client/mount/lock/flock_probe.h"
#include "client/mount/lock/lock_takers.h"
#include "common/table.h"

/* write() commits all data that was written to the file, also through mappings.
 * It waits for WRITE requests, so no FUSE worker may call it. */
struct locks_writer {
	void (*write)(void *ctx, uint64_t ino,
		      const struct lock_takers *takers);
	/* Returns true if write() must be called before any lock is released,
	 * because the mount has unsent changes (F51). Called without
	 * locks.lock. */
	bool (*has_unsent)(void *ctx);
	void *ctx;
};

/* Callbacks that track the processes that have exclusive locks, so that their
 * writes can be refused once a lock is lost (core/holders.h). They are called
 * under locks.lock. */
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
	 * FUSE requests. `newcomer` is its process if another host may have had
	 * the lock since that process last had it; otherwise 0. */
	void (*reply_granted)(fuse_req_t req, uint64_t ino, pid_t newcomer);

	/* Protects the fields below. It is not held during calls to the
	 * node. */
	pthread_mutex_t lock;
	struct table entries; /* the lock state of each file, by inode number */
	_Atomic size_t count; /* the number of files in `entries` */
	/* Signalled when `entries` gets its first file, when a new session
	 * begins, and by locks_stop(). */
	pthread_cond_t changed;
	/* Signalled when a file is closed, when the cluster asks for a file's
	 * lock delegation back, or when a file's thread ends. */
	pthread_cond_t served;
	unsigned int threads; /* the number of threads that serve a file */
	bool started;
	bool stopping;
	pthread_t sweeper;
	/* Raw time at which the thread `sweeper` next examines `entries`. */
	int64_t sweep_raw_ns;
	struct recall_listener *listener;
};

void locks_init(struct locks *locks, struct raftfs *fs,
		struct recall_listener *listener);

/* Ends the threads; requests that still wait are interrupted. */
void locks_stop(struct locks *locks);

/* Freezes the locks before the mount is handed over to a new program. If it
 * returns true, no lock changes until locks_thaw(). The copy of the locks in
 * shared memory is then complete, and the only unanswered requests are those
 * that wait for a lock. */
RFS_MUST_USE bool locks_freeze(struct locks *locks);
void locks_thaw(struct locks *locks);

/* Loads the locks that the mount's previous process has left in shared memory.
 * Call it before the first request. Locks of another session than the one in
 * use are lost. Returns the number of files on which programs have locks. */
unsigned int locks_resume(struct locks *locks, bool has_crashed);

/* locks_reclaim_file() asks the cluster to give a file's locks to a new
 * session, before that session is used. After RFS_ERR_OK, *outcome has the
 * result. The mount's own table changes only in locks_settle(). */
enum locks_outcome {
	LOCKS_NONE, /* the previous session had no lock on the file */
	LOCKS_KEPT,
	LOCKS_LOST,
	/* The file had no name, and has ended with the session. No other client
	 * has its locks, so their holders may go on with other files. */
	LOCKS_GONE,
	/* No program had a lock on the file. But mapped pages that were changed
	 * under an earlier lock were still unsent, and are lost. */
	LOCKS_PAGES_LOST,
};
RFS_MUST_USE enum rfs_err
locks_reclaim_file(struct locks *locks, struct raftfs *fs,
		   const struct session_change *change, uint64_t ino,
		   enum locks_outcome *outcome);

/* Applies the outcome of locks_reclaim_file() to the file, once it is certain
 * that the new session will be used. */
void locks_settle(struct locks *locks, uint64_t session, uint64_t ino,
		  enum locks_outcome outcome);

/* Call when the mount has stopped after a loss of changes. Programs that wait
 * for a lock then get EIO soon. */
void locks_fail_waits(struct locks *locks);

/* Returns the session of the locks that this mount's programs have on the file;
 * 0 if they have none. */
uint64_t locks_session(struct locks *locks, uint64_t ino);

/* Checks that the file's locks are still valid. Returns IO if a lock is lost,
 * or another error if the cluster does not answer. After any error, the file's
 * data must not be used. */
RFS_MUST_USE enum rfs_err locks_confirm(struct locks *locks, struct raftfs *fs,
					uint64_t ino);

/* Returns true if the mount knows that a lock of this file is lost. It never
 * waits. */
bool locks_have_ended(struct locks *locks, uint64_t ino);

/* Call when a program closes a descriptor. That releases the process's
 * byte-range locks, as POSIX says. With is_last, the open file description
 * ends, and its locks by flock(2) and F_OFD_SETLK are released too. */
void locks_close(struct locks *locks, uint64_t ino,
		 const struct fuse_file_info *fi, bool is_last);

/* Sets *inos to the files that have locks or requests, and returns their count.
 * The caller frees *inos. */
size_t locks_list(struct locks *locks, uint64_t **inos);

/* Fills note->claims with the locks of the file note->ino and their processes.
 * Returns false if the file's locks are changing just now. */
RFS_MUST_USE bool locks_claims(struct locks *locks, struct file_note *note);

/* Call before a description of the file's lock holders (a note) is sent to the
 * cluster; `sum` is its checksum. Returns false if the file's previous note had
 * the same checksum. */
bool locks_note_is_new(struct locks *locks, uint64_t ino, uint32_t sum);

/* Serves a FUSE lock request, which is answered now or later. Only the fields
 * op, lock and blocks of *asked are used. `handle` is that of the open file. */
void locks_ask(struct locks *locks, fuse_req_t req, uint64_t ino,
	       uint64_t handle, const struct lockfile_request *asked);

/* --- locks that come without a request: dir_flocks.h and regions.h --- */

struct locks_taker {
	uint64_t ino;
	/* The description whose last close releases the lock; 0 if none does.
	 */
	uint64_t handle;
	uid_t uid;
	struct lock lock;
	bool waits; /* while another has the lock */
	/* Gets the result, on another thread and without a mutex. It is not
	 * called after locks_stop(). */
	void (*answer)(void *ctx, enum rfs_err err);
	void *ctx;
};

/* Begins to take a lock. The result is valid until taker->answer() returns.
 * locks_cancel() makes the wait end with LOCKED, unless the lock comes first.
 */
struct locks_wait;
struct locks_wait *locks_take(struct locks *locks,
			      const struct locks_taker *taker);
void locks_cancel(struct locks_wait *wait);

/* These two concern the lock that lock->owner has. The first begins to release
 * it, and the second returns its mode. Neither waits. */
void locks_release(struct locks *locks, uint64_t ino, const struct lock *lock);
enum flock_mode locks_mode_of(struct locks *locks, uint64_t ino,
			      const struct lock *lock);

#endif
