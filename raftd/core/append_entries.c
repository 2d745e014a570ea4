/* AppendEntries, both ends.
 *
 * Figure 2, receiver: 1. reply false if term < currentTerm (raft.c does); 2.
 * reply false if the log has no entry at prevLogIndex with prevLogTerm; 3. an
 * entry that conflicts goes, with all that follow it; 4. append what is new; 5.
 * commitIndex = min(leaderCommit, index of last new entry).
 *
 * Beyond the paper: an answer acknowledges only what the disk holds, so a
 * message with entries is answered once they are durable. The follower answers
 * at once only if the message begins a new round (which confirms leadership),
 * or if there is news for the leader. A refusal hints where the logs may still
 * agree.
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/check.h"

static struct raft_snapshot_meta meta_of(const struct raft_entry *entry)
{
	return (struct raft_snapshot_meta){entry->index, entry->term,
					   entry->stamp};
}

static struct raft_snapshot_meta previous_of(const struct raft_message *m)
{
	return (struct raft_snapshot_meta){
		m->append.previous_index,
		m->append.previous_term,
		{m->append.previous_term, m->append.previous_ts_ns}};
}

static bool append_holds(const struct raft *raft,
			 struct raft_snapshot_meta entry)
{
	return entry.index <= log_last_index(&raft->log) &&
	       !raft_log_clashes(raft, &entry);
}

static void append_refuse(struct raft *raft, const struct raft_message *m)
{
	uint64_t previous = m->append.previous_index;
	uint64_t term = m->append.previous_term;

	/* Our entry at `previous` may have the leader's term and still
	 * conflict, because its timestamp differs. Then that term had two
	 * leaders, because a node forgot its vote. Their logs share no entry of
	 * that term (E7), so look for agreement in earlier terms. */
	if (log_term_at(&raft->log, previous) == term)
		term--;

	uint64_t hint = log_agreement(&raft->log, previous - 1, term);

	if (hint < raft->commit_index)
		hint = raft->commit_index;
	CHECK(hint < previous);

	struct raft_message *reply = append_answer(raft, false);

	reply->append_reply.match_index = previous;
	reply->append_reply.hint_index = hint;
	reply->append_reply.hint_term = log_term_at(&raft->log, hint);
	raft_story(raft, "refuses entries after %llu  agrees up to %llu at most",
		   (unsigned long long)previous, (unsigned long long)hint);
}

/* Returns true if a correct leader could have sent this message: the entries
 * are in order and without a gap, terms never fall, and stamps strictly rise
 * (I4). */
static bool append_makes_sense(const struct raft *raft,
			       const struct raft_message *m)
{
	uint64_t term = m->append.previous_term;

	if (m->append.count > RAFT_ENTRIES_MAX ||
	    (m->append.previous_index == 0) != (m->append.previous_term == 0))
		return false;
	for (uint32_t i = 0; i < m->append.count; i++) {
		const struct raft_entry *e = &m->append.entries[i];

		if (e->index != m->append.previous_index + 1 + i ||
		    e->term < term || e->term > m->term || e->term == 0 ||
		    e->stamp.epoch != e->term)
			return false;
		if (i > 0 && e->stamp.ts_ns <= e[-1].stamp.ts_ns)
			return false;
		if (e->kind == RAFT_ENTRY_CONFIG &&
		    !configure_makes_sense(raft, e))
			return false;
		if (e->kind == RAFT_ENTRY_LEASE && !setting_makes_sense(e))
			return false;
		term = e->term;
	}
	return true;
}

/* Compares the message's previous entry and its first `skip` entries with the
 * entries committed here. Returns false if they contradict each other. */
static bool append_repeats_committed(struct raft *raft,
				     const struct raft_message *m,
				     uint32_t skip)
{
	struct raft_snapshot_meta entry = previous_of(m);

	for (uint32_t i = 0;; i++) {
		if (going_back_contradicts(raft, &entry,
					   m->append.commit_index))
			return false;
		if (i == skip)
			return true;
		entry = meta_of(&m->append.entries[i]);
	}
}

/* Reports to fitness.c if the entry's timestamp lies in the future by this
 * node's clock. Only times of the same epoch (leader's term) are compared. The
 * entry is kept anyway, because a leader may always append (G1). */
static void append_judge_stamp(struct raft *raft, const struct raft_entry *e)
{
	const struct raft_now *now = &raft->now;

	if (now->usable && now->epoch == e->stamp.epoch &&
	    e->stamp.ts_ns > now->cluster.high_ns + TIMESTAMP_LEAD_MAX_NS)
		fitness_contradict(raft);
}

/* Drops the entries that conflict with the leader's entry `instead`. The
 * leader's log always wins (section 5.3). Stamps play no part: an entry's time
 * does not show whether it is committed. */
static void append_truncate(struct raft *raft, const struct raft_entry *instead)
{
	uint64_t from = instead->index;
	const struct raft_entry *dropped = log_at(&raft->log, from);

	CHECK(from > raft->commit_index);
	CHECK(dropped != NULL);
	raft->conflict = (struct raft_conflict){
		.count = log_last_index(&raft->log) - from + 1,
		.dropped_term = dropped->term,
		.kept_term = instead->term,
		.dropped = dropped->stamp,
		.kept = instead->stamp,
	};
	raft_story(raft, "drops entries from %llu  they conflict",
		   (unsigned long long)from);
	log_truncate(&raft->log, from);
	raft->truncate_from = from;
	raft->durable_index = MIN(raft->durable_index, from - 1);
	raft->verified_index = MIN(raft->verified_index, from - 1);
	configure_truncated(raft);
	setting_truncated(raft);
	absent_truncated(raft);
}

/* Drops conflicting entries and appends the message's new ones, leaving out its
 * first `skip` entries. Returns the last index known to agree with the leader's
 * log. */
static uint64_t append_take(struct raft *raft, const struct raft_message *m,
			    uint32_t skip)
{
	uint64_t last = m->append.previous_index + skip;

	for (uint32_t i = skip; i < m->append.count; i++) {
		const struct raft_entry *e = &m->append.entries[i];

		if (e->index <= log_last_index(&raft->log)) {
			if (append_holds(raft, meta_of(e))) {
				last = e->index;
				continue;
			}
			append_truncate(raft, e);
		}
		if (e->stamp.ts_ns <= log_last_stamp(&raft->log).ts_ns &&
		    log_last_index(&raft->log) > 0) {
			raft->counters.messages_dropped++;
			break;
		}
		if (raft_append(raft, e) != RFS_ERR_OK)
			/* Our answer makes the leader send this entry again. */
			break;
		append_judge_stamp(raft, e);
		last = e->index;
	}
	return last;
}

/* Makes this node follow the sender, which leads the present term. */
static void append_follow(struct raft *raft, const struct raft_message *m)
{
	struct peer *leader = peer_meet(raft, m->from);
	bool new = raft->role != RAFT_FOLLOWER || raft->leader != m->from;

	CHECK(m->term == raft->term);
	if (new)
		become_follower(raft, m->term, m->from);
	detector_heard(&raft->detector, m->term, raft->now.raw_ns);
	heartbeat_follow(raft, m->append.interval_ns);
	raft->fitness.rank = m->append.rank;
	raft->leader_budget = m->append.budget;
	raft->leader_catches_up = m->append.catching_up;
	if (m->append.needed_index != 0)
		raft->needed_index = m->append.needed_index;
	leader->lost = false;
	leader->led_term = m->term;
	raft->campaigns = 0;
	raft->fitness.yield_until_raw_ns = 0;
	raft->leader_heard_raw_ns = raft->now.raw_ns;
	election_timer_reset(raft);
	idle_follow(raft, m->append.rest_ns);
}

void append_receive(struct raft *raft, const struct raft_message *m)
{
	uint64_t previous = m->append.previous_index;
	uint32_t skip = 0;

	if (!append_makes_sense(raft, m)) {
		raft->counters.messages_dropped++;
		return;
	}
	/* A node that forgot its vote has let a second leader win our term
	 * (E7). Step down. */
	if (raft->role == RAFT_LEADER) {
		raft->counters.messages_dropped++;
		become_follower(raft, raft->term, RAFT_NOBODY);
		return;
	}
	append_follow(raft, m);
	present_hear_leader(raft, m);

	bool new_round = m->append.round > raft->leader_round;
	bool promised = renewal_hear_leader(raft, m);

	if (new_round)
		raft->leader_round = m->append.round;

	if (previous <= raft->commit_index) {
		skip = (uint32_t)MIN(raft->commit_index - previous,
				     m->append.count);
		if (!append_repeats_committed(raft, m, skip))
			return;
	} else if (!append_holds(raft, previous_of(m))) {
		append_refuse(raft, m);
		return;
	}

	uint64_t last = append_take(raft, m, skip);
	bool nothing_new = m->append.count > 0 && raft->append_from == 0;

	if (last > raft->verified_index)
		raft->verified_index = last;
	raft_set_commit(raft, MIN(m->append.commit_index, last));
	if (new_round || append_match(raft) > raft->answered_match ||
	    promised || nothing_new || readers_owes_receipt(raft))
		append_accept(raft);
}

static void append_reply_accepted(struct raft *raft, struct progress *p,
				  const struct raft_message *m)
{
	uint64_t match = m->append_reply.match_index;
	/* A follower gets a snapshot when our disk no longer has the entry at
	 * next_index. passed_gap is true if the follower reports that it has
	 * that entry after all. Our disk may have the later entries, so the
	 * snapshot may no longer be needed. */
	const bool passed_gap = raft->config.recalls && match >= p->next_index;

	fitness_note_match(raft, peer_meet(raft, m->from), match);
	if (match > p->match_index) {
		majority_hear_match(raft, p);
		p->match_index = match;
		p->match_round = raft->round;
	}
	if (p->next_index <= p->match_index)
		p->next_index = p->match_index + 1;
	if (p->state == PROGRESS_SNAPSHOT &&
	    (passed_gap || match + 1 >= log_first_index(&raft->log))) {
		raft_story(raft, "%u caught up by snapshot  match %llu",
			   m->from, (unsigned long long)match);
		p->state = PROGRESS_STREAM;
	}
	/* While probing, the leader sends one message at a time to find where
	 * the logs agree. They agree at the probed index, so entries may now be
	 * streamed from there. The check of the index excludes the answer to a
	 * heartbeat that overtook the probe. */
	if (p->state == PROGRESS_PROBE &&
	    MAX(match, m->append_reply.received_index) >= p->next_index - 1) {
		p->state = PROGRESS_STREAM;
		p->probe_waits = false;
		if (p->next_index <= p->probe_last)
			p->next_index = p->probe_last + 1;
	}
	replicate_advance_commit(raft);
}

static void append_reply_refused(struct raft *raft, struct progress *p,
				 const struct raft_message *m)
{
	uint64_t refused = m->append_reply.match_index;
	uint64_t hint = m->append_reply.hint_index;

	/* The follower's hint shows that it is further than we thought. It has
	 * installed our snapshot, but restarted before it could report that. */
	if (p->state == PROGRESS_SNAPSHOT && raft->config.recalls &&
	    hint >= p->next_index && hint < refused &&
	    hint != p->lagging.hint_index) {
		p->lagging.hint_index = hint;
		p->state = PROGRESS_STREAM;
	}
	/* Ignore a stale refusal: an acceptance has overtaken it, or it answers
	 * an older probe. */
	if (p->state == PROGRESS_SNAPSHOT || refused <= p->match_index ||
	    hint >= refused ||
	    (p->state == PROGRESS_PROBE && refused != p->next_index - 1))
		return;

	uint64_t probe = log_agreement(&raft->log, hint,
				       m->append_reply.hint_term);

	/* The follower's hint lies before the first entry that we have in
	 * memory, so the logs can agree only at an older entry. replicate.c
	 * then sends entries from the disk, or a snapshot. */
	if (hint < log_first_index(&raft->log) - 1)
		probe = lagging_probe(p, refused, hint);
	if (probe < p->match_index)
		probe = p->match_index;
	p->state = PROGRESS_PROBE;
	p->next_index = probe + 1;
	p->probe_waits = false;
}

/* The leader checks its leadership in numbered rounds. This function records
 * the round that the follower has answered, which proves that it still followed
 * us after that round began. A follower answers a new round at once, so an
 * answer to the present round also measures a round trip. */
static void append_reply_round(struct raft *raft, const struct raft_message *m)
{
	struct peer *peer = peer_meet(raft, m->from);

	if (m->append_reply.round > raft->round ||
	    m->append_reply.round <= peer->progress.acked_round)
		return;
	peer->progress.acked_round = m->append_reply.round;
	if (m->append_reply.round == raft->round)
		rtt_note(&peer->rtt, raft->now.raw_ns - raft->round_raw_ns, 0);
}

void append_reply_receive(struct raft *raft, const struct raft_message *m)
{
	struct peer *peer = peer_meet(raft, m->from);
	struct progress *p = &peer->progress;

	if (raft->role != RAFT_LEADER || m->term != raft->term)
		return;
	readers_note_silence(raft, peer);
	fitness_note_contact(raft, peer);
	readers_hear_answer(raft, peer, m);
	present_hear_follower(raft, m);
	peer->heard_raw_ns = raft->now.raw_ns;
	p->excused_ns = 0;
	peer->lost = false;
	peer->filling = m->append_reply.filling;
	if (m->append_reply.accepted &&
	    m->append_reply.match_index > log_last_index(&raft->log)) {
		raft->counters.messages_dropped++;
		return;
	}
	append_reply_round(raft, m);
	fitness_hear(raft, peer, m);
	heartbeat_hear(raft, peer, m);
	repair_hear(raft, p, m);
	const uint64_t match_before = p->match_index;

	p->full = m->append_reply.full;
	p->lagging.budget = m->append_reply.budget;
	if (m->append_reply.accepted) {
		append_reply_accepted(raft, p, m);
	} else {
		going_back_hear_refusal(raft, peer, m);
		append_reply_refused(raft, p, m);
	}
	lagging_hear(raft, p, p->match_index > match_before);
	renewal_hear_follower(raft, p, m);
}
