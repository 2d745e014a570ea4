/* The leader's side of replication: what each follower gets, and when entries
 * are committed.
 *
 * Per follower:  PROBE     one message at a time, until the logs agree
 *		  STREAM    messages flow ahead of answers, within a window of
 *			    entries and bytes not yet durable there
 *		  SNAPSHOT  the host streams one; heartbeats go on
 *
 * In the first two states, entries that have left the memory come from the
 * host's disk.
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define REPLICATE_MESSAGE_BYTES (512 * KIB)
/* the most messages to one follower in one step */
#define REPLICATE_MESSAGES_STEP 32

void replicate_start(struct raft *raft)
{
	for (uint32_t i = 0; i < raft->peer_count; i++)
		raft->peers[i].progress = (struct progress){
			.state = PROGRESS_PROBE,
			.next_index = raft->term_first_index,
		};
	raft->round = 0;
	raft->idle.phase = IDLE_AWAKE;
	configure_lead(raft);
}

void replicate_heartbeat(struct raft *raft)
{
	heartbeat_choose(raft);
	raft->heartbeat_deadline_raw_ns =
		raft->now.raw_ns + raft->heartbeat.interval_ns;
	idle_heartbeat(raft);
	if (raft->round == 0 ||
	    ++raft->heartbeats >= replicate_round_heartbeats(raft))
		replicate_round(raft);
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		raft->peers[i].progress.round_due = true;
		raft->peers[i].progress.rank = fitness_rank(raft, i);
	}
}

/* Returns true if the entry at `last`, the last one of earlier terms, is a
 * RELINQUISH, by which the old leader gave up its lease (I10). A leader appends
 * one only after an entry of its own term was committed. */
static bool lease_is_relinquished(const struct raft *raft, uint64_t last)
{
	const struct raft_entry *entry = log_at(&raft->log, last);

	return entry && entry->kind == RAFT_ENTRY_RELINQUISH;
}

/* Returns true if the leader of `term` is dead, and an entry of that term is
 * committed (I11). Its lease is then over. A supervisor's notice of the death
 * counts only for the node that we heard lead that term. So a node that lies
 * can give up no lease but its own. */
static bool lease_died(const struct raft *raft, uint64_t term)
{
	if (log_term_at(&raft->log, raft->commit_index) != term)
		return false;
	for (uint32_t i = 0; i < raft->peer_count; i++)
		if (raft->peers[i].led_term == term &&
		    raft->peers[i].died_term == term)
			return true;
	return false;
}

/* Returns true if no voter of this membership can still answer reads by a lease
 * that the leader of granted_term gave it. That leader itself need not be
 * checked, because it grants such leases only to followers. */
static bool have_dropped(struct raft *raft,
			 const struct raft_membership *membership,
			 uint64_t granted_term)
{
	for (uint32_t i = 0; i < membership->count; i++) {
		const struct raft_member *member = &membership->members[i];
		const struct peer *peer = peer_find(raft, member->id);

		if (member->id == raft->config.self ||
		    (!member->voter && !member->voter_before) ||
		    absent_names(raft, granted_term, member->id))
			continue;
		if (!peer || (peer->met_term < raft->term &&
			      peer->led_term != granted_term))
			return false;
	}
	return true;
}

/* Returns true if no node can still read by a reader lease from the leader of
 * granted_term, provided that there was no other leader since (L5). A node that
 * an uncommitted membership removes may not know that yet, so it is checked
 * too. */
static bool readers_are_gone(struct raft *raft, uint64_t granted_term)
{
	struct raft_membership before;
	uint64_t index = raft->membership.index;

	if (!have_dropped(raft, &raft->membership, granted_term))
		return false;
	return index <= raft->commit_index ||
	       (raft_membership_at(raft, index - 1, &before) &&
		have_dropped(raft, &before, granted_term));
}

/* Returns true if no node can read by an earlier leader's lease any more, so
 * that our first commit need not wait. The old leader, which made the entry at
 * `last`, must have died or given up its lease. It had committed an entry of
 * its own, so its predecessors' leases were over by then (G2).
 *
 * But another node may have led after the old leader, without leaving an entry
 * in our log. That node could still read by the old lease. Either of two facts
 * excludes it (I10). The first is that our term directly follows the old one.
 * The second is that none of our voters led, or voted for another node, after
 * the old term; that leader would have needed one of them.
 */
static bool commit_lease_given_up(struct raft *raft, uint64_t last)
{
	uint64_t term = log_term_at(&raft->log, last);

	if (!lease_is_relinquished(raft, last) && !lease_died(raft, term))
		return false;
	if (raft->term > term + 1 && raft->votes_support > term)
		return false;
	return readers_are_gone(raft, term);
}

static void commit_need_not_wait(struct raft *raft, uint64_t last)
{
	raft_story(raft, "no wait: the old lease %s",
		   lease_is_relinquished(raft, last) ? "was given up" : "died");
	raft->counters.leases_given_up++;
	raft->c1_deadline_raw_ns = RAFT_NEVER;
	raft->c1_settled = true;
}

/* Returns true once this new leader may commit, because the leases of earlier
 * leaders are over. Every entry of an earlier term must be older than its lease
 * duration (G2). So must every promise by which our voters renewed such a lease
 * (G8). */
static bool commit_lease_settled(struct raft *raft)
{
	uint64_t last = raft->term_first_index - 1;

	if (raft->c1_settled || last == 0) {
		raft->c1_settled = true;
		return true;
	}
	CHECK(last >= raft->log.base.index);
	if (commit_lease_given_up(raft, last)) {
		commit_need_not_wait(raft, last);
		return true;
	}

	int64_t from_ns = setting_over_from(raft, last);

	raft->c1_settled = from_ns <= raft->now.raw_ns;
	if (raft->c1_settled) {
		raft->c1_deadline_raw_ns = RAFT_NEVER;
		return true;
	}
	if (raft->c1_deadline_raw_ns == RAFT_NEVER) {
		raft->counters.commits_waited_lease++;
		raft_story(raft, "commit waits %lld ms for the old lease",
			   (long long)((from_ns - raft->now.raw_ns +
					NS_PER_MS - 1) / NS_PER_MS));
	}
	raft->c1_deadline_raw_ns = from_ns;
	return false;
}

/* Commits the entries that a majority holds durably, if the last of them is of
 * our term (figure 2, last rule for leaders). Section 5.4.2 says why older
 * terms are never counted. */
void replicate_advance_commit(struct raft *raft)
{
	uint64_t match[RAFT_NODES_MAX];

	CHECK(raft->role == RAFT_LEADER);
	for (uint32_t i = 0; i < raft->members.count; i++)
		match[i] = raft->peers[i].progress.match_index;
	if (raft->self_position != MEMBERS_NONE)
		match[raft->self_position] = raft->durable_index;

	uint64_t reached = readers_received(
		raft, members_reached(&raft->members, match));

	/* Nothing can be committed now, so cancel the timer for the end of an
	 * old leader's lease. That timer may be running if a follower has since
	 * lost entries (repair.c), or the members have changed. */
	if (reached <= raft->commit_index ||
	    log_term_at(&raft->log, reached) != raft->term) {
		raft->c1_deadline_raw_ns = RAFT_NEVER;
		return;
	}
	if (commit_lease_settled(raft))
		raft_set_commit(raft, reached);
}

/* Returns how many entries from p->next_index on fit into one message, at most
 * count_max. */
static uint32_t batch_count(const struct raft *raft, const struct progress *p,
			    uint64_t count_max)
{
	uint64_t end = log_last_index(&raft->log) + 1;
	uint64_t from = p->next_index;

	if (count_max > RAFT_ENTRIES_MAX)
		count_max = RAFT_ENTRIES_MAX;
	if (end - from > count_max)
		end = from + count_max;
	while (end > from + 1 && log_bytes_between(&raft->log, from, end) >
					 REPLICATE_MESSAGE_BYTES)
		end = from + (end - from) / 2;
	return (uint32_t)(end - from);
}

/* Returns how many more entries may be sent before an answer. The last message
 * may exceed the limit in bytes, so that one large entry never blocks for
 * ever. */
static uint64_t window_left(const struct raft *raft, const struct progress *p)
{
	uint64_t first = p->match_index + 1;

	if (first < log_first_index(&raft->log))
		first = log_first_index(&raft->log);

	uint64_t flying = p->next_index - first;

	if (p->full || flying >= raft->config.inflight_entries_max ||
	    log_bytes_between(&raft->log, first, p->next_index) >=
		    raft->config.inflight_bytes_max)
		return 0;
	return raft->config.inflight_entries_max - flying;
}

/* Returns true if the new commit index may be sent with a short delay, because
 * no client of that follower waits for it. */
static bool commit_may_wait(const struct raft *raft, const struct progress *p)
{
	const struct raft_entry *entry = log_at(&raft->log, raft->commit_index);

	return p->idle && !p->round_due && entry &&
	       entry->kind == RAFT_ENTRY_COMMAND;
}

static void send_entries(struct raft *raft, uint32_t to, struct progress *p,
			 const struct raft_snapshot_meta *previous,
			 const struct raft_entry *entries, uint32_t count)
{
	struct raft_message *m = raft_send(raft, RAFT_MSG_APPEND, to);

	m->append.previous_index = previous->index;
	m->append.previous_term = previous->term;
	m->append.previous_ts_ns = previous->stamp.ts_ns;
	m->append.needed_index = raft->needed_index;
	m->append.budget = raft->own_budget;
	m->append.commit_index = raft->commit_index;
	m->append.round = raft->round;
	m->append.rank = p->rank;
	m->append.rest_ns = idle_rest_ns(raft);
	present_answer_follower(raft, m);
	renewal_tell_follower(raft, m);
	m->append.interval_ns = raft->heartbeat.interval_ns;
	m->append.catching_up = majority_catches_up(raft);
	m->is_heartbeat = p->round_due;
	m->lazy = count == 0 && commit_may_wait(raft, p);
	m->append.entries = count > 0 ? entries : NULL;
	m->append.count = count;
	p->round_due = false;
	p->sent_commit = raft->commit_index;
}

struct raft_message raft_overtaking_heartbeat(const struct raft_message *append)
{
	struct raft_message copy = *append;

	CHECK(append->type == RAFT_MSG_APPEND);
	copy.append.previous_index = 0;
	copy.append.previous_term = 0;
	copy.append.previous_ts_ns = 0;
	copy.append.entries = NULL;
	copy.append.count = 0;
	return copy;
}

static void send_append(struct raft *raft, uint32_t to, struct progress *p,
			uint64_t previous, uint32_t count)
{
	struct raft_snapshot_meta meta = {
		.index = previous, .term = log_term_at(&raft->log, previous)};

	if (previous > 0)
		meta.stamp = log_stamp_at(&raft->log, previous);
	send_entries(raft, to, p, &meta, log_at(&raft->log, previous + 1), count);
}

static void begin_snapshot(struct raft *raft, struct progress *p)
{
	p->state = PROGRESS_SNAPSHOT;
	p->snapshot_again_raw_ns = raft->now.raw_ns;
}

static void flush_snapshot(struct raft *raft, uint32_t to, struct progress *p)
{
	if (raft->now.raw_ns >= p->snapshot_again_raw_ns) {
		snapshot_send(raft, to, p);
		/* The core sends only the snapshot's header, and the I/O code
		 * may then stream an older snapshot. So also send an append
		 * without entries. If the peer refuses that append, its answer
		 * tells how far its log reaches. */
		if (raft->config.recalls)
			send_append(raft, to, p, raft->log.base.index, 0);
	}
	/* This heartbeat names index 0, at which all logs agree, so it is never
	 * refused. */
	if (p->round_due)
		send_append(raft, to, p, 0, 0);
}

/* Sends a probe: one message that tests where the follower's log agrees with
 * ours. If the follower did not answer the last probe, this one has no entries.
 * The follower may be dead, and must not cost a batch per heartbeat. */
static void flush_probe(struct raft *raft, uint32_t to, struct progress *p)
{
	uint32_t count = 0;

	if (p->probe_waits && !p->round_due)
		return;
	if (!p->probe_waits && !p->full)
		count = batch_count(raft, p, raft->config.inflight_entries_max);
	p->probe_last = p->next_index - 1 + count;
	p->probe_waits = true;
	send_append(raft, to, p, p->next_index - 1, count);
}

static void flush_stream(struct raft *raft, uint32_t to, struct progress *p)
{
	uint32_t sent = 0;

	while (p->next_index <= log_last_index(&raft->log) &&
	       window_left(raft, p) > 0) {
		uint32_t count = batch_count(raft, p, window_left(raft, p));

		if (sent++ == REPLICATE_MESSAGES_STEP) {
			raft->more = true;
			return;
		}
		send_append(raft, to, p, p->next_index - 1, count);
		p->next_index += count;
	}
	if (p->round_due || p->sent_commit < raft->commit_index)
		send_append(raft, to, p, p->next_index - 1, 0);
}

/* ---- from the disk ---- */

/* Returns true if the follower may get more entries from the disk. The entries
 * of at most two disk reads (recalls) are under way at once. */
static bool takes_recalled(const struct progress *p)
{
	return p->state == PROGRESS_STREAM && !p->full &&
	       p->match_index >= MIN(p->lagging.sent_after, p->next_index - 1);
}

/* Serves a follower whose next entry has left our memory, and is only on our
 * disk.
 *
 * A heartbeat to this follower names the entry before next_index as its
 * previous entry. That reveals a lost message, because the follower then
 * refuses the heartbeat. Such a heartbeat can be sent only after that entry's
 * term has been read from the disk.
 */
static void flush_lagging(struct raft *raft, uint32_t to, struct progress *p)
{
	const bool known = p->lagging.previous.index == p->next_index - 1;
	const bool probes = p->state == PROGRESS_PROBE;

	if (!known || takes_recalled(p))
		lagging_recall(raft, to, p);
	p->probe_last = p->next_index - 1;
	if (known && (p->round_due || (probes && !p->probe_waits))) {
		p->probe_waits = probes;
		send_entries(raft, to, p, &p->lagging.previous, NULL, 0);
	} else if (p->round_due) {
		send_append(raft, to, p, 0, 0);
	}
}

/* Sends as many of the `left` entries as fit into one message, at least one.
 * Returns how many were sent. */
static uint32_t send_recalled(struct raft *raft, uint32_t to,
			      struct progress *p,
			      const struct raft_entry *entries, uint32_t left)
{
	uint64_t bytes = entries[0].bytes;
	uint32_t count = 1;

	while (count < MIN(left, RAFT_ENTRIES_MAX) &&
	       bytes + entries[count].bytes <= REPLICATE_MESSAGE_BYTES)
		bytes += entries[count++].bytes;
	const struct raft_entry *last = &entries[count - 1];

	send_entries(raft, to, p, &p->lagging.previous, entries, count);
	p->lagging.previous =
		(struct raft_snapshot_meta){last->index, last->term, last->stamp};
	p->next_index += count;
	CHECK(p->next_index == last->index + 1);
	return count;
}

void replicate_recalled(struct raft *raft, const struct raft_recalled *recalled)
{
	struct peer *peer = peer_find(raft, recalled->asked.peer);

	if (!peer || raft->role != RAFT_LEADER ||
	    recalled->asked.term != raft->term)
		return;
	struct progress *p = &peer->progress;

	p->lagging.recalling = false;
	if (p->state == PROGRESS_SNAPSHOT ||
	    recalled->asked.previous_index != p->next_index - 1)
		return;
	if (recalled->count == 0) {
		begin_snapshot(raft, p);
		return;
	}
	p->lagging.previous = recalled->previous;
	if (!takes_recalled(p))
		return;
	raft_story(raft, "%u gets %u entries after %llu from the disk", peer->id,
		   recalled->count, (unsigned long long)recalled->previous.index);
	p->lagging.sent_after = recalled->previous.index;
	for (uint32_t sent = 0; sent < recalled->count;)
		sent += send_recalled(raft, peer->id, p, recalled->entries + sent,
				      recalled->count - sent);
}

void replicate_flush(struct raft *raft)
{
	lagging_find_needed(raft);
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		struct progress *p = &raft->peers[i].progress;
		uint32_t to = raft->peers[i].id;

		if (!peer_is_served(raft, i))
			continue;
		CHECK(p->next_index > p->match_index);
		CHECK(p->next_index <= log_last_index(&raft->log) + 1);
		const bool lags = p->next_index < log_first_index(&raft->log);

		/* A peer with an empty log always gets a snapshot, which is
		 * shorter than the whole history. */
		if (p->state != PROGRESS_SNAPSHOT && lags &&
		    (!raft->config.recalls || p->next_index == 1))
			begin_snapshot(raft, p);
		if (p->state == PROGRESS_SNAPSHOT)
			flush_snapshot(raft, to, p);
		else if (lags)
			flush_lagging(raft, to, p);
		else if (p->state == PROGRESS_PROBE)
			flush_probe(raft, to, p);
		else
			flush_stream(raft, to, p);
	}
}
