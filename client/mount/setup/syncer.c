/* Both sides of the syncer. It speaks the FUSE protocol itself, because the
 * next syncer must find the open request. */
#include "client/mount/setup/syncer.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/mount/base/mountstate.h"
#include "client/mount/base/sync_page.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"

#define SOCKET_FD      STDIN_FILENO
#define PROTOCOL_MINOR 31 /* Linux 5.2 */
#define LOOK_MS	       20

/* sync(2) also wakes a flusher thread, and does not wait for it. That thread
 * must end before the next page gets dirty, because a write that begins after
 * the sync of a suspend meets a frozen syncer, and makes the suspend fail. */
#define FLUSHER_US 20000u

/* One sync writes several times. So a write that follows a time-out within
 * SAME_CALL_NS waits only AGAIN_NS. */
#define SAME_CALL_NS NS_PER_SEC
#define AGAIN_NS     (100 * NS_PER_MS)

struct syncer {
	struct mountstate_sync *shared;
	uint64_t last_id;
	/* When the last commit failed after its full time; 0 after a success.
	 */
	int64_t failed_raw_ns;
};

/* The beginning of a request, in mountstate_sync.request. */
struct request {
	struct fuse_in_header head;
	union {
		struct fuse_read_in read;
		struct fuse_write_in write;
	};
};

static_assert(sizeof(struct request) ==
	      sizeof(((struct mountstate_sync *)NULL)->request));

/* --- a sync --- */

/* The open request stays for the next syncer. */
static _Noreturn void leave(void)
{
	_exit(EXIT_SUCCESS);
}

/* Returns false if no message has come. */
static bool receive(struct syncer_message *message, int wait_ms)
{
	struct pollfd socket = {.fd = SOCKET_FD, .events = POLLIN};

	if (poll(&socket, 1, wait_ms) <= 0)
		return false;
	if (recv(SOCKET_FD, message, sizeof(*message), 0) != sizeof(*message))
		leave();
	return true;
}

/* The time begins anew while the cluster commits changes, so that a slow link
 * fails no sync. */
static bool await_commit(struct syncer *syncer, int64_t limit_ns)
{
	const struct mountstate_sync *shared = syncer->shared;
	struct syncer_message message = {.id = ++syncer->last_id};
	int64_t end_raw_ns = units_add_sat(clock_raw_ns(), limit_ns);
	uint64_t sent_count = shared->sent_count;

	(void)send(SOCKET_FD, &message, sizeof(message),
		   MSG_DONTWAIT | MSG_NOSIGNAL);
	while (shared->end == SYNC_PAGE_SERVING &&
	       clock_raw_ns() < end_raw_ns) {
		if (receive(&message, LOOK_MS) && message.id == syncer->last_id)
			return message.is_committed;
		if (sent_count != shared->sent_count) {
			sent_count = shared->sent_count;
			end_raw_ns = units_add_sat(clock_raw_ns(),
						   shared->timeout_ns);
		}
	}
	return false;
}

static bool commit(struct syncer *syncer)
{
	const struct mountstate_sync *shared = syncer->shared;
	const bool is_same_call =
		syncer->failed_raw_ns != 0 &&
		clock_raw_ns() - syncer->failed_raw_ns < SAME_CALL_NS;

	/* In this order: a mapping hands its pages over before it ends. */
	if (shared->mappable_count == 0 && !shared->has_changes)
		return true;
	if (await_commit(syncer, is_same_call ? AGAIN_NS : shared->timeout_ns))
		return true;
	if (shared->end != SYNC_PAGE_SERVING)
		return shared->end == SYNC_PAGE_UNMOUNTED ||
		       !shared->has_changes;
	if (!is_same_call) {
		syncer->failed_raw_ns = clock_raw_ns();
		log_warn("a sync has failed, because the mount's changes were "
			 "not committed in time; see \"raftfs status\"");
	}
	return false;
}

/* The next page gets dirty first. A sync that has written mapped pages of the
 * mount meanwhile then writes that page too. Returns an errno. */
static int sync_mount(struct syncer *syncer, uint64_t offset)
{
	struct mountstate_sync *shared = syncer->shared;

	if (sync_page_is_needed())
		usleep(FLUSHER_US);
	sync_page_written(offset);
	sync_page_dirty_if_needed();
	if (mountstate->head.ownership.is_stopped || !commit(syncer) ||
	    mountstate->head.ownership.is_stopped) {
		shared->has_failed = true;
		return shared->end == SYNC_PAGE_UNMOUNTED ? 0 : EIO;
	}
	syncer->failed_raw_ns = 0;
	if (atomic_exchange(&shared->has_loss, false)) {
		shared->has_told_loss = true;
		return EIO;
	}
	/* The kernel may keep the error of a write for which nobody waited. */
	if (shared->has_failed && !shared->has_told_loss)
		sync_page_forget_error();
	shared->has_failed = false;
	return 0;
}

/* --- the file --- */

static void reply(const struct request *request, int eno, void *body,
		  size_t bytes)
{
	struct fuse_out_header head = {.len = sizeof(head),
				       .error = -eno,
				       .unique = request->head.unique};
	const struct iovec parts[] = {{&head, sizeof(head)},
				      {body, eno == 0 ? bytes : 0}};

	head.len += (uint32_t)parts[1].iov_len;
	(void)!writev(mountstate->head.sync.file_fd, parts, 2);
}

static void serve(struct syncer *syncer, const struct request *request)
{
	static char zeros[SYNCER_WRITE_BYTES];
	struct fuse_init_out init = {.major = FUSE_KERNEL_VERSION,
				     .minor = PROTOCOL_MINOR,
				     .flags = FUSE_BIG_WRITES,
				     .max_write = SYNCER_WRITE_BYTES};
	struct fuse_attr_out attr = {.attr_valid = INT32_MAX,
				     .attr = {.ino = FUSE_ROOT_ID,
					      .size = SYNC_PAGE_DEVICE_BYTES,
					      .mode = S_IFREG | 0600,
					      .nlink = 1}};
	struct fuse_open_out opened = {.fh = 0};
	struct fuse_write_out written = {.size = request->write.size};

	switch (request->head.opcode) {
	case FUSE_INIT:
		reply(request, 0, &init, sizeof(init));
		break;
	case FUSE_GETATTR:
		reply(request, 0, &attr, sizeof(attr));
		break;
	case FUSE_OPEN:
		reply(request, 0, &opened, sizeof(opened));
		break;
	case FUSE_READ:
		reply(request, 0, zeros,
		      MIN(request->read.size, sizeof(zeros)));
		break;
	case FUSE_WRITE:
		reply(request, sync_mount(syncer, request->write.offset),
		      &written, sizeof(written));
		break;
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		break;
	default:
		reply(request, ENOSYS, NULL, 0);
	}
}

/* The kernel hands a request out once, so it goes straight into the shared
 * state. A second answer to it has no effect. */
static _Noreturn void serve_all(struct syncer *syncer)
{
	static char rest[SYNCER_WRITE_BYTES + FUSE_MIN_READ_BUFFER];
	struct mountstate_sync *shared = syncer->shared;
	const struct iovec parts[] = {
		{shared->request, sizeof(shared->request)},
		{rest, sizeof(rest)}};
	struct pollfd inputs[] = {{.fd = shared->file_fd, .events = POLLIN},
				  {.fd = SOCKET_FD, .events = POLLIN}};
	struct syncer_message late;
	struct request request;

	/* Linux serves no page fault of a killed process. */
	explicit_bzero(rest, sizeof(rest));
	for (;;) {
		memcpy(&request, shared->request, sizeof(request));
		if (request.head.unique != 0)
			serve(syncer, &request);
		memset(shared->request, 0, sizeof(shared->request));
		(void)poll(inputs, 2, -1);
		(void)receive(&late, 0);
		if (readv(shared->file_fd, parts, 2) < 0 && errno != EAGAIN &&
		    errno != EINTR)
			leave();
	}
}

/* --- the syncer's start --- */

/* systemd freezes user.slice before a suspend, and the kernel syncs after that.
 */
static void leave_user_slice(void)
{
	static const char slice[] = "0::/user.slice/";
	char line[sizeof(slice)];
	FILE *groups = fopen("/proc/self/cgroup", "re");
	bool is_inside = false;

	if (groups == NULL)
		return;
	while (!is_inside && fgets(line, sizeof(line), groups) != NULL)
		is_inside = strcmp(line, slice) == 0;
	(void)fclose(groups);
	const int fd = is_inside ? open("/sys/fs/cgroup/cgroup.procs",
					O_WRONLY | O_CLOEXEC)
				 : -1;

	if (fd >= 0) {
		(void)!write(fd, "0", 1);
		close(fd);
	}
}

/* From Linux 6.18 on, each sync sends FUSE_SYNCFS to a mount of the type
 * fuseblk, and waits without a limit. The kernel stops that after the first
 * ENOSYS, and a remount that changes nothing asks for it. A child waits for the
 * answer, so that the syncer stays free. */
static void refuse_syncfs(int context_fd)
{
	signal(SIGCHLD, SIG_IGN);
	if (fork() == 0) {
		close(mountstate->head.sync.file_fd);
		close(SOCKET_FD);
		(void)syscall(SYS_fsconfig, context_fd,
			      FSCONFIG_CMD_RECONFIGURE, NULL, NULL, 0);
		_exit(EXIT_SUCCESS);
	}
	close(context_fd);
}

/* A syncer has this lock while it lives. The earlier one may belong to a dead
 * mount process that still has its files. */
static bool replace_earlier(void)
{
	const struct flock wanted = {.l_type = F_WRLCK, .l_len = 1};
	struct flock held = wanted;

	if (fcntl(mountstate_fd(), F_GETLK, &held) == 0 &&
	    held.l_type != F_UNLCK && held.l_pid > 0)
		kill(held.l_pid, SIGKILL);
	return fcntl(mountstate_fd(), F_SETLKW, &wanted) == 0;
}

int syncer_main(int argc, char **argv)
{
	if (argc > 2 || mountstate_attach() != RFS_ERR_OK)
		return EXIT_FAILURE;
	(void)prctl(PR_SET_NAME, SYNCER_NAME);
	log_init("raftfs-mount", NULL);
	process_forbid_dumps();
	if (!mountstate->head.is_foreground) {
		log_set_node(mountstate->head.mountpoint);
		log_use_syslog();
	}
	/* A signal to the mount and its children must not stop the syncer. */
	const pid_t child = fork();

	if (child != 0)
		_exit(child > 0 ? EXIT_SUCCESS : EXIT_FAILURE);
	if (argc == 2)
		refuse_syncfs((int)strtol(argv[1], NULL, 10));
	if (!replace_earlier())
		return EXIT_FAILURE;
	leave_user_slice();
	if (mountstate->head.sync.loop_fd != 0) {
		sync_page_doubt();
		sync_page_dirty_if_needed();
	}
	serve_all(&(struct syncer){.shared = &mountstate->head.sync});
}

/* --- the mount's process --- */

/* The syncer must not keep the mount's connection alive. Returns an errno. */
static int spawn(int socket_fd, int context_fd, pid_t *child)
{
	const struct mountstate_head *head = &mountstate->head;
	const int unwanted[] = {head->fuse_fd, head->control_fd,
				head->abort_fd};
	char number[16];
	char *const argv[] = {SYNCER_NAME, context_fd >= 0 ? number : NULL,
			      NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t all;

	snprintf(number, sizeof(number), "%d", context_fd);
	sigfillset(&all);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &all);
	posix_spawnattr_setflags(&attr,
				 POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&actions);
	int eno = posix_spawn_file_actions_adddup2(&actions, socket_fd,
						   SOCKET_FD);

	if (eno == 0 && context_fd >= 0)
		eno = posix_spawn_file_actions_adddup2(&actions, context_fd,
						       context_fd);
	for (size_t i = 0; i < sizeof(unwanted) / sizeof(int); i++)
		if (eno == 0 && unwanted[i] > SOCKET_FD)
			eno = posix_spawn_file_actions_addclose(&actions,
								unwanted[i]);
	if (eno == 0)
		eno = posix_spawn(child, "/proc/self/exe", &actions, &attr,
				  argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	return eno;
}

int syncer_start(int context_fd)
{
	int ends[2];
	pid_t child = 0;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return -1;
	const int eno = spawn(ends[1], context_fd, &child);

	close(ends[1]);
	if (eno != 0) {
		close(ends[0]);
		errno = eno;
		return -1;
	}
	while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
		continue;
	return ends[0];
}
