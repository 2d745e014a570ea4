/* A loss stops the file (rules F11 and F37): core/losses.h and core/holders.h
 * for the threads of a mount. The state of each description is in its record
 * (base/opens.h).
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
	/* The kernel must ask before the next read. It must not block. */
	void (*drop_attributes)(void *ctx, uint64_t ino);
	/* From the module's own thread, without a mutex. */
	void (*drop_pages)(void *ctx, uint64_t ino);
	/* Likewise: stops_list() may have files. */
	void (*report)(void *ctx);
	void *ctx;
};

#define STOPS_LINEAGES	  64u
#define STOPS_GENERATIONS 16u

/* A cache of the facts that /proc has about a writer. */
struct stops_lineage {
	int64_t until_raw_ns;
	pid_t line[STOPS_GENERATIONS]; /* itself, its parent, ...; then 0 */
	struct {
		uint64_t handle;
		bool is_shared;
	} locks[HOLDERS_SHARED_MAX];
	unsigned int lock_count; /* ever examined */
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
	uint64_t dropped_count; /* these two are the sweeper's */
	int64_t aged_raw_ns;

	pthread_mutex_t lock; /* the rest, and the cursors in the records */
	struct losses losses;
	struct stops_lineage lineages[STOPS_LINEAGES];
	struct stops_inos listed; /* by the last sweep */
};

void stops_init(struct stops *stops);
/* Takes the losses over from the shared state, also those of release 0.10.0. */
void stops_attach(struct stops *stops);
/* The effects are called between these two. */
void stops_start(struct stops *stops, const struct stops_effects *effects);
void stops_stop(struct stops *stops);
void stops_fini(struct stops *stops);

void stops_add(struct stops *stops, const struct loss *loss);

/* False: the mount has never had a loss. */
static inline bool stops_any(const struct stops *stops)
{
	return stops->losses.count != 0;
}

/* True: a description of the inode may be stopped, so the kernel must keep
 * neither its attributes nor earlier pages. */
bool stops_has_loss(struct stops *stops, uint64_t ino);

/* For a new description, whose record has its opener. */
void stops_open(struct stops *stops, struct mountstate_open *open);

/* True: no loss or stop has come since the description's last check. */
static inline bool stops_is_clear(const struct stops *stops,
				  const struct mountstate_open *open)
{
	return open->loss_count == stops->losses.count && open->stop == 0;
}

/* The error that the thread's request gets, or OK. */
RFS_MUST_USE enum rfs_err stops_check(struct stops *stops,
				      struct mountstate_open *open,
				      enum loss_call call, pid_t thread,
				      uint64_t request);

/* As in core/losses.h. */
RFS_MUST_USE enum rfs_err stops_rely_on(struct stops *stops, uint64_t ino);
void stops_emptied(struct stops *stops, uint64_t ino);
unsigned int stops_take_files(struct stops *stops);

/* The inodes with a stopped description or a recent unreported loss, to be
 * freed by the caller. Returns how many. */
size_t stops_list(struct stops *stops, uint64_t **inos);

/* --- exclusive locks --- */

/* As in core/holders.h. */
struct holder *stops_add_holder(struct stops *stops, uint64_t session,
				pid_t process, uint64_t shared_handle);
void stops_release_holder(struct stops *stops, struct holder *holder);
void stops_lose_holder(struct stops *stops, struct holder *holder);
void stops_move_holders(struct stops *stops, uint64_t session);

/* Has this process lost an exclusive lock? LOSSES_ANYBODY stands for all. */
bool stops_is_lost_holder(struct stops *stops, pid_t process);

/* For a change through this description: the session in which it must take
 * effect, or 0. STALE: the process has lost a lock. That error makes
 * nfs-ganesha close a descriptor that it has cached. may_wait: ask the
 * cluster if the session may have ended. */
RFS_MUST_USE enum rfs_err stops_fence(struct stops *stops, struct raftfs *fs,
				      const struct mountstate_open *open,
				      pid_t process, bool may_wait,
				      uint64_t *fence);

#endif
