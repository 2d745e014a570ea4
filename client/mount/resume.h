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
	bool is_restart; /* this process was the watcher until now */
	/* If false, the previous process has handed over in good order. */
	bool has_crashed;
	bool is_revival;  /* this process has revived a stopped mount */
	bool has_session; /* the previous process's session continues */

	/* For the log. */
	struct requests_resumed requests;
	unsigned int lost_files;
	uint64_t lost_changes;
	size_t saved_changes;
};

/* Returns false if the shared state belongs to another process. */
RFS_MUST_USE bool resume_begin(struct resume *resume, struct mount *mount);

/* Until this has succeeded, an upgrade can still go back to the old program.
 * Returns false if memory runs out. */
RFS_MUST_USE bool resume_restore(struct resume *resume);

/* Requests may be served when it returns. */
void resume_finish(struct resume *resume);

#endif
