/* Appends an entry to the log, and informs the parts whose state follows the
 * log: membership, timeline, lease setting and absent voters. */
#include "raftd/core/internal.h"

#include "common/check.h"

void raft_compact_fully(struct raft *raft)
{
	log_compact(&raft->log, raft->snapshot.index);
}

uint64_t raft_uncovered_bytes(const struct raft *raft)
{
	return log_bytes_between(&raft->log, raft->snapshot.index + 1,
				 log_last_index(&raft->log) + 1);
}

/* Returns true if the log is over its limit, and has a committed entry that a
 * snapshot can free. Without such an entry, only further entries can lead to a
 * commit. Refusing them would stop writes for good (D8). */
bool raft_is_full(const struct raft *raft)
{
	const struct log *log = &raft->log;

	return raft->commit_index > raft->snapshot.index &&
	       (log_last_index(log) - raft->snapshot.index >=
			log->entries_max + LOG_RESERVE_ENTRIES ||
		raft_uncovered_bytes(raft) >=
			log->bytes_max + LOG_RESERVE_BYTES);
}

enum rfs_err raft_append(struct raft *raft, const struct raft_entry *entry)
{
	if (!log_has_room(&raft->log, entry->bytes))
		raft_compact_fully(raft);
	enum rfs_err err = log_append(&raft->log, entry, raft->now.raw_ns);

	if (err != RFS_ERR_OK)
		return err;
	if (raft->append_from == 0)
		raft->append_from = entry->index;
	if (entry->kind == RAFT_ENTRY_CONFIG)
		configure_appended(raft, entry);
	if (raft->role != RAFT_LEADER)
		present_take_stamp(raft, entry->stamp);
	setting_appended(raft, entry);
	absent_appended(raft, entry);
	return RFS_ERR_OK;
}

enum rfs_err raft_append_own(struct raft *raft, enum raft_entry_kind kind,
			     const void *data, uint32_t bytes)
{
	struct raft_stamp last = log_last_stamp(&raft->log);
	struct raft_entry entry = {
		.index = log_last_index(&raft->log) + 1,
		.term = raft->term,
		.stamp =
			timestamp_next(&raft->timeline, raft->now.raw_ns, last),
		.kind = kind,
		.data = data,
		.bytes = bytes,
	};

	CHECK(raft->role == RAFT_LEADER);
	CHECK(entry.stamp.ts_ns > last.ts_ns || entry.index == 1);
	return raft_append(raft, &entry);
}

enum rfs_err raft_append_membership(struct raft *raft,
				    struct raft_membership *next)
{
	uint8_t image[RAFT_MEMBERSHIP_BYTES_MAX];

	CHECK(raft->role == RAFT_LEADER);
	next->index = log_last_index(&raft->log) + 1;
	const size_t bytes = raft_membership_encode(next, image);

	return raft_append_own(raft, RAFT_ENTRY_CONFIG, image, bytes);
}
