/* Finds schedules of backups and snapshots that have stopped working. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "health/checks.h"
#include "health/usage_summary.h"
#include "common/output/quote.h"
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

/* The options that have led to this host mean nothing on another one. */
static const char *raftfs_on(const struct findings *found, const char *name)
{
	const struct collect_node *node = collect_named(found->nodes, name);

	return node != NULL && !node->reported ? found->raftfs : "raftfs";
}

/* A restored schedule may name any node, also while the members are still the
 * founders. A leader knows them all the same. */
static bool is_member(const struct findings *found, const char *node)
{
	const DistributedFs__RaftStatus *leader = found->leader;

	if (leader == NULL || leader->from_page)
		return findings_is_member(found, node);
	for (size_t i = 0; i < leader->n_peers; i++)
		if (strcmp(leader->peers[i]->name, node) == 0)
			return true;
	return strcmp(leader->node, node) == 0;
}

/* Why this node cannot make backups; or NULL. */
static const char *find_obstacle(const struct findings *found, const char *node)
{
	if (!is_member(found, node))
		return "this node is no longer a member";
	if (findings_is_witness(found, node))
		return "this node is a witness";
	return is_down(found, node) ? "this node does not answer" : NULL;
}

/* The same from whichever node it is asked. NULL: no data node answers. */
static const char *find_other_node(const struct findings *found)
{
	const char *first = NULL;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const char *name = collect_name(node);

		if (collect_storage(node) != NULL &&
		    find_obstacle(found, name) == NULL &&
		    (first == NULL || strcmp(name, first) < 0))
			first = name;
	}
	return first;
}

/* node NULL: none can be named. The command is last, so it can be pasted. */
static void advise_directory(const struct findings *found,
			     struct verdict_fault *fault, const char *step,
			     const char *node,
			     const DistributedFs__Schedules *plan)
{
	char *word = plan->backup_dir[0] != '\0' ? quote_name(plan->backup_dir)
						 : NULL;

	SAY(fault->next, "%s on %s: %s backup schedule %s", step,
	    node != NULL ? node : "a data node",
	    node != NULL ? raftfs_on(found, node) : "raftfs",
	    word != NULL ? word : "DIR");
	free(word);
}

/* True: no run of the schedule can succeed, and the fault is added. */
static bool check_backup_place(struct findings *found,
			       const DistributedFs__Schedules *plan)
{
	const char *node = plan->backup_node, *failure = plan->backup_failure;
	const char *obstacle = find_obstacle(found, node);
	const bool is_foreign = schedules_is_foreign(failure);
	const bool may_continue = strcmp(failure, SCHEDULES_OTHER_CLUSTER) == 0;

	if (obstacle == NULL && !is_foreign)
		return false;
	const char *next = obstacle != NULL ? find_other_node(found) : node;
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_FAILING, node);

	SAY(fault->fault, "%s: the scheduled backups to %s have stopped: %s%s",
	    node, dir_of(plan), is_foreign ? failure : obstacle,
	    may_continue ? ", as after a restore, rescue or recovery" : "");
	if (is_foreign && !may_continue && next != NULL)
		SAY(fault->next,
		    "schedule the backups in a new directory; or, if this "
		    "cluster is a drill, on %s: %s backup schedule off",
		    next, raftfs_on(found, next));
	else if (is_foreign)
		advise_directory(found, fault,
				 obstacle == NULL
					 ? "if the old cluster is lost,"
					 : "if the old cluster is lost, mount "
					   "the backup disk or a new one; then",
				 next, plan);
	else
		advise_directory(
			found, fault,
			is_member(found, node) &&
					!findings_is_witness(found, node)
				? "start it; or mount the backup disk or a new "
				  "one, and then"
				: "mount the backup disk or a new one; then",
			next, plan);
	return true;
}

static bool lacks_directory(const char *failure)
{
	return strcmp(failure, SCHEDULES_NO_LABEL) == 0 ||
	       strcmp(failure, SCHEDULES_ROOT_DISK) == 0 ||
	       strcmp(failure, SCHEDULES_ON_RAFTFS) == 0;
}

/* The step that is needed before the next run can succeed. */
static const char *step_before_run(const char *failure)
{
	if (failure[0] == '\0')
		return "check raftfs-backup.timer; ";
	if (strcmp(failure, SCHEDULES_INCOMPLETE) == 0)
		return "start the nodes that are away, or restore or remove "
		       "the damaged files; then ";
	if (strcmp(failure, SCHEDULES_ROOT_FULL) == 0 ||
	    strncmp(failure, SCHEDULES_DISK_FULL,
		    strlen(SCHEDULES_DISK_FULL)) == 0)
		return "make room on that disk, or enlarge it; then ";
	return "";
}

static void advise_run(const struct findings *found,
		       struct verdict_fault *fault,
		       const DistributedFs__Schedules *plan)
{
	const char *node = plan->backup_node, *failure = plan->backup_failure;

	if (lacks_directory(failure))
		advise_directory(found, fault,
				 "mount the backup disk or a new one; then",
				 node, plan);
	else if (strcmp(failure, SCHEDULES_BAD_LABEL) == 0)
		advise_directory(found, fault, "check that disk; then", node,
				 plan);
	else
		SAY(fault->next, "%son %s: %s backup schedule run",
		    step_before_run(failure), node, raftfs_on(found, node));
}

/* A backup, or its copy, may take half of its interval. */
static bool is_overdue(const DistributedFs__Schedules *plan, int64_t age_ns)
{
	const int64_t every_ns = plan->backup_every_ns;

	return age_ns - GRACE_NS > units_add_sat(every_ns, every_ns / 2);
}

static void check_backups(struct findings *found,
			  const struct usage_summary *sum)
{
	const DistributedFs__Schedules *plan = sum->schedules;
	const int64_t age_ns = age_of(sum, plan->backup_run_ns);
	const bool has_failed = plan->backup_failure[0] != '\0';
	char age[SHOW_SPAN_BYTES];

	if (plan->backup_node[0] == '\0' || check_backup_place(found, plan) ||
	    (!has_failed && !is_overdue(plan, age_ns)))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_FAILING, plan->backup_node);

	if (has_failed)
		SAY(fault->fault, "%s: the backup to %s failed: %s",
		    plan->backup_node, dir_of(plan), plan->backup_failure);
	else
		SAY(fault->fault, "%s: no scheduled backup to %s for %s",
		    plan->backup_node, dir_of(plan), show_span(age_ns, age));
	advise_run(found, fault, plan);
}

static void check_offsite(struct findings *found,
			  const struct usage_summary *sum)
{
	const DistributedFs__Schedules *plan = sum->schedules;
	const char *node = plan->backup_node, *failure = plan->offsite_failure;
	const int64_t age_ns =
		age_of(sum, MAX(plan->offsite_ns, plan->offsite_since_ns));
	char age[SHOW_SPAN_BYTES];

	if (node[0] == '\0' || !sum->has_offsite ||
	    (failure[0] == '\0' && !is_overdue(plan, age_ns)))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_OFFSITE_FAILING, node);

	SAY(fault->part, "%s", failure[0] != '\0' ? "" : CHECKS_PART_OVERDUE);
	if (failure[0] != '\0')
		SAY(fault->fault, "%s: the copy to another site failed: %s",
		    node, failure);
	else
		SAY(fault->fault, "%s: no copy to another site for %s", node,
		    show_span(age_ns, age));
	SAY(fault->next, "%son %s: %s backup schedule run",
	    strcmp(failure, SCHEDULES_NO_OFFSITE_DIR) == 0
		    ? "bring its programs back, or make it empty to end the "
		      "copies; then "
		    : "",
	    node, raftfs_on(found, node));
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
	    plan->backup_node, raftfs_on(found, plan->backup_node));
}

static void check_shrinking(struct findings *found,
			    const DistributedFs__Schedules *plan)
{
	const char *node = plan->backup_node;
	char text[USAGE_SUMMARY_SHRUNK_BYTES];

	if (node[0] == '\0' || plan->large_backup[0] == '\0')
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_BACKUP_SHRUNK, node);

	SAY(fault->fault, "%s: in %s, %s", node, dir_of(plan),
	    usage_summary_shrunk(plan, text));
	SAY(fault->next,
	    "if that is intended, mute BACKUP_SHRUNK for some days; to see the "
	    "deleted files, on %s: %s backup list --files",
	    node, raftfs_on(found, node));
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
	found->verdict->awaits_backup =
		sum.schedules->backup_node[0] != '\0' &&
		sum.schedules->last_backup_ns < sum.schedules->backup_run_ns;
	check_backups(found, &sum);
	check_offsite(found, &sum);
	check_chains(found, sum.schedules);
	check_shrinking(found, sum.schedules);
	for (size_t i = 0; i < found->nodes->count; i++)
		check_running_backup(found, &found->nodes->node[i]);
	check_snapshots(found, &sum);
}
