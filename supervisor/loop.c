/* The wiring: readiness of descriptors, timers and signals become events of
 * the core (core/supervise.h); children.c carries out its effects.
 *
 * One libev loop, one thread. Children are watched by pidfd, so no SIGCHLD is
 * needed, and ev_loop_new() rather than the default loop, which would reap
 * them behind our back.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "common/config/ports.h"
#include "common/os/process.h"
#include "proto/sockets.h"
#include "supervisor/alarm_report.h"
#include "supervisor/children.h"
#include "supervisor/crashes.h"
#include "supervisor/deaths.h"
#include "supervisor/handouts.h"
#include "supervisor/hangup.h"
#include "supervisor/members.h"
#include "supervisor/probes.h"
#include "supervisor/reload.h"
#include "supervisor/streams.h"
#include "supervisor/supervisor.h"

#define ENDPOINT_CHECK_SEC 2.0
#define START_LIMIT_SEC	   60.0 /* below TimeoutStartSec of raftfs.service */

static void on_pulse(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	children_look(timer->data);
	streams_reap();
}

static void tell_of_disk(struct supervisor *supervisor)
{
	DistributedFs__SupervisorStatus status;

	supervisor_describe(supervisor, &status);
	if (status.disk_failure != NULL)
		deaths_tell_of_disk(&supervisor->config, &supervisor->key,
				    &status);
}

static void on_disk_changed(void *ctx)
{
	handouts_status(ctx);
	tell_of_disk(ctx);
}

/* A report of alarms goes on to the other nodes at once. */
static enum rfs_err answer(void *ctx,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply)
{
	if (request->kind != DISTRIBUTED_FS__CONTROL_KIND__CONTROL_ALARMS)
		return supervisor_answer(ctx, request, reply);
	const enum rfs_err err =
		alarm_report_take(request->alarms, clock_raw_ns());

	if (err == RFS_ERR_OK)
		handouts_status(ctx);
	return err;
}

static void on_endpoint_check(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct supervisor *supervisor = timer->data;

	(void)loop;
	(void)events;
	exits_watch_memory();
	disk_watch_look(&supervisor->disks);
	tell_of_disk(supervisor);
	handouts_vmclock(supervisor);
	members_check_endpoint(supervisor);
	names_ask_missing(&supervisor->config);
	children_follow_names(supervisor);
}

static void on_start_limit(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct supervisor *supervisor = timer->data;

	(void)loop;
	(void)events;
	if (supervisor->stopping)
		return;
	log_warn("the node is not ready after %.0f s, and goes on starting; "
		 "see: raftfs status",
		 START_LIMIT_SEC);
	children_end_start(supervisor);
}

static void on_names_changed(void *ctx)
{
	struct supervisor *supervisor = ctx;

	children_follow_names(supervisor);
	if (!supervisor->stopping)
		probes_follow_peers(supervisor);
}

static struct child *child_of(struct supervisor *supervisor, pid_t pid)
{
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		if (supervisor->children[i].pid == pid && pid != 0)
			return &supervisor->children[i];
	}
	return NULL;
}

static void take_ready(struct child *child)
{
	if (child->life.state != SUPERVISE_STARTING)
		return;
	if (child->which == ORDER_TIMESYNCD)
		pages_check_sealed(&child->supervisor->clock);
	if (child->which == ORDER_RAFTD)
		pages_check_sealed(&child->supervisor->cons);
	if (child->which == ORDER_STORAGED)
		pages_check_sealed(&child->supervisor->shift);
	log_info("%s is ready", supervisor_names[child->which]);
	children_step(child, SUPERVISE_EV_SAID_READY);
}

static void take_refused(struct child *child, const char *calls)
{
	if (calls[0] == '\0' || strcmp(calls, child->refused) == 0)
		return;
	snprintf(child->refused, sizeof(child->refused), "%s", calls);
	handouts_status(child->supervisor);
}

static void on_notified(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct supervisor *supervisor = watcher->data;
	struct notify notify;
	struct child *child;
	enum rfs_err err;

	(void)loop;
	(void)events;
	while ((err = notify_receive(supervisor->notify_fd, &notify)) !=
	       RFS_ERR_BUSY) {
		child = err == RFS_ERR_OK ? child_of(supervisor, notify.pid) :
					    NULL;
		if (child == NULL) {
			log_debug("notify: dropped a message from pid %d",
				  (int)notify.pid);
			continue;
		}
		if (notify.has_status)
			memcpy(child->status, notify.status,
			       sizeof(child->status));
		take_refused(child, notify.refused);
		if (notify.ready)
			take_ready(child);
		reload_hear(child, &notify);
		if (notify.watchdog)
			children_step(child, SUPERVISE_EV_HEARTBEAT);
		if (notify.lookup[0] != '\0')
			names_ask(notify.lookup);
		if (notify.members_index != 0 && child->which == ORDER_RAFTD)
			members_changed(supervisor, notify.members_index);
	}
}

static void on_deadline(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct supervisor *supervisor = timer->data;

	/* If the supervisor was starved, heartbeats may wait in its socket. */
	on_notified(loop, &supervisor->notified, events);
	children_look(supervisor);
	for (int i = 0; i < ORDER_CHILDREN; i++)
		children_step(&supervisor->children[i], SUPERVISE_EV_TICK);
}

static void on_stop(struct ev_loop *loop, ev_signal *watcher, int events)
{
	struct supervisor *supervisor = watcher->data;

	(void)loop;
	(void)events;
	if (supervisor->stopping)
		return;
	log_notice("stopping: %s", strsignal(watcher->signum));
	process_notify("STOPPING=1");
	supervisor->stopping = true;
	supervisor->policy.stopping = true;
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		struct child *child = &supervisor->children[i];

		/* A child that waits for its restart is not started any more.
		 */
		if (!supervise_runs(child->life.state))
			children_step(child, SUPERVISE_EV_STOP);
	}
	children_stop_next(supervisor);
}

/* As process 1 orphans of our children become ours: reap them, and leave the
 * children to their pidfds. */
static void on_child_died(struct ev_loop *loop, ev_signal *watcher, int events)
{
	struct supervisor *supervisor = watcher->data;
	siginfo_t info = { 0 };

	(void)loop;
	(void)events;
	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       info.si_pid != 0) {
		if (child_of(supervisor, info.si_pid) != NULL ||
		    info.si_pid == supervisor->probes_pid)
			return; /* comes again when its pidfd has been read */
		waitpid(info.si_pid, NULL, 0);
		info.si_pid = 0;
	}
}

static void on_alive(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	process_notify("WATCHDOG=1");
}

static void watch_signal(struct supervisor *supervisor, ev_signal *watcher,
			 void (*callback)(struct ev_loop *, ev_signal *, int),
			 int number)
{
	ev_signal_init(watcher, callback, number);
	watcher->data = supervisor;
	ev_signal_start(supervisor->loop, watcher);
}

/* The init system's own watchdog, when it asks for one of us. It spares no
 * starved process, so frequent messages leave most of its time for that. */
static void start_alive(struct supervisor *supervisor)
{
	const char *usec = getenv("WATCHDOG_USEC");
	const char *pid = getenv("WATCHDOG_PID");
	double every_s = usec != NULL ? strtod(usec, NULL) / 1e6 / 10 : 0;

	ev_timer_init(&supervisor->alive, on_alive, every_s, every_s);
	if (every_s > 0 && (pid == NULL || atoi(pid) == getpid()))
		ev_timer_start(supervisor->loop, &supervisor->alive);
}

static void watch(struct supervisor *supervisor)
{
	watch_signal(supervisor, &supervisor->terminated, on_stop, SIGTERM);
	watch_signal(supervisor, &supervisor->interrupted, on_stop, SIGINT);
	reload_watch(supervisor);
	disk_watch_init(&supervisor->disks, supervisor->loop, &supervisor->config,
		   on_disk_changed, supervisor);
	if (getpid() == 1)
		watch_signal(supervisor, &supervisor->child_died, on_child_died,
			     SIGCHLD);
	ev_io_init(&supervisor->notified, on_notified, supervisor->notify_fd,
		   EV_READ);
	supervisor->notified.data = supervisor;
	ev_io_start(supervisor->loop, &supervisor->notified);
	ev_timer_init(&supervisor->deadline, on_deadline, 0., 0.);
	supervisor->deadline.data = supervisor;
	ev_timer_init(&supervisor->pulse, on_pulse, 0.,
		      (double)RUNNING_PULSE_NS / 1e9);
	supervisor->pulse.data = supervisor;
	ev_timer_again(supervisor->loop, &supervisor->pulse);
	ev_timer_init(&supervisor->endpoint_check, on_endpoint_check, 0.,
		      ENDPOINT_CHECK_SEC);
	supervisor->endpoint_check.data = supervisor;
	ev_timer_again(supervisor->loop, &supervisor->endpoint_check);
	ev_timer_init(&supervisor->start_limit, on_start_limit, START_LIMIT_SEC,
		      0.);
	supervisor->start_limit.data = supervisor;
	ev_timer_start(supervisor->loop, &supervisor->start_limit);
	names_serve(supervisor->loop, on_names_changed, supervisor);
	start_alive(supervisor);
}

/* The group of the daemons may ask them for their status; so it may here. */
static void share_with_group(const char *path, const char *user)
{
	const struct passwd *entry = user[0] != '\0' ? getpwnam(user) : NULL;

	if (entry != NULL && lchown(path, (uid_t)-1, entry->pw_gid) != 0)
		log_errno("%s: cannot give it to the group of %s", path, user);
}

/* The parts that must exist before the first child starts. */
static enum rfs_err open_all(struct supervisor *supervisor)
{
	const struct config *config = &supervisor->config;
	char path[CONFIG_PATH_MAX + 32];

	supervisor->hangup_fd = hangup_open();
	if (supervisor->hangup_fd < 0)
		return RFS_ERR_IO;
	supervisor->config_fd = handouts_make_config(config);
	if (supervisor->config_fd < 0)
		return RFS_ERR_IO;
	snprintf(supervisor->notify_path, sizeof(supervisor->notify_path),
		 "%s/%s", config->run_dir, NOTIFY_FILE);
	supervisor->notify_fd =
		notify_listen(supervisor->notify_path, config->supervisor.user);
	if (supervisor->notify_fd < 0)
		return RFS_ERR_IO;
	supervisor->loop = ev_loop_new(EVFLAG_NOENV);
	if (supervisor->loop == NULL) {
		log_error("cannot make an event loop");
		return RFS_ERR_IO;
	}
	snprintf(path, sizeof(path), "%s/%s", config->run_dir,
		 SOCKETS_SUPERVISOR);
	supervisor->control = control_server_new(supervisor->loop, path,
						 answer, supervisor);
	if (supervisor->control == NULL)
		return RFS_ERR_IO;
	share_with_group(path, config->supervisor.user);
	if (config->supervisor.cgroups)
		cgroups_open(&supervisor->cgroups, config->self,
			     supervisor_names);
	return RFS_ERR_OK;
}

/* Its sandbox lets it remove nothing in run_dir. */
static void remove_socket_of_timesyncd(const struct config *config)
{
	char path[CONFIG_PATH_MAX + sizeof(SOCKETS_TIMESYNCD) + 1];

	snprintf(path, sizeof(path), "%s/" SOCKETS_TIMESYNCD, config->run_dir);
	(void)unlink(path);
}

static void close_all(struct supervisor *supervisor)
{
	names_stop();
	control_server_free(supervisor->control);
	if (supervisor->notify_fd >= 0) {
		close(supervisor->notify_fd);
		(void)unlink(supervisor->notify_path);
		remove_socket_of_timesyncd(&supervisor->config);
	}
	if (supervisor->config_fd >= 0)
		close(supervisor->config_fd);
	if (supervisor->hangup_fd >= 0)
		close(supervisor->hangup_fd);
	if (supervisor->paths_fd >= 0)
		close(supervisor->paths_fd);
	cgroups_close(&supervisor->cgroups, supervisor_names);
	pages_fini(&supervisor->clock);
	pages_fini(&supervisor->cons);
	pages_fini(&supervisor->shift);
	if (supervisor->loop != NULL)
		ev_loop_destroy(supervisor->loop);
	keys_wipe(&supervisor->key);
}

static void init(struct supervisor *supervisor, const struct config *config,
		 const struct node_key *key)
{
	uint64_t seed;

	memset(supervisor, 0, sizeof(*supervisor));
	supervisor->config = *config;
	supervisor->written = *config;
	supervisor->key = *key;
	supervisor->config_fd = -1;
	supervisor->config_generation = 1;
	supervisor->notify_fd = -1;
	supervisor->paths_fd = -1;
	supervisor->health = ORDER_STOPPED;
	supervisor->started_ns = clock_raw_ns();
	running_init(&supervisor->running, supervisor->started_ns);
	supervisor->cgroups.lock_fd = -1;
	exits_watch_memory();
	pages_init_clock(&supervisor->clock);
	pages_init_cons(&supervisor->cons);
	pages_init_shift(&supervisor->shift);
	children_set_policy(supervisor);
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		struct child *child = &supervisor->children[i];

		child->supervisor = supervisor;
		child->which = (enum order_child)i;
		child->pidfd = -1;
		child->channel_fd = -1;
		supervisor->cgroups.fd[i] = -1;
		randombytes_buf(&seed, sizeof(seed));
		supervise_init(&child->life, &supervisor->policy, seed);
	}
}

int supervisor_run(const struct config *config, const struct node_key *key,
		   void (*started)(void *ctx), void *ctx)
{
	static struct supervisor supervisor;

	init(&supervisor, config, key);
	members_overlay(&supervisor, &supervisor.config, NULL);
	ports_choose_listen(&supervisor.config); /* of the chosen endpoint */
	if (open_all(&supervisor) != RFS_ERR_OK) {
		close_all(&supervisor);
		return EXIT_FAILURE;
	}
	watch(&supervisor);
	/* Every node has a raftd, and one fault is enough. */
	crashes_recall(&supervisor.children[ORDER_RAFTD]);
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		if (supervisor_wants(&supervisor, (enum order_child)i))
			children_step(&supervisor.children[i],
				      SUPERVISE_EV_START);
	}
	probes_start(&supervisor);
	if (started != NULL)
		started(ctx);
	ev_run(supervisor.loop, 0);
	probes_stop(&supervisor);
	log_notice("stopped");
	close_all(&supervisor);
	return EXIT_SUCCESS;
}
