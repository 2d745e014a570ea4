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

#define SNAPSHOT_PER_SHARE 4u
#define MEMORY_PER_SHARE   32u
/* Small entries are counted as this size, which is about their memory. */
#define SHARE_ENTRY_BYTES 160u
/* Two of these shares take the entries that come while a snapshot is made. */
#define SHARES_PER_LOG 3u

uint64_t compaction_entries_max(const struct config *config,
				uint64_t share_bytes)
{
	return MAX(2 * config->raft.snapshot_after_entries * STRETCH +
			   SLACK_ENTRIES,
		   SHARES_PER_LOG * share_bytes / SHARE_ENTRY_BYTES);
}

uint64_t compaction_bytes_max(const struct config *config, uint64_t share_bytes)
{
	return MAX(config_log_bytes(config), SHARES_PER_LOG * share_bytes);
}

void compaction_make_room(struct compaction *compaction,
			  const struct config *config, struct raft *raft)
{
	uint64_t share = MIN(compaction->snapshot_bytes / SNAPSHOT_PER_SHARE,
			     compaction->memory_bytes / MEMORY_PER_SHARE);

	if (config->raft.log_bytes_max > 0 ||
	    share <= config->raft.snapshot_after_bytes)
		share = 0;
	if (raft_grow_log(raft, compaction_entries_max(config, share),
			  compaction_bytes_max(config, share)) == RFS_ERR_OK)
		compaction->share_bytes = share;
}

uint64_t compaction_full_index(const struct compaction *compaction,
			       const struct config *config)
{
	const uint64_t counted =
		compaction->counted_index - compaction->snapshot_index;
	const uint64_t entry_bytes =
		MAX(compaction->log_bytes / MAX(counted, 1), ENTRY_HEAD_BYTES);
	const uint64_t share = compaction->share_bytes;

	return compaction->snapshot_index +
	       MIN(compaction_entries_max(config, share),
		   compaction_bytes_max(config, share) / entry_bytes);
}

bool compaction_is_due(struct compaction *compaction,
		       const struct config *config, const struct raft *raft,
		       uint64_t commit_index, int64_t now_raw_ns)
{
	const uint64_t share = compaction->share_bytes;
	uint64_t entries_max = config->raft.snapshot_after_entries;

	if (compaction->snapshot_bytes > config->raft.snapshot_after_bytes)
		entries_max *= STRETCH;
	entries_max = MAX(entries_max, share / SHARE_ENTRY_BYTES);
	while (compaction->counted_index < commit_index) {
		const struct raft_entry *entry =
			raft_log_at(raft, ++compaction->counted_index);

		if (entry != NULL)
			compaction->log_bytes +=
				entry->bytes + ENTRY_HEAD_BYTES;
	}
	if (compaction->log_bytes <
		    MAX(config->raft.snapshot_after_bytes, share) &&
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
	compaction->snapshot_index = compaction->counted_index = meta->index;
	compaction->log_bytes = 0;
	compaction->wanted_raw_ns = 0;
	compaction->offered.index = 0;
	return true;
}

void compaction_installed(struct compaction *compaction, uint64_t index,
			  uint64_t bytes)
{
	if (index <= compaction->snapshot_index)
		return;
	compaction->snapshot_bytes = bytes;
	compaction->snapshot_index = index;
	compaction->log_bytes = 0;
	if (compaction->counted_index < index)
		compaction->counted_index = index;
}
