/* Continues a mount from the shared state: after a hand-over, or after a crash
 * (MOUNT.md). None of these steps needs the cluster.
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
	bool is_restart;  /* this process was the watcher */
	bool has_crashed; /* else the last one has handed over */
	bool is_revival;  /* this process has ended a stop */
	bool has_session; /* that of the last process goes on */

	/* For the log. */
	struct requests_resumed requests;
	unsigned int lost_files;
	uint64_t lost_changes;
	size_t saved_changes;
};

/* False: the shared state belongs to another process. */
RFS_MUST_USE bool resume_begin(struct resume *resume, struct mount *mount);

/* Until it has succeeded, a hand-over can go back to the old program. False:
 * out of memory. */
RFS_MUST_USE bool resume_restore(struct resume *resume);

/* Requests may be served when it returns. */
void resume_finish(struct resume *resume);

#endif
