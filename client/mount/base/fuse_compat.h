/* The layer between /dev/fuse and libfuse. It hides the differences between
 * libfuse 3.14 and 3.17. All notifications go through it, because their node
 * ids are translated (subdir.h). */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_FUSE_COMPAT_H
#define RAFTFS_CLIENT_MOUNT_BASE_FUSE_COMPAT_H

#include <stdbool.h>
#include <stdint.h>

struct fuse_session;
struct requests_writer;

/* libfuse before 3.17 has no operation for O_TMPFILE. With those versions, the
 * mount turns such a request into a CREATE of this name, which no file can
 * have. */
#define FUSE_COMPAT_UNNAMED "/"

/* Buffered reads are background requests. At this limit the kernel sends no
 * more of them, so it must be above the number that wait for the store. */
#define FUSE_COMPAT_BACKGROUND_MAX 16384u

/* `fd` is the descriptor of /dev/fuse, which must be mounted already. Returns
 * false if memory runs out. */
bool fuse_compat_install(struct fuse_session *session, int fd);

/* Make the kernel drop the attributes of an inode, and none of its pages. It
 * does not block. writer may be NULL. Returns 0 or an errno. */
int fuse_compat_drop_attributes(struct fuse_session *session, uint64_t ino,
				const struct requests_writer *writer);

/* The next three functions can block until a FUSE worker thread has answered a
 * request. So no worker may call them, or it could deadlock; a CHECK enforces
 * that. For the same reason, no other thread may call them if workers wait for
 * that thread without a time limit (M8). */

/* Makes the kernel drop the attributes and a range of pages. If `bytes` is 0,
 * the range extends to the end of the file. The kernel waits for unanswered
 * requests on those pages. */
void fuse_compat_drop_pages(struct fuse_session *session, uint64_t ino,
			    uint64_t offset, uint64_t bytes);

/* Raises the file size that the kernel knows to `size`, which must not be 0. A
 * larger size stays. The call can wait for unanswered requests, and leaves an
 * empty last page in the kernel's cache. */
void fuse_compat_raise_size(struct fuse_session *session, uint64_t ino,
			    uint64_t size);

/* Make the kernel drop a name. It waits for the directory's lock. */
void fuse_compat_drop_name(struct fuse_session *session, uint64_t dir,
			   const char *name);

/* Does the kernel have a request that no worker has read yet? */
bool fuse_compat_has_unread(struct fuse_session *session);

/* Call before the unmount closes the session's descriptor. Other threads still
 * run, and must not write notifications to another file that reuses the
 * descriptor's number. */
void fuse_compat_end_notifications(void);

/* Returns true if a notification is under way. A notification can wait in the
 * kernel for the reply to a request, and no signal ends that wait. So neither
 * execve(2) nor a core dump may begin meanwhile. */
bool fuse_compat_is_notifying(void);

/* Returns false if a notification is under way. After true, no notification
 * begins until fuse_compat_thaw(). */
bool fuse_compat_freeze(void);
void fuse_compat_thaw(void);

/* Prevents all further notifications; safe in a signal handler. Returns true if
 * no notification is under way. */
bool fuse_compat_forbid_notifications(void);

#endif
