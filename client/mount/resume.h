/* Lets a new process continue a mount, after an upgrade or a crash. It uses the
 * state that the previous process has left in shared memory (MOUNT.md). None of
 * these steps needs the cluster.
 *
 *	resume_begin() -> the mount's modules start -> resume_restore()
 *	               -> the FUSE session is made  -> resume_finish()
 */
#ifndef RAFTFS_CLIENT_MOUNT_RESUME_H
#define RAFTFS_CLIENT_MOUNT_RESUME_H

#include "client/mount/base/requests.h"
#include "client/mount/mount.h"

struct resume {
	struct mount *mount;
	/* True if the mount's previous process has died, and the child process
	 * that watched it has restarted the mount. */
	bool is_restart;
	/* If false, the previous process has handed over in good order. */
	bool has_crashed;
	/* This process makes a mount work again that had stopped after a
	 * failure. */
	bool is_revival;
	bool has_session; /* the previous process's session continues */

	/* Counts of what was taken over or lost, for a log message. */
	struct requests_resumed requests;
	unsigned int lost_files;
	uint64_t lost_changes;
	size_t saved_changes;
};

/* Begins to take over the mount's state from shared memory. Returns false if
 * that state belongs to another process. */
RFS_MUST_USE bool resume_begin(struct resume *resume, struct mount *mount);

/* Rebuilds the mount's tables from the state in shared memory. Until this has
 * succeeded, an upgrade can still go back to the old program. Returns false if
 * memory runs out. */
RFS_MUST_USE bool resume_restore(struct resume *resume);

/* Completes the take-over of the mount. FUSE requests may be served once it
 * returns. */
void resume_finish(struct resume *resume);

#endif
