/* Requests of the kernel on their way to libfuse. */
#ifndef RAFTFS_CLIENT_MOUNT_FUSE_COMPAT_H
#define RAFTFS_CLIENT_MOUNT_FUSE_COMPAT_H

#include <stdbool.h>

struct fuse_session;

/* libfuse before 3.17 knows no request for a file without a name (O_TMPFILE).
 * This hands it to every version as one to create FUSE_COMPAT_UNNAMED, which no
 * file can be called. For a session that is mounted; false: out of memory. */
#define FUSE_COMPAT_UNNAMED "/"
bool fuse_compat_install(struct fuse_session *session);

/* Before the unmount closes the session's descriptor. Other threads still run,
 * and must not write to a file that gets its number. */
void fuse_compat_end_notifications(void);

#endif
