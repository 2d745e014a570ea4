/* Rounds of questions for the voters' wall clocks, and the resulting entry. */
#include "storaged/wallclocks.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/cluster.h"
#include "storaged/core/wallvote.h"
#include "storaged/submit.h"

#define ROUND_EVERY_NS (16 * NS_PER_SEC)
/* 2024-01-01. A clock that shows less has not been set since its boot. */
#define WALL_LEAST_NS (1704067200 * NS_PER_SEC)

/* A voter that hangs keeps its place, and gets no further question. */
struct question {
	struct wallclocks *clocks;
	uint32_t node; /* 0: free */
	int64_t asked_raw_ns;
};

struct wallclocks {
	struct storaged *s;
	int64_t wall_offset_ns; /* wall minus raw at the last reading */
	bool set_back;
	bool proposing;
	struct question questions[CONFIG_NODES_MAX];
	struct round {
		uint64_t epoch;
		int64_t began_raw_ns;
		uint32_t voter_count;
		uint32_t vote_count;
		struct wallvote votes[CONFIG_NODES_MAX];
	} round;
};

/* The leader's time at one instant. */
struct present {
	uint64_t epoch;
	int64_t raw_ns;
	int64_t ts_ns;
	struct filetime time;
};

/* --- this node's clocks --- */

/* With an external reference, the clock page knows UTC better than the host.
 * 0: unknown. */
static int64_t read_utc_ns(const struct storaged *s)
{
	struct clock_sample sample;
	struct interval now;

	if (s->config.time_sync.reference == CONFIG_REFERENCE_CLUSTER)
		return clock_wall_ns();
	if (!s->clock || clockpage_read(s->clock, &sample) != RFS_ERR_OK)
		return 0;
	now = clock_sample_at(&sample, clock_raw_ns());
	if (interval_is_empty(now))
		return 0;
	return now.low_ns + (now.high_ns - now.low_ns) / 2;
}

/* 0: this node abstains. */
static int64_t read_wall_ns(struct wallclocks *clocks)
{
	const int64_t wall_ns = read_utc_ns(clocks->s);
	const int64_t offset_ns = wall_ns - clock_raw_ns();

	if (wall_ns < WALL_LEAST_NS)
		return 0;
	if (offset_ns < clocks->wall_offset_ns - NS_PER_SEC)
		clocks->set_back = true;
	clocks->wall_offset_ns = offset_ns;
	return clocks->s->config.time_sync.follow_wall_clock ? wall_ns : 0;
}

/* False: this node does not lead, or has applied no entry of its epoch yet. */
static bool present_of(const struct storaged *s,
		       const struct query_state *state, struct present *now)
{
	struct cons_sample cons;

	if (!s->cons || conspage_read(s->cons, &cons) != RFS_ERR_OK ||
	    cons.role != CONSPAGE_LEADER || cons.epoch == 0 ||
	    cons.epoch != state->epoch)
		return false;
	now->epoch = cons.epoch;
	now->raw_ns = clock_raw_ns();
	now->ts_ns = cons.epoch_ts_ns + (now->raw_ns - cons.epoch_raw_ns);
	now->time =
		filetime_advance(state->filetime, now->ts_ns - state->ts_ns);
	return true;
}

static bool read_present(struct storaged *s, struct present *now)
{
	struct query_state state;
	struct kv kv;

	if (s->restoring || state_begin_read(s->state, &kv) != RFS_ERR_OK)
		return false;
	enum rfs_err err = query_state(&kv, &state);

	state_end_read(s->state, &kv);
	return err == RFS_ERR_OK && present_of(s, &state, now);
}

static int64_t file_ns(const struct present *now)
{
	return units_add_sat(now->ts_ns, now->time.shift_ns);
}

/* --- deciding --- */

static void on_applied(void *ctx, enum rfs_err err,
		       const struct store_result *result)
{
	struct wallclocks *clocks = ctx;

	(void)err;
	(void)result;
	clocks->proposing = false;
}

static void decide(struct wallclocks *clocks)
{
	const struct round *round = &clocks->round;
	struct present now;
	int64_t target_ns;

	if (clocks->proposing || !read_present(clocks->s, &now) ||
	    now.epoch != round->epoch)
		return;
	const enum wallvote_verdict verdict =
		wallvote_decide(round->votes, round->vote_count,
				round->voter_count, now.time, &target_ns);

	if (verdict == WALLVOTE_STAY || !filetime_is_shift(target_ns))
		return;
	const int64_t by_ns = target_ns - now.time.shift_ns;
	const struct command command = {
		.op = COMMAND_SHIFT_TIME,
		.target = now.epoch,
		.offset = (uint64_t)target_ns,
		.flags = verdict == WALLVOTE_STEP_BACK ? COMMAND_STEP_BACK : 0,
	};

	if (verdict == WALLVOTE_STEP_BACK || by_ns > FILETIME_STEP_NS)
		log_notice("file time steps by %+.3f s to the wall clocks",
			   (double)by_ns / 1e9);
	clocks->proposing = true;
	submit_command(clocks->s->submit, &command, on_applied, clocks);
}

/* The clock was read between the beginning of the round and now. */
static void add_vote(struct wallclocks *clocks, int64_t wall_ns, bool set_back)
{
	struct round *round = &clocks->round;
	struct present now;

	if (wall_ns <= 0 || !read_present(clocks->s, &now) ||
	    now.epoch != round->epoch)
		return;
	const int64_t low_ns = wall_ns - now.ts_ns;

	round->votes[round->vote_count++] = (struct wallvote){
		.shift = {low_ns, low_ns + (now.raw_ns - round->began_raw_ns)},
		.set_back = set_back,
	};
	if (round->vote_count == round->voter_count)
		decide(clocks);
}

/* --- asking --- */

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct question *question = ctx;
	struct wallclocks *clocks = question->clocks;

	question->node = 0;
	if (status && question->asked_raw_ns == clocks->round.began_raw_ns)
		add_vote(clocks, status->wall_ns, status->wall_set_back);
}

static struct question *question_to(struct wallclocks *clocks, uint32_t node)
{
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++)
		if (clocks->questions[i].node == node)
			return &clocks->questions[i];
	return NULL;
}

static void ask(struct wallclocks *clocks, uint32_t node)
{
	struct question *question = question_to(clocks, 0);

	if (node == storaged_self(clocks->s)) {
		const int64_t wall_ns = read_wall_ns(clocks);

		add_vote(clocks, wall_ns, clocks->set_back);
	} else if (question && !question_to(clocks, node) &&
		   cluster_report(clocks->s->cluster, node, on_answer,
				  question) == RFS_ERR_OK) {
		*question = (struct question){clocks, node,
					      clocks->round.began_raw_ns};
	}
}

static void begin_round(struct wallclocks *clocks, const struct present *now)
{
	const struct members *members = &clocks->s->members;

	clocks->round = (struct round){.epoch = now->epoch,
				       .began_raw_ns = now->raw_ns};
	for (uint32_t i = 0; i < members->count; i++)
		clocks->round.voter_count += members->list[i].voter;
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].voter)
			ask(clocks, members->list[i].node.id);
}

void wallclocks_tick(struct wallclocks *clocks)
{
	const struct round *round = &clocks->round;
	const int64_t wall_ns = read_wall_ns(clocks);
	struct storaged *s = clocks->s;
	struct present now;

	if (!s->config.time_sync.follow_wall_clock || !read_present(s, &now) ||
	    !cluster_all_apply(s->cluster, COMMAND_VERSION_FILETIME))
		return;
	/* Voters that have not answered by now are not waited for. */
	decide(clocks);
	if (round->epoch != now.epoch ||
	    now.raw_ns - round->began_raw_ns >= ROUND_EVERY_NS ||
	    llabs(file_ns(&now) - wall_ns) > FILETIME_STEP_NS)
		begin_round(clocks, &now);
}

void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status)
{
	struct present now;

	status->wall_ns = read_wall_ns(clocks);
	status->wall_set_back = clocks->set_back;
	if (!present_of(clocks->s, state, &now))
		return;
	status->file_time_ns = file_ns(&now);
	status->file_time_ahead_ns = file_ns(&now) - clock_wall_ns();
}

struct wallclocks *wallclocks_new(struct storaged *s)
{
	struct wallclocks *clocks = calloc(1, sizeof(*clocks));

	if (clocks)
		clocks->s = s;
	return clocks;
}

void wallclocks_free(struct wallclocks *clocks)
{
	free(clocks);
}
