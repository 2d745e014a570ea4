/* Records in the log which voters are away and hold no reader lease, so that
 * the next leader need not wait for them (CONSENSUS.md L5).
 *
 * A record is a RAFT_ENTRY_EXTEND with the ids of the absent voters. The leader
 * appends one when a voter was silent for a while and its lease is over. It
 * grants a named voter no lease until a later record without it is committed.
 * So if the newest record of a term that a successor has in its log names a
 * voter, that voter has no lease of that term's leader, whether the record was
 * committed or not. A successor that has no record waits; nothing else depends
 * on them.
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

/* An earlier record may name a voter that this one has let in again. */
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
