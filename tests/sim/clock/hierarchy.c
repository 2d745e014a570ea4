/* The queue, the network and the hosts of hierarchy.h. */
#include "tests/sim/clock/hierarchy.h"

#include <math.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/units.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

#define TIMEOUT_NS NS_PER_SEC
#define LOOK_NS	   (100 * NS_PER_MS)

enum kind { TICK, ASK, ANSWER, TIMEOUT, NUDGE };

struct hierarchy_event {
	int64_t at_ns;
	enum kind kind;
	uint32_t host, from;
	uint64_t number;
	bool probe;
	struct timesync_exchange exchange;
	struct follower_offer offer;
};

static uint32_t servers(const struct hierarchy *h)
{
	return HIERARCHY_NODES + h->plan.relays;
}

static int64_t raw(const struct hierarchy *h, uint32_t index)
{
	return clocks_raw(&h->hosts[index].clock, h->now_ns);
}

/* -- the queue and the network --------------------------------------------- */

static void post(struct hierarchy *h, const struct hierarchy_event *event,
		 int64_t at_ns)
{
	struct hierarchy_event *copy = malloc(sizeof(*copy));
	uint32_t at = h->heap_count++;

	if (h->heap_count > h->heap_capacity) {
		struct hierarchy_event **heap;

		h->heap_capacity = 2 * h->heap_count;
		heap = realloc(h->heap, h->heap_capacity * sizeof(void *));
		CHECK(heap != NULL);
		h->heap = heap;
	}
	CHECK(copy != NULL);
	*copy = *event;
	copy->at_ns = at_ns;
	for (; at > 0 && h->heap[(at - 1) / 2]->at_ns > at_ns;
	     at = (at - 1) / 2)
		h->heap[at] = h->heap[(at - 1) / 2];
	h->heap[at] = copy;
}

static struct hierarchy_event *pop(struct hierarchy *h)
{
	struct hierarchy_event *first = h->heap[0];
	struct hierarchy_event *last = h->heap[--h->heap_count];
	uint32_t at = 0;

	for (uint32_t child = 1; child < h->heap_count; child = 2 * at + 1) {
		child += child + 1 < h->heap_count &&
			 h->heap[child + 1]->at_ns < h->heap[child]->at_ns;
		if (h->heap[child]->at_ns >= last->at_ns)
			break;
		h->heap[at] = h->heap[child];
		at = child;
	}
	h->heap[at] = last;
	return first;
}

/* Sites are 30 and 80 ms apart; queues add a thirtieth on average. */
static void transmit(struct hierarchy *h, const struct hierarchy_event *packet)
{
	uint32_t a = packet->from, b = packet->host;
	double way_ns = a % 3 == b % 3	     ? 0.1e6
			: a % 3 + b % 3 == 1 ? 30e6
					     : 80e6;

	h->hosts[a].packets++;
	if ((h->hosts[a].cut_from_nodes && b < HIERARCHY_NODES) ||
	    (h->hosts[b].cut_from_nodes && a < HIERARCHY_NODES))
		return;
	way_ns -= way_ns / 30 * log(1 - prng_unit(&h->prng));
	post(h, packet, h->now_ns + (int64_t)way_ns);
}

/* -- one host, as timesyncd/tiers/tiers.c wires it
 * ------------------------------- */

static void ask(struct hierarchy *h, uint32_t index, uint32_t id, bool probe)
{
	struct hierarchy_event event = {
		.kind = ASK,
		.host = id - 1,
		.from = index,
		.number = ++h->numbers,
		.probe = probe,
		.exchange = {.peer = id, .t1_ns = raw(h, index)},
	};

	h->hosts[index].pending[id - 1] = event.number;
	transmit(h, &event);
	event.kind = TIMEOUT;
	event.host = index;
	event.from = id - 1;
	post(h, &event, h->now_ns + TIMEOUT_NS);
}

static struct follower_offer offer_of(const struct hierarchy *h, uint32_t index)
{
	const struct hierarchy_host *host = &h->hosts[index];
	struct follower_offer offer =
		follower_offer(host->follower, host->timesync);

	offer.site = h->plan.unnamed_sites ? 0 : 1 + index % 3;
	offer.epoch += host->lie_epochs;
	return offer;
}

static void nudge(struct hierarchy *h, uint32_t index)
{
	struct hierarchy_host *host = &h->hosts[index];
	struct follower_offer offer = offer_of(h, index);

	if (offer.epoch == host->told.epoch && offer.tier == host->told.tier &&
	    offer.quality == host->told.quality)
		return;
	host->told = offer;
	for (uint32_t i = HIERARCHY_NODES; i < h->count; i++) {
		if (host->waiting[i])
			transmit(h, &(struct hierarchy_event){.kind = NUDGE,
							      .host = i,
							      .from = index});
		host->waiting[i] = false;
	}
}

static void step(struct hierarchy *h, uint32_t index,
		 struct timesync_event event)
{
	struct hierarchy_host *host = &h->hosts[index];
	const int64_t raw_ns = raw(h, index);
	struct timesync_effects effects;
	uint32_t id;

	do {
		event.raw_ns = raw_ns;
		timesync_step(host->timesync, &event, &effects);
		for (uint32_t i = 0; i < effects.ask_count; i++)
			ask(h, index, effects.ask[i], false);
	} while (host->follower != NULL &&
		 follower_step(host->follower, host->timesync, raw_ns, &event));
	while (host->follower != NULL &&
	       (id = follower_next_probe(host->follower, host->timesync,
					 raw_ns)))
		ask(h, index, id, true);
	if (index < servers(h))
		nudge(h, index);
	post(h,
	     &(struct hierarchy_event){
		     .kind = TICK, .host = index, .number = ++host->tick},
	     clocks_true_at(&host->clock, h->now_ns, effects.deadline_ns));
}

static void answer(struct hierarchy *h, const struct hierarchy_event *request)
{
	struct hierarchy_host *host = &h->hosts[request->host];
	struct hierarchy_event reply = *request;

	reply.kind = ANSWER;
	reply.host = request->from;
	reply.from = request->host;
	reply.offer = offer_of(h, request->host);
	reply.exchange.t2_ns = raw(h, request->host);
	reply.exchange.t3_ns = reply.exchange.t2_ns;
	reply.exchange.server_boot = 1;
	reply.exchange.server_clock = *timesync_clock(host->timesync);
	reply.exchange.server_clock.offset_ns += host->lie_ns;
	reply.exchange.server_clock.epoch += host->lie_epochs;
	reply.exchange.server_clock.leap = host->leap;
	host->waiting[request->from] |= !request->probe;
	host->asked_by_leaves += request->from >= servers(h);
	transmit(h, &reply);
}

static void conclude(struct hierarchy *h, const struct hierarchy_event *end)
{
	struct hierarchy_host *host = &h->hosts[end->host];
	struct timesync_event event = {.type = TIMESYNC_EV_REPLY,
				       .reply = end->exchange};
	const uint32_t id = end->from + 1;
	bool counts = !end->probe;

	if (host->pending[end->from] != end->number)
		return;
	host->pending[end->from] = 0;
	event.reply.t4_ns = raw(h, end->host);
	if (host->follower != NULL && end->kind == TIMEOUT)
		follower_missed(host->follower, id);
	else if (host->follower != NULL)
		counts &= follower_heard(host->follower, id, &end->offer,
					 event.reply.t4_ns - event.reply.t1_ns);
	if (end->kind == TIMEOUT)
		event = (struct timesync_event){.type = TIMESYNC_EV_TIMEOUT,
						.peer = id};
	if (!counts)
		event.type = TIMESYNC_EV_TICK;
	step(h, end->host, event);
}

static void happen(struct hierarchy *h, const struct hierarchy_event *event)
{
	const struct timesync_event tick = {.type = TIMESYNC_EV_TICK};
	const struct hierarchy_host *host = &h->hosts[event->host];

	if (host->dead || (event->kind == TICK && event->number != host->tick))
		return;
	if (event->kind == NUDGE)
		follower_nudged(host->timesync, event->from + 1,
				raw(h, event->host));
	if (event->kind == ASK)
		answer(h, event);
	else if (event->kind == ANSWER || event->kind == TIMEOUT)
		conclude(h, event);
	else
		step(h, event->host, tick);
}

/* -- the truth ------------------------------------------------------------- */

static int64_t timeline_ns(const struct hierarchy *h, uint32_t at)
{
	return clocks_oscillator(&h->hosts[h->epochs[at].carrier].clock,
				 h->now_ns) +
	       h->epochs[at].offset_ns;
}

static void look_at(struct hierarchy *h, uint32_t index)
{
	const struct timesync_clock *clock =
		timesync_clock(h->hosts[index].timesync);
	struct interval said = timesync_clock_at(clock, raw(h, index));
	struct measure *m = h->measure;
	uint32_t at = h->epoch_count;
	int64_t half_ns, truth_ns;
	double error_us;

	if (interval_is_empty(said)) {
		m->unusable += h->measuring;
		return;
	}
	while (at > 0 && h->epochs[at - 1].number != clock->epoch)
		at--;
	truth_ns = at > 0 ? timeline_ns(h, at - 1) : 0;
	m->checks++;
	m->violations += !interval_contains(said, truth_ns);
	if (!h->measuring)
		return;
	half_ns = (said.high_ns - said.low_ns) / 2;
	error_us = (double)(said.low_ns + half_ns - truth_ns) / 1e3;
	m->square_sum_us2 += error_us * error_us;
	m->error_count++;
	m->max_us = fmax(m->max_us, fabs(error_us));
	m->bound_sum_us += (double)half_ns / 1e3;
	m->bound_count++;
}

/* Rates walk by up to 2 ppb a second. */
static void look(struct hierarchy *h)
{
	for (uint32_t i = 0; i < h->count; i++) {
		struct sim_clock *clock = &h->hosts[i].clock;

		if (i >= HIERARCHY_NODES && !h->hosts[i].dead)
			look_at(h, i);
		if (h->now_ns % NS_PER_SEC == 0)
			clocks_set_rate(
				clock, h->now_ns,
				clock->rate_ppb - 2 +
					(int64_t)prng_below(&h->prng, 5));
	}
}

void hierarchy_run(struct hierarchy *h, int64_t for_ns)
{
	const int64_t end_ns = h->now_ns + for_ns;

	for (; h->look_ns <= end_ns; h->look_ns += LOOK_NS) {
		while (h->heap_count > 0 && h->heap[0]->at_ns <= h->look_ns) {
			struct hierarchy_event *event = pop(h);

			h->now_ns = event->at_ns;
			happen(h, event);
			free(event);
		}
		h->now_ns = h->look_ns;
		look(h);
	}
}

void hierarchy_wake(struct hierarchy *h, uint32_t index)
{
	h->hosts[index].dead = false;
	step(h, index, (struct timesync_event){.type = TIMESYNC_EV_TICK});
}

/* UTC has no leader, so the other nodes take its carrier for a reference. */
static void make_reference(struct hierarchy *h, uint32_t node)
{
	for (uint32_t i = 0; i < HIERARCHY_NODES; i++) {
		struct timesync_config config = h->hosts[i].timesync->config;

		for (uint32_t k = 0; k < config.peer_count; k++)
			if (config.peers[k] == node + 1)
				config.peer_gap_ns[k] = REFERENCE_SYSTEM_GAP_NS;
		timesync_configure(h->hosts[i].timesync, &config);
	}
}

void hierarchy_elect(struct hierarchy *h, uint32_t node, uint64_t epoch,
		     int64_t ahead_ns)
{
	const uint32_t at = h->epoch_count++;
	const int64_t ts_ns =
		at > 0 ? timeline_ns(h, at - 1) + ahead_ns : INT64_C(1) << 60;

	CHECK(at < HIERARCHY_EPOCHS_MAX);
	if (epoch == REFERENCE_EPOCH)
		make_reference(h, node);
	h->epochs[at].number = epoch;
	h->epochs[at].carrier = node;
	h->epochs[at].offset_ns =
		ts_ns - clocks_oscillator(&h->hosts[node].clock, h->now_ns);
	for (uint32_t i = 0; i < HIERARCHY_NODES; i++)
		if (!h->hosts[i].dead)
			step(h, i,
			     (struct timesync_event){
				     .type = TIMESYNC_EV_EPOCH,
				     .epoch = {.leader = node + 1,
					       .epoch = epoch,
					       .self = i == node,
					       .anchor_raw_ns = raw(h, node),
					       .anchor_ts_ns = ts_ns}});
}

/* -- life ------------------------------------------------------------------ */

static void make_follower(struct hierarchy *h, uint32_t index)
{
	const struct follower_config config = {
		.tag = index < servers(h) ? index + 1 : 0,
		.site = h->plan.unnamed_sites ? 0 : 1 + index % 3,
	};
	struct follower_candidate list[FOLLOWER_CANDIDATES_MAX];
	struct follower *follower = malloc(sizeof(*follower));
	uint32_t count = 0;

	CHECK(follower != NULL && servers(h) <= FOLLOWER_CANDIDATES_MAX);
	for (uint32_t i = 0; i < servers(h); i++)
		if (i != index)
			list[count++] = (struct follower_candidate){
				.id = i + 1,
				.tag = i < HIERARCHY_NODES ? 0 : i + 1};
	follower_init(follower, prng_next(&h->prng));
	follower_configure(follower, &config, list, count, raw(h, index));
	h->hosts[index].follower = follower;
}

static void make_host(struct hierarchy *h, uint32_t index)
{
	struct hierarchy_host *host = &h->hosts[index];
	struct timesync_config config = {
		.self = index + 1,
		.follows = index >= HIERARCHY_NODES,
		.sync_interval_ns = h->plan.sync_interval_ns,
		.min_peers = index < HIERARCHY_NODES ? 2 : 3,
		.max_peers = 5,
		.timeout_ns = TIMEOUT_NS,
		.drift_threshold = 0.1,
		.adjustment_rate = 0.1,
		.history_size = 10,
		.max_rate_ppb = 200000,
		.max_slew_ppb = 500000,
		.max_correction_ns = 250 * NS_PER_MS,
		.target_bound_ns = h->plan.target_bound_ns,
		.void_after_ns = 600 * NS_PER_SEC,
		.max_rtt_ns = 500 * NS_PER_MS,
		.precision_ns = 50,
		.seed = prng_next(&h->prng),
	};

	host->clock = (struct sim_clock){
		.rate_ppb = (int64_t)prng_below(&h->prng, 80001) - 40000,
		.limit_ppb = 100000,
		.raw_ahead_ns =
			NS_PER_SEC + (int64_t)prng_below(&h->prng, 1ull << 50),
	};
	for (uint32_t i = 0; i < HIERARCHY_NODES && !config.follows; i++)
		if (i != index)
			config.peers[config.peer_count++] = i + 1;
	host->timesync = timesync_new(&config, raw(h, index));
	host->pending = calloc(servers(h), sizeof(*host->pending));
	host->waiting = calloc(h->count, sizeof(*host->waiting));
	CHECK(host->timesync && host->pending && host->waiting);
	if (config.follows)
		make_follower(h, index);
	post(h, &(struct hierarchy_event){.kind = TICK, .host = index},
	     (int64_t)prng_below(&h->prng, NS_PER_SEC));
}

struct hierarchy *hierarchy_new(const struct hierarchy_plan *plan,
				struct measure *measure)
{
	struct hierarchy *h = calloc(1, sizeof(*h));

	CHECK(h != NULL);
	h->plan = *plan;
	h->measure = measure;
	h->count = servers(h) + plan->leaves;
	h->hosts = calloc(h->count, sizeof(*h->hosts));
	CHECK(h->hosts != NULL);
	prng_seed(&h->prng, plan->seed);
	for (uint32_t i = 0; i < h->count; i++)
		make_host(h, i);
	hierarchy_elect(h, 0, 1, 0);
	return h;
}

void hierarchy_free(struct hierarchy *h)
{
	for (uint32_t i = 0; i < h->count; i++) {
		timesync_free(h->hosts[i].timesync);
		free(h->hosts[i].follower);
		free(h->hosts[i].pending);
		free(h->hosts[i].waiting);
	}
	for (uint32_t i = 0; i < h->heap_count; i++)
		free(h->heap[i]);
	free(h->heap);
	free(h->hosts);
	free(h);
}

static uint64_t packets_of(const struct hierarchy *h)
{
	uint64_t packets = 0;

	for (uint32_t i = 0; i < h->count; i++)
		packets += h->hosts[i].packets;
	return packets;
}

/* While it is measured, a relay of each site dies, and then the leader changes.
 */
void hierarchy_measure(struct measure *measure, const struct scenario *scenario,
		       uint64_t seed)
{
	const struct hierarchy_plan plan = {
		.relays = scenario->relays,
		.leaves = scenario->nodes - scenario->relays - HIERARCHY_NODES,
		.sync_interval_ns = (int64_t)(scenario->sync_interval_s * 1e9),
		.target_bound_ns = (int64_t)(scenario->target_bound_us * 1e3),
		.seed = seed,
	};
	const uint32_t span_s = scenario->seconds - scenario->warm_s;
	struct hierarchy *h = hierarchy_new(&plan, measure);
	uint64_t packets;

	hierarchy_run(h, scenario->warm_s * NS_PER_SEC);
	packets = packets_of(h);
	h->measuring = true;
	for (uint32_t i = 0; i < 3; i++)
		h->hosts[HIERARCHY_NODES + i].dead = true;
	hierarchy_run(h, span_s * NS_PER_SEC / 2);
	hierarchy_elect(h, 1, 2, 30 * NS_PER_MS);
	hierarchy_run(h, span_s * NS_PER_SEC / 2);
	measure->packets_per_s +=
		(double)(packets_of(h) - packets) / span_s / h->count;
	measure->usable_s = INFINITY;
	measure->runs++;
	hierarchy_free(h);
}
