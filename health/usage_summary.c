/* Sums up what the storageds report. */
#include "health/usage_summary.h"

#include <ctype.h>
#include <stdio.h>
#include <time.h>

#include "common/units.h"

#define HOUR_NS (3600 * NS_PER_SEC)

static void take_window(struct usage_summary *sum,
			const DistributedFs__TreeUsage *tree)
{
	sum->window_reach_ns =
		tree->window_oldest_ns != 0 ? tree->window_reach_ns : -1;
	sum->window_shortened_ns = tree->window_shortened_ns;
	sum->window_shortened = tree->window_shortened_ns != 0
					? tree->window_shortened_cause
					: NULL;
}

/* Returns -1 for a time of 0, which means never. */
static int64_t age_of(int64_t now_ns, int64_t then_ns)
{
	if (then_ns <= 0)
		return -1;
	return now_ns > then_ns ? now_ns - then_ns : 0;
}

struct usage_summary usage_summary_of(const struct collect_nodes *nodes)
{
	struct usage_summary sum = {.now_ns = nodes->wall_ns,
				    .backup_age_ns = -1,
				    .offsite_age_ns = -1,
				    .window_reach_ns = -1};
	uint64_t bytes_index = 0, tree_index = 0, schedules_index = 0;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[i]);

		if (storage == NULL)
			continue;
		sum.is_known = true;
		sum.client_count += storage->clients;
		if (storage->file_time_ns != 0)
			sum.now_ns = storage->file_time_ns;
		if (storage->applied_index >= bytes_index) {
			bytes_index = storage->applied_index;
			sum.used_bytes = storage->bytes;
		}
		/* Only a node that was asked directly reports tree_usage. */
		if (storage->tree_usage != NULL &&
		    storage->applied_index >= tree_index) {
			tree_index = storage->applied_index;
			take_window(&sum, storage->tree_usage);
		}
		if (storage->schedules != NULL &&
		    storage->applied_index >= schedules_index) {
			schedules_index = storage->applied_index;
			sum.schedules = storage->schedules;
		}
	}
	if (sum.schedules == NULL)
		return sum;
	sum.backup_age_ns = age_of(sum.now_ns, sum.schedules->last_backup_ns);
	sum.has_offsite = sum.schedules->offsite_since_ns != 0;
	sum.offsite_age_ns = age_of(sum.now_ns, sum.schedules->offsite_ns);
	return sum;
}

int64_t usage_summary_snapshot_period_ns(const DistributedFs__Schedules *plan)
{
	if (plan->keep_hourly > 0)
		return HOUR_NS;
	if (plan->keep_daily > 0)
		return 24 * HOUR_NS;
	if (plan->keep_weekly > 0)
		return 7 * (24 * HOUR_NS);
	if (plan->keep_monthly > 0)
		return 31 * (24 * HOUR_NS);
	return plan->keep_yearly > 0 ? 366 * (24 * HOUR_NS) : 0;
}

const char *usage_summary_shrunk(const DistributedFs__Schedules *run,
				 char text[USAGE_SUMMARY_SHRUNK_BYTES])
{
	const time_t expiry_sec = run->large_expiry_ns / NS_PER_SEC;
	char end[48] = "stays for a long time";
	struct tm tm;

	if (expiry_sec > 0 && gmtime_r(&expiry_sec, &tm) != NULL)
		strftime(end, sizeof(end), "expires on %F after %R UTC", &tm);
	/* Only complete backups have a number. */
	const bool is_complete = isdigit((unsigned char)run->large_backup[0]);

	snprintf(text, USAGE_SUMMARY_SHRUNK_BYTES,
		 "%s is %s, and %s, unless the disk is full and nothing else "
		 "can go",
		 is_complete ? "the backups have shrunk by more than half; the "
			       "last large one"
			     : "an incomplete backup may have the only copy of "
			       "some files; it",
		 run->large_backup, end);
	return text;
}
