/* The directory of the programs says what the owner wants: an empty one ends
 * the copies. A missing one, as on a new host, does not. */
#include "client/cli/backup/backup_offsite.h"

#include "client/cli/files/schedule.h"
#include "client/cli/hooks.h"
#include "client/cli/target.h"
#include "health/findings.h"

#define OFFSITE_DIR   "backup.d"
#define FAILURE_BYTES 384

int backup_offsite_forget(struct cli *cli)
{
	const DistributedFs__Schedules none = DISTRIBUTED_FS__SCHEDULES__INIT;

	return schedule_write(cli, SCHEDULES_OFFSITE_RUN, &none);
}

/* Each program runs, also after another has failed. It may take one interval,
 * because the next backup has to wait for it. */
static void run_programs(const struct config *config, const struct hooks *hooks,
			 const DistributedFs__Schedules *plan,
			 char failure[FAILURE_BYTES])
{
	const struct hook_field event[] = {
		{"event", "backup"},
		{"directory", plan->backup_dir},
		{"cluster", config->cluster_id},
		{"sender", config->self},
		{},
	};
	struct hook_run run;

	for (size_t i = 0; i < hooks->count; i++)
		if (!hooks_run(&hooks->hook[i], event, plan->backup_every_ns,
			       &run) &&
		    failure[0] == '\0')
			findings_say(failure, FAILURE_BYTES,
				     "the program \"%s\" %s",
				     hooks->hook[i].name, run.failure);
}

static int note_result(struct cli *cli, const DistributedFs__Schedules *plan,
		       int64_t backup_ns, const char *failure)
{
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	run.offsite_since_ns = plan->offsite_since_ns != 0
				       ? plan->offsite_since_ns
				       : backup_ns;
	run.offsite_ns = plan->offsite_ns;
	run.offsite_failure = (char *)(failure ? failure : "");
	if (failure != NULL && failure[0] == '\0')
		run.offsite_ns = backup_ns;
	return schedule_write(cli, SCHEDULES_OFFSITE_RUN, &run);
}

int backup_offsite_run(struct cli *cli, const DistributedFs__Schedules *plan,
		       int64_t backup_ns)
{
	static struct config config;
	static struct hooks hooks;
	const bool was_on = plan->offsite_since_ns != 0;
	char failure[FAILURE_BYTES] = "";

	if (cli->is_dry || plan->offsite_ns == backup_ns ||
	    !target_try_config(cli, plan->backup_node, &config))
		return CLI_OK;
	hooks_find(&config, OFFSITE_DIR, &hooks);
	if (hooks.count == 0 && !was_on)
		return CLI_OK;
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	if (hooks.count == 0 && hooks.has_dir)
		return backup_offsite_forget(cli);
	/* A first copy that never ends must become overdue too. */
	if (!was_on && (status = note_result(cli, plan, backup_ns, NULL)))
		return status;
	if (!hooks.has_dir)
		SAY(failure, "%s", SCHEDULES_NO_OFFSITE_DIR);
	run_programs(&config, &hooks, plan, failure);
	status = note_result(cli, plan, backup_ns, failure);
	if (failure[0] == '\0')
		return status;
	fprintf(stderr,
		"raftfs: the backup is made, but not its copy to another site: "
		"%s\n",
		failure);
	return CLI_FAILED;
}
