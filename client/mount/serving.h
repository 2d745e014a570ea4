/* Runs a mount's threads and its FUSE loop, from the first request to the end.
 * A process that takes over after an upgrade or a crash uses this too. */
#ifndef RAFTFS_CLIENT_MOUNT_SERVING_H
#define RAFTFS_CLIENT_MOUNT_SERVING_H

#include "client/mount/exclusive.h"
#include "client/mount/handover.h"
#include "client/mount/host_sync.h"
#include "client/mount/resume.h"
#include "client/mount/setup/options.h"
#include "client/mount/stopped.h"

struct serving {
	struct options *options;
	struct mount mount;
	struct inotify_thread notify;
	struct resume resume; /* all zero in the mount's first process */
	struct exclusive exclusive;
	struct stopped stopped;
	struct handover handover;
	struct host_sync host_sync;
	struct mountctl ctl;

	pthread_t main_thread;
	_Atomic bool has_loop_ended;
	int loop_result;
};

/* Returns true if the kernel may cache names and attributes. Logs a warning and
 * returns false if a suspend could leave old attributes in the kernel (K13). */
bool serving_may_lend(const struct options *options);

/* Blocks the signals that only the main thread may take, in serving_run(). New
 * threads inherit that, so call it before any starts. */
void serving_block_signals(void);

/* Serves FUSE requests until the unmount or a signal, and then commits the
 * unsent changes. Call it when the file system is mounted and the process is in
 * the background. Returns the exit status. */
int serving_run(struct serving *serving);

/* Ends the FUSE connection and unmounts. serving_run() does that itself. */
void serving_unmount(struct serving *serving);

/* Makes the mount's options appear in `raftfs sessions`. Call it before the
 * first session. */
void serving_show_options(struct mount *mount, const struct options *options);

#endif
