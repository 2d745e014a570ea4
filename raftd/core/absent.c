/* Records in the log which voters are away and hold no reader lease, so that
 * the next leader need not wait for them (SAFETY.md L5).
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

#include <sys/param.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/units.h"

#define ABSENT_AFTER_NS	 NS_PER_SEC
#define ABSENT_BYTES_MAX (4 * (RAFT_NODES_MAX + 1))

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

/* ---- the leader ---- */

static bool is_away(const struct raft *raft, uint32_t at)
{
	const struct peer *peer = &raft->peers[at];
	/* An idle follower answers only once in a round. */
	int64_t after_ns =
		MAX(ABSENT_AFTER_NS, 2 * replicate_round_every_ns(raft));

	return at != raft->self_position && members_votes(&raft->members, at) &&
	       raft->now.raw_ns - peer->heard_raw_ns > after_ns &&
	       peer->progress.reader.until_raw_ns < raft->now.raw_ns;
}

/* It begins with 0, no node's id: a record that names nobody is not empty. */
static void append_record(struct raft *raft, uint32_t away)
{
	uint8_t image[ABSENT_BYTES_MAX];
	struct writer w;
	uint32_t count = 1;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, RAFT_NOBODY);
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (away >> i & 1) {
			writer_u32le(&w, raft->members.ids[i]);
			count++;
		}
	CHECK(!w.bad);
	if (raft_append_own(raft, RAFT_ENTRY_EXTEND, image, 4 * count) !=
	    RFS_ERR_OK)
		return;
	raft->absent_own_index = raft->absent_index;
	for (uint32_t i = 0; i < raft->members.count; i++)
		raft->peers[i].progress.absent = away >> i & 1;
	raft_story(raft, "notes who has no lease  entry %llu",
		   (unsigned long long)raft->absent_index);
}

void absent_advance(struct raft *raft)
{
	uint32_t away = 0;
	bool news = false;

	if (raft->window.lease.duration_ns == 0 ||
	    raft->transfer_to != RAFT_NOBODY ||
	    raft->commit_index < raft->term_first_index ||
	    raft->commit_index < raft->absent_own_index ||
	    !log_has_room(&raft->log, ABSENT_BYTES_MAX))
		return;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct progress *p = &raft->peers[i].progress;
		bool is = is_away(raft, i);

		/* One that is back is let in when it asks. */
		news |= is != p->absent && (is || p->reader.asks);
		away |= (uint32_t)(is || (p->absent && !p->reader.asks)) << i;
	}
	if (news)
		append_record(raft, away);
}

bool absent_allows(const struct raft *raft, const struct progress *progress)
{
	return !progress->absent &&
	       raft->commit_index >= raft->absent_own_index;
}
