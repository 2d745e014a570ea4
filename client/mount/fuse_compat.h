/* The layer between /dev/fuse and libfuse. It hides the differences between
 * libfuse 3.14 and 3.17. */
#ifndef RAFTFS_CLIENT_MOUNT_FUSE_COMPAT_H
#define RAFTFS_CLIENT_MOUNT_FUSE_COMPAT_H

#include <stdbool.h>

struct fuse_session;

/* libfuse before 3.17 has no operation for O_TMPFILE. There, the request
 * arrives as one to create this name, which no file can have. */
#define FUSE_COMPAT_UNNAMED "/"

/* For a session that is mounted. False: out of memory. */
bool fuse_compat_install(struct fuse_session *session);

/* Before the unmount closes the session's descriptor. Other threads still run,
 * and must not write to a file that gets its number. */
void fuse_compat_end_notifications(void);

#endif
