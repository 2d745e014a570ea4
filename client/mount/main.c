/* raftfs-mount: mount a cluster's file tree. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/setup/background.h"
#include "client/mount/ops/commit.h"
#include "client/mount/mount.h"
#include "client/mount/setup/guard.h"
#include "client/mount/setup/hostsource.h"
#include "client/mount/setup/mountctl.h"
#include "client/mount/setup/mountflags.h"
#include "client/mount/inotify/inotify_thread.h"
#include "client/mount/lease/gate.h"
#include "client/mount/lease/own.h"
#include "client/mount/remotemount.h"
#include "client/mount/setup/options.h"
#include "client/mount/setup/remount.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/hard.h"
#include "client/mount/setup/sleep_hook.h"
#include "client/mount/setup/unmount.h"
#include "client/mount/setup/watcher.h"
#include "common/os/clock.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/units.h"

#define THREADS_MAX	 32u
#define WAIT_STEP_US	 100000
#define CLEAN_UP_SEC	 10u

static int find_mountpoint(struct options *options)
{
	char *arg = options->mountpoint;
	struct statx st;
	/* With attr_timeout, the kernel would answer for a dead mount. */
	const bool found = statx(AT_FDCWD, arg, AT_STATX_FORCE_SYNC,
				 STATX_BASIC_STATS, &st) == 0;

	options->mountpoint = NULL;
	if (!found && errno == ENOTCONN)
		fprintf(stderr,
			"raftfs-mount: %s: the process of an earlier mount has "
			"died; remove that mount with: fusermount3 -u %s\n",
			arg, arg);
	else if (found && !S_ISDIR(st.stx_mode))
		fprintf(stderr, "raftfs-mount: %s: not a directory\n", arg);
	else if ((options->mountpoint = realpath(arg, NULL)) == NULL)
		fprintf(stderr, "raftfs-mount: %s: %s\n", arg,
			strerror(errno));
	free(arg);
	return options->mountpoint == NULL ? EXIT_USAGE : EXIT_SUCCESS;
}

/* Paths must hold after the change to "/" that comes with the background. */
static void make_absolute(struct options *options)
{
	char *absolute = strchr(options->where, ',') == NULL
				 ? realpath(options->where, NULL)
				 : NULL;

	if (absolute == NULL)
		return;
	free(options->where);
	options->where = absolute;
}

/* For a source that names hosts, `where` becomes the configuration. */
static int read_source(struct options *options)
{
	const bool names_hosts = hostsource_is(options->where);

	if (names_hosts ? options->subdir != NULL : options->config != NULL) {
		fprintf(stderr, "raftfs-mount: %s\n",
			names_hosts ? "subdir= cannot be combined with "
				      "HOST:/DIR; name the directory there"
				    : "config= needs a source HOST:/DIR");
		return EXIT_USAGE;
	}
	if (!names_hosts)
		return EXIT_SUCCESS;
	if (!hostsource_parse(options->where, &options->source))
		return EXIT_USAGE;
	options->typed = options->where;
	options->where =
		strdup(options->config != NULL ? options->config : RAFTFS_CONF);
	if (options->where == NULL)
		return EXIT_FAILURE;
	return hostsource_has_joined(options->where) ? EXIT_SUCCESS
						     : EXIT_UNREACHABLE;
}

/* At boot, mounts and the node start at the same time. */
static enum rfs_err connect_within(struct raftfs *fs, int64_t wait_ns)
{
	const int64_t end_raw_ns = clock_raw_ns() + wait_ns;
	enum rfs_err err = raftfs_connect(fs);

	while (err == RFS_ERR_CLOSED && clock_raw_ns() < end_raw_ns) {
		usleep(WAIT_STEP_US);
		err = raftfs_connect(fs);
	}
	return err;
}

static int connect_cluster(const struct options *options, struct raftfs **fs)
{
	const int64_t timeout_ns = options->timeout_ns;

	if (raftfs_open(options->where, fs) != RFS_ERR_OK) {
		fprintf(stderr, "raftfs-mount: %s\n", raftfs_reason());
		return EXIT_UNREACHABLE;
	}
	channel_set_hosts(&(*fs)->channel, &options->source.hosts);
	raftfs_set_timeout(*fs, timeout_ns);
	(*fs)->wanted_life_ns = options->session_ns;
	if (connect_within(*fs, options->wait ? timeout_ns : 0) == RFS_ERR_OK)
		return EXIT_SUCCESS;
	fprintf(stderr, "raftfs-mount: %s\n", raftfs_reason());
	return EXIT_UNREACHABLE;
}

static int enter_subdir(const char *path, struct mount *mount)
{
	const enum rfs_err err = subdir_enter(mount->fs, path);
	const int eno = rfs_err_errno(err);
	const bool is_refused = eno == ENOENT || eno == ENOTDIR ||
				eno == EACCES || eno == ELOOP ||
				eno == ENAMETOOLONG || eno == EINVAL;

	mount->inodes.root.ino = subdir_root();
	if (err == RFS_ERR_OK)
		return EXIT_SUCCESS;
	fprintf(stderr, "raftfs-mount: cannot mount the directory %s: %s\n",
		path, *raftfs_reason() ? raftfs_reason() : strerror(eno));
	return is_refused ? EXIT_FAILURE : EXIT_UNREACHABLE;
}

/* The directory of a source that names hosts becomes the option subdir. */
static int find_subdir(struct options *options, struct raftfs *fs)
{
	const char *path = hostsource_subdir(&options->source, fs);

	if (path == NULL ||
	    (*path != '\0' && (options->subdir = strdup(path)) == NULL))
		return EXIT_FAILURE;
	return EXIT_SUCCESS;
}

static int check_remote(struct mount *mount)
{
	if (remotemount_init(mount) == RFS_ERR_OK)
		return EXIT_SUCCESS;
	fprintf(stderr, "raftfs-mount: %s\n", raftfs_reason());
	return EXIT_UNREACHABLE;
}

static int open_notify(const struct options *options, struct raftfs *fs,
		       struct inotify_thread *notify)
{
	if ((options->flags & MS_RDONLY) || options->attr_timeout_s > 0) {
		fprintf(stderr, "raftfs-mount: inotify cannot be combined with "
				"ro or attr_timeout\n");
		return EXIT_USAGE;
	}
	if (inotify_thread_open(notify, options->where, fs) == RFS_ERR_OK)
		return EXIT_SUCCESS;
	fprintf(stderr, "raftfs-mount: inotify: %s\n", raftfs_reason());
	return EXIT_FAILURE;
}

static void follow_flags(struct mount *mount, unsigned long flags)
{
	mount->atime.rule =
		mount->remote ? ATIME_NEVER : mountflags_access_rule(flags);
}

static void answer_caller(void *ctx, const char *request,
			  char reply[MOUNTCTL_TEXT_BYTES])
{
	struct mount *mount = ctx;
	const size_t word = strlen(MOUNTCTL_FLAGS);

	if (strcmp(request, MOUNTCTL_COMMIT) == 0) {
		commit_now(mount, reply);
	} else if (strncmp(request, MOUNTCTL_FLAGS, word) == 0) {
		follow_flags(mount, strtoul(request + word, NULL, 10));
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	} else if (strncmp(request, MOUNTCTL_PAUSE, strlen(MOUNTCTL_PAUSE)) ==
		   0) {
		char *rest;
		const int64_t stamp_ns =
			strtoll(request + strlen(MOUNTCTL_PAUSE), &rest, 10);

		suspend_order(&mount->suspend, stamp_ns,
			      strtoll(rest, NULL, 10));
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	} else {
		snprintf(reply, MOUNTCTL_TEXT_BYTES,
			 MOUNTCTL_FAILED "the mount's process is too old for "
					 "this; unmount and mount again");
	}
}

/* New threads inherit the mask. Only the main thread may take the signals that
 * end the mount, and only while it serves: later they would cut the commit
 * short. */
static void mask_ending_signals(int how)
{
	sigset_t ending;

	sigemptyset(&ending);
	sigaddset(&ending, SIGHUP);
	sigaddset(&ending, SIGINT);
	sigaddset(&ending, SIGTERM);
	pthread_sigmask(how, &ending, NULL);
}

/* Rule K13. False: a suspend could leave old attributes in the kernel. */
static bool may_lend(const struct options *options, const struct mountctl *ctl)
{
	const char *promise = getenv("RAFTFS_NOSUSPEND");

	if (options->nosuspend || (promise != NULL && *promise != '\0'))
		return true;
	const char *why = sleep_hook_why_missed(ctl->listen_fd >= 0);

	if (why != NULL)
		log_warn("lease: the kernel keeps nothing, because this host "
			 "can suspend and %s; if it never suspends, add "
			 "-o nosuspend",
			 why);
	return why == NULL;
}

static void guard_leases(struct mount *mount, const struct mountctl *ctl,
			 const struct options *options)
{
	if (!may_lend(options, ctl))
		leases_pause(&mount->leases);
	suspend_start(&mount->suspend, &mount->leases);
	watcher_start(options->mountpoint);
}

/* If all threads wait, none reads the device and learns of an unmount. */
static bool has_ended(void *session)
{
	struct pollfd device = {.fd = fuse_session_fd(session)};

	return fuse_session_exited(session) || poll(&device, 1, 0) > 0;
}

static int serve(struct mount *mount, struct inotify_thread *notify,
		 struct mountctl *ctl, const struct options *options)
{
	struct fuse_loop_config *config = fuse_loop_cfg_create();

	if (config == NULL)
		return EXIT_FAILURE;
	const bool stays = options->foreground || options->debug;

	/* The warning goes to the user now, and later to the log. */
	if (!stays && mount->leases.is_enabled)
		(void)may_lend(options, ctl);
	if (stays ? fuse_daemonize(true) != 0
		  : !background_enter(options->mountpoint))
		return EXIT_FAILURE;
	fuse_loop_cfg_set_clone_fd(config, 1);
	fuse_loop_cfg_set_max_threads(config, THREADS_MAX);
	fuse_loop_cfg_set_idle_threads(config, THREADS_MAX);
	mask_ending_signals(SIG_BLOCK);
	if (options->hard > 0)
		hard_start(mount->fs, has_ended, mount->session);
	if (mount->leases.is_enabled)
		guard_leases(mount, ctl, options);
	commit_when_node_stops(mount);
	inotify_thread_start(notify, mount, options->mountpoint);
	mountctl_start(ctl);
	mask_ending_signals(SIG_UNBLOCK);
	int result = fuse_session_loop_mt(mount->session, config);

	mask_ending_signals(SIG_BLOCK);
	hard_end();
	fuse_loop_cfg_destroy(config);
	/* A positive result is the signal that asked us to end. */
	return result < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

static volatile sig_atomic_t final_status;

static void exit_now(int number)
{
	(void)number;
	_exit(final_status);
}

/* Commit first. What follows only gives hold, locks and session back, and must
 * not wait long for a node: the cluster ends them by itself. */
static void finish(struct mount *mount, struct mountctl *ctl, int status)
{
	char last_words[MOUNTCTL_TEXT_BYTES];

	mountctl_stop(ctl);
	commit_last(mount, last_words);
	mountctl_tell_all(ctl, last_words);
	final_status = status;
	signal(SIGALRM, exit_now);
	alarm(CLEAN_UP_SEC);
}

/* libfuse would advise modprobe, which does not help in a container. */
static bool has_device(void)
{
	if (access("/dev/fuse", F_OK) == 0) {
		/* fusermount3 may still succeed; it says so if not. */
		if (access("/dev/fuse", R_OK | W_OK) != 0)
			fprintf(stderr,
				"raftfs-mount: this user may not open /dev/fuse; "
				"as root, run \"chmod 666 /dev/fuse\"\n");
		return true;
	}
	fprintf(stderr,
		"raftfs-mount: there is no /dev/fuse; run \"modprobe fuse\", or "
		"start the container with --device /dev/fuse --cap-add SYS_ADMIN\n");
	return false;
}

static bool start_leases(struct mount *mount)
{
	const struct leases_deps deps = {
		.fs = mount->fs,
		.inodes = &mount->inodes,
		.files = &mount->files,
		.cache = &mount->cache,
		.deleg = &mount->deleg,
		.session = mount->session,
		.has_gate = !mount->anonymous,
	};

	if (!leases_init(&mount->leases, &deps))
		return false;
	gate_init(&mount->leases);
	own_init(&mount->leases);
	if (mount->remote)
		remotemount_share(mount);
	return true;
}

static int mount_and_serve(struct options *options, struct mount *mount,
			   struct inotify_thread *notify)
{
	int status = EXIT_FAILURE;
	struct fuse_lowlevel_ops ops = mount_ops;
	struct mountctl ctl = {.answer = answer_caller, .ctx = mount};

	if (options->inotify)
		event_replay_ops(&ops);
	struct fuse_session *session =
		fuse_session_new(&options->args, &ops, sizeof(ops), mount);

	if (session == NULL)
		return EXIT_USAGE;
	mount->session = session;
	mount->files.forget_pages = data_forget_pages;
	mount->files.forget_ctx = mount;
	mount->deleg.lost = data_forget_open;
	mount->deleg.lost_ctx = mount;
	mount->deleg.inodes = &mount->inodes;
	mount->deleg.lent.inodes = &mount->inodes;
	mount->deleg.lent.drop = attr_drop;
	mount->deleg.lent.ctx = mount;
	if (fuse_set_signal_handlers(session) != 0)
		goto destroy;
	if (!has_device() ||
	    fuse_session_mount(session, options->mountpoint) != 0)
		goto handlers;
	if (!mountflags_complete(options->flags, options->mountpoint)) {
		fprintf(stderr,
			"raftfs-mount: nosymfollow: %s; it needs root\n",
			strerror(errno));
		fuse_session_unmount(session);
		goto handlers;
	}
	if (!fuse_compat_install(session) ||
	    (options->lease > 0 && !start_leases(mount))) {
		fprintf(stderr, "raftfs-mount: out of memory\n");
		fuse_session_unmount(session);
		goto handlers;
	}
	readahead_init(&mount->readahead, options->mountpoint);
	options_list_settings(options, true, ctl.settings);
	mountctl_open(&ctl, options->mountpoint, fuse_session_fd(session));
	status = serve(mount, notify, &ctl, options);
	leases_stop(&mount->leases);
	gate_stop(&mount->leases);
	fuse_compat_end_notifications();
	fuse_session_unmount(session);
	watcher_stop();
	finish(mount, &ctl, status);
	suspend_stop(&mount->suspend);
	inotify_thread_stop(notify);
handlers:
	fuse_remove_signal_handlers(session);
destroy:
	fuse_session_destroy(session);
	leases_fini(&mount->leases);
	return status;
}

static int remount(const struct options *options)
{
	char settings[MOUNTCTL_TEXT_BYTES];

	options_list_settings(options, false, settings);
	return remount_run(options->mountpoint, options->flags, settings);
}

static int mount_anew(struct options *options)
{
	static struct mount mount; /* large */
	struct inotify_thread notify = {.fs = NULL};
	const int64_t commit_ns = options->commit_ns;
	int status = find_mountpoint(options);

	if (status == EXIT_SUCCESS)
		status = read_source(options);
	if (status != EXIT_SUCCESS)
		return status;
	log_init("raftfs-mount", NULL);
	signal(SIGPIPE, SIG_IGN);
	make_absolute(options);
	inodes_init(&mount.inodes);
	files_init(&mount.files, &mount.inodes);
	data_init(&mount);
	chunk_fds_init(&mount.chunk_fds);
	mount.attr_timeout_s = options->attr_timeout_s;
	mount.sync_dio = options->sync_dio;
	/* A delegation combines these changes itself. */
	mount.attr_writeback = options->attr_writeback && commit_ns == 0;
	status = connect_cluster(options, &mount.fs);
	if (status == EXIT_SUCCESS && options->typed != NULL)
		status = find_subdir(options, mount.fs);
	/* Before check_remote(): no kernel has checked this path. */
	if (status == EXIT_SUCCESS && options->subdir != NULL)
		status = enter_subdir(options->subdir, &mount);
	if (status == EXIT_SUCCESS)
		status = check_remote(&mount);
	cache_init(&mount.cache, mount.fs,
		   mount.remote && options->lease <= 0 ? 0 : options->cache_bytes);
	if (status == EXIT_SUCCESS)
		deleg_init(&mount.deleg, &mount.cache, &mount.files, commit_ns);
	if (status == EXIT_SUCCESS &&
	    !options_add_defaults(options, mount.anonymous))
		status = EXIT_FAILURE;
	overlay_init(&mount.overlay, mount.fs, &mount.files);
	lockops_init(&mount);
	mount.orphans.locks = &mount.locks;
	atime_init(&mount.atime, &mount.cache, &mount.files);
	follow_flags(&mount, options->flags);
	if (status == EXIT_SUCCESS && options->inotify)
		status = open_notify(options, mount.fs, &notify);
	if (status == EXIT_SUCCESS)
		status = mount_and_serve(options, &mount, &notify);
	inotify_thread_close(&notify);
	chunk_fds_fini(&mount.chunk_fds);
	cache_fini(&mount.cache);
	raftfs_close(mount.fs);
	inodes_fini(&mount.inodes);
	return status;
}

static int mount_main(int argc, char **argv)
{
	struct options options;
	int status;

	if (options_parse(argc, argv, &options, &status))
		status = options.flags & MS_REMOUNT ? remount(&options)
						    : mount_anew(&options);
	log_set_node(NULL);
	options_free(&options);
	return status;
}

int main(int argc, char **argv)
{
	escape_stderr();
	if (argc > 1 && strcmp(argv[1], "-u") == 0)
		return unmount_main(argc - 1, argv + 1);
	if (argc > 1 && strcmp(argv[1], "--sleep") == 0)
		return sleep_hook_main(argc - 1, argv + 1);
	if (argc > 1 && strcmp(argv[1], "--guard") == 0)
		return guard_main(argc - 1, argv + 1);
	if (argc > 0 && strcmp(argv[0], WATCHER_NAME) == 0)
		return watcher_main(argc, argv);
	return mount_main(argc, argv);
}
