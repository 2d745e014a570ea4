/* Counts the log since its snapshot. */
#include "raftd/compaction.h"

#include <sys/param.h>

#include "common/units.h"

#define ENTRY_HEAD_BYTES 48
#define WANT_AGAIN_NS	 (30 * NS_PER_SEC)
#define SLACK_ENTRIES	 65536

/* A snapshot copies the whole state. If that is larger than the log may become,
 * the log may have so many times raft.snapshot_after_entries. */
#define STRETCH 4u

uint64_t compaction_entries_max(const struct config *config)
{
	return 2 * config->raft.snapshot_after_entries * STRETCH +
	       SLACK_ENTRIES;
}

uint64_t compaction_full_index(const struct compaction *compaction,
			       const struct config *config)
{
	const uint64_t counted =
		compaction->counted_index - compaction->snapshot_index;
	const uint64_t entry_bytes =
		MAX(compaction->log_bytes / MAX(counted, 1), ENTRY_HEAD_BYTES);

	return compaction->snapshot_index +
	       MIN(compaction_entries_max(config),
		   config->raft.log_bytes_max / entry_bytes);
}

bool compaction_is_due(struct compaction *compaction,
		       const struct config *config, const struct raft *raft,
		       uint64_t commit_index, int64_t now_raw_ns)
{
	uint64_t entries_max = config->raft.snapshot_after_entries;

	if (compaction->snapshot_bytes > config->raft.snapshot_after_bytes)
		entries_max *= STRETCH;
	while (compaction->counted_index < commit_index) {
		const struct raft_entry *entry =
			raft_log_at(raft, ++compaction->counted_index);

		if (entry != NULL)
			compaction->log_bytes +=
				entry->bytes + ENTRY_HEAD_BYTES;
	}
	if (compaction->log_bytes < config->raft.snapshot_after_bytes &&
	    commit_index - compaction->snapshot_index < entries_max)
		return false;
	return compaction->wanted_raw_ns == 0 ||
	       now_raw_ns - compaction->wanted_raw_ns >= WANT_AGAIN_NS;
}

bool compaction_take_offer(struct compaction *compaction, uint64_t commit_index,
			   struct raft_snapshot_meta *meta)
{
	if (compaction->offered.index == 0 ||
	    compaction->offered.index > commit_index)
		return false;
	*meta = compaction->offered;
	*compaction = (struct compaction){.snapshot_bytes =
						  compaction->snapshot_bytes,
					  .snapshot_index = meta->index,
					  .counted_index = meta->index};
	return true;
}

void compaction_installed(struct compaction *compaction, uint64_t index)
{
	if (index <= compaction->snapshot_index)
		return;
	compaction->snapshot_index = index;
	compaction->log_bytes = 0;
	if (compaction->counted_index < index)
		compaction->counted_index = index;
}
