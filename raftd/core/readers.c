/* Reader leases: followers answer reads without a message (rules L1 to L5).
 *
 *   follower				  leader
 *	READ_INDEX {session, raw, received} ->
 *		     <- READ_INDEX_REPLY {session, raw, remaining, index}
 *	   ... reads by its lease ...		 ... L2: commits only what all
 *	APPEND_REPLY {session, received} ->		holders have received
 *
 * A follower asks for a lease only when a client reads there: at a read that no
 * lease covers, and at the first read in the second half of a lease. So an idle
 * cluster sends no messages for reader leases.
 *
 * A session is one unbroken time in which a follower follows one leader on an
 * undisturbed clock; its number is drawn at random. What the follower has
 * received only grows during a session, and a lease ends with its session. The
 * leader records received entries per session. It accepts a node's new session
 * only when the lease of the previous session is over. So a message that was
 * delayed from an earlier session, or an earlier run of the node, changes
 * nothing.
 */
#include "raftd/core/internal.h"

#include "common/oscillator.h"
#include "common/units.h"

/* A follower with a reader lease can delay commits. It gets no new lease for
 * READERS_KEEP_UP_NS in two cases: it has delayed a commit for READERS_LATE_NS,
 * or it was silent for READERS_SILENCE_FACTOR election timeouts. The factor
 * allows for an idle follower, which answers only every third heartbeat. */
#define READERS_LATE_NS	       (10 * NS_PER_MS)
#define READERS_SILENCE_FACTOR 3
#define READERS_KEEP_UP_NS     NS_PER_SEC
/* These replace READERS_LATE_NS and READERS_KEEP_UP_NS for a follower with bad
 * network links. They are stricter, because such a follower would soon delay
 * commits again. */
#define READERS_BAD_LATE_NS    NS_PER_MS
#define READERS_BAD_KEEP_UP_NS (30 * NS_PER_SEC)

/* Returns true if the node may hold a reader lease. A learner may not, because
 * no commit waits for a learner. No node may while the newest membership
 * is uncommitted, because a successor may not know that membership. */
static bool may_hold(const struct raft *raft, uint32_t id)
{
	const struct raft_config *config = &raft->config;
	uint32_t at = members_position(&raft->members, id);

	if (!members_votes(&raft->members, at) ||
	    raft->membership.index > raft->commit_index)
		return false;
	if (!config->readers_listed)
		return true;
	for (uint32_t i = 0; i < config->reader_count; i++)
		if (config->readers[i] == id)
			return true;
	return false;
}

/* ---- the follower ---- */

void readers_begin_session(struct raft *raft)
{
	raft->reader = (struct held){
		.session = prng_next(&raft->reader_prng) | 1,
	};
}

void readers_ask(struct raft *raft, struct raft_message *question)
{
	raft->reader.asked_raw_ns = raft->now.raw_ns;
	raft->reader.asked = true;
	question->read_index.session = raft->reader.session;
	question->read_index.raw_ns = raft->now.raw_ns;
	question->read_index.received_index = raft->verified_index;
}

/* Accepts the reader lease in the leader's reply, if there is one. The lease
 * counts from the time of our request. It is shortened by the length of a
 * suspend that may have gone unnoticed since. */
void readers_take_grant(struct raft *raft, const struct raft_message *m)
{
	struct held *reader = &raft->reader;
	int64_t remaining_ns = m->read_index_reply.remaining_ns;
	int64_t until_ns;

	if (raft->role != RAFT_FOLLOWER || m->from != raft->leader ||
	    m->term != raft->term || remaining_ns <= 0 ||
	    m->read_index_reply.session != reader->session ||
	    m->read_index_reply.raw_ns > raft->now.raw_ns)
		return;
	until_ns = lease_granted_until(&raft->clock, m->read_index_reply.raw_ns,
				       remaining_ns) -
		   RAFT_SLEEP_UNSEEN_NS;
	if (until_ns <= reader->until_raw_ns)
		return;
	if (reader->until_raw_ns < raft->now.raw_ns)
		raft_story(raft, "reads by a lease of %u", m->from);
	reader->until_raw_ns = until_ns;
	if (reader->from_index < m->read_index_reply.index)
		reader->from_index = m->read_index_reply.index;
}

bool readers_lease_until(const struct raft *raft, int64_t *until_raw_ns)
{
	const struct held *reader = &raft->reader;

	if (raft->role != RAFT_FOLLOWER || raft->leader == RAFT_NOBODY ||
	    reader->until_raw_ns < raft->now.raw_ns ||
	    raft->verified_index < reader->from_index ||
	    !members_votes(&raft->members, raft->self_position))
		return false;
	*until_raw_ns = reader->until_raw_ns;
	return true;
}

/* Returns true if this follower holds a lease, or may be granted one at any
 * moment. */
bool readers_is_attentive(const struct raft *raft)
{
	const struct held *reader = &raft->reader;

	return raft->role == RAFT_FOLLOWER && reader->asked &&
	       (reader->until_raw_ns >= raft->now.raw_ns ||
		raft->now.raw_ns - reader->asked_raw_ns <=
			raft->window.lease.duration_ns);
}

void readers_tell(struct raft *raft, struct raft_message *reply)
{
	reply->append_reply.session = raft->reader.session;
	reply->append_reply.received_index = raft->verified_index;
	raft->reader.told_index = raft->verified_index;
}

/* Returns true if this follower should tell the leader now which entries it has
 * received. Such a report costs an extra message. So none is sent while the
 * disk is still writing the entries that were last reported. The answer that
 * follows that write will report the new entries too. */
bool readers_owes_receipt(const struct raft *raft)
{
	return raft->verified_index > raft->reader.told_index &&
	       raft->durable_index >= raft->reader.told_index &&
	       readers_is_attentive(raft);
}

/* ---- the leader ---- */

static void receipt(struct progress *p, uint64_t session, uint64_t index)
{
	if (p->reader.session == session && p->reader.received_index < index)
		p->reader.received_index = index;
}

void readers_hear_answer(struct raft *raft, struct peer *peer,
			 const struct raft_message *m)
{
	receipt(&peer->progress, m->append_reply.session,
		m->append_reply.received_index);
	(void)raft;
}

static void refuse(const struct raft *raft, struct lent *reader, int64_t for_ns)
{
	if (reader->refused_until_raw_ns < raft->now.raw_ns + for_ns)
		reader->refused_until_raw_ns = raft->now.raw_ns + for_ns;
}

/* Call it when the peer answers. If the peer was silent for long, for whatever
 * reason, it gets no reader lease for READERS_KEEP_UP_NS. */
void readers_note_silence(struct raft *raft, struct peer *peer)
{
	if (raft->now.raw_ns - peer->heard_raw_ns >
	    READERS_SILENCE_FACTOR * rtt_election_timeout_ns(raft))
		refuse(raft, &peer->progress.reader, READERS_KEEP_UP_NS);
}

void readers_hear_question(struct raft *raft, const struct raft_message *m)
{
	struct progress *p = &peer_meet(raft, m->from)->progress;
	struct lent *reader = &p->reader;

	reader->asks = false;
	if (raft->role != RAFT_LEADER || m->read_index.session == 0)
		return;
	if (reader->session != m->read_index.session) {
		if (reader->until_raw_ns >= raft->now.raw_ns)
			return;
		reader->session = m->read_index.session;
		reader->received_index = 0;
		reader->asked_raw_ns = 0;
	}
	receipt(p, m->read_index.session, m->read_index.received_index);
	if (reader->asked_raw_ns < m->read_index.raw_ns)
		reader->asked_raw_ns = m->read_index.raw_ns;
	reader->asks = true;
}

/* Returns true if the follower lacks no committed entry, or only entries that
 * were appended a moment ago. */
static bool is_close(const struct raft *raft, const struct lent *reader)
{
	uint64_t next = reader->received_index + 1;

	return next > raft->commit_index ||
	       (next >= log_first_index(&raft->log) &&
		raft->now.raw_ns - log_received_raw_ns(&raft->log, next) <
			READERS_LATE_NS);
}

/* Returns true if the follower's disk is far behind. Such a follower gets no
 * reader lease. It reports new entries only after its disk has written earlier
 * ones, so commits would wait for that disk. */
static bool has_stuck_disk(const struct raft *raft, const struct progress *p)
{
	const uint64_t next = p->match_index + 1;

	return next <= raft->commit_index &&
	       (next < log_first_index(&raft->log) ||
		raft->now.raw_ns - log_received_raw_ns(&raft->log, next) >
			READERS_KEEP_UP_NS);
}

/* Adds a reader lease to the reply, if the follower may have one (L1). During
 * the lease, nothing is committed that the follower has not received (L2). */
void readers_grant(struct raft *raft, struct raft_message *reply)
{
	struct lent *reader = &peer_meet(raft, reply->to)->progress.reader;
	int64_t until_ns;

	if (reply->read_index_reply.err != RFS_ERR_OK || !reader->asks ||
	    raft->now.raw_ns < reader->refused_until_raw_ns ||
	    raft->commit_index < raft->term_first_index ||
	    !reads_lease_until(raft, &until_ns) || !may_hold(raft, reply->to) ||
	    has_stuck_disk(raft, &peer_meet(raft, reply->to)->progress) ||
	    !absent_allows(raft, &peer_meet(raft, reply->to)->progress) ||
	    !is_close(raft, reader))
		return;
	const int64_t remaining_ns = until_ns - raft->now.raw_ns;

	/* Compute when the lease is surely over, even if the follower's clock
	 * is the slowest possible and ours the fastest. */
	until_ns = raft->now.raw_ns + oscillator_most_ns(remaining_ns);
	if (reader->until_raw_ns < until_ns)
		reader->until_raw_ns = until_ns;
	reader->asks = false;
	reply->read_index_reply.session = reader->session;
	reply->read_index_reply.raw_ns = reader->asked_raw_ns;
	reply->read_index_reply.remaining_ns = remaining_ns;
	reply->read_index_reply.index = raft->commit_index;
	raft->counters.reader_leases++;
}

/* Returns true if the peer is no longer a voter and has received the membership
 * that says so. The peer has then dropped its lease. */
static bool has_left(const struct raft *raft, uint32_t at)
{
	return !members_votes(&raft->members, at) &&
	       raft->peers[at].progress.reader.received_index >=
		       raft->membership.index;
}

static void note_late(struct raft *raft, struct peer *peer, bool late)
{
	const bool bad = (peer->condition & RAFT_UNFIT_LINK) != 0;
	struct lent *reader = &peer->progress.reader;

	if (late && reader->late_raw_ns == 0) {
		reader->late_raw_ns = raft->now.raw_ns;
		raft->counters.commits_waited_reader++;
	}
	if (reader->late_raw_ns != 0 &&
	    raft->now.raw_ns - reader->late_raw_ns >
		    (bad ? READERS_BAD_LATE_NS : READERS_LATE_NS))
		refuse(raft, reader,
		       bad ? READERS_BAD_KEEP_UP_NS : READERS_KEEP_UP_NS);
	if (!late)
		reader->late_raw_ns = 0;
}

uint64_t readers_received(struct raft *raft, uint64_t reached)
{
	uint64_t least = reached;

	raft->readers_deadline_raw_ns = RAFT_NEVER;
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		struct lent *reader = &raft->peers[i].progress.reader;
		bool late = reader->until_raw_ns >= raft->now.raw_ns &&
			    reader->received_index < reached &&
			    !has_left(raft, i);

		note_late(raft, &raft->peers[i], late);
		if (!late)
			continue;
		if (reader->received_index < least)
			least = reader->received_index;
		if (reader->until_raw_ns < raft->readers_deadline_raw_ns)
			raft->readers_deadline_raw_ns =
				reader->until_raw_ns + 1;
	}
	return least;
}

/* ---- a new leader ---- */

/* Records the highest term that the sender has entered. Pre-votes are ignored,
 * because their sender has not entered the term that they name. */
void readers_met(struct raft *raft, const struct raft_message *m)
{
	struct peer *peer = peer_meet(raft, m->from);

	if ((m->type == RAFT_MSG_VOTE && m->vote.pre) ||
	    (m->type == RAFT_MSG_VOTE_REPLY && m->vote_reply.pre))
		return;
	if (m->term > peer->met_term)
		peer->met_term = m->term;
}
