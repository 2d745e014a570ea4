/* Draws the faults of a storm, and knows which node cannot have seen one. */
#include "tests/sim/clock/storm.h"

#include <math.h>
#include <stdio.h>

#include "tests/sim/clock/sim.h"
#include "timesyncd/core/reference.h"

#define OSCILLATOR_MAX_PPB 100000000
#define ORDINARY_PPB	   190000
/* A node that rests learns of a pause from the servers after two retries. */
#define RELAYED_NS (200 * NS_PER_SEC)
/* Every source has been heard again so long after a pause or a restart. */
#define SETTLED_S 140
#define JUDGED_S  300

static bool once_in(struct sim *sim, uint64_t times)
{
	return prng_below(&sim->prng, times) == 0;
}

static double any_sign(struct sim *sim, double value)
{
	return once_in(sim, 2) ? value : -value;
}

static void tell(const struct sim *sim, uint32_t index, const char *what,
		 double value)
{
	if (sim->tracing)
		printf("%10.3f %u: storm: %s %g\n", (double)sim->now_ns / 1e9,
		       index + 1, what, value);
}

/* From 10 ppm on, each power of ten is as likely; a fifth are at the limit. */
static void draw_oscillator(struct sim *sim, struct node *node)
{
	node->clock.limit_ppb = OSCILLATOR_MAX_PPB;
	node->rate_ppb =
		any_sign(sim, fmin(pow(10, 4 + 5 * prng_unit(&sim->prng)),
				   OSCILLATOR_MAX_PPB));
	clocks_set_rate(&node->clock, sim->now_ns, lround(node->rate_ppb));
	tell(sim, node->index, "ppm", node->rate_ppb / 1e3);
}

static uint32_t count_unsynced(const struct sim *sim)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < sim->count; i++)
		count += sim_read(sim, i).quality != TIMESYNC_SYNCED;
	return count;
}

/* With servers, all nodes stand still while UTC goes on. Otherwise one node's
 * raw clock jumps. A single machine may wake on another oscillator; the jump
 * then has the direction that the new rate does not undo. */
static void pause_unseen(struct sim *sim, struct node *node)
{
	int64_t by_ns = llround((2.5 + 3 * prng_unit(&sim->prng)) * 1e9);
	double was_ppb = node->rate_ppb;

	if ((sim->count == 1 || sim->scenario->pool == 0) && once_in(sim, 2))
		draw_oscillator(sim, node);
	if (sim->scenario->pool > 0) {
		sim->pool.leapt_ns += node->rate_ppb > was_ppb ? -by_ns : by_ns;
		sim->storm.blind = (1u << sim->count) - 1;
	} else {
		node->clock.raw_ahead_ns += by_ns;
		sim->storm.blind = 1u << node->index;
	}
	sim->storm.shown_ns = 0;
	sim->fault_ns = sim->now_ns;
	tell(sim, node->index, "pause", (double)by_ns / 1e9);
}

/* Between the first two answers, and short enough to pass for a rate. The bound
 * is promised then only for an ordinary oscillator. */
static void pause_early(struct sim *sim, const struct node *node)
{
	if (sim->count > 1 || fabs(node->rate_ppb) > ORDINARY_PPB ||
	    count_unsynced(sim) > 0)
		return;

	double by_s = 0.1 + 0.1 * prng_unit(&sim->prng);

	sim->pool.leapt_ns += llround(by_s * 1e9);
	sim->storm.blind = 1;
	sim->storm.shown_ns = 0;
	sim->fault_ns = sim->now_ns;
	tell(sim, node->index, "early pause", by_s);
}

/* The last server, or the last node, lies at times. */
static void draw_lie(struct sim *sim)
{
	bool lies = once_in(sim, 2);
	double by_ns = any_sign(sim, pow(10, 7 + 5 * prng_unit(&sim->prng)));

	if (sim->scenario->pool > 0)
		sim->pool.servers[POOL_MAX - 1].ahead_ns =
			lies ? llround(by_ns) : 0;
	else
		sim->nodes[sim->count - 1].lies = lies;
}

static void set_outage(struct sim *sim, struct node *node, bool on)
{
	for (uint32_t i = 0; i < sim->count; i++) {
		sim->nodes[i].unrouted = on;
		sim->nodes[i].cut =
			on && sim->scenario->pool == 0 && i == node->index;
	}
	tell(sim, node->index, "outage", on);
}

static void draw_fault(struct sim *sim, struct node *node, uint32_t second)
{
	struct storm *storm = &sim->storm;
	bool elects = sim->scenario->pool == 0 && !sim->scenario->ruled;

	if (second >= storm->outage_until_s && once_in(sim, 600)) {
		storm->outage_until_s =
			second + 1 + (uint32_t)prng_below(&sim->prng, 300);
		set_outage(sim, node, true);
	} else if (once_in(sim, 900)) {
		tell(sim, node->index, "restart", 1);
		sim_stop(sim, node->index);
		sim_start(sim, node->index);
		storm->paused_s = storm->started_s = second;
		if (elects && node->index == sim_carrier(sim))
			sim_elect(sim, node->index);
	} else if (elects && node->index + 1 < sim->count &&
		   once_in(sim, 100)) {
		sim_elect(sim, node->index);
	} else if (second > storm->paused_s + SETTLED_S &&
		   node->index != sim_carrier(sim) &&
		   count_unsynced(sim) == 0 && once_in(sim, 200)) {
		pause_unseen(sim, node);
		storm->paused_s = second;
	}
}

void storm_second(struct sim *sim, uint32_t second)
{
	struct storm *storm = &sim->storm;
	struct node *node = &sim->nodes[prng_below(&sim->prng, sim->count)];
	uint32_t left_s = sim->scenario->seconds - second;

	if (second == 0) {
		for (uint32_t i = 0; i < sim->count; i++)
			draw_oscillator(sim, &sim->nodes[i]);
		draw_lie(sim);
		return;
	}
	if (once_in(sim, 10))
		draw_lie(sim);
	/* Just after an outage the liar may be the only server that answers,
	 * and no bound is promised then. */
	if (storm->outage_until_s != 0 &&
	    second < storm->outage_until_s + SETTLED_S)
		sim->pool.servers[POOL_MAX - 1].ahead_ns = 0;
	if (second == storm->outage_until_s)
		set_outage(sim, node, false);
	if (storm->shown_ns != 0 && sim->now_ns - storm->shown_ns > RELAYED_NS)
		storm->blind = 0;
	if (second == storm->started_s + 1)
		pause_early(sim, node);
	if (storm->blind != 0)
		storm->paused_s = second;
	else if (left_s > STORM_CALM_S)
		draw_fault(sim, node, second);
	if (left_s < JUDGED_S)
		storm->unsynced_s += count_unsynced(sim);
}

void storm_answered(struct sim *sim, uint32_t index, uint32_t id)
{
	struct storm *storm = &sim->storm;

	if (sim->scenario->pool == 0) {
		if (id != sim->count && storm_is_blind(sim, index))
			storm->blind = 0;
	} else if (reference_is_id(id) && id != REFERENCE_SERVER_ID(POOL_MAX) &&
		   storm->shown_ns == 0 && storm_is_blind(sim, index)) {
		storm->blind &= ~(1u << index);
		storm->shown_ns = sim->now_ns;
	}
}

bool storm_is_blind(const struct sim *sim, uint32_t index)
{
	return sim->scenario->storm && (sim->storm.blind >> index & 1) != 0;
}

bool storm_keeps_down(const struct sim *sim)
{
	return sim->storm.unsynced_s > sim->count * JUDGED_S / 3;
}
