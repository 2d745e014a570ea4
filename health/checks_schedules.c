/* Finds schedules of backups and snapshots that have stopped working. */
#include <string.h>

#include "health/checks.h"
#include "health/usage_summary.h"
#include "common/output/show.h"
#include "common/units.h"
#include "proto/schedules.h"

/* The timers fire at least once in this time. */
#define GRACE_NS (3600 * NS_PER_SEC)

#define STALLED_NS (15 * NS_PER_SEC)

static int64_t age_of(const struct usage_summary *sum, int64_t then_ns)
{
	return then_ns > 0 ? sum->now_ns - then_ns : sum->now_ns;
}

/* The monitor erases the path. */
static const char *dir_of(const DistributedFs__Schedules *plan)
{
	return plan->backup_dir[0] != '\0' ? plan->backup_dir : "its directory";
}

static bool is_down(const struct findings *found, const char *node)
{
	for (size_t i = 0; i < found->verdict->fault_count; i++) {
		const struct verdict_fault *fault = &found->verdict->faults[i];

		if ((fault->code == FAULT_NODE_DOWN ||
		     fault->code == FAULT_NODE_SILENT) &&
		    strcmp(fault->node, node) == 0)
			return true;
	}
	return false;
}

/* True: no run of the schedule can succeed, and the fault is added. */
static bool check_backup_place(struct findings *found,
			       const DistributedFs__Schedules *plan)
{
	const char *node = plan->backup_node, *cause;
	const char *step = "on another node";

	if (strcmp(plan->backup_failure, SCHEDULES_OTHER_CLUSTER) == 0) {
		cause = SCHEDULES_OTHER_CLUSTER ", as after a restore";
		step = "continue them if that cluster is lost, or choose a new "
		       "directory";
	} else if (!findings_is_member(found, node)) {
		cause = "this node is no longer a member";
	} else if (is_down(found, node)) {
		cause = "this node does not answer";
		step = "start it; or on another node";
	} else {
		return false;
	}
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_FAILING, node);

	SAY(fault->fault, "%s: the scheduled backups to %s have stopped: %s",
	    node, dir_of(plan), cause);
	SAY(fault->next, "%s: %s backup schedule DIR", step, found->raftfs);
	return true;
}

/* A backup may take half of its interval. */
static void check_backups(struct findings *found,
			  const struct usage_summary *sum)
{
	const DistributedFs__Schedules *plan = sum->schedules;
	const int64_t age_ns = age_of(sum, plan->backup_run_ns);
	const int64_t every_ns = plan->backup_every_ns;
	const bool has_failed = plan->backup_failure[0] != '\0';
	char age[SHOW_SPAN_BYTES];

	if (plan->backup_node[0] == '\0' || check_backup_place(found, plan) ||
	    (!has_failed &&
	     age_ns - GRACE_NS <= units_add_sat(every_ns, every_ns / 2)))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_FAILING, plan->backup_node);

	if (has_failed)
		SAY(fault->fault, "%s: the backup to %s failed: %s",
		    plan->backup_node, dir_of(plan), plan->backup_failure);
	else
		SAY(fault->fault, "%s: no scheduled backup to %s for %s",
		    plan->backup_node, dir_of(plan), show_span(age_ns, age));
	SAY(fault->next, "%son %s: %s backup schedule run",
	    has_failed ? "" : "check raftfs-backup.timer; ", plan->backup_node,
	    found->raftfs);
}

static void check_chains(struct findings *found,
			 const DistributedFs__Schedules *plan)
{
	if (plan->backup_node[0] == '\0' || plan->backup_warning[0] == '\0')
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_AT_RISK, plan->backup_node);

	SAY(fault->fault, "%s: in %s, %s", plan->backup_node, dir_of(plan),
	    plan->backup_warning);
	SAY(fault->next, "check that disk; on %s: %s backup list",
	    plan->backup_node, found->raftfs);
}

static void check_running_backup(struct findings *found,
				 const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	char age[SHOW_SPAN_BYTES], idle[SHOW_SPAN_BYTES];

	if (storage == NULL || storage->backup == NULL ||
	    storage->backup->idle_ns < STALLED_NS)
		return;
	const char *name = collect_name(node);
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_STALLED, name);

	SAY(fault->fault,
	    "%s: a backup began %s ago, and has read nothing for %s", name,
	    show_span(storage->backup->age_ns, age),
	    show_span(storage->backup->idle_ns, idle));
	SAY(fault->next,
	    "check its disk or pipe, or end it; %s backup status "
	    "names the process",
	    found->raftfs);
}

static void check_snapshots(struct findings *found,
			    const struct usage_summary *sum)
{
	const int64_t period_ns =
		usage_summary_snapshot_period_ns(sum->schedules);
	const int64_t age_ns = age_of(sum, sum->schedules->snapshot_run_ns);
	char age[SHOW_SPAN_BYTES];

	if (period_ns == 0 || age_ns <= period_ns + GRACE_NS)
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_SNAPSHOTS_OVERDUE, "");

	SAY(fault->fault, "no scheduled snapshot for %s",
	    show_span(age_ns, age));
	SAY(fault->next, "check raftfs-snapshot.timer; then: %s snapshot run",
	    found->raftfs);
}

void checks_schedules(struct findings *found)
{
	const struct usage_summary sum = usage_summary_of(found->nodes);

	if (sum.schedules == NULL)
		return;
	check_backups(found, &sum);
	check_chains(found, sum.schedules);
	for (size_t i = 0; i < found->nodes->count; i++)
		check_running_backup(found, &found->nodes->node[i]);
	check_snapshots(found, &sum);
}
