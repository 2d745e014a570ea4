/* The layer between /dev/fuse and libfuse. It hides the differences between
 * libfuse 3.14 and 3.17. All notifications go through it, because their node
 * ids are translated (subdir.h). */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_FUSE_COMPAT_H
#define RAFTFS_CLIENT_MOUNT_BASE_FUSE_COMPAT_H

#include <stdbool.h>
#include <stdint.h>

struct fuse_session;
struct requests_writer;

/* libfuse before 3.17 has no operation for O_TMPFILE. There, the request
 * arrives as one to create this name, which no file can have. */
#define FUSE_COMPAT_UNNAMED "/"

/* fd: /dev/fuse, after the mount. False: out of memory. */
bool fuse_compat_install(struct fuse_session *session, int fd);

/* Make the kernel drop the attributes of an inode, and none of its pages. It
 * does not block. writer may be NULL. Returns 0 or an errno. */
int fuse_compat_drop_attributes(struct fuse_session *session, uint64_t ino,
				const struct requests_writer *writer);

/* The next three functions can wait until a FUSE worker has answered a request.
 * So no worker may call them, which is checked. Nor may a thread that workers
 * wait for without a limit (M8). */

/* Make the kernel drop attributes and pages. It waits for requests.
 * bytes 0: up to the end. */
void fuse_compat_drop_pages(struct fuse_session *session, uint64_t ino,
			    uint64_t offset, uint64_t bytes);

/* Raise the kernel's size of a file, if it is smaller; size is not 0. It waits
 * for requests, and leaves an empty last page. */
void fuse_compat_raise_size(struct fuse_session *session, uint64_t ino,
			    uint64_t size);

/* Make the kernel drop a name. It waits for the directory's lock. */
void fuse_compat_drop_name(struct fuse_session *session, uint64_t dir,
			   const char *name);

/* Does the kernel have a request that no worker has read yet? */
bool fuse_compat_has_unread(struct fuse_session *session);

/* Before the unmount closes the session's descriptor. Other threads still run,
 * and must not write to a file that gets its number. */
void fuse_compat_end_notifications(void);

/* A notification can wait in the kernel for a request, and no signal ends that
 * wait. So neither execve(2) nor a core dump may begin during one. */
bool fuse_compat_is_notifying(void);

/* True: none is under way, and none begins until fuse_compat_thaw(). */
bool fuse_compat_freeze(void);
void fuse_compat_thaw(void);

/* For a signal handler. No further one begins. True: none is under way. */
bool fuse_compat_forbid_notifications(void);

#endif
