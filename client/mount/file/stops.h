/* A loss stops the file (rule F11): core/losses.h for the threads of a mount,
 * with the state of each description in its record (base/opens.h).
 *
 * Thread-safe. No call waits for the cluster, and any other mutex may be held.
 * Without a loss, no call takes the mutex.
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
	void *ctx;
};

struct stops {
	struct stops_effects effects;
	_Atomic bool is_started;
	struct worker_thread sweeper;
	uint64_t dropped_count; /* these two are the sweeper's */
	int64_t aged_raw_ns;

	pthread_mutex_t lock; /* the rest, and the cursors in the records */
	struct losses losses;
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

/* The error that the thread's request gets, or OK. */
RFS_MUST_USE enum rfs_err stops_check(struct stops *stops,
				      struct mountstate_open *open,
				      enum loss_call call, pid_t thread);

/* As in core/losses.h. */
RFS_MUST_USE enum rfs_err stops_rely_on(struct stops *stops, uint64_t ino,
					bool is_dir);
void stops_emptied(struct stops *stops, uint64_t ino);
uint64_t stops_take_changes(struct stops *stops);
unsigned int stops_take_files(struct stops *stops);

#endif
