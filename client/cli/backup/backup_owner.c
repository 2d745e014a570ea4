/* Compares a directory of backups with the past of this cluster, and looks for
 * signs that its owner lives. */
#include "client/cli/backup/backup_owner.h"

#include <string.h>
#include <sys/param.h>

#include "client/cli/admin/members.h"
#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_aside.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/question.h"
#include "common/os/clock.h"
#include "common/units.h"

/* The timer of a living owner fires twice in this time. An owner that comes
 * later was down, and is the older half of a split cluster. */
#define RETURN_NS (135 * 60 * NS_PER_SEC)
/* An owner that elects a leader has one after this time. */
#define ELECTION_NS (5 * NS_PER_SEC)

/* --- the rules --- */

static bool may_return(const struct backup_label *label, int64_t now_ns)
{
	return label->taken_ns > now_ns - RETURN_NS;
}

/* Returns former_count if this lineage cannot take the directory back. */
static size_t find_former(const struct backup_label *label, uint64_t lineage,
			  int64_t now_ns)
{
	for (size_t i = 0; i < label->former_count; i++)
		if (label->formers[i] == lineage && may_return(label, now_ns))
			return i;
	return label->former_count;
}

bool backup_owner_returns(const struct backup_label *label, uint64_t lineage,
			  int64_t now_ns)
{
	return find_former(label, lineage, now_ns) < label->former_count;
}

enum backup_owner_verdict
backup_owner_decide(const struct backup_owner_facts *facts)
{
	const struct backup_label *label = facts->label;

	if (label == NULL && !facts->has_backups)
		return BACKUP_OWNER_FREE;
	if (label != NULL &&
	    backup_owner_returns(label, facts->lineage, facts->now_ns))
		return BACKUP_OWNER_RETURNS;
	if (!facts->is_heir)
		return BACKUP_OWNER_UNRELATED;
	if (label == NULL || facts->answer == BACKUP_OWNER_RELEASES)
		return BACKUP_OWNER_PASSES;
	if (facts->answer == BACKUP_OWNER_USES)
		return BACKUP_OWNER_RUNS_HERE;
	if (facts->born_ns != 0 &&
	    MAX(label->seen_ns, facts->last_backup_ns) > facts->born_ns)
		return BACKUP_OWNER_WAS_SEEN;
	return BACKUP_OWNER_PASSES;
}

/* A cluster that gets the directory back cannot lose it again to a later one by
 * that one's timer. */
void backup_owner_pass(struct backup_label *label, bool has_owner,
		       uint64_t lineage, unsigned long last_number,
		       int64_t now_ns)
{
	const size_t former = find_former(label, lineage, now_ns);

	if (former < label->former_count) {
		label->former_count = former;
	} else {
		if (!has_owner || !may_return(label, now_ns))
			label->former_count = 0;
		label->former_count =
			MIN(label->former_count, BACKUP_LABEL_FORMERS - 1);
		label->former_ends[label->former_count] = last_number;
		if (has_owner)
			label->formers[label->former_count++] = label->lineage;
	}
	label->lineage = lineage;
	label->first_own = last_number + 1;
	label->taken_ns = now_ns;
}

/* --- the owner's node --- */

/* Two paths or mounts may lead to one directory. In doubt they do. */
static bool may_be_same(const char *dir, const char *other)
{
	struct stat one, two;

	return stat(dir, &one) != 0 || stat(other, &two) != 0 ||
	       (one.st_ino == two.st_ino &&
		one.st_mtim.tv_sec == two.st_mtim.tv_sec);
}

bool backup_owner_has_quorum(const struct collect_nodes *nodes)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	const enum rfs_err err =
		members_ask(nodes, &request, ELECTION_NS, &reply);

	collect_free(reply);
	return err == RFS_ERR_OK;
}

static enum backup_owner_answer
judge_node(const struct collect_nodes *nodes,
	   const struct backup_owner_claim *claim)
{
	const DistributedFs__RaftStatus *raft = collect_raft(&nodes->node[0]);
	const DistributedFs__Schedules *plan =
		usage_summary_of(nodes).schedules;

	if (raft == NULL || raft->lineage != claim->label->lineage ||
	    !backup_owner_has_quorum(nodes))
		return BACKUP_OWNER_SILENT;
	return plan == NULL || (plan->backup_node[0] != '\0' &&
				may_be_same(claim->dir, plan->backup_dir))
		       ? BACKUP_OWNER_USES
		       : BACKUP_OWNER_RELEASES;
}

static enum backup_owner_answer
ask_owner(const struct cli *cli, const struct backup_owner_claim *claim)
{
	struct collect_nodes nodes = {.count = 0};

	if (!claim->has_label || claim->label->run_dir[0] != '/')
		return BACKUP_OWNER_SILENT;
	collect_add_node(&nodes, "", claim->label->run_dir);
	const enum backup_owner_answer answer =
		collect_all_within(&nodes, COLLECT_RAFTD | COLLECT_STORAGED,
				   cli->timeout_ns)
			? judge_node(&nodes, claim)
			: BACKUP_OWNER_SILENT;

	collect_nodes_free(&nodes);
	return answer;
}

/* --- the backups --- */

/* ts_ns 0: of any time. */
static bool has_backup(const struct backup_list *list, const char *cluster,
		       int64_t ts_ns)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct manifest_head *head = &list->items[i].head;

		if (head->index != 0 && strcmp(head->cluster, cluster) == 0 &&
		    (ts_ns == 0 || head->ts_ns == ts_ns))
			return true;
	}
	return false;
}

/* The schedule has this directory, or it has come from another cluster, whose
 * disk may now have another path. */
static bool is_expected(const struct backup_owner_claim *claim)
{
	const DistributedFs__Schedules *plan = claim->plan;

	return strcmp(claim->dir, plan->backup_dir) == 0 ||
	       (plan->backup_node[0] != '\0' &&
		schedules_is_foreign(plan->backup_failure));
}

/* People choose the names of clusters, so a name alone proves little. A rescue
 * and a recovery keep the name; a restore records it as the origin. */
static enum rfs_err find_heir(struct cli *cli,
			      const struct backup_owner_claim *claim,
			      const struct backup_list *list,
			      const DistributedFs__Schedules *origin,
			      bool *is_heir)
{
	const bool trusts_names = is_expected(claim) || !claim->has_label;
	char own[RAFTFS_CLUSTER_MAX];

	*is_heir = list->count == 0
			   ? trusts_names
			   : has_backup(list, origin->origin_cluster,
					trusts_names ? 0 : origin->origin_ns);
	if (*is_heir || !trusts_names)
		return RFS_ERR_OK;
	if (!backup_find_cluster(cli, own))
		return RFS_ERR_CLOSED;
	*is_heir = has_backup(list, own, 0);
	return RFS_ERR_OK;
}

/* The state of a rescued or recovered cluster records the last run that it has
 * all changes of. */
static bool may_lack(const struct backup_owner_claim *claim,
		     const struct backup_list_item *newest,
		     const DistributedFs__Schedules *origin)
{
	return newest->head.ts_ns > origin->origin_ns &&
	       newest->named_sec != claim->plan->backup_run_ns / NS_PER_SEC;
}

/* --- the answer --- */

static const char *refuse(const struct backup_owner_claim *claim,
			  const char *reason, const char *cure)
{
	char text[512];

	snprintf(text, sizeof(text), "%s%s%s", reason, cure[0] ? "; " : "",
		 cure);
	backup_say(claim->is_command ? "backup schedule" : "backup", claim->dir,
		   text);
	return reason;
}

static const char *refuse_by(const struct backup_owner_claim *claim,
			     enum backup_owner_verdict verdict)
{
	if (verdict == BACKUP_OWNER_RUNS_HERE)
		return refuse(
			claim, SCHEDULES_IN_USE,
			"it runs on this host. Choose another directory, "
			"or first run this in that cluster: raftfs backup "
			"schedule off");
	if (verdict == BACKUP_OWNER_WAS_SEEN)
		return refuse(claim, SCHEDULES_IN_USE,
			      "it has done so since the restore, rescue or "
			      "recovery of this one. Choose another directory. "
			      "If that cluster is now lost for good, remove "
			      "the file " BACKUP_LABEL_NAME
			      " there, and schedule the directory again");
	if (verdict == BACKUP_OWNER_UNRELATED)
		return refuse(claim, SCHEDULES_UNRELATED,
			      "choose another directory, such as a new one "
			      "below it");
	return refuse(claim, SCHEDULES_OTHER_CLUSTER,
		      "if that cluster is lost, name the directory: raftfs "
		      "backup schedule DIR");
}

static bool is_confirmed(struct cli *cli,
			 const struct backup_owner_claim *claim,
			 enum backup_owner_answer answer)
{
	const char *host = claim->label->host;

	return !claim->has_label || answer == BACKUP_OWNER_RELEASES ||
	       question_ask(cli,
			    "another cluster has made the backups in %s%s%s. "
			    "Is that cluster lost for good?",
			    claim->dir, host[0] ? ", on the host " : "",
			    host) == CLI_OK;
}

/* The lineages after this one have made the backups after its last one. The
 * newest goes first, so a base expires last. */
static bool set_drills_aside(const struct cli *cli,
			     const struct backup_owner_claim *claim,
			     const struct backup_list *list, int64_t now_ns)
{
	const struct backup_label *label = claim->label;
	const unsigned long end =
		label->former_ends[find_former(label, claim->lineage, now_ns)];
	char name[BACKUP_ASIDE_NAME_BYTES], text[256];

	for (size_t i = list->count; i-- > 0;) {
		const struct backup_list_item *item = &list->items[i];

		if (item->number <= end || item->bytes == 0 ||
		    cli_skips(cli, "set aside", item->path))
			continue;
		if (!backup_aside_put(claim->dir, item->name,
				      BACKUP_ASIDE_DRILL, now_ns / NS_PER_SEC,
				      name))
			return false;
		snprintf(text, sizeof(text),
			 "the other cluster has made it; it stays as %s, "
			 "unless the disk is full",
			 name);
		backup_say("warning", item->path, text);
	}
	return true;
}

/* An incomplete backup is newer than all complete ones. */
static void say_incomplete(const struct backup_list *list)
{
	if (list->incomplete != NULL)
		backup_say(
			"warning", list->incomplete,
			"it is the newest backup, and may have changes that "
			"this cluster lacks; "
			"the next run renames it to incomplete-until-TIME.tar, "
			"and it stays as long as the others");
}

static void say_passed(const struct backup_owner_claim *claim,
		       enum backup_owner_verdict verdict,
		       const struct backup_list_item *newest,
		       const DistributedFs__Schedules *origin)
{
	if (verdict == BACKUP_OWNER_RETURNS) {
		backup_say("warning", claim->dir,
			   "another cluster had taken this directory, as in a "
			   "drill; this cluster takes it back, with its own "
			   "counts");
		return;
	}
	if (verdict == BACKUP_OWNER_FREE)
		return;
	backup_say("backup schedule", claim->dir,
		   "this cluster continues the directory with a full backup; "
		   "the earlier backups stay for at least 7 days, unless the "
		   "disk is full and nothing else can go");
	if (newest != NULL && may_lack(claim, newest, origin))
		backup_say("warning", newest->path,
			   "it may have changes that this cluster lacks; "
			   "\"raftfs restore --at\" with this name and "
			   "\"--into DIR\" gives its files");
}

static const char *judge(struct cli *cli,
			 const struct backup_owner_claim *claim,
			 const struct backup_list *list,
			 const DistributedFs__Schedules *origin)
{
	const struct backup_list_item *newest =
		list->count > 0 ? &list->items[list->count - 1] : NULL;
	const bool knows_birth = origin->origin_lineage == 0 ||
				 origin->origin_lineage == claim->lineage;
	struct backup_owner_facts facts = {
		.label = claim->has_label ? claim->label : NULL,
		.answer = ask_owner(cli, claim),
		.lineage = claim->lineage,
		.now_ns = clock_wall_ns(),
		.born_ns = knows_birth ? origin->restored_ns : 0,
		.has_backups = newest != NULL,
		.last_backup_ns = newest != NULL ? MIN(newest->named_sec,
						       SCHEDULE_SEC_MAX) *
							   NS_PER_SEC
						 : 0,
	};

	if (find_heir(cli, claim, list, origin, &facts.is_heir) != RFS_ERR_OK)
		return refuse(claim,
			      "no node can compare its backups with this "
			      "cluster",
			      "see: raftfs status");
	const enum backup_owner_verdict verdict = backup_owner_decide(&facts);

	if (verdict > BACKUP_OWNER_PASSES ||
	    (verdict != BACKUP_OWNER_RETURNS && !claim->is_command))
		return refuse_by(claim, verdict);
	if (verdict == BACKUP_OWNER_PASSES &&
	    !is_confirmed(cli, claim, facts.answer))
		return refuse(claim, SCHEDULES_OTHER_CLUSTER,
			      "choose another directory");
	say_passed(claim, verdict, newest, origin);
	if (verdict != BACKUP_OWNER_RETURNS)
		say_incomplete(list);
	else if (!set_drills_aside(cli, claim, list, facts.now_ns))
		return "the backups of the other cluster cannot be renamed";
	backup_owner_pass(claim->label,
			  claim->has_label &&
				  facts.answer != BACKUP_OWNER_RELEASES,
			  claim->lineage, newest != NULL ? newest->number : 0,
			  facts.now_ns);
	return NULL;
}

const char *backup_owner_claim(struct cli *cli,
			       const struct backup_owner_claim *claim)
{
	DistributedFs__Schedules *origin = schedule_read(cli, SCHEDULES_ORIGIN);
	const char *failure = "the directory cannot be read";
	struct backup_list list;

	if (origin == NULL)
		return "the cluster does not answer";
	if (backup_list_read(&list, &claim->dir, 1, BACKUP_LIST_SCHEDULED))
		failure = judge(cli, claim, &list, origin);
	backup_list_free(&list);
	schedule_free(origin);
	return failure;
}
