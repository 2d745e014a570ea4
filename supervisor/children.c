/* The children's processes: carries out the effects of core/supervise.h. */
#include "supervisor/children.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/ports.h"
#include "common/os/process.h"
#include "common/os/procinfo.h"
#include "common/units.h"
#include "supervisor/deaths.h"
#include "supervisor/handouts.h"
#include "supervisor/probes.h"
#include "supervisor/spawn.h"
#include "supervisor/streams.h"

#define SETTLED_NS	 (10 * NS_PER_SEC)
#define BACKOFF_FIRST_NS (10 * NS_PER_MS)
#define BACKOFF_MAX_NS	 (10 * NS_PER_SEC)
/* Ports below are for the privileged. */
#define FIRST_OPEN_PORT 1024
#define RAFTD_NICE	(-10) /* heartbeats are little work, and urgent */
#define GRPC_NICE	5     /* strangers are served after the node itself */

static const char *const programs[ORDER_CHILDREN] = {
	"raftfs-timesyncd", "raftfs-raftd", "raftfs-objectd",
	"raftfs-storaged",  "raftfs-grpc",  "raftfs-monitor",
};

/* Read the clock of the children's time limits (core/running.h). */
static int64_t children_running_ns(struct supervisor *supervisor)
{
	return running_at(&supervisor->running, clock_raw_ns());
}

void children_set_policy(struct supervisor *supervisor)
{
	const struct config *config = &supervisor->config;

	supervisor->policy = (struct supervise_policy){
		.settled_ns = SETTLED_NS,
		.backoff_first_ns = BACKOFF_FIRST_NS,
		.backoff_max_ns = BACKOFF_MAX_NS,
		.restarts_max = config->supervisor.restarts_max,
		.restarts_window_ns = config->supervisor.restarts_window_ns,
		.watchdog_ns = config->supervisor.watchdog_ns,
		.stop_timeout_ns = config->supervisor.stop_timeout_ns,
		.stopping = supervisor->stopping,
	};
}

/* The children's states as the core's arrays want them. */
static void get_states(const struct supervisor *supervisor,
		       enum supervise_state states[ORDER_CHILDREN])
{
	for (int i = 0; i < ORDER_CHILDREN; i++)
		states[i] = supervisor->children[i].life.state;
}

static void tell_status(const struct supervisor *supervisor, const char *status)
{
	const char *warning = supervisor->reload_warning[0] != '\0'
				      ? supervisor->reload_warning
				      : supervisor->address_warning;
	char text[1024];

	snprintf(text, sizeof(text), "%s%s%s", status,
		 warning[0] != '\0' ? "; " : "", warning);
	process_notify(text);
}

void children_end_start(struct supervisor *supervisor)
{
	ev_timer_stop(supervisor->loop, &supervisor->start_limit);
	if (!supervisor->said_ready)
		process_notify("READY=1");
	supervisor->said_ready = true;
}

void children_tell_health(struct supervisor *supervisor)
{
	enum supervise_state states[ORDER_CHILDREN];
	enum order_health health;
	char text[192];

	get_states(supervisor, states);
	health = order_health(states);
	snprintf(text, sizeof(text),
		 "STATUS=timesyncd %s, raftd %s, storaged %s%s%s",
		 supervise_state_name(states[ORDER_TIMESYNCD]),
		 supervise_state_name(states[ORDER_RAFTD]),
		 supervise_state_name(states[ORDER_STORAGED]),
		 supervisor_wants(supervisor, ORDER_GRPC) ? ", grpc " : "",
		 supervisor_wants(supervisor, ORDER_GRPC)
			 ? supervise_state_name(states[ORDER_GRPC])
			 : "");
	tell_status(supervisor, text);
	if (health == supervisor->health)
		return;
	supervisor->health = health;
	if (health == ORDER_ALL_READY) {
		log_notice("all children are ready");
		children_end_start(supervisor);
	} else if (health == ORDER_DEGRADED) {
		log_error("degraded: %s; SIGHUP starts them again",
			  text + strlen("STATUS="));
		children_end_start(supervisor);
	}
}

/* Set the one timer to the earliest deadline of the children. */
static void arm(struct supervisor *supervisor)
{
	int64_t earliest_ns = INT64_MAX;
	int64_t left_ns;

	for (int i = 0; i < ORDER_CHILDREN; i++) {
		int64_t due_ns =
			supervise_deadline_ns(&supervisor->children[i].life);

		if (due_ns < earliest_ns)
			earliest_ns = due_ns;
	}
	ev_timer_stop(supervisor->loop, &supervisor->deadline);
	if (earliest_ns == INT64_MAX)
		return;
	left_ns = earliest_ns - children_running_ns(supervisor);
	if (left_ns < 0)
		left_ns = 0;
	ev_now_update(supervisor->loop);
	ev_timer_set(&supervisor->deadline, (double)left_ns / 1e9, 0.);
	ev_timer_start(supervisor->loop, &supervisor->deadline);
}

void children_stop_next(struct supervisor *supervisor)
{
	enum supervise_state states[ORDER_CHILDREN];
	enum order_child which;

	children_step(&supervisor->children[ORDER_MONITOR], SUPERVISE_EV_STOP);
	get_states(supervisor, states);
	which = order_stop_next(states);
	if (which == ORDER_CHILDREN)
		ev_break(supervisor->loop, EVBREAK_ALL);
	else if (states[which] != SUPERVISE_STOPPING)
		children_step(&supervisor->children[which], SUPERVISE_EV_STOP);
}

static void send_signal(struct child *child, int number)
{
	if (child->pidfd < 0)
		return;
	if (syscall(SYS_pidfd_send_signal, child->pidfd, number, NULL, 0) !=
		    0 &&
	    errno != ESRCH)
		log_errno("%s: send signal %d", supervisor_names[child->which],
			  number);
}

static void forget_process(struct child *child)
{
	ev_io_stop(child->supervisor->loop, &child->exited);
	ev_io_stop(child->supervisor->loop, &child->erred);
	close(child->pidfd);
	close(child->channel_fd);
	child->pidfd = -1;
	child->channel_fd = -1;
	child->pid = 0;
	child->status[0] = '\0';
	child->refused[0] = '\0';
	child->errors = (struct exits_errors){0};
	child->signalled_for = NULL;
}

static void tell_peers(struct supervisor *supervisor)
{
	uint64_t incarnation;
	uint64_t term_led;

	pages_last_words(&supervisor->cons, &incarnation, &term_led);
	deaths_tell(&supervisor->config, &supervisor->key, incarnation,
		    term_led);
	if (term_led != 0)
		log_notice("raftd led term %" PRIu64 ": peers informed",
			   term_led);
}

static void on_erred(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct child *child = watcher->data;

	(void)events;
	if (!exits_read_errors(&child->errors, child->channel_fd))
		ev_io_stop(loop, watcher);
}

static void note_end(struct child *child, const char *text, bool has_failed)
{
	snprintf(child->last_exit, sizeof(child->last_exit), "%s", text);
	child->last_error[0] = '\0';
	if (!has_failed)
		return;
	exits_recent_errors(&child->errors, child->last_error);
	supervise_note_failure(&child->life,
			       children_running_ns(child->supervisor));
}

static void on_exited(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct child *child = watcher->data;
	const char *name = supervisor_names[child->which];
	char text[EXITS_TEXT_BYTES];
	siginfo_t info;

	(void)loop;
	(void)events;
	if (!streams_take_exit(child->pidfd, &info))
		return;
	/* Before anything else: no lease outlives its raftd. */
	if (child->which == ORDER_RAFTD) {
		pages_revoke_lease(&child->supervisor->cons);
		tell_peers(child->supervisor);
	}
	/* A daemon exits with 0 only if somebody has asked it to stop. While it
	 * starts, it has no handler for SIGTERM yet. */
	const bool has_failed =
		info.si_status != (info.si_code == CLD_EXITED ? 0 : SIGTERM);

	exits_read_errors(&child->errors, child->channel_fd);
	exits_describe(&info, child->signalled_for, text);
	if (child->life.state != SUPERVISE_STOPPING)
		note_end(child, text, has_failed);
	/* A mapped file of a failed disk gives SIGBUS. */
	if (has_failed &&
	    (info.si_code == CLD_EXITED || info.si_status == SIGBUS))
		disk_watch_test(&child->supervisor->disks);
	forget_process(child);
	children_step(child, SUPERVISE_EV_EXIT);
	if (child->life.state == SUPERVISE_DOWN)
		log_line(has_failed ? LOG_LEVEL_WARN : LOG_LEVEL_NOTICE,
			 "%s stopped: %s", name, text);
	else
		log_warn("%s died: %s; now %s", name, text,
			 supervise_state_name(child->life.state));
	if (child->supervisor->stopping)
		children_stop_next(child->supervisor);
	else if (supervisor_wants(child->supervisor, child->which))
		children_step(child,
			      SUPERVISE_EV_START); /* again, since its STOP */
}

/* The port on which a child serves others than the nodes; 0: none. */
static uint16_t public_port(const struct config *config, enum order_child which)
{
	switch (which) {
	case ORDER_TIMESYNCD:
		return config->time_sync.serve_ntp;
	case ORDER_GRPC:
		return config->grpc.port;
	case ORDER_MONITOR:
		return config_metrics_port(config);
	default:
		return 0;
	}
}

/* The capabilities of a child that is no longer root: none, but for timesyncd
 * where it sets this host's clock, and for who serves strangers on a port of
 * the privileged. */
static uint64_t capabilities_of(const struct child *child)
{
	const struct config *config = &child->supervisor->config;
	uint16_t port = public_port(config, child->which);
	uint64_t wanted = 0;

	if (child->which == ORDER_TIMESYNCD &&
	    config->time_sync.discipline_system_clock)
		wanted |= UINT64_C(1) << CAP_SYS_TIME;
	if (port != 0 && port < FIRST_OPEN_PORT)
		wanted |= UINT64_C(1) << CAP_NET_BIND_SERVICE;
	return wanted;
}

static bool may_hurry(void)
{
	struct rlimit limit;

	return geteuid() == 0 || (getrlimit(RLIMIT_NICE, &limit) == 0 &&
				  limit.rlim_cur >= 20 - RAFTD_NICE);
}

static int nice_of(const struct child *child)
{
	if (child->which == ORDER_GRPC)
		return GRPC_NICE;
	return child->which == ORDER_RAFTD && may_hurry() ? RAFTD_NICE : 0;
}

static enum rfs_err start_process(struct child *child)
{
	struct supervisor *supervisor = child->supervisor;
	const char *program = programs[child->which];
	char path[600];
	int channel[2];
	enum rfs_err err;
	const char *const argv[] = {program, NULL};
	struct spawn spawn = {
		.path = path,
		.argv = argv,
		.user = geteuid() == 0 ? supervisor->config.supervisor.user
				       : "",
		.capabilities = capabilities_of(child),
		.nice = nice_of(child),
		.notify_path = supervisor->notify_path,
		.watchdog_ns = supervisor->policy.watchdog_ns,
		.cgroup_fd = supervisor->cgroups.fd[child->which],
		.has_own_name = true,
	};

	if (spawn_find(program, path, sizeof(path)) != RFS_ERR_OK) {
		log_error("%s: found neither in PATH nor beside this program",
			  path);
		return RFS_ERR_NOENT;
	}
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel) !=
	    0) {
		log_errno("%s: handout channel", program);
		return RFS_ERR_IO;
	}
	spawn.channel_fd = channel[1];
	err = spawn_child(&spawn, &child->pid, &child->pidfd);
	close(channel[1]);
	if (err != RFS_ERR_OK) {
		close(channel[0]);
		return err;
	}
	child->channel_fd = channel[0];
	ev_io_init(&child->exited, on_exited, child->pidfd, EV_READ);
	child->exited.data = child;
	ev_io_start(supervisor->loop, &child->exited);
	ev_io_init(&child->erred, on_erred, child->channel_fd, EV_READ);
	child->erred.data = child;
	ev_io_start(supervisor->loop, &child->erred);
	return RFS_ERR_OK;
}

static void spawn_effect(struct child *child)
{
	const enum rfs_err err = start_process(child);

	if (err != RFS_ERR_OK) {
		note_end(child,
			 err == RFS_ERR_NOENT ? "not installed"
					      : "could not be started",
			 true);
		children_step(child, SUPERVISE_EV_EXIT);
		return;
	}
	child->started_raw_ns = clock_raw_ns();
	log_info("%s started, pid %d", supervisor_names[child->which],
		 (int)child->pid);
	if (handouts_start(child->supervisor, child->which) != RFS_ERR_OK)
		send_signal(child, SIGKILL); /* its exit is the event */
}

static void abort_effect(struct child *child)
{
	static const char *const causes[] = {
		[SUPERVISE_BLOCKED] = "by the watchdog: it was blocked",
		[SUPERVISE_SPINNING] = "by the watchdog: it ran without end",
		[SUPERVISE_STARVED] =
			"by the watchdog: it got too little processor time",
	};

	child->signalled_for = causes[child->life.silence];
	log_error("%s: no heartbeat; aborting it",
		  supervisor_names[child->which]);
	send_signal(child, SIGABRT);
}

void children_step(struct child *child, enum supervise_event event)
{
	struct supervisor *supervisor = child->supervisor;
	enum supervise_state before = child->life.state;
	unsigned int effects = supervise_step(&child->life, event,
					      children_running_ns(supervisor));

	if (effects & SUPERVISE_DO_SPAWN)
		spawn_effect(child);
	if (effects & SUPERVISE_DO_TERM)
		send_signal(child, SIGTERM);
	if (effects & SUPERVISE_DO_ABORT)
		abort_effect(child);
	if (effects & SUPERVISE_DO_KILL) {
		log_warn("%s: does not stop; killing it",
			 supervisor_names[child->which]);
		if (child->signalled_for == NULL)
			child->signalled_for = "after supervisor.stop_timeout";
		send_signal(child, SIGKILL);
		cgroups_kill(&supervisor->cgroups, child->which);
	}
	if (child->life.state != before) {
		children_tell_health(supervisor);
		handouts_status(supervisor);
	}
	arm(supervisor);
}

static void look_if_late(struct child *child, int64_t now_ns)
{
	struct supervise *life = &child->life;

	if (!supervise_is_late(life, now_ns)) {
		child->is_spared = false;
		return;
	}
	supervise_look(life, procinfo_is_busy(child->pid),
		       procinfo_cpu_ns(child->pid), now_ns);
	arm(child->supervisor);
	if (child->is_spared || supervise_deadline_ns(life) <= now_ns ||
	    now_ns - life->beat_ns < life->policy->watchdog_ns)
		return;
	child->is_spared = true;
	log_warn("%s is silent, but runs or waits for a processor; the "
		 "watchdog gives it more time. This host may be overloaded",
		 supervisor_names[child->which]);
}

static void tell_stability(struct child *child, int64_t now_ns)
{
	const bool is_unstable = supervise_unstable(&child->life, now_ns) > 0;

	if (is_unstable == child->is_unstable)
		return;
	child->is_unstable = is_unstable;
	if (is_unstable)
		log_error("%s dies again and again; see DAEMON_UNSTABLE in "
			  "raftfs(7)",
			  supervisor_names[child->which]);
	else
		log_notice("%s counts as stable again",
			   supervisor_names[child->which]);
	handouts_status(child->supervisor);
}

void children_look(struct supervisor *supervisor)
{
	const int64_t now_ns = children_running_ns(supervisor);

	for (int i = 0; i < ORDER_CHILDREN; i++) {
		look_if_late(&supervisor->children[i], now_ns);
		tell_stability(&supervisor->children[i], now_ns);
	}
}

/* Daemons bind their ports at their start. One that runs is started again when
 * it has exited. */
static void restart_at_new_endpoint(struct supervisor *supervisor)
{
	char text[ENDPOINT_TEXT_BYTES];

	log_notice("this node moves to %s: restarting its daemons",
		   endpoint_text(config_self(&supervisor->config), text));
	for (int i = ORDER_CHILDREN; i-- > 0;) {
		struct child *child = &supervisor->children[i];

		children_step(child, SUPERVISE_EV_STOP);
		if (supervisor_wants(supervisor, child->which))
			children_step(child, SUPERVISE_EV_START);
	}
}

void children_follow_names(struct supervisor *supervisor)
{
	if (ports_choose_listen(&supervisor->config) && !supervisor->stopping)
		restart_at_new_endpoint(supervisor);
	for (int i = 0; i < ORDER_CHILDREN; i++)
		handouts_names(&supervisor->children[i]);
}

enum rfs_err children_configure(struct supervisor *supervisor,
				const struct config *fresh)
{
	const bool moves = !config_same_endpoint(
		config_self(fresh), config_self(&supervisor->config));
	const bool other_nodes =
		memcmp(fresh->nodes_digest, supervisor->config.nodes_digest,
		       sizeof(fresh->nodes_digest)) != 0;
	int fd = handouts_make_config(fresh);

	if (fd < 0)
		return RFS_ERR_IO;
	close(supervisor->config_fd);
	supervisor->config_fd = fd;
	supervisor->config = *fresh;
	supervisor->config_generation++;
	children_set_policy(supervisor);
	log_set_level(fresh->log_level);
	names_ask_missing(fresh);
	if ((ports_choose_listen(fresh) || moves) && !supervisor->stopping)
		restart_at_new_endpoint(supervisor);
	else
		handouts_config(supervisor);
	if (other_nodes && !supervisor->stopping)
		probes_follow_peers(supervisor);
	return RFS_ERR_OK;
}
