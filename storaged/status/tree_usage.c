/* Runs the scans of the quotas, and keeps the last result as a message. */
#include "storaged/status/tree_usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/give_way.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/timetravel.h"
#include "storaged/core/usage/quota_scan.h"
#include "storaged/disk/state.h"
#include "storaged/peer/members.h"

struct group_report {
	DistributedFs__QuotaGroup message;
	DistributedFs__QuotaUse use[QUOTA_SCAN_FULLEST];
	DistributedFs__QuotaUse *uses[QUOTA_SCAN_FULLEST];
};

struct tree_usage {
	struct state *state;
	const struct members *members;
	char cause[CONFIG_NAME_MAX + 64];
	bool is_scanning;
	struct quota_scan scan;
	DistributedFs__TreeUsage message;
	struct group_report group[QUOTA_SCAN_KINDS];
	DistributedFs__QuotaGroup *groups[QUOTA_SCAN_KINDS];
};

static DistributedFs__QuotaGroup *report_group(struct tree_usage *usage,
					       enum quota_scan_kind kind)
{
	static const char *const names[QUOTA_SCAN_KINDS] = {
		[QUOTA_SCAN_VOLUME] = "volume",
		[QUOTA_SCAN_DIRECTORY] = "directory",
		[QUOTA_SCAN_USER] = "user",
	};
	const struct quota_scan_group *group = &usage->scan.groups[kind];
	struct group_report *report = &usage->group[kind];

	distributed_fs__quota_group__init(&report->message);
	report->message.quota_kind = (char *)names[kind];
	report->message.quota_count = group->count;
	report->message.nearly_full_count = group->nearly_full_count;
	report->message.fullest = report->uses;
	report->message.n_fullest = group->fullest_count;
	for (uint32_t i = 0; i < group->fullest_count; i++) {
		const struct quota_usage *quota = &group->fullest[i];
		DistributedFs__QuotaUse *use = &report->use[i];

		distributed_fs__quota_use__init(use);
		use->quota_id =
			kind == QUOTA_SCAN_USER ? quota->number : quota->ino;
		use->bytes_used = quota->bytes;
		use->bytes_limit = quota->bytes_max;
		use->files_used = quota->files;
		use->files_limit = quota->files_max;
		report->uses[i] = use;
	}
	return &report->message;
}

static void scan_quotas(struct tree_usage *usage, struct kv *kv)
{
	if (!usage->is_scanning)
		quota_scan_begin(&usage->scan, kv);
	usage->is_scanning = !quota_scan_step(&usage->scan, kv);
	if (usage->is_scanning || kv->failed != RFS_ERR_OK)
		return;
	for (enum quota_scan_kind kind = 0; kind < QUOTA_SCAN_KINDS; kind++)
		usage->groups[kind] = report_group(usage, kind);
	usage->message.quota_groups = usage->groups;
	usage->message.n_quota_groups = QUOTA_SCAN_KINDS;
	usage->message.volume_count = usage->scan.volume_count;
}

static const char *name_of(const struct members *members, uint32_t node)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.id == node)
			return members->list[i].node.name;
	return "a former node";
}

/* A shortening no longer matters once the lost trees would have expired. */
static void report_shortening(struct tree_usage *usage, const struct meta *meta)
{
	static const char *const causes[] = {
		"room was short",
		[GIVE_WAY_DATA_DIR] = "room was short in the data_dir of ",
		[GIVE_WAY_CHUNK_DIR] = "room was short in the chunk_dir of ",
		[GIVE_WAY_UNSENT] = "data that waited for the bucket filled ",
		[GIVE_WAY_BUCKET] = "the bucket was full",
		[GIVE_WAY_LIMIT] = "it had reached its limit of bytes",
		[GIVE_WAY_RECORDS] = "its metadata had reached their limit",
	};
	const struct meta_history *history = &meta->history;
	const struct meta_shortening *last = &history->shortened;
	const bool is_known = last->cause < sizeof(causes) / sizeof(causes[0]);
	const bool matters =
		last->time_ns != 0 &&
		meta->ts_ns - history->since_ns < history->window_ns;

	snprintf(usage->cause, sizeof(usage->cause), "%s%s",
		 causes[is_known ? last->cause : 0],
		 is_known && last->node ? name_of(usage->members, last->node)
					: "");
	usage->message.window_shortened_ns = matters ? last->time_ns : 0;
	usage->message.window_shortened_cause = matters ? usage->cause : "";
}

static void report_snapshots(struct tree_usage *usage, struct kv *kv,
			     int64_t now_ns)
{
	DistributedFs__TreeUsage *message = &usage->message;
	const int64_t oldest_ts_ns = moment_after(kv, KEY_NAMED, 0);
	struct moment oldest = {.time_ns = 0};
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK ||
	    (oldest_ts_ns != 0 &&
	     moment_load(kv, oldest_ts_ns, &oldest) != RFS_ERR_OK))
		return;
	message->snapshot_count = meta.history.snapshot_count;
	message->history_bytes = meta.history.kept_bytes;
	message->history_window_ns = meta.history.window_ns;
	message->oldest_snapshot_ns = oldest.time_ns;
	message->window_is_default = history_is_default(&meta);
	message->window_oldest_ns = timetravel_oldest_ns(kv, &meta);
	report_shortening(usage, &meta);
	now_ns = MAX(now_ns, history_time_ns(&meta));
	message->window_reach_ns =
		message->window_oldest_ns != 0
			? MAX(0, now_ns - message->window_oldest_ns)
			: 0;
}

DistributedFs__TreeUsage *tree_usage_report(struct tree_usage *usage,
					    int64_t now_ns)
{
	struct kv kv;

	if (state_begin_read(usage->state, &kv) != RFS_ERR_OK)
		return NULL;
	scan_quotas(usage, &kv);
	report_snapshots(usage, &kv, now_ns);
	state_end_read(usage->state, &kv);
	return &usage->message;
}

void tree_usage_tick(struct tree_usage *usage)
{
	if (usage->is_scanning)
		tree_usage_report(usage, 0);
}

struct tree_usage *tree_usage_new(struct state *state,
				  const struct members *members)
{
	struct tree_usage *usage = calloc(1, sizeof(*usage));

	if (usage == NULL)
		return NULL;
	usage->state = state;
	usage->members = members;
	distributed_fs__tree_usage__init(&usage->message);
	return usage;
}

void tree_usage_free(struct tree_usage *usage)
{
	free(usage);
}
