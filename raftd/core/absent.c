/* Records in the log which voters are away and hold no reader lease, so that
 * the next leader need not wait for them (CONSENSUS.md L5).
 *
 * A record is a RAFT_ENTRY_EXTEND with the ids of the absent voters. The leader
 * appends one when a voter was silent for a while and its lease is over. The
 * leader grants a named voter no lease until a later record without that voter
 * is committed. So a successor can trust the newest record in its log,
 * committed or not: a voter named there has no lease from the leader of the
 * record's term. A successor without a record waits for the leases. Nothing
 * else depends on the records.
 */
#include "raftd/core/internal.h"

#include "common/bytes.h"

static bool names(const struct raft_entry *record, uint32_t id)
{
	struct reader r;

	reader_init(&r, record->data, record->bytes);
	while (r.at < r.end && !r.bad)
		if (reader_u32le(&r) == id)
			return !r.bad;
	return false;
}

void absent_appended(struct raft *raft, const struct raft_entry *entry)
{
	if (entry->kind == RAFT_ENTRY_EXTEND && entry->bytes > 0)
		raft->absent_index = entry->index;
}

/* Forgets the newest record of absent voters if a truncation has removed it. An
 * earlier record must not take its place, because that record may name a voter
 * that has been granted a lease since. */
void absent_truncated(struct raft *raft)
{
	if (raft->absent_index > log_last_index(&raft->log))
		raft->absent_index = 0;
}

bool absent_names(const struct raft *raft, uint64_t term, uint32_t id)
{
	const struct raft_entry *record =
		log_at(&raft->log, raft->absent_index);

	return record && record->term == term && names(record, id);
}

bool absent_allows(const struct raft *raft, const struct progress *progress)
{
	return !progress->absent &&
	       raft->commit_index >= raft->absent_own_index;
}
