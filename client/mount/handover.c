/* The steps of a hand-over, in the program that gives the mount up. */
#include "client/mount/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/requests.h"
#include "client/mount/ops/mappings.h"
#include "client/mount/setup/upgrade.h"
#include "common/os/clock.h"
#include "common/os/log.h"

#define TRIAL_MS    15000
#define REQUEST_NS  (5 * NS_PER_SEC)
#define ATTEMPTS_NS (15 * NS_PER_SEC)
/* The rest of a second is for the new program's start. */
#define PAUSE_NS (700 * NS_PER_MS)
/* Work that lasts so long probably waits for an unread request. */
#define STALLED_NS (20 * NS_PER_MS)
#define BETWEEN_US 20000u /* between two pauses */
#define LOOK_US	   200u
#define START_S	   5u /* then the new program counts as hanging */

#define REASON_BYTES 512
#define OWN_PROGRAM  "/proc/self/exe"

struct handover_target {
	const char *program;
	char **argv;
	int namespace_fd; /* -1: the program is in this mount namespace */
	bool revives;	  /* the mount has stopped, and its changes are lost */
	char reason[REASON_BYTES]; /* of a failure */
};

static bool refuse(struct handover_target *target, const char *reason)
{
	snprintf(target->reason, sizeof(target->reason), "%s", reason);
	return false;
}

/* A caller that loses its connection from now on gets this outcome, unless the
 * new program takes over. */
static void presume_failure(const char *reason)
{
	struct mountstate_head *head = &mountstate->head;

	snprintf(head->failure, sizeof(head->failure),
		 "%s; see the mount's log", reason);
}

/* --- the target --- */

static bool is_namespace(int fd, ino_t number)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_ino == number;
}

static bool is_own_namespace(ino_t number)
{
	struct stat st;

	return stat(UPGRADE_NAMESPACE, &st) == 0 && st.st_ino == number;
}

static bool open_namespace(struct handover_target *target, long caller,
			   ino_t number)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%ld/ns/mnt", caller);
	target->namespace_fd = open(path, O_RDONLY | O_CLOEXEC);
	return is_namespace(target->namespace_fd, number) ||
	       refuse(target, "the mount cannot enter the caller's mount "
			      "namespace; both must be root, in one pid "
			      "namespace");
}

/* --- the trial --- */

/* The trial gets this program as its input: upgrade_accepts(). */
static _Noreturn void execute_trial(const struct handover_target *target,
				    int output)
{
	static const char text[] = "it cannot be executed\n";
	char *const argv[] = {"raftfs-mount", HANDOVER_TRIAL, NULL};

	if (dup2(open(OWN_PROGRAM, O_RDONLY | O_CLOEXEC), STDIN_FILENO) >= 0 &&
	    dup2(output, STDOUT_FILENO) >= 0 &&
	    dup2(output, STDERR_FILENO) >= 0 &&
	    (target->namespace_fd < 0 ||
	     setns(target->namespace_fd, CLONE_NEWNS) == 0))
		execv(target->program, argv);
	(void)!write(output, text, sizeof(text) - 1);
	_exit(EXIT_FAILURE);
}

/* False: the program has not ended in time. */
static bool read_output(int fd, char *text, size_t room)
{
	struct pollfd input = {.fd = fd, .events = POLLIN};
	size_t used = 0;
	ssize_t got = 1;

	while (got > 0 && poll(&input, 1, TRIAL_MS) > 0) {
		got = read(fd, text + used, room - 1 - used);
		used += got > 0 ? (size_t)got : 0;
	}
	text[used] = '\0';
	return got <= 0;
}

static bool passes_trial(struct handover_target *target)
{
	char output[REASON_BYTES / 2];
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return refuse(target, strerror(errno));
	const pid_t child = fork();

	if (child == 0)
		execute_trial(target, ends[1]);
	close(ends[1]);
	const bool has_ended = read_output(ends[0], output, sizeof(output));

	close(ends[0]);
	if (child < 0)
		return refuse(target, "cannot start a process");
	kill(child, SIGKILL);
	while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
		continue;
	if (has_ended && strstr(output, HANDOVER_READY) != NULL)
		return true;
	output[strcspn(output, "\n")] = '\0';
	snprintf(target->reason, sizeof(target->reason),
		 "the new program cannot take over: %s",
		 output[0] != '\0' ? output : "it gives no answer");
	return false;
}

/* --- the main thread's part --- */

static void enter_and_execute(struct handover_target *target)
{
	const int home = open(UPGRADE_NAMESPACE, O_RDONLY | O_CLOEXEC);
	const bool moves = target->namespace_fd >= 0;
	const int program = target->revives ? -1 : open(OWN_PROGRAM, O_PATH);

	mountstate->head.old_program_fd = MAX(program, 0);
	if (!moves || (unshare(CLONE_FS) == 0 &&
		       setns(target->namespace_fd, CLONE_NEWNS) == 0)) {
		alarm(START_S);
		execv(target->program, target->argv);
	}
	snprintf(target->reason, sizeof(target->reason),
		 "cannot execute the new program: %s", strerror(errno));
	alarm(0);
	if (moves)
		(void)setns(home, CLONE_NEWNS);
	close(home);
	mountstate->head.old_program_fd = 0;
	if (program >= 0)
		close(program);
}

void handover_execute_if_asked(struct handover *handover)
{
	struct handover_target *target =
		atomic_exchange(&handover->target, NULL);

	if (target == NULL)
		return;
	enter_and_execute(target);
	sem_post(&handover->failed);
}

void handover_cancel(struct handover *handover)
{
	handover->is_cancelled = true;
	if (atomic_exchange(&handover->target, NULL) != NULL)
		sem_post(&handover->failed);
}

static void have_executed(struct handover *handover,
			  struct handover_target *target)
{
	struct mountstate_head *head = &mountstate->head;

	presume_failure("the new program has failed at its start, and the old "
			"one goes on");
	head->is_upgrading = true;
	head->is_handed_over = true;
	head->is_reviving = target->revives;
	handover->target = target;
	pthread_kill(handover->main_thread, REQUESTS_WAKE_SIGNAL);
	if (handover->is_cancelled)
		handover_cancel(handover);
	while (sem_wait(&handover->failed) != 0)
		continue;
	head->is_reviving = false;
	head->is_handed_over = false;
	head->is_upgrading = false;
}

/* --- attempts --- */

static bool commit(struct mount *mount, struct raftfs *fs)
{
	return deleg_give_up(&mount->deleg, fs) &&
	       files_commit(&mount->files, fs, NULL);
}

/* A notification and the rest of an append both need further requests. */
static bool await_quiet(struct mount *mount, int64_t until_raw_ns)
{
	int64_t moved_raw_ns = clock_raw_ns();

	while (!requests_are_quiet()) {
		const int64_t now_ns = clock_raw_ns();

		if (!fuse_compat_is_notifying() &&
		    !files_have_open_record(&mount->files))
			moved_raw_ns = now_ns;
		if (now_ns >= until_raw_ns ||
		    now_ns - moved_raw_ns >= STALLED_NS)
			return false;
		usleep(LOOK_US);
	}
	return true;
}

/* The rest of an append may be unread, and must not be divided from it (F12).
 * A steady writer has no open record only just before its next write(2), so
 * requests pass one by one until then. */
static bool await_whole_appends(struct mount *mount, int64_t until_raw_ns)
{
	while (clock_raw_ns() < until_raw_ns &&
	       await_quiet(mount, until_raw_ns)) {
		if (!files_have_open_record(&mount->files))
			return true;
		requests_admit_one();
	}
	return false;
}

/* True: locks and notifications are frozen. */
static bool freeze(struct mount *mount)
{
	const int64_t until_raw_ns = clock_raw_ns() + STALLED_NS;

	do {
		if (deleg_is_idle(&mount->deleg) &&
		    locks_freeze(&mount->locks)) {
			if (fuse_compat_freeze())
				return true;
			locks_thaw(&mount->locks);
		}
		usleep(LOOK_US);
	} while (clock_raw_ns() < until_raw_ns);
	return false;
}

static bool execute_if_sealed(struct handover *handover, struct raftfs *fs,
			      struct handover_target *target)
{
	if (!requests_seal())
		return false;
	succession_freeze(fs);
	have_executed(handover, target);
	succession_thaw(fs);
	return true;
}

/* False: try again. */
static bool attempt(struct handover *handover, struct raftfs *fs,
		    struct handover_target *target)
{
	struct mount *mount = handover->mount;
	const int64_t until_raw_ns = clock_raw_ns() + PAUSE_NS;

	requests_pause(until_raw_ns);
	if (!await_whole_appends(mount, until_raw_ns) || !commit(mount, fs) ||
	    !freeze(mount))
		return false;
	const bool is_sealed = execute_if_sealed(handover, fs, target);

	fuse_compat_thaw();
	locks_thaw(&mount->locks);
	return is_sealed;
}

/* The next process drops all changes and locks, so none is waited for. */
static bool attempt_revival(struct handover *handover, struct raftfs *fs,
			    struct handover_target *target)
{
	const int64_t until_raw_ns = clock_raw_ns() + PAUSE_NS;

	requests_pause(until_raw_ns);
	if (!await_quiet(handover->mount, until_raw_ns) ||
	    !fuse_compat_freeze())
		return false;
	const bool is_sealed = execute_if_sealed(handover, fs, target);

	fuse_compat_thaw();
	return is_sealed;
}

/* The first commit makes the pause short. */
static void attempt_until_done(struct handover *handover, struct raftfs *fs,
			       struct handover_target *target)
{
	const int64_t until_raw_ns = clock_raw_ns() + ATTEMPTS_NS;
	bool is_over = false;

	(void)refuse(target, "the mount or the cluster is too busy; try again");
	if (!target->revives)
		mappings_write_all(handover->mount);
	while (!is_over && !handover->is_cancelled &&
	       clock_raw_ns() < until_raw_ns) {
		if (!target->revives && !commit(handover->mount, fs)) {
			(void)refuse(target,
				     "changes wait for the cluster, or for "
				     "another host; see: raftfs locks");
			return;
		}
		pthread_mutex_lock(&handover->notify->echoing);
		if (flock_mirrors_pause(&handover->mount->mirrors))
			is_over =
				target->revives
					? attempt_revival(handover, fs, target)
					: attempt(handover, fs, target);
		requests_pause(0);
		flock_mirrors_resume(&handover->mount->mirrors);
		pthread_mutex_unlock(&handover->notify->echoing);
		usleep(BETWEEN_US);
	}
}

/* The next program does not know which names were lent, so they expire first.
 */
static void hand_over(struct handover *handover, struct handover_target *target)
{
	struct leases *leases = &handover->mount->leases;
	struct raftfs brief = session_within(handover->mount->fs, REQUEST_NS);

	if (mountstate->head.is_incomplete) {
		(void)refuse(target, "this mount could not record its state; "
				     "unmount and mount again");
		return;
	}
	presume_failure("the mount's process has died or is too slow");
	if (!passes_trial(target))
		return;
	leases_pause(leases);
	if (leases->is_enabled)
		usleep(LEASES_LAPSE_NS / NS_PER_US);
	attempt_until_done(handover, &brief, target);
	leases_resume(leases);
}

/* False: the request is for other mounts. */
static bool serve_request(struct handover *handover, const char *arguments,
			  struct handover_target *target)
{
	char *rest;
	const bool is_for_all = strtol(arguments, &rest, 10) != 0;
	const long caller = strtol(rest, &rest, 10);
	const ino_t namespace = strtoull(rest, &rest, 10);
	const bool is_here = is_own_namespace(namespace);

	target->program = rest + (*rest == ' ');
	if (is_for_all && (!is_here || strcmp(target->program,
					      mountstate->head.program) != 0))
		return false;
	if (target->argv == NULL)
		(void)refuse(target, "out of memory");
	else if (is_here || open_namespace(target, caller, namespace))
		hand_over(handover, target);
	return true;
}

void handover_answer(struct handover *handover, const char *arguments,
		     char reply[MOUNTCTL_TEXT_BYTES])
{
	struct handover_target target = {.argv = mountstate_arguments(),
					 .namespace_fd = -1};

	pthread_mutex_lock(&handover->lock);
	if (serve_request(handover, arguments, &target)) {
		log_warn("not upgraded: %s", target.reason);
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_FAILED "%s",
			 target.reason);
	} else {
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	}
	pthread_mutex_unlock(&handover->lock);
	if (target.namespace_fd >= 0)
		close(target.namespace_fd);
	free(target.argv);
}

void handover_revive(struct handover *handover, char reply[MOUNTCTL_TEXT_BYTES])
{
	struct handover_target target = {.program = OWN_PROGRAM,
					 .argv = mountstate_arguments(),
					 .namespace_fd = -1,
					 .revives = true,
					 .reason = "out of memory"};

	pthread_mutex_lock(&handover->lock);
	if (target.argv != NULL)
		hand_over(handover, &target);
	pthread_mutex_unlock(&handover->lock);
	snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_FAILED "%s",
		 target.reason);
	free(target.argv);
}

void handover_init(struct handover *handover, struct mount *mount,
		   struct inotify_thread *notify)
{
	*handover = (struct handover){.mount = mount,
				      .notify = notify,
				      .main_thread = pthread_self()};
	pthread_mutex_init(&handover->lock, NULL);
	sem_init(&handover->failed, 0, 0);
}
