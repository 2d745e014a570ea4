/* A local file in which the mount of a container volume records its session.
 * With it, the volume driver can end that session even if the mount is dead or
 * hangs. So no write of the mount takes effect after the unmount (F40). The
 * file also has a flag that forbids new sessions:
 *
 *	mount:  writes the new session, reads the flag, then uses the session
 *	driver: sets the flag, reads the session, then ends it in the log
 *
 * So the driver learns of each session that the mount can still use. The file
 * is ".NAME.session" beside the mount point NAME. Pass mount points as
 * canonical paths. After RFS_ERR_IO, errno has the cause.
 */
#ifndef RAFTFS_CLIENT_LIB_SESSION_NOTE_H
#define RAFTFS_CLIENT_LIB_SESSION_NOTE_H

#include <stdint.h>

#include "client/lib/core/belonging.h"
#include "common/err.h"

/* --- the mount --- */

/* Creates the file that names the mount's session. `id` distinguishes this
 * mount from others at the same mount point. The caller closes *fd. The only
 * error is IO. */
RFS_MUST_USE enum rfs_err session_note_create(const char *mountpoint,
					      uint64_t id, uint64_t session,
					      struct belonging_mark mark,
					      int *fd);

/* Opens the file that names the mount's session, in a process that has taken
 * over the mount. Returns NOT_OWNER if a volume driver has forbidden new
 * sessions, or IO. */
RFS_MUST_USE enum rfs_err session_note_open(const char *mountpoint, uint64_t id,
					    int *fd);

/* Records a new session; the earlier one must have ended. The mark names the
 * cluster in which this session number is valid. Errors are as for
 * session_note_open(). */
RFS_MUST_USE enum rfs_err session_note_write(int fd, uint64_t session,
					     struct belonging_mark mark);

/* --- the driver --- */

/* Returns the mount's last recorded session. Returns 0 if none is recorded, or
 * if it belongs to another cluster than the one that `reader` names. */
uint64_t session_note_read(const char *mountpoint,
			   struct belonging_mark reader);

/* Forbids the mount to use new sessions, and sets *session to its last one, or
 * to 0. Returns NOENT if the mount has no session file, or IO. */
RFS_MUST_USE enum rfs_err session_note_revoke(const char *mountpoint,
					      uint64_t *session,
					      struct belonging_mark *mark);
void session_note_remove(const char *mountpoint);

#endif
