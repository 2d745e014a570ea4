/* Reads the system call and the capabilities of another thread. */
#include "client/mount/base/caller.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define ARGUMENTS	6u
#define KNOWN_THREADS	4096u
#define FEW_TRIES	4u
#define YIELD_TRIES	50u
#define SLEEP_TRIES	2000u
#define SLEEP_PERIOD_US 1000u

#define CALL_FCHMODAT2 452 /* Linux 6.6 */

/* The list of groups comes before the signals. */
#define STATUS_BYTES	   16384u
#define SIGNAL_BIT(number) (UINT64_C(1) << ((number) - 1))
#define ENDING_SIGNALS                                                         \
	(SIGNAL_BIT(SIGKILL) | SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGINT) |      \
	 SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGQUIT))
/* The default action of every other signal ends the process. */
#define HARMLESS_SIGNALS                                                       \
	(SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGURG) |      \
	 SIGNAL_BIT(SIGWINCH) | SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) |    \
	 SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU))

static ssize_t read_proc(pid_t thread, const char *file, uint64_t offset,
			 char *text, size_t room)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)thread, file);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	const ssize_t bytes = pread(fd, text, room - 1, (off_t)offset);

	close(fd);
	text[bytes > 0 ? bytes : 0] = '\0';
	return bytes;
}

/* Returns the number of the call, or -1. The thread may have lost its processor
 * after it queued the request. Linux shows the call only once it sleeps. */
static long try_call(pid_t thread, unsigned int tries_max,
		     uint64_t arguments[ARGUMENTS])
{
	char text[256], *next;

	for (unsigned int tries = 0;; tries++) {
		if (tries == tries_max ||
		    read_proc(thread, "syscall", 0, text, sizeof(text)) <= 0)
			return -1;
		if (strcmp(text, "running\n") != 0)
			break;
		if (tries < YIELD_TRIES)
			sched_yield();
		else
			usleep(SLEEP_PERIOD_US);
	}
	/* A worker of io_uring shows its parent's call, at the address 0. */
	if (strstr(text, " 0x0\n") != NULL)
		return -1;
	const long number = strtol(text, &next, 10);

	for (size_t i = 0; i < ARGUMENTS; i++)
		arguments[i] = strtoull(next, &next, 16);
	return number;
}

static long read_call(pid_t thread, uint64_t arguments[ARGUMENTS])
{
	return try_call(thread, SLEEP_TRIES, arguments);
}

/* With is_unique, the name must not be an earlier component too. */
static bool path_ends_with(pid_t thread, uint64_t address, const char *name,
			   bool is_unique)
{
	char path[PATH_MAX];

	if (read_proc(thread, "mem", address, path, sizeof(path)) <= 0)
		return false;
	size_t count = 0;
	bool is_last = false;

	for (char *rest = path, *part; (part = strsep(&rest, "/")) != NULL;) {
		if (part[0] == '\0')
			continue;
		is_last = strcmp(part, name) == 0;
		count += is_last;
	}
	return is_last && (count == 1 || !is_unique);
}

static bool removes(long call)
{
#ifdef SYS_unlink
	if (call == SYS_unlink || call == SYS_rmdir)
		return true;
#endif
	return call == SYS_unlinkat;
}

/* Returns the arguments that are names to make or remove, a bit for each. */
static unsigned int changed_names(long call)
{
	switch (call) {
#ifdef SYS_rename
	case SYS_rename:
		return 1u << 0 | 1u << 1;
	case SYS_mkdir:
	case SYS_mknod:
	case SYS_rmdir:
	case SYS_unlink:
		return 1u << 0;
	case SYS_link:
	case SYS_symlink:
#endif
	case SYS_mkdirat:
	case SYS_mknodat:
	case SYS_unlinkat:
		return 1u << 1;
	case SYS_symlinkat:
		return 1u << 2;
	case SYS_linkat:
		return 1u << 3;
#ifdef SYS_renameat
	case SYS_renameat:
#endif
	case SYS_renameat2:
		return 1u << 1 | 1u << 3;
	default:
		return 0;
	}
}

bool caller_changes_name(pid_t thread, const char *name)
{
	uint64_t arguments[ARGUMENTS] = {0};
	const long call = read_call(thread, arguments);
	const unsigned int names = changed_names(call);
	const bool creates = __builtin_popcount(names) == 1 && !removes(call);

	for (unsigned int i = 0; i < ARGUMENTS; i++)
		if ((names >> i & 1) &&
		    path_ends_with(thread, arguments[i], name, creates))
			return true;
	return false;
}

/* Returns the argument that is the path, or -1. */
static int path_of_attributes(long call)
{
	switch (call) {
#ifdef SYS_chmod
	case SYS_chmod:
	case SYS_chown:
	case SYS_lchown:
	case SYS_utimes:
#endif
	case SYS_setxattr:
	case SYS_lsetxattr:
	case SYS_removexattr:
	case SYS_lremovexattr:
		return 0;
	case SYS_fchmodat:
	case CALL_FCHMODAT2:
	case SYS_fchownat:
	case SYS_utimensat:
		return 1;
	default:
		return -1;
	}
}

/* With a null or empty path, some of these calls act on a descriptor. */
bool caller_sets_by_path(pid_t thread)
{
	uint64_t arguments[ARGUMENTS] = {0};
	const int path = path_of_attributes(read_call(thread, arguments));
	char start[2];

	return path >= 0 && arguments[path] != 0 &&
	       read_proc(thread, "mem", arguments[path], start, sizeof(start)) >
		       0 &&
	       start[0] != '\0';
}

/* No other call changes two names. */
bool caller_renames(pid_t thread)
{
	uint64_t arguments[ARGUMENTS];

	return __builtin_popcount(
		       changed_names(read_call(thread, arguments))) == 2;
}

bool caller_removes(pid_t thread)
{
	uint64_t arguments[ARGUMENTS];

	return removes(read_call(thread, arguments));
}

enum caller_naming caller_naming(pid_t thread)
{
	char text[32];

	if (read_proc(thread, "syscall", 0, text, sizeof(text)) <= 0)
		return CALLER_NAMES_NOTHING;
	if (strcmp(text, "running\n") == 0)
		return CALLER_RUNS;
	const int count =
		__builtin_popcount(changed_names(strtol(text, NULL, 10)));

	if (count == 0)
		return CALLER_NAMES_NOTHING;
	return count == 2 ? CALLER_RENAMES : CALLER_NAMES_ONE;
}

bool caller_opens(pid_t thread)
{
	uint64_t arguments[ARGUMENTS];

	switch (read_call(thread, arguments)) {
#ifdef SYS_open
	case SYS_open:
#endif
	case SYS_openat:
	case SYS_openat2:
	case SYS_open_by_handle_at:
		return true;
	default:
		return false;
	}
}

static uint64_t sum_segments(pid_t thread, uint64_t address, uint64_t count)
{
	struct iovec segments[IOV_MAX + 1] = {0}; /* read_proc() adds a NUL */
	const size_t list_bytes = count * sizeof(*segments);
	uint64_t bytes = 0;

	if (count > IOV_MAX ||
	    read_proc(thread, "mem", address, (char *)segments,
		      list_bytes + 1) != (ssize_t)list_bytes)
		return 0;
	for (size_t i = 0; i < count; i++)
		bytes += segments[i].iov_len;
	return bytes;
}

uint64_t caller_write_bytes(pid_t thread)
{
	uint64_t arguments[ARGUMENTS] = {0};

	switch (read_call(thread, arguments)) {
	case SYS_write:
	case SYS_pwrite64:
		return arguments[2];
	case SYS_writev:
	case SYS_pwritev:
	case SYS_pwritev2:
		return sum_segments(thread, arguments[1], arguments[2]);
	default:
		return 0;
	}
}

uint32_t caller_write_flags(pid_t thread, bool is_waiting)
{
	uint64_t arguments[ARGUMENTS] = {0};

	return try_call(thread, is_waiting ? SLEEP_TRIES : FEW_TRIES,
			arguments) == SYS_pwritev2
		       ? (uint32_t)arguments[5]
		       : 0;
}

static uint64_t signals_in(const char *status, const char *field)
{
	const char *line = strstr(status, field);

	return line != NULL ? strtoull(line + strlen(field), NULL, 16) : 0;
}

struct signals {
	uint64_t due; /* pending, and neither blocked nor ignored */
	uint64_t caught;
};

/* The file "stat" would block while the thread closes files in execve(2). */
static bool read_signals(pid_t thread, struct signals *signals)
{
	char status[STATUS_BYTES];

	if (thread == 0 ||
	    read_proc(thread, "status", 0, status, sizeof(status)) <= 0 ||
	    strstr(status, "\nCapInh:") == NULL)
		return false;
	signals->due = (signals_in(status, "\nSigPnd:") |
			signals_in(status, "\nShdPnd:")) &
		       ~signals_in(status, "\nSigBlk:") &
		       ~signals_in(status, "\nSigIgn:");
	signals->caught = signals_in(status, "\nSigCgt:");
	return true;
}

/* Linux marks each thread of a killed process with SIGKILL. A thread that
 * already closes its files has only the original signal, in the shared set. */
bool caller_is_killed(pid_t thread)
{
	struct signals signals;

	return read_signals(thread, &signals) &&
	       (signals.due & ENDING_SIGNALS & ~signals.caught) != 0;
}

/* A fatal signal that follows another pending signal sets no SIGKILL. */
bool caller_is_asked_to_end(pid_t thread)
{
	struct signals signals;

	return !read_signals(thread, &signals) ||
	       (signals.due & ENDING_SIGNALS) != 0 ||
	       (signals.due & ~signals.caught & ~HARMLESS_SIGNALS) != 0;
}

/* These count only in the thread's own user namespace. */
static uint64_t read_capabilities(pid_t thread)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3,
		.pid = thread,
	};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};

	if (thread == 0 || syscall(SYS_capget, &header, sets) != 0)
		return 0;
	return (uint64_t)sets[1].effective << 32 | sets[0].effective;
}

bool caller_overrides_modes(pid_t thread)
{
	return read_capabilities(thread) >> CAP_DAC_OVERRIDE & 1;
}

bool caller_overrides_owners(pid_t thread)
{
	return read_capabilities(thread) >> CAP_FOWNER & 1;
}

uint64_t caller_capabilities(pid_t thread)
{
	struct stat own, other;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/ns/user", (int)thread);
	/* A kernel without user namespaces has no such link. */
	if (stat("/proc/self/ns/user", &own) == 0 &&
	    (stat(path, &other) != 0 || other.st_ino != own.st_ino))
		return 0;
	return read_capabilities(thread);
}

/* --- processes --- */

static pid_t read_id(pid_t thread, const char *field)
{
	char status[512];
	const char *line =
		read_proc(thread, "status", 0, status, sizeof(status)) > 0
			? strstr(status, field)
			: NULL;

	return line != NULL ? (pid_t)strtol(line + strlen(field), NULL, 10) : 0;
}

/* Signal 0 is not sent. Linux finds the thread before it checks permissions. */
static bool has_thread(pid_t process, pid_t thread)
{
	return process > 0 &&
	       (tgkill(process, thread, 0) == 0 || errno == EPERM);
}

pid_t caller_process(pid_t thread)
{
	static _Atomic pid_t guesses[KNOWN_THREADS];

	if (thread <= 0)
		return 0;
	_Atomic pid_t *guess = &guesses[(size_t)thread % KNOWN_THREADS];
	pid_t process = *guess;

	if (has_thread(process, thread))
		return process;
	process = has_thread(thread, thread) ? thread
					     : read_id(thread, "\nTgid:");
	*guess = process;
	return process;
}

bool caller_is_alive(pid_t process)
{
	char status[STATUS_BYTES];

	if (read_proc(process, "status", 0, status, sizeof(status)) <= 0)
		return has_thread(process, process);
	return strstr(status, "\nState:\tZ") == NULL ||
	       strstr(status, "\nThreads:\t1\n") == NULL;
}

uid_t caller_user(pid_t process)
{
	char path[32];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%d", (int)process);
	return stat(path, &st) == 0 ? st.st_uid : (uid_t)-1;
}

pid_t caller_parent(pid_t process)
{
	return read_id(process, "\nPPid:");
}

bool caller_is_remover(pid_t thread)
{
	char name[32];

	return read_proc(thread, "comm", 0, name, sizeof(name)) > 0 &&
	       (!strcmp(name, "rm\n") || !strcmp(name, "rmdir\n") ||
		!strcmp(name, "unlink\n"));
}

static bool has_kubelet_name(pid_t thread)
{
	char name[32];

	if (read_proc(thread, "comm", 0, name, sizeof(name)) <= 0)
		return false;
	return !strcmp(name, "kubelet\n") || !strcmp(name, "kubelite\n") ||
	       !strcmp(name, "k3s\n") || !strcmp(name, "k3s-server\n") ||
	       !strcmp(name, "k3s-agent\n");
}

/* chmod -R asks for each file. A stale "no" costs a kubelet only some commits,
 * so that answer is kept until the second changes. */
bool caller_is_kubelet(pid_t thread)
{
	static _Atomic uint64_t others[KNOWN_THREADS];
	_Atomic uint64_t *other = &others[(size_t)thread % KNOWN_THREADS];
	const uint64_t asked =
		(uint64_t)caller_now_sec() << 32 | (uint32_t)thread;

	if (*other == asked)
		return false;
	if (has_kubelet_name(thread))
		return true;
	*other = asked;
	return false;
}

bool caller_has_open(pid_t process, dev_t device, ino_t ino)
{
	const struct dirent *entry;
	struct statx st;
	bool has = false;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)process);
	DIR *dir = opendir(path);

	if (dir == NULL)
		return false;
	while (!has && (entry = readdir(dir)) != NULL)
		has = statx(dirfd(dir), entry->d_name, AT_STATX_DONT_SYNC,
			    STATX_INO, &st) == 0 &&
		      st.stx_ino == ino &&
		      makedev(st.stx_dev_major, st.stx_dev_minor) == device;
	closedir(dir);
	return has;
}

/* A line is like "7f00-7f40 rw-s 00000000 00:2d 4711   /mnt/file". */
void caller_visit_mappings(pid_t process, dev_t device,
			   void (*visit)(void *ctx,
					 struct caller_mapping mapping),
			   void *ctx)
{
	char path[32], field[24], *line = NULL;
	size_t room = 0;

	snprintf(path, sizeof(path), "/proc/%d/maps", (int)process);
	FILE *maps = fopen(path, "re");

	if (maps == NULL)
		return;
	const size_t field_bytes =
		(size_t)snprintf(field, sizeof(field), " %02x:%02x ",
				 major(device), minor(device));

	while (getline(&line, &room, maps) > 0) {
		const char *rights = line + strcspn(line, " ");
		const char *rest = strchrnul(rights + strlen(" rw-s "), ' ');

		if (rights[4] == 's' && strncmp(rest, field, field_bytes) == 0)
			visit(ctx, (struct caller_mapping){
					   .ino = strtoull(rest + field_bytes,
							   NULL, 10),
					   .is_writable = rights[2] == 'w'});
	}
	free(line);
	fclose(maps);
}

uint32_t caller_now_sec(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
	return (uint32_t)now.tv_sec + 1;
}
