/* The limits of the log, from the configuration. */
#include "raftd/compaction.h"

#include <sys/param.h>

#include "common/units.h"

#define WANT_AGAIN_NS (2 * NS_PER_SEC)
#define SLACK_ENTRIES 65536 /* come while a checkpoint is made */

/* A log that a release up to 0.10.0 has stored may be this long. Its leader
 * can commit none of it before a follower has all. */
#define CAPACITY_ENTRIES 865536
#define CAPACITY_BYTES	 (192 * MIB)

#define BACKLOG_BYTES_MIN (192 * MIB)
/* Making a base and restoring one show no progress, and may take so long. */
#define CATCHUP_PATIENCE_NS (3600 * NS_PER_SEC)

/* The options are upper limits. A checkpoint is cheap, and saves memory. */
#define EARLY_BYTES (16 * MIB)

static uint64_t due_bytes(const struct config *config)
{
	const uint64_t most_bytes = config->raft.snapshot_after_bytes;

	return MIN(most_bytes, MAX(most_bytes / 4, EARLY_BYTES));
}

void compaction_set_limits(const struct config *config,
			   struct raft_config *raft)
{
	const uint64_t entries = config->raft.snapshot_after_entries;

	raft->log_entries_max = entries + MAX(entries, SLACK_ENTRIES);
	raft->log_bytes_max = MIN(config_log_bytes(config),
				  3 * MAX(due_bytes(config), EARLY_BYTES));
	/* The longest command must fit while no checkpoint is due. */
	raft->log_bytes_max =
		MAX(raft->log_bytes_max, due_bytes(config) + 2 * MIB);
	raft->log_entries_capacity = CAPACITY_ENTRIES;
	raft->log_bytes_capacity = CAPACITY_BYTES;
	raft->margin_entries = entries / 2;
	raft->margin_bytes = due_bytes(config) / 2;
}

/* D8: entries count whether they are committed or not, as they do in memory. */
bool compaction_is_due(const struct config *config,
		       const struct raft_view *view)
{
	const uint64_t entries = view->last_index - view->snapshot_index;

	return view->commit_index > view->snapshot_index &&
	       (entries >= config->raft.snapshot_after_entries ||
		view->log_bytes + entries * WAL_RECORD_HEAD_BYTES >=
			due_bytes(config));
}

bool compaction_ask(struct compaction *compaction, int64_t now_raw_ns)
{
	if (compaction->wanted_raw_ns != 0 &&
	    now_raw_ns - compaction->wanted_raw_ns < WANT_AGAIN_NS)
		return false;
	compaction->wanted_raw_ns = now_raw_ns;
	return true;
}

bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta)
{
	if (compaction->offered.index == 0 ||
	    compaction->offered.index > commit_index)
		return false;
	*meta = compaction->offered;
	compaction->wanted_raw_ns = 0;
	compaction->offered.index = 0;
	return true;
}

/* Both claims end before storaged refuses data; its reserve includes room for a
 * base. That of an absent member also allows for a base that is being made. */
struct backlog_policy compaction_backlog_policy(const struct config *config,
						const struct raft_view *view,
						uint64_t base_bytes,
						int64_t sent_raw_ns,
						int64_t now_raw_ns)
{
	const uint64_t segment_bytes = config->raft.segment_bytes;
	const uint64_t free_bytes = config->storage.reserve_bytes + base_bytes +
				    base_bytes / 16 + 2 * segment_bytes;
	const bool advances =
		now_raw_ns - MAX(view->catchup_raw_ns, sent_raw_ns) <
		CATCHUP_PATIENCE_NS;

	return (struct backlog_policy){
		.absent = {view->needed_index,
			   MAX(base_bytes, BACKLOG_BYTES_MIN),
			   free_bytes + base_bytes},
		.catching_up = {advances ? view->catchup_index : UINT64_MAX,
				UINT64_MAX, free_bytes},
		.pool_bytes = due_bytes(config) + 3 * segment_bytes,
		.default_reserve_bytes =
			config->storage.reserve_set
				? UINT64_MAX
				: config->storage.reserve_bytes,
	};
}
