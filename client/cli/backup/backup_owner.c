/* Compares the backups of a directory with the origin of this cluster. */
#include "client/cli/backup/backup_owner.h"

#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/files/schedule.h"
#include "client/cli/question.h"
#include "common/units.h"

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

static const char *judge_restored(const struct cli *cli,
				  const struct backup_list_item *newest,
				  const DistributedFs__Schedules *origin)
{
	if (newest->head.ts_ns <= origin->origin_ns)
		return NULL;
	if (newest->head.ts_ns > origin->restored_ns ||
	    newest->named_sec > origin->restored_ns / NS_PER_SEC)
		return "another cluster has made a backup there since the "
		       "restore; choose another directory";
	return question_ask(cli,
			    "%s is newer than the restored backup, and would "
			    "expire as usual. Continue this directory?",
			    newest->name) == CLI_OK
		       ? NULL
		       : "choose another directory to keep its backups";
}

static const char *judge(struct cli *cli,
			 const struct backup_owner_claim *claim,
			 const struct backup_list *list,
			 const DistributedFs__Schedules *origin)
{
	char own[RAFTFS_CLUSTER_MAX];

	if (!claim->has_label && list->count == 0)
		return NULL;
	if (!claim->has_label && !backup_find_cluster(cli, own))
		return "it has backups but no label, and no node can compare "
		       "them with this cluster";
	if (!claim->has_label && has_backup(list, own, 0))
		return NULL;
	/* People choose the names of clusters, so a name alone proves little.
	 */
	if (has_backup(list, origin->origin_cluster,
		       claim->is_planned ? 0 : origin->origin_ns))
		return judge_restored(cli, &list->items[list->count - 1],
				      origin);
	return SCHEDULES_OTHER_CLUSTER
		"; restore them first, or choose another directory";
}

const char *backup_owner_judge(struct cli *cli,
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
