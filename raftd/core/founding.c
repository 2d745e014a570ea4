/* Takes a founder (a node that the cluster begins with) whose disk is empty
 * through the phases in founding.h. In the end the node either votes, or is
 * shut out because it has lost its log. */
#include "raftd/core/founding.h"

#include "common/check.h"
#include "raftd/core/internal.h"

static uint64_t draw(struct raft *raft)
{
	uint64_t number;

	do
		number = prng_next(&raft->prng);
	while (number == 0);
	return number;
}

/* Begins a new question to the other founders, and forgets their earlier
 * answers. A founder may have lost its disk after it answered. */
static void begin_round(struct raft *raft)
{
	struct founding *founding = &raft->founding;

	founding->round = draw(raft);
	founding->ask_again_raw_ns = raft->now.raw_ns;
	for (uint32_t i = 0; i < RAFT_NODES_MAX; i++)
		founding->answers[i].heard = false;
}

void founding_start(struct raft *raft)
{
	struct founding *founding = &raft->founding;

	founding->ask_again_raw_ns = RAFT_NEVER;
	if (raft->config.member_count == 0)
		/* this node joins a cluster */
		founding->state.phase = RAFT_FOUNDED;
	if (founding_is_done(raft))
		return;
	CHECK(log_last_index(&raft->log) == 0);
	founding->number = draw(raft);
	begin_round(raft);
}

bool founding_is_done(const struct raft *raft)
{
	return raft->founding.state.phase == RAFT_FOUNDED ||
	       raft->founding.state.phase == RAFT_ALONE;
}

void founding_renew(struct raft *raft, enum raft_founding_phase phase)
{
	raft->founding.state = (struct raft_founding){ phase, draw(raft) };
	raft->hard_state_changed = true;
}

/* Returns true if this founder's answer lets our node enter its next phase. */
static bool is_settled(const struct founding *founding,
		       const struct founding_answer *answer)
{
	if (founding->state.phase == RAFT_FRESH)
		return answer->heard;
	return answer->heard && answer->phase == RAFT_MARKED &&
	       answer->lineage == founding->state.lineage;
}

static bool are_all_settled(const struct raft *raft)
{
	for (uint32_t i = 0; i < raft->config.member_count; i++)
		if (raft->config.members[i].id != raft->config.self &&
		    !is_settled(&raft->founding, &raft->founding.answers[i]))
			return false;
	return true;
}

bool founding_awaits(const struct raft *raft, uint32_t id)
{
	if (founding_is_done(raft) || raft->founding.shut_out ||
	    id == raft->config.self)
		return false;
	for (uint32_t i = 0; i < raft->config.member_count; i++)
		if (raft->config.members[i].id == id)
			return !is_settled(&raft->founding,
					   &raft->founding.answers[i]);
	return false;
}

/* ---- messages ---- */

static void tell(struct raft *raft, uint32_t to, uint64_t answers, bool ask)
{
	const struct founding *founding = &raft->founding;
	struct raft_message *m = raft_send(raft, RAFT_MSG_FOUNDING, to);

	if (founding->state.phase == RAFT_FRESH)
		m->lineage = founding->number;
	m->founding.phase = founding_is_done(raft) ? RAFT_FOUNDED :
						     founding->state.phase;
	m->founding.round = founding->round;
	m->founding.answers = answers;
	m->founding.ask = ask;
}

/* Asks the founders whose answers are missing for their phase. The same message
 * carries our own phase, so it also answers that founder's last question to us.
 */
static void ask_founders(struct raft *raft)
{
	struct founding *founding = &raft->founding;

	for (uint32_t i = 0; i < raft->config.member_count; i++)
		if (raft->config.members[i].id != raft->config.self &&
		    !is_settled(founding, &founding->answers[i]))
			tell(raft, raft->config.members[i].id,
			     founding->answers[i].its_round, true);
	founding->ask_again_raw_ns =
		raft->now.raw_ns + raft->config.election_timeout_min_ns;
}

/* ---- phases ---- */

static void enter(struct raft *raft, enum raft_founding_phase phase,
		  uint64_t lineage)
{
	raft->founding.state = (struct raft_founding){ phase, lineage };
	raft->hard_state_changed = true;
	begin_round(raft);
}

static void become_founded(struct raft *raft)
{
	struct founding *founding = &raft->founding;

	enter(raft, RAFT_FOUNDED, founding->state.lineage);
	founding->ask_again_raw_ns = RAFT_NEVER;
	raft_story(raft, "founded: votes from now on");
	for (uint32_t i = 0; i < raft->config.member_count; i++)
		if (raft->config.members[i].id != raft->config.self)
			tell(raft, raft->config.members[i].id,
			     founding->answers[i].its_round, false);
	election_timer_start(raft);
}

static void shut_out(struct raft *raft, uint32_t by)
{
	raft->founding.shut_out = true;
	raft->founding.ask_again_raw_ns = RAFT_NEVER;
	raft_story(raft, "shut out: %u is founded, and this disk is empty", by);
}

/* Returns the greatest lineage (the random number that names a cluster) among
 * the other founders in phase RAFT_MARKED; 0 if none is in that phase. */
static uint64_t greatest_mark(const struct founding *founding)
{
	uint64_t greatest = 0;

	for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
		const struct founding_answer *answer = &founding->answers[i];

		if (answer->heard && answer->phase == RAFT_MARKED &&
		    answer->lineage > greatest)
			greatest = answer->lineage;
	}
	return greatest;
}

static uint64_t greatest_number(const struct founding *founding)
{
	uint64_t greatest = founding->number;

	for (uint32_t i = 0; i < RAFT_NODES_MAX; i++)
		if (founding->answers[i].heard &&
		    founding->answers[i].lineage > greatest)
			greatest = founding->answers[i].lineage;
	return greatest;
}

static void mark(struct raft *raft, uint64_t lineage)
{
	enter(raft, RAFT_MARKED, lineage);
	raft_story(raft, "marked: all founders were heard, none is founded");
}

void founding_advance(struct raft *raft)
{
	struct founding *founding = &raft->founding;
	uint64_t marked;

	if (founding_is_done(raft) || founding->shut_out)
		return;
	marked = greatest_mark(founding);
	if (founding->state.phase == RAFT_FRESH && are_all_settled(raft))
		mark(raft, marked ? marked : greatest_number(founding));
	else if (founding->state.phase == RAFT_MARKED &&
		 marked > founding->state.lineage)
		mark(raft, marked);
	if (founding->state.phase == RAFT_MARKED && are_all_settled(raft))
		become_founded(raft);
	else if (raft->now.raw_ns >= founding->ask_again_raw_ns)
		ask_founders(raft);
}

int64_t founding_deadline_ns(const struct raft *raft)
{
	return raft->founding.ask_again_raw_ns;
}

/* ---- incoming messages ---- */

static struct founding_answer *answer_of(struct raft *raft, uint32_t id)
{
	for (uint32_t i = 0; i < raft->config.member_count; i++)
		if (raft->config.members[i].id == id)
			return &raft->founding.answers[i];
	return NULL;
}

/* Handles a message from a node whose cluster has already begun. If this node
 * is RAFT_MARKED with the same lineage (number of the cluster), it may vote
 * from now on. Otherwise it has lost its disk, and is shut out for good. */
static void hear_founded(struct raft *raft, const struct raft_message *m)
{
	const struct raft_founding *state = &raft->founding.state;

	if (raft->founding.shut_out)
		return;
	if (state->phase == RAFT_MARKED && state->lineage == m->lineage)
		become_founded(raft);
	else
		shut_out(raft, m->from);
}

static void hear(struct raft *raft, const struct raft_message *m,
		 struct founding_answer *answer)
{
	const struct founding *founding = &raft->founding;

	if (m->founding.phase == RAFT_FOUNDED) {
		hear_founded(raft, m);
		return;
	}
	/* Ignore an answer to an old question. Also ignore a delayed RAFT_FRESH
	 * from a founder that has already answered RAFT_MARKED. */
	if (m->founding.answers != founding->round ||
	    (answer->heard && answer->phase == RAFT_MARKED &&
	     m->founding.phase == RAFT_FRESH))
		return;
	answer->heard = true;
	answer->phase = m->founding.phase;
	answer->lineage = m->lineage;
}

void founding_receive(struct raft *raft, const struct raft_message *m)
{
	struct founding_answer *answer = answer_of(raft, m->from);

	/* A joining node does not answer, because it does not know whether its
	 * cluster has begun. */
	if (configure_is_nobody(raft) || (!answer && !founding_is_done(raft))) {
		raft->counters.messages_dropped++;
		return;
	}
	if (answer)
		answer->its_round = m->founding.round;
	if (!founding_is_done(raft) && !raft->founding.shut_out)
		hear(raft, m, answer);
	if (m->founding.ask && !raft->founding.shut_out)
		tell(raft, m->from, m->founding.round, false);
}

static bool takes_lineage(const struct raft *raft, const struct raft_message *m)
{
	return configure_is_nobody(raft) && log_last_index(&raft->log) == 0 &&
	       (m->type == RAFT_MSG_APPEND || m->type == RAFT_MSG_SNAPSHOT);
}

bool founding_admits(struct raft *raft, const struct raft_message *m)
{
	struct raft_founding *state = &raft->founding.state;

	/* This message is no RAFT_MSG_FOUNDING, so its sender's cluster has
	 * already begun. */
	if (!founding_is_done(raft))
		hear_founded(raft, m);
	if (!founding_is_done(raft))
		return false;
	if (m->lineage != state->lineage && takes_lineage(raft, m)) {
		state->lineage = m->lineage;
		raft->hard_state_changed = true;
	}
	return m->lineage == state->lineage;
}
