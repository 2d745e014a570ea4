/* Linearizable reads: by lease without a message, or else by ReadIndex.
 *
 *   G3  A leader reads at its commit index while the last committed entry is
 *       surely younger than that entry's lease duration D. The entry may be an
 *       earlier leader's.
 *   G4  In that case, the read must not depend on the limbo region: the
 *       inherited commands that are not known to be committed. Only storaged
 *       knows what a command changes, so storaged gets the lease and the end of
 *       that region. A read that comes to the core follows G5.
 *   G5  Otherwise a quorum must answer a round that began after the read
 *       arrived (thesis 6.4). The read index includes the limbo region.
 *   I10 After the lease was given up, only later entries give a new one.
 *   G6  A read that finds the lease past its half renews it, by promises
 *       (renewal.h) or else by an entry. Reads marked as patient do not.
 *
 * Reads wait in the order of their arrival, so their rounds never fall along
 * the queue.
 */
#include "raftd/core/internal.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/oscillator.h"
#include "common/units.h"

/* Returns the index that a state machine must have applied before it answers a
 * read. No later command can have been committed (G5). The index is never 0,
 * because a state machine must have applied some entry before it answers. */
static uint64_t reads_index(const struct raft *raft)
{
	const uint64_t index = MAX(raft->commit_index, reads_limbo(raft));

	CHECK(raft->term_first_index > 0);
	return index > 0 ? index : raft->term_first_index;
}

/* Renews the leader's lease if more than half of its duration has passed (G6).
 */
static void reads_extend(struct raft *raft)
{
	uint64_t commit = raft->commit_index;
	int64_t duration_ns = raft->window.lease.duration_ns;

	if (duration_ns == 0 || !raft->now.usable ||
	    raft->transfer_to != RAFT_NOBODY ||
	    !reads_own_term_committed(raft))
		return;
	if (commit > raft->relinquished_index &&
	    raft->now.raw_ns - log_received_raw_ns(&raft->log, commit) <=
		    oscillator_least_ns(duration_ns) / 2)
		return;
	if (renewal_is_possible(raft)) {
		renewal_ask(raft);
		return;
	}
	if (commit == log_last_index(&raft->log) &&
	    log_has_room(&raft->log, 0) &&
	    raft_append_own(raft, RAFT_ENTRY_EXTEND, NULL, 0) == RFS_ERR_OK)
		raft_story(raft, "renews the lease  entry %llu",
			   (unsigned long long)log_last_index(&raft->log));
}

static void reads_ask_leader(struct raft *raft, uint32_t from, uint64_t id,
			     bool is_patient)
{
	int64_t until_ns;

	if (reads_limbo(raft) == 0 && reads_lease_until(raft, &until_ns)) {
		raft->counters.reads_by_lease++;
		raft_story(raft,
			   "lease holds %lld ms more -> local read at commit %llu",
			   (long long)((until_ns - raft->now.raw_ns) /
				       NS_PER_MS),
			   (unsigned long long)raft->commit_index);
		reads_answer(raft, from, id, RFS_ERR_OK, raft->commit_index,
			     true);
		if (!is_patient)
			reads_extend(raft);
		return;
	}

	struct read *read = reads_push(raft, from, id);

	if (!read) {
		reads_answer(raft, from, id, RFS_ERR_FULL, 0, false);
		return;
	}
	raft_story(raft, "%s -> ask quorum", reads_why_no_lease(raft));
	read->index = reads_index(raft);
	/* A quorum must confirm our leadership after the read arrived. The
	 * present round of confirmations began earlier, so only the next round
	 * counts. */
	read->round = raft->round + 1;
	if (!is_patient)
		reads_extend(raft);
}

static void reads_forward(struct raft *raft, uint64_t id, bool is_patient)
{
	struct read *read;

	if (raft->leader == RAFT_NOBODY || raft->role != RAFT_FOLLOWER) {
		reads_done(raft, id, RFS_ERR_NOT_LEADER, 0, false);
		return;
	}
	read = reads_push(raft, raft->config.self, id);
	if (!read) {
		reads_done(raft, id, RFS_ERR_FULL, 0, false);
		return;
	}
	read->forwarded = true;
	read->until_raw_ns =
		raft->now.raw_ns + 2 * raft->config.election_timeout_max_ns;

	struct raft_message *question =
		raft_send(raft, RAFT_MSG_READ_INDEX, raft->leader);

	question->read_index.id = id;
	question->read_index.is_patient = is_patient;
	readers_ask(raft, question);
}

void reads_ask(struct raft *raft, uint32_t from, uint64_t id, bool is_patient)
{
	if (raft->role == RAFT_LEADER)
		reads_ask_leader(raft, from, id, is_patient);
	else if (from == raft->config.self)
		reads_forward(raft, id, is_patient);
	else
		reads_answer(raft, from, id, RFS_ERR_NOT_LEADER, 0, false);
}

void reads_index_receive(struct raft *raft, const struct raft_message *m)
{
	readers_hear_question(raft, m);
	reads_ask(raft, m->from, m->read_index.id, m->read_index.is_patient);
}

void reads_index_reply_receive(struct raft *raft, const struct raft_message *m)
{
	enum rfs_err err = m->read_index_reply.err;

	/* Fail the read until our committed entries have been compared with the
	 * leader's log. The reply's index refers to that log, and our state may
	 * come from a different one (E7). */
	if (err == RFS_ERR_OK && raft->verified_index < raft->commit_index)
		err = RFS_ERR_NOT_LEADER;
	readers_take_grant(raft, m);
	for (uint32_t i = 0; i < raft->read_count; i++) {
		struct read *read = &raft->reads[i];

		if (!read->forwarded || read->id != m->read_index_reply.id)
			continue;
		if (err == RFS_ERR_OK)
			raft_story(
				raft, "%u answers -> read at commit %llu",
				m->from,
				(unsigned long long)m->read_index_reply.index);
		struct raft_read_done *done = reads_done(
			raft, read->id, err, m->read_index_reply.index, false);

		if (m->read_index_reply.in_limbo)
			done->limbo_term = m->term;
		raft->read_count--;
		memmove(read, read + 1, (raft->read_count - i) * sizeof(*read));
		return;
	}
}

static void reads_advance_leader(struct raft *raft)
{
	char voters[MEMBERS_TEXT_MAX];
	uint32_t bits = 0;
	uint64_t confirmed = replicate_round_confirmed(raft);
	uint32_t count = 0;

	while (count < raft->read_count && raft->reads[count].round <= confirmed)
		count++;
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (members_votes(&raft->members, i) &&
		    (i == raft->self_position ||
		     raft->peers[i].progress.acked_round >= confirmed))
			bits |= 1u << i;
	for (uint32_t i = 0; i < count; i++) {
		const struct read *read = &raft->reads[i];

		raft->counters.reads_by_quorum++;
		raft_story(raft, "quorum %s of %u -> read at %s %llu",
			   members_text(&raft->members, bits, voters),
			   members_voter_count(&raft->members),
			   read->index > raft->commit_index ? "entry" : "commit",
			   (unsigned long long)read->index);
		reads_answer(raft, read->from, read->id, RFS_ERR_OK,
			     read->index, false);
	}
	reads_pop(raft, count);
	/* Only one round of confirmations runs at a time. The next round serves
	 * all reads that arrived meanwhile. */
	if (raft->read_count && confirmed == raft->round) {
		replicate_round(raft);
		if (members_is_alone(&raft->members, raft->config.self))
			reads_advance_leader(raft);
	}
}

void reads_advance(struct raft *raft)
{
	if (raft->role == RAFT_LEADER)
		reads_advance_leader(raft);
	else
		reads_expire(raft);
}
