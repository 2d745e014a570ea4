/* Accepts or refuses a configuration, and collects the services' outcomes. */
#include "supervisor/reload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/logfile.h"
#include "common/os/process.h"
#include "common/units.h"
#include "supervisor/children.h"
#include "supervisor/crashes.h"
#include "supervisor/handouts.h"
#include "supervisor/hangup.h"
#include "supervisor/members.h"
#include "supervisor/prepare.h"

#define ASKERS_MAX 8u /* further ones repeat their signal */

static const enum hangup_outcome failure_of[ORDER_CHILDREN] = {
	[ORDER_OBJECTD] = HANGUP_OBJECTS_FAILED,
	[ORDER_GRPC] = HANGUP_GRPC_FAILED,
	[ORDER_MONITOR] = HANGUP_METRICS_FAILED,
};

/* The last accepted reload, until all services have reported. */
static struct {
	uint64_t generation;
	int64_t began_raw_ns;
	bool awaits[ORDER_CHILDREN];
	enum hangup_outcome outcome;
	pid_t askers[ASKERS_MAX];
	size_t asker_count;
	ev_prepare look;
} pending;

/* --- the file --- */

/* All reasons are logged; the first is also kept for the status. */
static void note_refusal(void *ctx, const char *reason)
{
	struct supervisor *supervisor = ctx;
	char *warning = supervisor->reload_warning;

	log_error("%s", reason);
	if (warning[0] != '\0')
		return;
	snprintf(warning, sizeof(supervisor->reload_warning),
		 "reload refused: %.480s", reason);
	warning[strcspn(warning, "\n")] = '\0';
}

static bool refuse(struct supervisor *supervisor, const char *what,
		   const char *why)
{
	char reason[CONFIG_PATH_MAX + 192];

	snprintf(reason, sizeof(reason), "%s: %s: %s", supervisor->config.path,
		 what, why);
	note_refusal(supervisor, reason);
	return false;
}

/* Read, check, compare; all or nothing. */
static bool reload(struct supervisor *supervisor)
{
	static struct config fresh;
	const struct config_errors errors = {
		.line = note_refusal,
		.ctx = supervisor,
		.warning = config_errors_log.warning,
	};
	const char *blocker;

	supervisor->reload_warning[0] = '\0';
	if (config_load(supervisor->config.path, &errors, &fresh) != RFS_ERR_OK)
		return false;
	blocker = config_reload_blocker(&supervisor->config, &fresh);
	if (blocker != NULL)
		return refuse(supervisor, blocker,
			      "cannot change without a restart");
	if (!members_may_reload(supervisor, &fresh))
		return refuse(
			supervisor, "node",
			"the cluster has been started; change its members "
			"with \"raftfs members\"");
	if (!members_would_listen(supervisor, &fresh))
		return refuse(
			supervisor, "node",
			"this node cannot move to the new address or ports by "
			"a reload; see MOVING NODES in raftfs(7)");
	prepare_secrets(&fresh);
	supervisor->written = fresh;
	members_overlay(supervisor, &fresh, config_self(&supervisor->config));
	if (children_configure(supervisor, &fresh) != RFS_ERR_OK)
		return refuse(supervisor, "not passed to the daemons",
			      "out of memory or descriptors");
	return true;
}

/* raftd reads these only at its start. */
static bool needs_new_raftd(const struct config *a, const struct config *b)
{
	return a->raft.election_timeout_min_ns !=
		       b->raft.election_timeout_min_ns ||
	       a->raft.election_timeout_max_ns !=
		       b->raft.election_timeout_max_ns ||
	       a->raft.heartbeat_min_ns != b->raft.heartbeat_min_ns ||
	       a->raft.snapshot_after_bytes != b->raft.snapshot_after_bytes ||
	       a->raft.snapshot_after_entries !=
		       b->raft.snapshot_after_entries ||
	       a->raft.scrub_interval_ns != b->raft.scrub_interval_ns;
}

/* Wanted children that do not run are started, held ones too; a child that is
 * not wanted any more stops. */
static void follow_config(struct supervisor *supervisor)
{
	crashes_forget();
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		struct child *child = &supervisor->children[i];

		if (!supervisor_wants(supervisor, child->which)) {
			children_step(child, SUPERVISE_EV_STOP);
			continue;
		}
		children_step(child, SUPERVISE_EV_RESUME);
		if (order_is_optional(child->which))
			children_step(child, SUPERVISE_EV_START);
	}
}

/* systemd compares the time with that of its signal. */
static void tell_reloading(void)
{
	char text[64];

	snprintf(text, sizeof(text), "RELOADING=1\nMONOTONIC_USEC=%" PRId64,
		 clock_monotonic_ns() / NS_PER_US);
	process_notify(text);
}

static bool reload_and_tell(struct supervisor *supervisor)
{
	/* The READY=1 that ends a reload must not end the start. */
	const bool started = supervisor->said_ready;
	bool accepted;

	if (started)
		tell_reloading();
	accepted = reload(supervisor);
	if (accepted) {
		log_notice("configuration reloaded");
		follow_config(supervisor);
	} else {
		log_error(
			"reload refused: the old configuration stays in force");
	}
	children_tell_health(supervisor);
	handouts_status(supervisor);
	if (started)
		process_notify("READY=1");
	return accepted;
}

/* --- the services --- */

static void settle(const struct child *child, const char *fault)
{
	struct supervisor *supervisor = child->supervisor;

	pending.awaits[child->which] = false;
	if (fault[0] == '\0')
		return;
	pending.outcome = failure_of[child->which];
	snprintf(supervisor->reload_warning, sizeof(supervisor->reload_warning),
		 "reload incomplete: %s: %s", supervisor_names[child->which],
		 fault);
	log_error("%s", supervisor->reload_warning);
	children_tell_health(supervisor);
	handouts_status(supervisor);
}

void reload_hear(struct child *child, const struct notify *notify)
{
	if (!pending.awaits[child->which])
		return;
	if (notify->config_generation >= pending.generation)
		settle(child, notify->config_fault);
	else if (notify->ready) /* a start reports no outcome */
		handouts_config_to(child);
}

static bool has_failed_to_start(const struct child *child)
{
	return child->life.state == SUPERVISE_HELD ||
	       (child->pid == 0 &&
		child->started_raw_ns >= pending.began_raw_ns);
}

static void on_look(struct ev_loop *loop, ev_prepare *watcher, int events)
{
	const struct supervisor *supervisor = watcher->data;

	(void)events;
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		if (pending.awaits[i] &&
		    has_failed_to_start(&supervisor->children[i]))
			settle(&supervisor->children[i], "it does not start");
		if (pending.awaits[i])
			return;
	}
	ev_prepare_stop(loop, watcher);
	while (pending.asker_count > 0)
		hangup_answer(pending.askers[--pending.asker_count],
			      pending.outcome);
}

static void await_services(struct supervisor *supervisor, int64_t began_raw_ns)
{
	pending.generation = supervisor->config_generation;
	pending.began_raw_ns = began_raw_ns;
	pending.outcome = HANGUP_APPLIED;
	for (enum order_child i = 0; i < ORDER_CHILDREN; i++)
		pending.awaits[i] =
			failure_of[i] != 0 && supervisor_wants(supervisor, i);
	ev_prepare_start(supervisor->loop, &pending.look);
}

static void add_asker(pid_t asker)
{
	for (size_t i = 0; i < pending.asker_count; i++)
		if (pending.askers[i] == asker)
			return;
	if (pending.asker_count < ASKERS_MAX)
		pending.askers[pending.asker_count++] = asker;
}

/* --- the signal --- */

static void on_hangup(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct supervisor *supervisor = watcher->data;
	const int64_t began_raw_ns = clock_raw_ns();
	static struct config before;
	pid_t asker;

	(void)loop;
	(void)events;
	if (!hangup_receive(supervisor->hangup_fd, &asker))
		return;
	if (logfile_reopen())
		handouts_log(supervisor);
	before = supervisor->config;
	if (supervisor->stopping || !reload_and_tell(supervisor)) {
		hangup_answer(asker, HANGUP_REFUSED);
		return;
	}
	await_services(supervisor, began_raw_ns);
	add_asker(asker);
	if (needs_new_raftd(&before, &supervisor->config))
		pending.outcome = HANGUP_RAFT_DEFERRED;
}

void reload_watch(struct supervisor *supervisor)
{
	ev_prepare_init(&pending.look, on_look);
	pending.look.data = supervisor;
	ev_io_init(&supervisor->reload, on_hangup, supervisor->hangup_fd,
		   EV_READ);
	supervisor->reload.data = supervisor;
	ev_io_start(supervisor->loop, &supervisor->reload);
}
