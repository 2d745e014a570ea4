/* One loop: list the programs, ask the nodes, run what is due, and report. */
#include "client/cli/alarm/alarm_watch.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/alarm/alarm_message.h"
#include "client/cli/alarm/alarm_state.h"
#include "client/cli/target.h"
#include "common/config/node_dir.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "health/findings.h"
#include "health/health.h"
#include "proto/alarm_status.h"
#include "proto/sockets.h"

/* The present run of the program that has the relay of the same index. */
struct job {
	struct hook hook;
	bool is_running;
	struct hook_run run;
	struct relay_message message;
};

/* Its times are of clock_boot_ns(). */
static struct {
	const struct config *config;
	char state_path[PATH_MAX];
	struct alarm_state state;
	struct job job[HOOKS_MAX];
	struct collect_nodes aim; /* the node to ask, without answers */
	struct verdict verdict;	  /* of the last check */
	int64_t asked_ns;	  /* when that check began */
	bool has_news;		  /* for the file and the other hosts */
	int64_t reported_ns;
	bool is_unsaved; /* and that has been logged */
} watch;

/* --- the programs --- */

static size_t find_relay(const char *name)
{
	size_t at = 0;

	while (at < HOOKS_MAX && strcmp(watch.state.relay[at].name, name) != 0)
		at++;
	return at;
}

static void drop_removed(const struct hooks *hooks)
{
	for (size_t at = 0; at < HOOKS_MAX; at++) {
		struct relay *relay = &watch.state.relay[at];
		bool stays = relay->name[0] == '\0' || watch.job[at].is_running;

		for (size_t i = 0; i < hooks->count; i++)
			stays |= strcmp(hooks->hook[i].name, relay->name) == 0;
		if (!stays)
			*relay = (struct relay){.has_news = true};
	}
}

static void take_program(const struct hook *hook, int64_t now_ns)
{
	size_t at = find_relay(hook->name);

	if (at == HOOKS_MAX && (at = find_relay("")) == HOOKS_MAX)
		return;
	struct relay *relay = &watch.state.relay[at];
	const struct relay_message test = {.event = RELAY_TEST};

	if (relay->name[0] == '\0') {
		*relay = (struct relay){.since_ns = now_ns, .has_news = true};
		SAY(relay->name, "%s", hook->name);
	}
	/* The owner has edited or tested the program: try it at once. */
	if (hook->changed_wall_ns != watch.job[at].hook.changed_wall_ns)
		relay->pause_ns = relay->retry_ns = 0;
	/* A flaw is known before an alarm depends on the program. */
	if (hook->flaw[0] != '\0' && relay->failure[0] == '\0')
		relay_note(relay, &test, hook->flaw, now_ns);
	watch.job[at].hook = *hook;
}

/* Returns false if there is no program. */
static bool list_programs(void)
{
	static struct hooks hooks;

	hooks_find(watch.config, ALARM_DIR, &hooks);
	drop_removed(&hooks);
	for (size_t i = 0; i < hooks.count; i++)
		take_program(&hooks.hook[i], clock_boot_ns());
	return hooks.count > 0;
}

static void start_job(struct job *job, struct relay *relay)
{
	static struct alarm_message message;
	const struct alarms *alarms = &watch.state.alarms;

	job->message =
		relay_next(relay, alarms, watch.asked_ns, clock_boot_ns());
	if (job->message.event == RELAY_NOTHING)
		return;
	alarm_message_make(watch.config, job->message.event,
			   job->message.event == RELAY_TEST
				   ? NULL
				   : &alarms->alarm[job->message.slot],
			   watch.verdict.line, &message);
	log_notice("%s gets \"%s\"", relay->name, message.subject);
	hooks_start(&job->hook, message.fields, ALARM_LIMIT_NS, &job->run);
	job->is_running = true;
}

/* Returns true if a program runs. */
static bool run_programs(void)
{
	bool is_busy = false;

	for (size_t at = 0; at < HOOKS_MAX; at++) {
		struct relay *relay = &watch.state.relay[at];
		struct job *job = &watch.job[at];

		if (job->is_running && hooks_has_ended(&job->run)) {
			job->is_running = false;
			if (job->run.failure[0] != '\0')
				log_warn("the alarm program \"%s\" %s",
					 relay->name, job->run.failure);
			relay_note(relay, &job->message, job->run.failure,
				   clock_boot_ns());
		}
		if (!job->is_running && relay->name[0] != '\0')
			start_job(job, relay);
		is_busy |= job->is_running;
		watch.has_news |= relay->has_news;
		relay->has_news = false;
	}
	return is_busy;
}

/* --- the cluster --- */

static void check_cluster(void)
{
	static struct collect_nodes nodes;
	struct alarms *alarms = &watch.state.alarms;

	nodes = watch.aim;
	(void)collect_cluster(&nodes);
	nodes.node[0].lacks_log = !collect_has_answered(nodes.node) &&
				  node_dir_lacks_log(watch.config);
	/* systemd restarts this process with each attempt to start the node. So
	 * the file also gets the faults that have not lasted yet. */
	watch.has_news |= alarms_are_in_doubt(alarms);
	health_check(&nodes, "", &watch.verdict);
	alarms_check(alarms, &nodes, &watch.verdict, watch.asked_ns);
	watch.has_news |= alarms_are_in_doubt(alarms);
	for (size_t at = 0; at < HOOKS_MAX; at++)
		if (watch.state.relay[at].name[0] != '\0')
			relay_hear(&watch.state.relay[at], alarms, &nodes,
				   watch.asked_ns);
	collect_nodes_free(&nodes);
}

/* Returns false if the supervisor did not take it; the check then finds why. */
static bool send_report(int64_t now_ns)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply = NULL;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_ALARMS;
	request.alarms = alarm_state_report(&watch.state, now_ns);
	const enum rfs_err err = collect_one(
		watch.config->run_dir, SOCKETS_SUPERVISOR, &request, &reply);

	collect_free(reply);
	return err == RFS_ERR_OK;
}

static void save_state(int64_t now_ns)
{
	const bool is_saved = alarm_state_save(&watch.state, watch.state_path,
					       now_ns, clock_wall_ns());

	if (!is_saved && !watch.is_unsaved)
		log_warn("cannot write %s: %s; a restart may repeat an alarm, "
			 "or omit its end",
			 watch.state_path, strerror(errno));
	watch.is_unsaved = !is_saved;
}

static void tell_news(void)
{
	const int64_t now_ns = clock_boot_ns();

	if (watch.has_news ||
	    now_ns - watch.reported_ns >= ALARM_STATUS_EVERY_NS)
		watch.reported_ns =
			send_report(now_ns)
				? now_ns
				: now_ns - ALARM_STATUS_EVERY_NS + NS_PER_SEC;
	if (watch.has_news)
		save_state(now_ns);
	watch.has_news = false;
}

/* The file is not in data_dir, whose disk may be the fault. */
static void choose_state_path(void)
{
	const char *dir = getenv("STATE_DIRECTORY");

	if (dir != NULL)
		SAY(watch.state_path, "%s/state", dir);
	else
		SAY(watch.state_path, "%s.alarms", watch.config->path);
}

int alarm_watch(const struct cli *cli, const struct config *config)
{
	const int status = target_find(cli, &watch.aim);

	if (status != CLI_OK)
		return status;
	watch.config = config;
	log_set_node(config->self);
	choose_state_path();
	alarm_state_load(&watch.state, watch.state_path, clock_boot_ns(),
			 clock_wall_ns());
	watch.asked_ns = watch.reported_ns =
		clock_boot_ns() - ALARM_STATUS_EVERY_NS;
	for (;;) {
		if (clock_boot_ns() - watch.asked_ns >= ALARMS_STEP_NS) {
			watch.asked_ns = clock_boot_ns();
			/* A host without programs puts no load on the nodes. */
			if (list_programs())
				check_cluster();
		}
		const bool is_busy = run_programs();

		tell_news();
		usleep(is_busy ? HOOKS_POLL_US : 10 * HOOKS_POLL_US);
	}
}
