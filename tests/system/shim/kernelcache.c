/* A preloaded shim between raftfs-mount and /dev/fuse.
 *
 *	SWALLOW=all	the kernel hears of no invalidation
 *	SWALLOW=names	it hears of none that concerns a name
 *	STOP_IF=FILE	once FILE exists, the next thread that lends
 *			attributes removes it, and stops the process just
 *			before the answer is written
 */
#include <dlfcn.h>
#include <linux/fuse.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

static bool is_fuse(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISCHR(st.st_mode) &&
	       st.st_rdev == makedev(10, 229);
}

static bool is_swallowed(const struct fuse_out_header *head)
{
	const char *swallow = getenv("SWALLOW");

	if (swallow == NULL || head->unique != 0)
		return false;
	return strcmp(swallow, "all") == 0 ||
	       head->error != FUSE_NOTIFY_INVAL_INODE;
}

/* Answers do not name their request, but these two have telling sizes. */
static bool lends(const struct iovec *body)
{
	const struct fuse_attr_out *attr = body->iov_base;
	const struct fuse_entry_out *entry = body->iov_base;

	if (body->iov_len == sizeof(*attr))
		return attr->attr_valid || attr->attr_valid_nsec;
	return body->iov_len == sizeof(*entry) &&
	       (entry->attr_valid || entry->attr_valid_nsec);
}

ssize_t writev(int fd, const struct iovec *parts, int count)
{
	ssize_t (*real)(int, const struct iovec *, int) =
		dlsym(RTLD_NEXT, "writev");
	const char *stop_if = getenv("STOP_IF");

	if (count < 2 || parts[0].iov_len != sizeof(struct fuse_out_header) ||
	    !is_fuse(fd))
		return real(fd, parts, count);
	const struct fuse_out_header *head = parts[0].iov_base;

	if (is_swallowed(head))
		return head->len;
	if (stop_if && head->unique != 0 && lends(&parts[1]) &&
	    unlink(stop_if) == 0)
		raise(SIGSTOP);
	return real(fd, parts, count);
}
