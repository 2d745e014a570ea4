/* Custom I/O for libfuse on /dev/fuse: what differs between its versions, and
 * the order of notifications and the unmount. */
#include "client/mount/base/fuse_compat.h"

/* For the size of struct fuse_custom_io, where libfuse takes one. */
#define FUSE_USE_VERSION 317

#include <errno.h>
#include <fuse3/fuse_lowlevel.h>
#include <linux/fuse.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "client/mount/base/mountstate.h"
#include "client/mount/base/old_opens.h"
#include "client/mount/base/requests.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/base/subdir.h"
#include "client/mount/base/sync_page.h"
#include "common/check.h"

/* FUSE_DIRECT_IO_ALLOW_MMAP of Linux 6.6, as a bit of flags2. */
#define INIT_MAPS_DIRECT (1u << 4)

#if FUSE_VERSION < FUSE_MAKE_VERSION(3, 17)
/* Both carry a struct fuse_create_in and a name, and have the same answer. */
static void translate(void *request, size_t bytes)
{
	struct fuse_in_header head;

	if (bytes < sizeof(head))
		return;
	memcpy(&head, request, sizeof(head));
	if (head.opcode != FUSE_TMPFILE)
		return;
	head.opcode = FUSE_CREATE;
	memcpy(request, &head, sizeof(head));
}
#endif

void fuse_compat_drop_pages(struct fuse_session *session, uint64_t ino,
			    uint64_t offset, uint64_t bytes)
{
	CHECK(!requests_is_worker());
	(void)fuse_lowlevel_notify_inval_inode(session, subdir_node_id(ino),
					       (off_t)offset, (off_t)bytes);
}

void fuse_compat_drop_name(struct fuse_session *session, uint64_t dir,
			   const char *name)
{
	CHECK(!requests_is_worker());
	(void)fuse_lowlevel_notify_inval_entry(session, subdir_node_id(dir),
					       name, strlen(name));
}

static ssize_t reply_error(int fd, uint64_t unique, int eno)
{
	struct fuse_out_header reply = {
		.len = sizeof(reply), .error = -eno, .unique = unique};

	return requests_reply(fd, &(struct iovec){&reply, sizeof(reply)}, 1);
}

/* The kernel gives the dirty pages of a mapping only once. */
static void keep_mapped(const void *request, size_t bytes)
{
	struct {
		struct fuse_in_header head;
		struct fuse_write_in in;
	} write;

	if (bytes <= sizeof(write))
		return;
	memcpy(&write, request, sizeof(write));
	if (!(write.in.write_flags & FUSE_WRITE_CACHE))
		return;
	const char *data = requests_find((pid_t)write.head.pid)->long_data;

	if (data == NULL)
		data = (const char *)request + sizeof(write);
	saved_changes_keep_pages(
		write.head.nodeid, write.in.offset,
		(struct bytes){(const uint8_t *)data, write.in.size});
}

/* A stopped mount serves only the requests that free something (F50). */
static bool refuse_if_stopped(int fd, const void *request, size_t bytes)
{
	struct fuse_in_header head;

	if (!mountstate->head.ownership.is_stopped)
		return false;
	memcpy(&head, request, sizeof(head));
	if (head.opcode == FUSE_WRITE)
		keep_mapped(request, bytes);
	switch (head.opcode) {
	case FUSE_BATCH_FORGET:
	case FUSE_FLUSH:
	case FUSE_FORGET:
	case FUSE_INIT:
	case FUSE_INTERRUPT:
	case FUSE_NOTIFY_REPLY:
	case FUSE_RELEASE:
	case FUSE_RELEASEDIR:
		return false;
	default:
		(void)reply_error(fd, head.unique, EIO);
		return true;
	}
}

/* The reply comes first, so that no release counts twice after a crash. */
static bool refuse_if_old(int fd, const void *request, size_t bytes)
{
	const int eno = old_opens_refusal(request, bytes);
	struct fuse_in_header head;

	if (eno == 0)
		return false;
	memcpy(&head, request, sizeof(head));
	(void)reply_error(fd, head.unique, eno);
	old_opens_refused(request, bytes);
	return true;
}

/* The type fuseblk sends DESTROY, and the unmount waits for it. libfuse would
 * stop the mount's modules before the last commit. */
static bool answer_if_destroy(int fd, const void *request)
{
	struct fuse_in_header head;

	memcpy(&head, request, sizeof(head));
	if (head.opcode != FUSE_DESTROY)
		return false;
	sync_page_end(SYNC_PAGE_UNMOUNTED);
	(void)reply_error(fd, head.unique, 0);
	return true;
}

static ssize_t read_request(int fd, void *buffer, size_t room, void *userdata)
{
	ssize_t bytes = requests_read(fd, buffer, room);

	(void)userdata;
	if (bytes > 0 && (answer_if_destroy(fd, buffer) ||
			  refuse_if_old(fd, buffer, (size_t)bytes) ||
			  refuse_if_stopped(fd, buffer, (size_t)bytes))) {
		errno = EINTR; /* libfuse reads again */
		return -1;
	}
	if (bytes > 0)
		subdir_translate_request(buffer, (size_t)bytes);
#if FUSE_VERSION < FUSE_MAKE_VERSION(3, 17)
	if (bytes > 0)
		translate(buffer, (size_t)bytes);
#endif
	/* The unmount came while the kernel copied a request. libfuse takes
	 * only ENODEV for a normal end. */
	if (bytes < 0 && errno == ECONNABORTED)
		errno = ENODEV;
	if (bytes < 0 && errno == ENODEV)
		sync_page_end(SYNC_PAGE_ABORTED);
	return bytes;
}

/* Read-locked while a notification is written. */
static pthread_rwlock_t notifying = PTHREAD_RWLOCK_INITIALIZER;
static _Atomic unsigned int notice_count; /* of those that are being written */
static _Atomic bool closing;

static ssize_t notify(int fd, struct iovec *parts, int count,
		      const struct requests_writer *writer)
{
	ssize_t bytes = -1;

	pthread_rwlock_rdlock(&notifying);
	notice_count++;
	if (closing)
		errno = ENODEV;
	else if (writer != NULL)
		bytes = writer->write(writer->ctx, fd, parts, count);
	else
		bytes = writev(fd, parts, count);
	/* After an unmount, Linux 6.1 says ENOENT and 7.3 says EINVAL. libfuse
	 * would log the latter, once for each inode. */
	if (bytes < 0 && errno == EINVAL &&
	    poll(&(struct pollfd){.fd = fd}, 1, 0) > 0)
		errno = ENOENT;
	notice_count--;
	pthread_rwlock_unlock(&notifying);
	return bytes;
}

/* The kernel's INIT. Older kernels send less, and the rest is 0. */
struct init_request {
	struct fuse_in_header head;
	struct fuse_init_in in;
};

static struct init_request saved_init(void)
{
	struct init_request init = {.head.unique = 0};

	memcpy(&init, mountstate->head.init,
	       MIN(mountstate->head.init_bytes, sizeof(init)));
	return init;
}

/* libfuse 3.14 cannot ask for these features; it ignores its own
 * FUSE_CAP_PARALLEL_DIROPS. A later process answers the saved INIT again, but
 * the kernel takes only the first reply. */
static ssize_t reply_to_init(int fd, struct iovec *parts, int count)
{
	const struct fuse_init_in offer = saved_init().in;
	const bool maps_direct = (offer.flags & FUSE_INIT_EXT) &&
				 (offer.flags2 & INIT_MAPS_DIRECT);
	struct fuse_init_out *out = parts[1].iov_base;

	out->flags |= offer.flags & FUSE_PARALLEL_DIROPS; /* M9 */
	if (maps_direct) {
		out->flags |= FUSE_INIT_EXT;
		out->flags2 |= INIT_MAPS_DIRECT;
	}
	const ssize_t bytes = requests_reply(fd, parts, count);

	if (bytes > 0 && maps_direct)
		mountstate->head.maps_direct = true;
	return bytes;
}

static ssize_t write_answer(int fd, struct iovec *parts, int count,
			    void *userdata)
{
	const struct fuse_out_header *head = parts[0].iov_base;

	(void)userdata;
	if (head->unique == 0)
		return notify(fd, parts, count, NULL);
	sync_page_dirty_if_needed(); /* M14 */
	/* A request that was under way at a stop may have seen older data. */
	if (mountstate->head.ownership.is_stopped)
		return reply_error(fd, head->unique, EIO);
	if (count == 2 && parts[1].iov_len == sizeof(struct fuse_init_out) &&
	    head->unique == saved_init().head.unique)
		return reply_to_init(fd, parts, count);
	return requests_reply(fd, parts, count);
}

int fuse_compat_drop_attributes(struct fuse_session *session, uint64_t ino,
				const struct requests_writer *writer)
{
	struct fuse_notify_inval_inode_out drop = {.ino = subdir_node_id(ino),
						   .off = -1};
	struct fuse_out_header head = {.len = sizeof(head) + sizeof(drop),
				       .error = FUSE_NOTIFY_INVAL_INODE};
	struct iovec parts[] = {{&head, sizeof(head)}, {&drop, sizeof(drop)}};

	if (session == NULL)
		return ENODEV;
	return notify(fuse_session_fd(session), parts, 2, writer) < 0 ? errno
								      : 0;
}

/* No notification sets only the size, but STORE raises it before it copies its
 * data. A real last byte could need the object store, and could overwrite a
 * later write. So the byte is at address 0, and the copy fails with EFAULT. */
void fuse_compat_raise_size(struct fuse_session *session, uint64_t ino,
			    uint64_t size)
{
	struct fuse_notify_store_out store = {
		.nodeid = subdir_node_id(ino), .offset = size - 1, .size = 1};
	struct fuse_out_header head = {
		.len = sizeof(head) + sizeof(store) + store.size,
		.error = FUSE_NOTIFY_STORE,
	};
	struct iovec parts[] = {{&head, sizeof(head)},
				{&store, sizeof(store)},
				{NULL, store.size}};

	CHECK(!requests_is_worker());
	(void)notify(fuse_session_fd(session), parts, 3, NULL);
}

bool fuse_compat_has_unread(struct fuse_session *session)
{
	struct pollfd device = {.fd = fuse_session_fd(session),
				.events = POLLIN};

	return poll(&device, 1, 0) > 0 && (device.revents & POLLIN);
}

/* A notification can wait in the kernel for a request that nobody serves any
 * more. It has no more need of the number then, and the unmount ends it. */
void fuse_compat_end_notifications(void)
{
	struct timespec until;

	closing = true;
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec++;
	if (pthread_rwlock_timedwrlock(&notifying, &until) == 0)
		pthread_rwlock_unlock(&notifying);
}

bool fuse_compat_is_notifying(void)
{
	return notice_count > 0;
}

bool fuse_compat_freeze(void)
{
	return pthread_rwlock_trywrlock(&notifying) == 0;
}

void fuse_compat_thaw(void)
{
	pthread_rwlock_unlock(&notifying);
}

bool fuse_compat_forbid_notifications(void)
{
	closing = true;
	return notice_count == 0;
}

bool fuse_compat_install(struct fuse_session *session, int fd)
{
	struct fuse_custom_io io = {
		.read = read_request,
		.writev = write_answer,
	};

#if FUSE_VERSION >= FUSE_MAKE_VERSION(3, 17)
	return fuse_session_custom_io(session, &io, sizeof(io), fd) == 0;
#else
	return fuse_session_custom_io(session, &io, fd) == 0;
#endif
}
