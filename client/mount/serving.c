/* The main thread of a mount: signals, the control socket, and the end. */
#include "client/mount/serving.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/hard.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/base/sync_page.h"
#include "client/mount/lease/gate.h"
#include "client/mount/file/load_reports.h"
#include "client/mount/ops/commit.h"
#include "client/mount/revival.h"
#include "client/mount/setup/blockmount.h"
#include "client/mount/setup/mountflags.h"
#include "client/mount/setup/sleep_hook.h"
#include "client/mount/setup/watcher.h"
#include "common/os/log.h"

#define THREADS_MAX  32u
#define CLEAN_UP_SEC 10u
#define WAKE_US	     1000u

/* --- the control socket --- */

/* A remount chooses the other text, because other threads read them. */
static char shown_options[2][MOUNTCTL_TEXT_BYTES + 4];

static void show_flags(struct mount *mount, unsigned long flags)
{
	mount->fs->shared->mount_options =
		shown_options[(flags & MS_RDONLY) != 0];
}

void serving_show_options(struct mount *mount, const struct options *options)
{
	char settings[MOUNTCTL_TEXT_BYTES];

	options_list_settings(options, false, settings);
	for (size_t is_ro = 0; is_ro < 2; is_ro++) {
		char *text = shown_options[is_ro];
		char *end =
			stpcpy(stpcpy(text, is_ro ? "ro," : "rw,"), settings);

		if (end[-1] == ',')
			end[-1] = '\0';
	}
	show_flags(mount, options->flags);
}

static void follow_flags(struct mount *mount, unsigned long flags)
{
	mountstate->head.mount_flags = flags;
	show_flags(mount, flags);
	mount->atime.rule =
		mount->remote ? ATIME_NEVER : mountflags_access_rule(flags);
}

static void answer_caller(void *ctx, const char *request,
			  char reply[MOUNTCTL_TEXT_BYTES])
{
	struct serving *serving = ctx;
	struct mount *mount = &serving->mount;
	const char *failure = mountstate->head.failure;
	const size_t word = strlen(MOUNTCTL_FLAGS);

	if (strcmp(request, MOUNTCTL_COMMIT) == 0) {
		commit_now(mount, reply);
		stopped_amend(&serving->stopped, reply);
	} else if (strcmp(request, MOUNTCTL_STATE) == 0) {
		stopped_answer(&serving->stopped, reply);
	} else if (strcmp(request, MOUNTCTL_REVIVE) == 0) {
		revival_answer(&serving->stopped, &serving->handover, reply);
	} else if (strcmp(request, MOUNTCTL_CHECK) == 0) {
		stopped_check(&serving->stopped, reply);
	} else if (strncmp(request, MOUNTCTL_FLAGS, word) == 0) {
		follow_flags(mount, strtoul(request + word, NULL, 10));
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	} else if (strncmp(request, MOUNTCTL_PAUSE, strlen(MOUNTCTL_PAUSE)) ==
		   0) {
		char *rest;
		const int64_t stamp_ns =
			strtoll(request + strlen(MOUNTCTL_PAUSE), &rest, 10);
		const int64_t pause_ns = strtoll(rest, NULL, 10);

		suspend_order(&mount->suspend, stamp_ns, pause_ns);
		if (pause_ns > 0)
			commit_before_sleep(mount);
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	} else if (strncmp(request, MOUNTCTL_UPGRADE,
			   strlen(MOUNTCTL_UPGRADE)) == 0) {
		handover_answer(&serving->handover,
				request + strlen(MOUNTCTL_UPGRADE), reply);
	} else if (strncmp(request, MOUNTCTL_VOLUME, strlen(MOUNTCTL_VOLUME)) ==
		   0) {
		exclusive_answer(&serving->exclusive,
				 request + strlen(MOUNTCTL_VOLUME), reply);
	} else if (strcmp(request, MOUNTCTL_OUTCOME) == 0) {
		snprintf(reply, MOUNTCTL_TEXT_BYTES, "%s%s",
			 *failure != '\0' ? MOUNTCTL_FAILED : MOUNTCTL_DONE,
			 failure);
	} else {
		snprintf(reply, MOUNTCTL_TEXT_BYTES,
			 MOUNTCTL_FAILED
			 "the mount's process is too old for this; unmount "
			 "and mount again");
	}
}

static void start_control(struct serving *serving)
{
	const struct mountstate_head *head = &mountstate->head;
	struct mountctl *ctl = &serving->ctl;

	ctl->answer = answer_caller;
	ctl->ctx = serving;
	snprintf(ctl->settings, sizeof(ctl->settings), "%.2000s%s",
		 head->settings,
		 head->is_foreground && head->has_restarted
			 ? "," MOUNTCTL_DETACHED
			 : "");
	mountctl_start(ctl, head->control_fd, head->fuse_fd);
}

/* --- serving --- */

static void do_nothing(int number)
{
	(void)number;
}

static const int main_signals[] = {SIGHUP, SIGINT, SIGTERM, SIGCHLD,
				   REQUESTS_WAKE_SIGNAL};

/* Outside the wait of the main thread, a signal that ends the mount would cut
 * its commit short. SIGALRM ends a process that hangs at a hand-over. */
void serving_block_signals(void)
{
	const struct sigaction wake = {.sa_handler = do_nothing};
	sigset_t blocked;

	sigemptyset(&blocked);
	for (size_t i = 0; i < sizeof(main_signals) / sizeof(int); i++)
		sigaddset(&blocked, main_signals[i]);
	pthread_sigmask(SIG_SETMASK, &blocked, NULL);
	sigaction(REQUESTS_WAKE_SIGNAL, &wake, NULL);
	sigaction(SIGCHLD, &wake, NULL);
	signal(SIGALRM, SIG_DFL);
}

bool serving_may_lend(const struct options *options)
{
	const char *setting = getenv("RAFTFS_NOSUSPEND");

	if (options->nosuspend || (setting != NULL && *setting != '\0'))
		return true;
	const char *why =
		sleep_hook_why_missed(mountstate->head.control_fd >= 0);

	if (why != NULL)
		log_warn("lease: the kernel keeps nothing, because this host "
			 "can suspend and %s; if it never suspends, add "
			 "-o nosuspend",
			 why);
	return why == NULL;
}

/* If all threads wait, none reads the device and learns of an unmount. */
static bool has_ended(void *session)
{
	struct pollfd device = {.fd = fuse_session_fd(session)};

	return fuse_session_exited(session) || poll(&device, 1, 0) > 0;
}

/* All threads read the same descriptor. The kernel would fail the requests of
 * a cloned one when the process ends. */
static void *run_loop(void *arg)
{
	struct serving *serving = arg;
	struct fuse_loop_config *config = fuse_loop_cfg_create();
	sigset_t wake;

	sigemptyset(&wake);
	sigaddset(&wake, REQUESTS_WAKE_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &wake, NULL);
	serving->loop_result = -1;
	if (config != NULL) {
		fuse_loop_cfg_set_max_threads(config, THREADS_MAX);
		fuse_loop_cfg_set_idle_threads(config, THREADS_MAX);
		serving->loop_result =
			fuse_session_loop_mt(serving->mount.session, config);
		fuse_loop_cfg_destroy(config);
	}
	serving->has_loop_ended = true;
	pthread_kill(serving->main_thread, REQUESTS_WAKE_SIGNAL);
	return NULL;
}

static int serve(struct serving *serving)
{
	pthread_t loop;
	sigset_t none;

	sigemptyset(&none);
	if (pthread_create(&loop, NULL, run_loop, serving) != 0)
		return EXIT_FAILURE;
	while (!serving->has_loop_ended &&
	       !fuse_session_exited(serving->mount.session)) {
		sigsuspend(&none);
		watcher_check();
		handover_execute_if_asked(&serving->handover);
	}
	sync_page_end(SYNC_PAGE_ABORTED);
	handover_cancel(&serving->handover);
	hard_end();
	/* The loop notices the end only when its wait is interrupted. */
	while (!serving->has_loop_ended) {
		pthread_kill(loop, REQUESTS_WAKE_SIGNAL);
		usleep(WAKE_US);
	}
	pthread_join(loop, NULL);
	/* A positive result is the signal that asked us to end. */
	return serving->loop_result < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* --- the end --- */

static void detach(char *mountpoint)
{
	char *const argv[] = {"fusermount3", "-uqz", "--", mountpoint, NULL};
	pid_t child;

	if (umount2(mountpoint, MNT_DETACH | UMOUNT_NOFOLLOW) != 0 &&
	    posix_spawnp(&child, argv[0], NULL, NULL, argv, environ) == 0)
		(void)waitpid(child, NULL, 0);
}

/* Closes the device, and keeps its number. A pipe without a reader looks like
 * a device after the unmount. Other threads poll that number, so the reader
 * goes first. */
static void close_device(int fd)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return;
	close(ends[0]);
	(void)dup3(ends[1], fd, O_CLOEXEC);
	close(ends[1]);
}

/* libfuse can unmount only what its own process has mounted. The connection
 * ends first, because an unmount may send requests. */
void serving_unmount(struct serving *serving)
{
	struct mountstate_head *head = &mountstate->head;
	struct pollfd device = {.fd = head->fuse_fd};
	const bool is_connected = poll(&device, 1, 0) == 0;
	struct mountinfo info;

	watcher_stop();
	blockmount_release();
	watcher_abort_connection();
	close_device(head->fuse_fd);
	if (is_connected && mountinfo_find(head->mountpoint, &info) &&
	    info.device == head->device)
		detach(head->mountpoint);
	fuse_session_unmount(serving->mount.session);
}

static volatile sig_atomic_t final_status;

static void exit_now(int number)
{
	(void)number;
	_exit(final_status);
}

/* Commit first. What follows only gives hold, locks and session back, and must
 * not wait long for a node: the cluster ends them by itself. */
static void finish(struct serving *serving, int status)
{
	char last_words[MOUNTCTL_TEXT_BYTES];

	mountctl_stop(&serving->ctl);
	commit_last(&serving->mount, last_words);
	stopped_amend(&serving->stopped, last_words);
	mountctl_tell_all(&serving->ctl, last_words);
	final_status = status;
	signal(SIGALRM, exit_now);
	alarm(CLEAN_UP_SEC);
}

int serving_run(struct serving *serving)
{
	const struct options *options = serving->options;
	struct mount *mount = &serving->mount;

	serving->main_thread = pthread_self();
	handover_init(&serving->handover, mount, &serving->notify);
	follow_flags(mount, mountstate->head.mount_flags);
	if (options->hard > 0)
		hard_start(mount->fs, has_ended, mount->session);
	if (mount->leases.is_enabled && !serving_may_lend(options))
		leases_pause(&mount->leases);
	if (mount->leases.is_enabled)
		suspend_start(&mount->suspend, &mount->leases);
	commit_when_node_stops(mount);
	load_reports_start(mount->fs, &mount->inodes);
	if (serving->resume.mount != NULL)
		resume_finish(&serving->resume);
	host_sync_start(&serving->host_sync, mount);
	inotify_thread_start(&serving->notify, mount, options->mountpoint);
	saved_changes_start();
	stopped_watch(&serving->stopped, mount);
	exclusive_start(&serving->exclusive);
	broker_init(&mount->broker, mount->fs, mount->anonymous);
	start_control(serving);
	const int status = serve(serving);

	leases_stop(&mount->leases);
	gate_stop(&mount->leases);
	fuse_compat_end_notifications();
	serving_unmount(serving);
	finish(serving, status);
	host_sync_stop(&serving->host_sync);
	broker_stop(&mount->broker);
	stopped_fini(&serving->stopped);
	load_reports_stop();
	recall_listener_stop(&mount->recalls);
	saved_changes_stop();
	suspend_stop(&mount->suspend);
	inotify_thread_stop(&serving->notify);
	return status;
}
