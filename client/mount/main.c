/* raftfs-mount: mount a cluster's file tree. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/mount_mark.h"
#include "client/lib/session.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/lease/gate.h"
#include "client/mount/modules.h"
#include "client/mount/remotemount.h"
#include "client/mount/serving.h"
#include "client/mount/file/unsent_reach.h"
#include "client/mount/setup/background.h"
#include "client/mount/setup/blockmount.h"
#include "client/mount/setup/guard.h"
#include "client/mount/setup/mountflags.h"
#include "client/mount/setup/mountpoint.h"
#include "client/mount/setup/remount.h"
#include "client/mount/setup/sleep_hook.h"
#include "client/mount/setup/syncer.h"
#include "client/mount/setup/unmount.h"
#include "client/mount/setup/upgrade.h"
#include "client/mount/setup/volumectl.h"
#include "client/mount/setup/watcher.h"
#include "common/os/clock.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"

#define WAIT_STEP_US  100000
#define TRIAL_WAIT_NS (5 * NS_PER_SEC) /* for a node that restarts */

static struct serving serving = {.notify.echoing = PTHREAD_MUTEX_INITIALIZER,
	.host_sync.context_fd = -1};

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

static int open_cluster(const struct options *options, struct raftfs **fs)
{
	if (open_with_failover(options->where, fs) != RFS_ERR_OK) {
		fprintf(stderr, "raftfs-mount: %s\n", raftfs_reason());
		return EXIT_UNREACHABLE;
	}
	channel_set_hosts(&(*fs)->shared->channel, &options->source.hosts);
	if (options->timeout != NULL && !options->is_timeout_zero)
		raftfs_set_timeout(*fs, options->timeout_ns);
	(*fs)->shared->wanted_life_ns = options->session_ns;
	return EXIT_SUCCESS;
}

static int connect_cluster(struct raftfs *fs, int64_t wait_ns)
{
	if (connect_within(fs, wait_ns) == RFS_ERR_OK &&
	    !session_node_is_too_old(fs))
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

/* libfuse would advise modprobe, which does not help in a container. */
static bool has_device(void)
{
	if (access("/dev/fuse", F_OK) == 0) {
		/* fusermount3 may still succeed; it says so if not. */
		if (access("/dev/fuse", R_OK | W_OK) != 0)
			fprintf(stderr,
				"raftfs-mount: this user may not open "
				"/dev/fuse; "
				"as root, run \"chmod 666 /dev/fuse\"\n");
		if (geteuid() != 0 && access("/bin/fusermount3", X_OK) != 0)
			fprintf(stderr, "raftfs-mount: a user's mount needs "
					"fusermount3, of the package fuse3\n");
		return true;
	}
	fprintf(stderr, "raftfs-mount: there is no /dev/fuse; run \"modprobe "
			"fuse\", or "
			"start the container with --device /dev/fuse --cap-add "
			"SYS_ADMIN\n");
	return false;
}

static bool start_leases(struct mount *mount)
{
	const struct leases_deps deps = {
		.fs = mount->fs,
		.listener = &mount->recalls,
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
	if (mount->remote)
		remotemount_share(mount);
	return true;
}

/* --- steps of every process of a mount --- */

static int open_mount(struct mount *mount, const struct options *options)
{
	signal(SIGPIPE, SIG_IGN);
	modules_init_tables(mount);
	mount->attr_timeout_s = options->attr_timeout_s;
	mount->sync_dio = options->sync_dio;
	mount->shows_window = options->window;
	if (options->source.hosts.count > 0)
		subdir_set_path(options->source.dir, true);
	else if (options->subdir != NULL)
		subdir_set_path(options->subdir, false);
	const int status = open_cluster(options, &mount->fs);

	if (status != EXIT_SUCCESS)
		return status;
	mount->fs->shared->channel.reports_load = true;
	mount->fs->shared->mount_point = options->mountpoint;
	serving_show_options(mount, options);
	belonging_attach(&mount->fs->shared->channel.belonging,
			 &mountstate->head.belonging);
	tickets_attach(&mount->fs->shared->tickets, &mountstate->tickets);
	succession_follow(mount->fs, &mountstate->head.session,
			  &mountstate->head.saved_session);
	mount_guard_calls(mount, options->commit_ns != 0 || options->lease > 0);
	return EXIT_SUCCESS;
}

static void init_modules(struct mount *mount, const struct options *options)
{
	exclusive_init(&serving.exclusive, mount);
	modules_init(mount, options->cache_bytes, options->commit_ns);
	if (mount->remote)
		remotemount_limit_cache(mount, options->lease > 0);
}

static int new_session(struct mount *mount, struct options *options)
{
	struct fuse_lowlevel_ops ops = mount_ops;

	if (!options_add_defaults(options, mount->anonymous))
		return EXIT_FAILURE;
	if (options->inotify)
		event_replay_ops(&ops);
	mount->session =
		fuse_session_new(&options->args, &ops, sizeof(ops), mount);
	if (mount->session == NULL)
		return EXIT_USAGE;
	return fuse_set_signal_handlers(mount->session) == 0 ? EXIT_SUCCESS
							     : EXIT_FAILURE;
}

static bool use_device(struct mount *mount, const struct options *options)
{
	readahead_init(&mount->readahead, mountstate->head.device);
	mount_mark_set(&mount->fs->shared->channel.endpoints, options->where,
		       mountstate->head.device);
	if (fuse_compat_install(mount->session, mountstate->head.fuse_fd) &&
	    (options->lease <= 0 || start_leases(mount)))
		return true;
	fprintf(stderr, "raftfs-mount: out of memory\n");
	return false;
}

static void end_fuse_session(struct mount *mount)
{
	if (mount->session == NULL)
		return;
	fuse_remove_signal_handlers(mount->session);
	fuse_session_destroy(mount->session);
}

static void close_mount(struct mount *mount)
{
	exclusive_fini(&serving.exclusive);
	end_fuse_session(mount);
	leases_fini(&mount->leases);
	inotify_thread_close(&serving.notify);
	dir_flocks_fini(&mount->dir_flocks);
	chunk_fds_fini(&mount->chunk_fds);
	if (mount->cache.fs != NULL)
		cache_fini(&mount->cache);
	raftfs_close(mount->fs);
	inodes_fini(&mount->inodes);
}

/* --- the first process --- */

static int reach_tree(struct mount *mount, struct options *options)
{
	const char *netdev = getenv("RAFTFS_NETDEV");
	const bool waits = options->wait || (netdev != NULL && *netdev != '\0');
	int status =
		connect_cluster(mount->fs, waits ? options->timeout_ns : 0);

	/* After a crash of this host, its own earlier mount may still guard the
	 * path. A boot must not wait for the end of that session. */
	mount->fs->accepts_old = DISTRIBUTED_FS__OLD_STATE__OLD_ALWAYS;
	if (status == EXIT_SUCCESS && options->typed != NULL)
		status = find_subdir(options, mount->fs);
	/* Before check_remote(): no kernel has checked this path. */
	if (status == EXIT_SUCCESS && options->subdir != NULL)
		status = enter_subdir(options->subdir, mount);
	if (status == EXIT_SUCCESS)
		status = check_remote(mount);
	mount->fs->accepts_old = DISTRIBUTED_FS__OLD_STATE__OLD_NEVER;
	return status;
}

static int inherited(int fd)
{
	if (fd >= 0)
		(void)fcntl(fd, F_SETFD, 0);
	return fd;
}

static void share_with_successors(struct mount *mount,
				  const struct options *options)
{
	struct mountstate_head *head = &mountstate->head;

	head->device = mountpoint_device(options->mountpoint);
	if (!blockmount_is_used())
		head->fuse_fd = fuse_session_fd(mount->session);
	(void)inherited(head->fuse_fd);
	head->control_fd = inherited(mountctl_listen(head->device));
	head->abort_fd = inherited(watcher_open_abort_file(head->device));
	head->is_foreground = options->foreground || options->debug;
	head->is_anonymous = mount->anonymous;
	head->root_ino = subdir_root();
	head->mount_flags = options->flags;
	snprintf(head->source, sizeof(head->source), "%s", options->where);
	snprintf(head->mountpoint, sizeof(head->mountpoint), "%s",
		 options->mountpoint);
	(void)upgrade_own_program(head->program);
	options_list_settings(options, true, head->settings);
	stops_attach(&mount->files.stops);
	(void)deleg_attach(&mount->deleg, false);
}

static bool enter_background(struct mount *mount, const struct options *options)
{
	if (mountstate->head.is_foreground)
		return fuse_daemonize(true) == 0;
	/* The warning goes to the user now, and later to the log. */
	if (options->lease > 0)
		(void)serving_may_lend(options);
	if (!background_enter(options->mountpoint))
		return false;
	channel_after_fork(&mount->fs->shared->channel);
	if (options->inotify)
		channel_after_fork(&serving.notify.fs->shared->channel);
	return true;
}

static bool mount_session(struct mount *mount, const struct options *options)
{
	const char *obstacle = blockmount_mount(options, mount->anonymous,
						&serving.host_sync.context_fd);

	if (obstacle == NULL)
		return true;
	if (fuse_session_mount(mount->session, options->mountpoint) != 0)
		return false;
	if (options->commit_ns != 0)
		fprintf(stderr,
			"raftfs-mount: sync and syncfs will not wait for this "
			"mount, because %s; use \"sync %s\" instead\n",
			obstacle, options->mountpoint);
	return true;
}

static bool mount_if_free(struct mount *mount, const struct options *options,
			  struct mountpoint_old *old, int *status)
{
	int lock_fd;
	const bool is_mounted =
		mountpoint_take(options, mount->fs, old, &lock_fd, status) &&
		mount_session(mount, options);

	if (lock_fd >= 0)
		close(lock_fd);
	return is_mounted;
}

static int mount_and_serve(struct mount *mount, const struct options *options,
			   struct mountpoint_old *old)
{
	int status = EXIT_FAILURE;

	if (!has_device() || !mount_if_free(mount, options, old, &status))
		return status;
	process_forbid_dumps();
	share_with_successors(mount, options);
	if (!mountflags_complete(options->flags, options->mountpoint)) {
		fprintf(stderr,
			"raftfs-mount: nosymfollow: %s; it needs root\n",
			strerror(errno));
	} else if (use_device(mount, options) &&
		   enter_background(mount, options)) {
		serving_block_signals();
		watcher_start();
		return serving_run(&serving);
	}
	serving_unmount(&serving);
	return EXIT_FAILURE;
}

static int mount_anew(int argc, char **argv, struct options *options)
{
	struct mount *mount = &serving.mount;
	struct mountpoint_old old;
	int status = options_suit_new_mount(options) ? mountpoint_find(options)
						     : EXIT_USAGE;

	if (status == EXIT_SUCCESS)
		status = read_source(options);
	if (status != EXIT_SUCCESS)
		return status;
	make_absolute(options);
	log_init("raftfs-mount", NULL);
	if (mountstate_create() != RFS_ERR_OK) {
		fprintf(stderr, "raftfs-mount: cannot reserve 2 GiB of address "
				"space; see \"ulimit -v\"\n");
		return EXIT_FAILURE;
	}
	mountstate_set_arguments(argc, argv);
	status = open_mount(mount, options);
	if (status == EXIT_SUCCESS)
		status = reach_tree(mount, options);
	if (status != EXIT_SUCCESS ||
	    !mountpoint_is_free(options, mount->fs, &old, &status)) {
		close_mount(mount);
		return status;
	}
	init_modules(mount, options);
	if (options->inotify)
		status = open_notify(options, mount->fs, &serving.notify);
	if (status == EXIT_SUCCESS && options->exclusive)
		status = exclusive_take(&serving.exclusive, options->subdir);
	if (status == EXIT_SUCCESS)
		status = new_session(mount, options);
	if (status == EXIT_SUCCESS)
		status = mount_and_serve(mount, options, &old);
	close_mount(mount);
	return status;
}

/* --- later processes --- */

static bool attach_state(void)
{
	const enum rfs_err err = mountstate_attach();

	if (err != RFS_ERR_OK)
		fprintf(stderr, "raftfs-mount: %s\n",
			err == RFS_ERR_NOTSUP
				? "the mount's state is of a later release"
				: "cannot read the state of a mount from "
				  "$" MOUNTSTATE_VARIABLE);
	return err == RFS_ERR_OK;
}

/* The paths of the command line may be relative to a directory that the first
 * process has left. */
static bool take_saved_paths(struct options *options)
{
	if (hostsource_is(options->where) &&
	    !hostsource_parse(options->where, &options->source))
		return false;
	options->typed = options->where;
	free(options->mountpoint);
	options->where = strdup(mountstate->head.source);
	options->mountpoint = strdup(mountstate->head.mountpoint);
	return options->where != NULL && options->mountpoint != NULL;
}

/* After a failure the process just exits, and leaves the mount to its watcher.
 */
static int mount_again(struct options *options)
{
	const struct mountstate_head *head = &mountstate->head;
	struct mount *mount = &serving.mount;

	log_init("raftfs-mount", NULL);
	process_forbid_dumps();
	blockmount_keep_namespace();
	if (!head->is_foreground)
		background_log(head->mountpoint);
	serving_block_signals();
	if (!resume_begin(&serving.resume, mount) ||
	    !take_saved_paths(options) ||
	    open_mount(mount, options) != EXIT_SUCCESS)
		return EXIT_FAILURE;
	subdir_resume(mount->fs, head->root_ino);
	mount->inodes.root.ino = head->root_ino;
	remotemount_resume(mount, head->is_anonymous);
	init_modules(mount, options);
	if ((options->inotify &&
	     open_notify(options, mount->fs, &serving.notify) !=
		     EXIT_SUCCESS) ||
	    new_session(mount, options) != EXIT_SUCCESS ||
	    !use_device(mount, options) || !resume_restore(&serving.resume))
		return EXIT_FAILURE;
	const int status = serving_run(&serving);

	close_mount(mount);
	return status;
}

/* The mount's process runs this as its child, and shows the first line of the
 * output. libfuse judges the options that this program does not know. */
static int try_take_over(void)
{
	process_forbid_dumps();
	char **argv = upgrade_accepts(getppid()) && attach_state()
			      ? mountstate_arguments()
			      : NULL;
	struct raftfs *fs = NULL;
	struct options options;
	int status = EXIT_FAILURE;

	if (argv == NULL)
		return status;
	if (options_parse((int)mountstate->head.argument_count, argv, &options,
			  &status) &&
	    take_saved_paths(&options) &&
	    new_session(&serving.mount, &options) == EXIT_SUCCESS &&
	    open_cluster(&options, &fs) == EXIT_SUCCESS) {
		raftfs_set_timeout(fs, TRIAL_WAIT_NS);
		if (connect_cluster(fs, TRIAL_WAIT_NS) == EXIT_SUCCESS)
			fputs(HANDOVER_READY, stdout);
	}
	raftfs_close(fs);
	end_fuse_session(&serving.mount);
	options_free(&options);
	free(argv);
	return status;
}

/* --- commands --- */

static int run(int argc, char **argv, struct options *options)
{
	serving.options = options;
	if (getenv(MOUNTSTATE_VARIABLE) != NULL)
		return attach_state() ? mount_again(options) : EXIT_FAILURE;
	return options->flags & MS_REMOUNT ? remount_run(options)
					   : mount_anew(argc, argv, options);
}

static int mount_main(int argc, char **argv)
{
	static struct options options;
	int status;

	if (options_parse(argc, argv, &options, &status))
		status = run(argc, argv, &options);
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
	if (argc > 1 && strcmp(argv[1], "--upgrade") == 0)
		return upgrade_main(argc - 1, argv + 1);
	if (argc > 1 && strcmp(argv[1], "--reach") == 0)
		return unsent_reach_main(argc - 1, argv + 1);
	if (argc > 1 && strcmp(argv[1], "--volume") == 0)
		return volumectl_main(argc - 1, argv + 1);
	if (argc == 2 && strcmp(argv[1], HANDOVER_TRIAL) == 0)
		return try_take_over();
	if (argc > 0 && strcmp(argv[0], WATCHER_NAME) == 0)
		return watcher_main(argc, argv);
	if (argc > 0 && strcmp(argv[0], SYNCER_NAME) == 0)
		return syncer_main(argc, argv);
	return mount_main(argc, argv);
}
