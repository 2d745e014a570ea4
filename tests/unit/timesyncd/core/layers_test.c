/* Three nodes with both layers and one server. Node 1 leads, and its timeline
 * is seven seconds ahead of UTC. Each node reads its clock after every step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "timesyncd/core/carrier.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"
#include "timesyncd/core/reference.h"

#define S	    NS_PER_SEC
#define NODES	    3u
#define SERVER	    NODES /* its index among a node's requests */
#define STEP_NS	    (10 * NS_PER_MS)
#define UTC_NS	    (INT64_C(1800000000) * S) /* minus raw */
#define TIMELINE_NS (UTC_NS + 7 * S)
#define TERM	    5

struct node {
	struct layers layers;
	struct fallback fallback;
	bool asked[NODES + 1];
	int64_t deadline_ns, seen_ns;
	uint32_t seen_disruptions;
	uint32_t gaps; /* readings without a bound, after the first with one */
	uint32_t fallbacks;
};

static struct {
	struct node nodes[NODES];
	int64_t raw_ns;	  /* of all nodes */
	int64_t ahead_ns; /* the server has stepped by this */
	bool silent;
} w;

static const struct timesync_clock *timeline_of(uint32_t i)
{
	return timesync_clock(w.nodes[i].layers.timeline);
}

static void step(struct node *node, struct timesync_event event,
		 const struct timesync_clock *utc)
{
	const struct layers *layers = &node->layers;
	struct timesync_effects effects;

	event.raw_ns = w.raw_ns;
	layers_step(&node->layers, &event, utc, &effects);
	node->deadline_ns = effects.deadline_ns;
	for (uint32_t i = 0; i < effects.ask_count; i++) {
		const uint32_t id = effects.ask[i];
		bool *asked =
			&node->asked[reference_is_id(id) ? SERVER : id - 1];

		assert_false(*asked);
		*asked = true;
	}
	if (effects.publish)
		fallback_show(&node->fallback, timesync_clock(layers->timeline),
			      layers_utc(layers),
			      layers_utc_is_stepping(layers), w.raw_ns);
}

static void answer(struct node *node, uint32_t by)
{
	struct timesync_event event = {.type = TIMESYNC_EV_REPLY};
	struct timesync_exchange *reply = &event.reply;
	const struct timesync_clock *utc = NULL;

	*reply = (struct timesync_exchange){.peer = by + 1,
					    .t1_ns = w.raw_ns,
					    .t2_ns = w.raw_ns + 10000,
					    .t3_ns = w.raw_ns + 10000,
					    .t4_ns = w.raw_ns + 20000,
					    .server_boot = 1};
	w.raw_ns = reply->t4_ns;
	node->asked[by] = false;
	if (by == SERVER && w.silent) {
		event = (struct timesync_event){.type = TIMESYNC_EV_TIMEOUT,
						.peer = REFERENCE_SERVER_ID(1)};
	} else if (by == SERVER) {
		reply->peer = REFERENCE_SERVER_ID(1);
		reply->t2_ns = reply->t3_ns += w.ahead_ns;
		reply->server_clock =
			(struct timesync_clock){.quality = TIMESYNC_SYNCED,
						.epoch = REFERENCE_EPOCH,
						.asof_ns = reply->t2_ns,
						.offset_ns = UTC_NS,
						.bound_ns = 100000,
						.void_after_ns = INT64_MAX,
						.stratum = 1};
	} else {
		reply->server_clock = *timeline_of(by);
		utc = layers_utc(&w.nodes[by].layers);
	}
	step(node, event, utc);
}

static void read_clock(struct node *node)
{
	const struct timesync_clock *shown = &node->fallback.shown;
	const struct interval at = timesync_clock_at(shown, w.raw_ns);

	if (interval_is_empty(at)) {
		node->gaps += node->seen_ns != 0;
		return;
	}
	const int64_t middle_ns = at.low_ns + (at.high_ns - at.low_ns) / 2;

	if (shown->epoch != REFERENCE_EPOCH) {
		assert_int_equal(shown->quality, TIMESYNC_HOLDOVER);
		assert_true(interval_contains(at, w.raw_ns + TIMELINE_NS));
		node->fallbacks++;
	} else if (w.ahead_ns == 0) {
		assert_true(interval_contains(at, w.raw_ns + UTC_NS));
	}
	assert_true(middle_ns >= node->seen_ns ||
		    shown->disruptions != node->seen_disruptions);
	node->seen_ns = middle_ns;
	node->seen_disruptions = shown->disruptions;
}

static void run(int64_t for_ns)
{
	for (const int64_t end_ns = w.raw_ns + for_ns; w.raw_ns < end_ns;) {
		w.raw_ns += STEP_NS;
		for (struct node *node = w.nodes; node < w.nodes + NODES;
		     node++) {
			read_clock(node);
			if (w.raw_ns >= node->deadline_ns)
				step(node, (struct timesync_event){0}, NULL);
			for (uint32_t by = 0; by <= SERVER; by++)
				if (node->asked[by])
					answer(node, by);
		}
	}
}

static void start_node(uint32_t index)
{
	struct node *node = &w.nodes[index];
	const struct timesync_config config = {
		.self = index + 1,
		.peers = {(index + 1) % NODES + 1, (index + 2) % NODES + 1,
			  REFERENCE_SERVER_ID(1)},
		.peer_gap_ns = {0, 0, 2 * S},
		.peer_count = 3,
		.sync_interval_ns = 4 * S,
		.min_peers = 3,
		.max_peers = 5,
		.timeout_ns = S,
		.drift_threshold = 0.1,
		.adjustment_rate = 0.1,
		.history_size = 4,
		.max_rate_ppb = 200000,
		.max_slew_ppb = 500000,
		.max_correction_ns = 250 * NS_PER_MS,
		.target_bound_ns = NS_PER_MS,
		.void_after_ns = 20 * S,
		.max_rtt_ns = S / 2,
		.precision_ns = 100,
		.seed = index,
	};
	struct timesync_event epoch = {.type = TIMESYNC_EV_EPOCH};

	epoch.epoch.epoch = REFERENCE_EPOCH;
	assert_int_equal(layers_init(&node->layers, &config, true, w.raw_ns),
			 RFS_ERR_OK);
	step(node, epoch, NULL);
	epoch.epoch.epoch = TERM;
	epoch.epoch.leader = 1;
	epoch.epoch.self = index == 0;
	epoch.epoch.anchor_raw_ns = w.raw_ns;
	epoch.epoch.anchor_ts_ns = w.raw_ns + TIMELINE_NS;
	step(node, epoch, NULL);
}

static int begin(void **state)
{
	(void)state;
	memset(&w, 0, sizeof(w));
	w.raw_ns = 1000 * S;
	for (uint32_t i = 0; i < NODES; i++)
		start_node(i);
	return 0;
}

static int end(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < NODES; i++)
		layers_fini(&w.nodes[i].layers);
	return 0;
}

static bool all_show(uint64_t epoch)
{
	for (uint32_t i = 0; i < NODES; i++)
		if (w.nodes[i].fallback.shown.epoch != epoch)
			return false;
	return true;
}

static void run_until_all_show(uint64_t epoch)
{
	for (int s = 0; s < 6000 && !all_show(epoch); s++)
		run(S);
	assert_true(all_show(epoch));
}

static uint64_t answers_of_first_node(const struct timesync *timesync)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];

	assert_true(timesync_peers(timesync, views) > 0);
	return views[0].answered;
}

static void expect(uint64_t epoch, uint32_t disruptions)
{
	for (uint32_t i = 0; i < NODES; i++) {
		const struct node *node = &w.nodes[i];

		assert_int_equal(timeline_of(i)->quality, TIMESYNC_SYNCED);
		assert_int_equal(timeline_of(i)->epoch, TERM);
		assert_int_equal(timeline_of(i)->disruptions, 0);
		assert_int_equal(node->fallback.shown.epoch, epoch);
		assert_int_equal(node->fallback.shown.disruptions, disruptions);
		assert_int_equal(node->fallback.lost, epoch != REFERENCE_EPOCH);
		assert_int_equal(node->gaps, 0);
		assert_int_equal(answers_of_first_node(node->layers.timeline),
				 answers_of_first_node(node->layers.utc));
	}
}

static void readers_keep_a_bound_while_the_server_goes_and_comes(void **state)
{
	(void)state;
	run(20 * S);
	expect(REFERENCE_EPOCH, 0);
	w.silent = true;
	run_until_all_show(TERM);
	run(30 * S);
	expect(TERM, 1);
	w.silent = false;
	run_until_all_show(REFERENCE_EPOCH);
	expect(REFERENCE_EPOCH, 2);
}

static void a_start_without_the_server_leaves_the_timeline(void **state)
{
	(void)state;
	w.silent = true;
	run(FALLBACK_PATIENCE_NS - S);
	assert_int_equal(w.nodes[0].fallbacks, 0);
	run(3 * S);
	expect(TERM, 0);

	const struct node *node = &w.nodes[1];
	const struct timesync_clock served = fallback_served(
		&node->fallback, timeline_of(1), layers_utc(&node->layers));

	assert_int_equal(served.epoch, TERM);
	assert_int_equal(served.quality, TIMESYNC_HOLDOVER);
}

static void a_step_of_the_server_is_no_loss(void **state)
{
	(void)state;
	run(20 * S);
	w.ahead_ns = -5 * S;
	run(300 * S);
	for (uint32_t i = 0; i < NODES; i++) {
		assert_true(w.nodes[i].gaps > 0);
		assert_int_equal(w.nodes[i].fallbacks, 0);
		w.nodes[i].gaps = 0;
	}
	expect(REFERENCE_EPOCH, 0);
}

static bool counts(const struct timesync *timesync, uint32_t id)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];

	for (uint32_t i = timesync_peers(timesync, views); i-- > 0;)
		if (views[i].id == id)
			return views[i].claims;
	return false;
}

static void a_peer_bears_witness_of_both_clocks(void **state)
{
	const struct layers *layers = &w.nodes[1].layers;

	(void)state;
	run(20 * S);
	assert_true(counts(layers->utc, 1));
	assert_true(counts(layers->utc, 3));
	assert_true(counts(layers->timeline, 1));
	assert_true(counts(layers->timeline, 3));
	assert_int_equal(timeline_of(1)->quality, TIMESYNC_SYNCED);
	assert_int_equal(w.nodes[1].fallback.shown.quality, TIMESYNC_SYNCED);
}

static void a_follower_counts_each_change_of_its_sources(void **state)
{
	struct timesync_clock clock = {.quality = TIMESYNC_SYNCED,
				       .epoch = REFERENCE_EPOCH,
				       .void_after_ns = INT64_MAX};
	struct fallback f = {0};

	(void)state;
	assert_int_equal(fallback_show(&f, &clock, NULL, false, S)->disruptions,
			 0);
	clock.quality = TIMESYNC_HOLDOVER;
	clock.epoch = TERM;
	clock.disruptions = 1; /* a step of the shift */
	assert_int_equal(fallback_show(&f, &clock, NULL, false, S)->disruptions,
			 2);
	assert_true(f.lost);
	clock.epoch = REFERENCE_EPOCH;
	clock.disruptions = 0;
	assert_true(fallback_show(&f, &clock, NULL, false, S)->disruptions > 2);
	assert_false(f.lost);
}

static void a_mesh_keeps_its_timeline_near_utc(void **state)
{
	struct timesync_clock utc = {.quality = TIMESYNC_SYNCED,
				     .epoch = REFERENCE_EPOCH,
				     .offset_ns = UTC_NS,
				     .void_after_ns = INT64_MAX};
	const struct timesync_clock none = {0};
	struct timesync_event event;
	struct carrier carrier;
	int64_t raw_ns = S;

	(void)state;
	carrier_init(&carrier, 1, (uint32_t[]){1}, 1, raw_ns,
		     (struct story){0});
	for (; raw_ns < 10 * S; raw_ns += S)
		(void)carrier_step(&carrier, raw_ns, raw_ns + TIMELINE_NS,
				   &none, NULL, 0, &event);
	const uint64_t first = carrier.epoch;

	assert_true(carrier_follow_utc(&carrier, raw_ns, 0, &utc, &event));
	assert_true(event.epoch.self && event.epoch.epoch > first);
	assert_int_equal(event.epoch.anchor_ts_ns - event.epoch.anchor_raw_ns,
			 UTC_NS);
	utc.offset_ns += CARRIER_ASTRAY_NS / 2;
	assert_false(carrier_follow_utc(&carrier, 60 * S, 0, &utc, &event));
	utc.asof_ns = raw_ns;
	utc.drift_ppb = 50000000;
	assert_false(carrier_follow_utc(&carrier, 400 * S, 0, &utc, &event));
	assert_true(carrier_follow_utc(&carrier, 600 * S, 0, &utc, &event));
}

static void a_return_to_an_earlier_time_is_a_disruption(void **state)
{
	const struct timesync_clock none = {0};
	struct timesync_clock clock = {.quality = TIMESYNC_SYNCED,
				       .offset_ns = 100 * NS_PER_SEC,
				       .void_after_ns = INT64_MAX};
	struct fallback fallback = {0};

	(void)state;
	for (uint32_t i = 1; i <= 4; i++) {
		clock.epoch = i;
		clock.offset_ns -= i == 3 ? 3 * NS_PER_SEC : 0;
		fallback_show(&fallback, &none, NULL, false,
			      i * NS_PER_SEC - 1);
		fallback_show(&fallback, &clock, NULL, false, i * NS_PER_SEC);
		assert_int_equal(fallback.shown.disruptions, i >= 3);
	}
	clock.epoch++;
	clock.offset_ns -= NS_PER_SEC;
	fallback_show(&fallback, &clock, NULL, false, 5 * NS_PER_SEC);
	assert_int_equal(fallback.shown.disruptions, 2);
}

int main(void)
{
#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, begin, end)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_return_to_an_earlier_time_is_a_disruption),
		IN_WORLD(readers_keep_a_bound_while_the_server_goes_and_comes),
		IN_WORLD(a_start_without_the_server_leaves_the_timeline),
		IN_WORLD(a_step_of_the_server_is_no_loss),
		IN_WORLD(a_peer_bears_witness_of_both_clocks),
		cmocka_unit_test(a_follower_counts_each_change_of_its_sources),
		cmocka_unit_test(a_mesh_keeps_its_timeline_near_utc),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
