/* A local file in which the mount of a volume names its session (rule F40).
 * With it, a driver can end that session also if the mount is dead or hangs.
 *
 *	mount:  writes the new session, reads the flag, then uses the session
 *	driver: sets the flag, reads the session, then ends it in the log
 *
 * So the driver learns of each session that the mount can still use. The file
 * is ".NAME.session" beside the mount point NAME. Mount points are canonical.
 * After IO, errno has the cause.
 */
#ifndef RAFTFS_CLIENT_LIB_SESSION_NOTE_H
#define RAFTFS_CLIENT_LIB_SESSION_NOTE_H

#include <stdint.h>

#include "client/lib/core/belonging.h"
#include "common/err.h"

/* --- the mount --- */

/* `id` tells this mount from others at that place. The caller closes *fd. IO.
 */
RFS_MUST_USE enum rfs_err session_note_create(const char *mountpoint,
					      uint64_t id, uint64_t session,
					      struct belonging_mark mark,
					      int *fd);

/* For a later process. NOT_OWNER: a driver has revoked the note. IO. */
RFS_MUST_USE enum rfs_err session_note_open(const char *mountpoint, uint64_t id,
					    int *fd);

/* The earlier session must have ended. The mark tells in which cluster the
 * number means this session. Errors as above. */
RFS_MUST_USE enum rfs_err session_note_write(int fd, uint64_t session,
					     struct belonging_mark mark);

/* --- the driver --- */

/* Returns the last session, or 0 if there is none in the reader's cluster. */
uint64_t session_note_read(const char *mountpoint,
			   struct belonging_mark reader);

/* Forbids new sessions, and gives the last one, or 0. NOENT: no note. IO. */
RFS_MUST_USE enum rfs_err session_note_revoke(const char *mountpoint,
					      uint64_t *session,
					      struct belonging_mark *mark);
void session_note_remove(const char *mountpoint);

#endif
