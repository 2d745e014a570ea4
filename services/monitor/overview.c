/* Selects the page's fields from a survey. */
#include "services/monitor/overview.h"

#include <string.h>
#include <sys/param.h>

#include "common/fullness.h"
#include "health/capacity.h"
#include "health/known.h"
#include "health/store.h"
#include "health/usage_summary.h"

#define QUOTA_ROWS 5 /* of each kind */

/* --- one node --- */

static void print_raft(struct json *json, const DistributedFs__RaftStatus *raft)
{
	if (raft == NULL)
		return;
	json_open(json, "raft", '{');
	json_text(json, "role", raft->role);
	json_text(json, "standing", raft->standing);
	json_text(json, "release", raft->release);
	json_uint(json, "term", raft->term);
	json_uint(json, "commit_index", raft->commit_index);
	json_bool(json, "lease_valid", raft->lease_valid);
	json_int(json, "disk_ns", raft->disk_ns);
	json_close(json, '}');
}

static void print_clock(struct json *json,
			const DistributedFs__TimesyncStatus *clock)
{
	if (clock == NULL)
		return;
	json_open(json, "clock", '{');
	json_text(json, "quality", clock->quality);
	if (known_bound(clock))
		json_int(json, "bound_ns", clock->bound_ns);
	else
		json_text(json, "bound_ns", NULL);
	if (clock->utc_quality[0] != '\0')
		json_text(json, "utc_quality", clock->utc_quality);
	json_close(json, '}');
}

static void print_disk(struct json *json,
		       const DistributedFs__StorageStatus *storage)
{
	const DistributedFs__DiskSupply *space = storage->disk_space;
	char outlook[CAPACITY_OUTLOOK_BYTES];

	json_uint(json, "free_bytes", storage->free_bytes);
	json_uint(json, "available_bytes", capacity_available_bytes(storage));
	if (space == NULL)
		return;
	json_open(json, "disk", '{');
	json_uint(json, "size_bytes", space->capacity);
	json_uint(json, "taken_bytes", space->capacity - space->remaining);
	json_uint(json, "data_bytes",
		  storage->chunk_bytes -
			  MIN(storage->chunk_bytes, space->evictable));
	json_uint(json, "cache_bytes", space->evictable);
	json_int(json, "percent", (int)capacity_percent(space));
	json_int(json, "inodes_percent",
		 (int)capacity_percent(storage->disk_inodes));
	json_text(json, "outlook", capacity_outlook(storage, outlook));
	json_close(json, '}');
}

static void print_copies(struct json *json,
			 const DistributedFs__CopiesStatus *copies)
{
	if (copies == NULL || copies->scrub == NULL)
		return;
	json_uint(json, "chunks_unsound", copies->bad);
	json_bool(json, "scrub_running", copies->scrub->running);
	if (!copies->scrub->has_ended)
		return;
	json_int(json, "scrub_age_ns", copies->scrub->age_ns);
	json_uint(json, "scrub_bad", copies->scrub->last_bad);
}

static void print_storage(struct json *json, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	if (storage == NULL)
		return;
	json_open(json, "storage", '{');
	json_uint(json, "clients", storage->clients);
	json_bool(json, "disk_full", collect_disk_is_full(node));
	json_uint(json, "chunks_missing", storage->chunks_missing);
	/* A failed disk still tells the room that it once had. */
	if (!collect_disk_has_failed(node) && !roles_lacks_chunk_disk(storage))
		print_disk(json, storage);
	print_copies(json, storage->copies);
	json_close(json, '}');
}

static void print_objects(struct json *json,
			  const DistributedFs__ObjectsStatus *store)
{
	if (store_mode_is(store, "off"))
		return;
	json_open(json, "objects", '{');
	json_text(json, "mode", store->mode);
	json_bool(json, "reachable", store->reachable);
	json_uint(json, "stored_bytes", store->stored_bytes);
	json_uint(json, "cached_bytes", store->cached_bytes);
	json_uint(json, "waiting_bytes", store->waiting_bytes);
	json_close(json, '}');
}

static void print_link(struct json *json, const struct collect_node *node,
		       const char *daemon, const char *peer)
{
	const DistributedFs__LinkStatus *link =
		collect_link(node, daemon, peer);

	if (link == NULL)
		return;
	json_open(json, NULL, '{');
	json_text(json, "daemon", daemon);
	json_text(json, "peer", peer);
	json_uint(json, "port", link->port);
	json_bool(json, "out", collect_link_works(link));
	json_bool(json, "in", link->in);
	json_close(json, '}');
}

static bool is_silent(const struct verdict *verdict, const char *node,
		      const char *daemon)
{
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (fault->code == FAULT_DAEMON_SILENT &&
		    strcmp(fault->node, node) == 0 &&
		    strcmp(fault->part, daemon) == 0)
			return true;
	}
	return false;
}

static void print_daemons(struct json *json, const struct collect_node *node,
			  const struct verdict *verdict)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	json_open(json, "daemons", '[');
	for (size_t i = 0; status != NULL && i < status->n_children; i++) {
		const DistributedFs__ChildStatus *child = status->children[i];
		bool silent = is_silent(verdict, node->name, child->name);

		json_open(json, NULL, '{');
		json_text(json, "name", child->name);
		json_text(json, "state", silent ? "silent" : child->state);
		json_uint(json, "restarts", child->restarts);
		json_close(json, '}');
	}
	json_close(json, ']');
}

static void print_member(struct json *json, const struct survey *survey,
			 const struct config_node *member)
{
	static const struct collect_node unknown;
	const struct collect_nodes *nodes = &survey->nodes;
	const struct collect_node *node = collect_named(nodes, member->name);

	json_open(json, NULL, '{');
	json_text(json, "name", member->name);
	json_text(json, "address", member->address);
	json_bool(json, "asked", node != NULL);
	if (roles_of(nodes, member->name) != ROLE_DATA)
		json_text(json, "member_role",
			  role_name(roles_of(nodes, member->name)));
	if (node == NULL)
		node = &unknown;
	print_raft(json, collect_raft(node));
	print_clock(json, collect_clock(node));
	print_storage(json, node);
	print_objects(json, store_of(node));
	print_daemons(json, node, &survey->verdict);
	json_open(json, "links", '[');
	for (uint32_t i = 0; i < nodes->cluster_size; i++) {
		print_link(json, node, "raftd", nodes->members[i].name);
		print_link(json, node, "storaged", nodes->members[i].name);
	}
	json_close(json, ']');
	json_close(json, '}');
}

/* --- the cluster --- */

static void print_quotas(struct json *json,
			 const DistributedFs__QuotaGroup *group)
{
	json_open(json, group->quota_kind, '{');
	json_uint(json, "count", group->quota_count);
	json_uint(json, "nearly_full", group->nearly_full_count);
	json_open(json, "fullest", '[');
	for (size_t i = 0; i < group->n_fullest && i < QUOTA_ROWS; i++) {
		const DistributedFs__QuotaUse *use = group->fullest[i];

		json_open(json, NULL, '{');
		json_uint(json, "id", use->quota_id);
		json_uint(json, "bytes", use->bytes_used);
		json_uint(json, "bytes_max", use->bytes_limit);
		json_uint(json, "files", use->files_used);
		json_uint(json, "files_max", use->files_limit);
		json_close(json, '}');
	}
	json_close(json, ']');
	json_close(json, '}');
}

static void print_tree(struct json *json,
		       const DistributedFs__StorageStatus *storage,
		       int64_t now_ns)
{
	const DistributedFs__TreeUsage *tree =
		storage == NULL ? NULL : storage->tree_usage;

	if (tree == NULL || tree->n_quota_groups == 0)
		return;
	json_open(json, "tree", '{');
	json_uint(json, "volumes", tree->volume_count);
	json_uint(json, "snapshots", tree->snapshot_count);
	json_uint(json, "history_bytes", tree->history_bytes);
	json_int(json, "window_ns", tree->history_window_ns);
	if (tree->window_oldest_ns != 0)
		json_int(json, "window_reach_ns", tree->window_reach_ns);
	if (tree->oldest_snapshot_ns != 0)
		json_int(json, "oldest_snapshot_age_ns",
			 MAX(0, now_ns - tree->oldest_snapshot_ns));
	json_open(json, "quotas", '{');
	for (size_t i = 0; i < tree->n_quota_groups; i++)
		print_quotas(json, tree->quota_groups[i]);
	json_close(json, '}');
	json_close(json, '}');
}

static void print_schedules(struct json *json,
			    const DistributedFs__Schedules *plan)
{
	if (plan == NULL)
		return;
	json_open(json, "schedules", '{');
	json_text(json, "backup_node", plan->backup_node);
	json_int(json, "backup_every_ns", plan->backup_every_ns);
	json_uint(json, "hourly", plan->keep_hourly);
	json_uint(json, "daily", plan->keep_daily);
	json_uint(json, "weekly", plan->keep_weekly);
	json_uint(json, "monthly", plan->keep_monthly);
	json_uint(json, "yearly", plan->keep_yearly);
	json_close(json, '}');
}

static void print_store_lag(struct json *json,
			    const struct collect_nodes *nodes)
{
	char text[STORE_TEXT_MAX];

	if (store_mode_is(store_newest(nodes), "on") &&
	    roles_include(nodes, ROLE_KEEP_ALL))
		json_text(json, "store_lag", store_lag_text(nodes, text));
}

void overview_print(const struct config *config, const struct survey *survey,
		    const struct trend *trend,
		    const struct fault_history *history, FILE *out)
{
	const struct usage_summary sum = usage_summary_of(&survey->nodes);
	struct verdict verdict = survey->verdict;
	struct json json;

	verdict_hide_files(&verdict);
	json_init(&json, out);
	verdict_json_open(&json, &verdict);
	json_text(&json, "cluster", config->cluster_id);
	json_text(&json, "self", config->self);
	json_int(&json, "wall_ms", survey->nodes.wall_ns / NS_PER_MS);
	json_text(&json, "fullest", verdict.fullest);
	print_store_lag(&json, &survey->nodes);
	json_int(&json, "notice_percent", FULLNESS_NOTICE_PERCENT);
	print_tree(&json, collect_storage(&survey->nodes.node[0]), sum.now_ns);
	print_schedules(&json, sum.schedules);
	json_open(&json, "nodes", '[');
	for (uint32_t i = 0; i < survey->nodes.cluster_size; i++)
		print_member(&json, survey, &survey->nodes.members[i]);
	json_close(&json, ']');
	json_open(&json, "trend", '{');
	trend_print(trend, survey->raw_ns, &json);
	json_close(&json, '}');
	if (history != NULL)
		fault_history_json(history, &json, "history", true);
	json_close(&json, '}');
}
