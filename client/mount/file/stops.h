/* Makes calls on a file fail after cached writes or a lock were lost (rules F11
 * and F37). This module drives core/losses.h and core/holders.h for the threads
 * of a mount. The state of each description is in its record (base/opens.h).
 *
 * Thread-safe. Only stops_fence() may wait for the cluster. Without a loss or
 * an exclusive lock, no call takes the mutex.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_STOPS_H
#define RAFTFS_CLIENT_MOUNT_FILE_STOPS_H

#include <sys/types.h>

#include "client/mount/base/mountstate.h"
#include "client/mount/base/worker_thread.h"

struct stops_effects {
	/* Makes the kernel ask for the attributes before the next read. This
	 * function must not block. */
	void (*drop_attributes)(void *ctx, uint64_t ino);
	/* Makes the kernel drop the inode's pages. Called on this module's
	 * thread, without a mutex. */
	void (*drop_pages)(void *ctx, uint64_t ino);
	/* Called when stops_list() may have files to report. It runs on this
	 * module's thread, without a mutex. */
	void (*report)(void *ctx);
	void *ctx;
};

struct stops_inos {
	uint64_t *inos;
	size_t count, room;
	bool is_incomplete;
};

struct stops {
	struct stops_effects effects;
	_Atomic bool is_started;
	struct worker_thread sweeper;
	/* The value of losses.count when the kernel was last told to drop the
	 * cached pages of files with lost data. Only the thread `sweeper` uses
	 * this field and the next. */
	uint64_t dropped_count;
	int64_t aged_raw_ns;

	/* Protects the fields below. It also protects those fields of each
	 * struct mountstate_open that record which data losses the open file
	 * has seen. */
	pthread_mutex_t lock;
	struct losses losses;
	/* The inodes that stops_list() returns, as of the last run of
	 * `sweeper`. */
	struct stops_inos listed;
};

void stops_init(struct stops *stops);
/* Restores the records of lost data from the shared state. */
void stops_attach(struct stops *stops);
/* The functions in *effects are called only between stops_start() and
 * stops_stop(). */
void stops_start(struct stops *stops, const struct stops_effects *effects);
void stops_stop(struct stops *stops);
void stops_fini(struct stops *stops);

void stops_add(struct stops *stops, const struct loss *loss);

/* Returns true if the mount has ever lost data. */
static inline bool stops_any(const struct stops *stops)
{
	return stops->losses.count != 0;
}

/* Returns true if the file has lost data, so that calls through one of its open
 * descriptions may have to fail. The kernel must then not cache the file's
 * attributes, nor keep the pages from before the loss. */
bool stops_has_loss(struct stops *stops, uint64_t ino);

/* Decides whether an earlier loss of data makes calls through a new description
 * fail. Call it after open->opener is set. */
void stops_open(struct stops *stops, struct mountstate_open *open);

/* Returns true if calls through the description need not fail, and the mount
 * has lost no data since the description's last check. */
static inline bool stops_is_clear(const struct stops *stops,
				  const struct mountstate_open *open)
{
	return open->loss_count == stops->losses.count && open->stop == 0;
}

/* Returns the error that the thread's request must get, or RFS_ERR_OK. */
RFS_MUST_USE enum rfs_err stops_check(struct stops *stops,
				      struct mountstate_open *open,
				      enum loss_call call, pid_t thread,
				      uint64_t request);

/* These three call losses_rely_on(), losses_emptied() and losses_take_files()
 * under the mutex. The first returns the error for a rename or similar change
 * that relies on lost data. The second forgets the loss of an emptied or
 * removed file. The third counts the files whose loss no call has reported. */
RFS_MUST_USE enum rfs_err stops_rely_on(struct stops *stops, uint64_t ino);
void stops_emptied(struct stops *stops, uint64_t ino);
unsigned int stops_take_files(struct stops *stops);

/* Sets *inos to the inodes that have a description whose calls fail, or a
 * recent unreported loss of data, and returns their count. The caller frees
 * *inos. */
size_t stops_list(struct stops *stops, uint64_t **inos);

/* --- exclusive locks --- */

/* These four track the processes that have exclusive locks. They record that a
 * process has taken, released or lost a lock, or that a new session has got the
 * locks back (core/holders.h). */
struct holder *stops_add_holder(struct stops *stops, uint64_t session,
				pid_t process, uint64_t shared_handle);
void stops_release_holder(struct stops *stops, struct holder *holder);
void stops_lose_holder(struct stops *stops, struct holder *holder);
void stops_move_holders(struct stops *stops, uint64_t session);

/* Returns true if the process has lost an exclusive lock, or works for a
 * process that has. With LOSSES_ANYBODY, returns true if any process has. */
bool stops_is_lost_holder(struct stops *stops, pid_t process);

/* Sets *fence to the session in which a change of `process` must take effect,
 * or to 0 if any session will do. `open` is the description through which the
 * change is made. Without `open` and may_wait, the fence may be that of other
 * jobs' locks. If it refuses the change, call again with may_wait.
 *
 * Returns IO if the process works under a lost lock. Returns STALE if the
 * description was open when the process lost a lock; that error makes
 * nfs-ganesha close a descriptor that it has cached. If may_wait is set and the
 * session may have ended, this function asks the cluster. */
RFS_MUST_USE enum rfs_err stops_fence(struct stops *stops, struct raftfs *fs,
				      const struct mountstate_open *open,
				      pid_t process, bool may_wait,
				      uint64_t *fence);

#endif
