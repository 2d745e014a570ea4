/* Nodes that follow references through steps, leap seconds and slow answers.
 * Every published interval is held against UTC and against the reading before.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <time.h>

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/prng.h"
#include "tests/unit/timesyncd/mesh.h"
#include "timesyncd/core/polling.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/scale.h"
#include "timesyncd/core/state.h"
#include "timesyncd/core/utc.h"

#define S	  NS_PER_SEC
#define NODES_MAX 5
#define READ_NS	  (50 * NS_PER_MS)
/* 2027-01-01, which true time reaches at MIDNIGHT_NS. */
#define NEW_YEAR_NS (INT64_C(1798761600) * S)
#define MIDNIGHT_NS (60 * S)
/* Until every node has asked again, a step that nobody announced is unknown. */
#define UNKNOWN_NS (6 * S)

/* A server, or with `system` the clock of the host with the same index. */
struct source {
	int64_t ahead_ns;
	enum timesync_leap leap; /* announced until midnight, and then made */
	bool smears; /* an inserted second, by 100 ppm from the start */
	bool silent;
	int64_t gap_ns;
	int64_t dispersion_ns;
	int64_t hold_ns;   /* on the way of the next request */
	int64_t detour_ns; /* on the way of every request */
};

struct request {
	int64_t due_ns; /* 0: none */
	bool answered, lost;
	struct timesync_exchange exchange;
};

struct node {
	struct timesync *core;
	struct timesync_config config;
	struct request requests[TIMESYNC_PEERS_MAX];
	int64_t raw_ahead_ns, tick_ns, seen_ns, lie_ns;
	bool stalled, deaf; /* no events; no references configured */
	bool unrouted;	    /* its requests to servers are lost */
	uint32_t asked;	    /* requests to servers */
};

static struct world {
	struct prng prng;
	struct node nodes[NODES_MAX];
	struct source sources[NODES_MAX];
	struct source utc;
	uint32_t node_count, server_count; /* no servers: reference = system */
	int64_t now_ns, start_ns, unknown_until_ns;
	bool public;
	int64_t queue_ns; /* the longest of each way; 0: 20 us */
	/* findings */
	uint32_t wrong, backwards, disrupted, unusable, unsynced;
	int64_t widest_ns;
} w;

static int64_t raw_of(uint32_t n)
{
	return 1000 * S + w.nodes[n].raw_ahead_ns + w.now_ns +
	       units_scale_ppb(w.now_ns, 20000 * (int64_t)n - 30000);
}

static int64_t time_of(const struct source *source)
{
	int64_t time_ns = w.start_ns + w.now_ns + source->ahead_ns;

	if (source->smears)
		return time_ns - S / 2 - w.now_ns / 10000;
	if (source->leap == TIMESYNC_LEAP_INSERT && w.now_ns >= MIDNIGHT_NS)
		return time_ns - S;
	if (source->leap == TIMESYNC_LEAP_DELETE && w.now_ns >= MIDNIGHT_NS - S)
		return time_ns + S;
	return time_ns;
}

static const struct timesync_clock *clock_of(uint32_t n)
{
	return timesync_clock(w.nodes[n].core);
}

static void read_clock(uint32_t n)
{
	struct node *node = &w.nodes[n];
	struct interval at = timesync_clock_at(clock_of(n), raw_of(n));

	w.disrupted += clock_of(n)->quality == TIMESYNC_DISRUPTED;
	w.unsynced += clock_of(n)->quality != TIMESYNC_SYNCED;
	w.unusable += interval_is_empty(at);
	if (interval_is_empty(at))
		return;

	int64_t half_ns = (at.high_ns - at.low_ns) / 2;

	w.wrong += w.now_ns >= w.unknown_until_ns &&
		   !interval_contains(at, time_of(&w.utc));
	w.backwards += at.low_ns + half_ns < node->seen_ns;
	node->seen_ns = at.low_ns + half_ns;
	if (half_ns > w.widest_ns)
		w.widest_ns = half_ns;
}

static struct source *source_of(uint32_t n, uint32_t id)
{
	if (!reference_is_id(id))
		return NULL;
	return &w.sources[id == REFERENCE_SYSTEM_ID
				  ? n
				  : id - REFERENCE_SERVER_ID(1)];
}

static int64_t way_ns(void)
{
	const int64_t queue_ns = w.queue_ns > 0 ? w.queue_ns : 20000;

	return 100000 + (int64_t)prng_below(&w.prng, (uint64_t)queue_ns);
}

static void ask(uint32_t n, uint32_t id)
{
	struct node *node = &w.nodes[n];
	struct source *source = source_of(n, id);
	struct request request = {
		.due_ns = w.now_ns + way_ns(),
		.exchange = {.peer = id, .t1_ns = raw_of(n), .server_boot = 1},
		.lost = source != NULL ? source->silent || node->unrouted
				       : w.nodes[id - 1].core == NULL,
	};

	if (source != NULL) {
		node->asked++;
		request.due_ns += source->hold_ns + source->detour_ns;
		source->hold_ns = 0;
	}
	if (request.lost)
		request.due_ns = w.now_ns + S;
	for (uint32_t i = 0; i < node->config.peer_count; i++)
		if (node->config.peers[i] == id)
			node->requests[i] = request;
}

static void step(uint32_t n, struct timesync_event event)
{
	struct timesync_effects effects;

	event.raw_ns = raw_of(n);
	timesync_step(w.nodes[n].core, &event, &effects);
	w.nodes[n].tick_ns =
		w.now_ns + effects.deadline_ns - event.raw_ns + 99999;
	for (uint32_t i = 0; i < effects.ask_count; i++)
		ask(n, effects.ask[i]);
	read_clock(n);
}

static void answer(uint32_t n, struct timesync_exchange *exchange)
{
	const struct source *source = source_of(n, exchange->peer);

	if (source == NULL) {
		exchange->t2_ns = exchange->t3_ns = raw_of(exchange->peer - 1);
		exchange->server_clock = *clock_of(exchange->peer - 1);
		exchange->server_clock.offset_ns +=
			w.nodes[exchange->peer - 1].lie_ns;
		return;
	}
	exchange->t2_ns = exchange->t3_ns =
		time_of(source) - w.start_ns + 9999 * S;
	exchange->server_clock = (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = REFERENCE_EPOCH,
		.asof_ns = exchange->t3_ns,
		.offset_ns = w.start_ns - 9999 * S,
		.bound_ns = 50000 + source->dispersion_ns,
		.void_after_ns = INT64_MAX,
		.stratum = 1,
		/* Some servers keep announcing for a while. */
		.leap = w.now_ns < MIDNIGHT_NS + 20 * S ? source->leap
							: TIMESYNC_LEAP_NONE,
	};
}

static void carry(uint32_t n, struct request *request)
{
	struct timesync_event event = {.type = TIMESYNC_EV_REPLY};

	if (!request->lost && !request->answered) {
		answer(n, &request->exchange);
		request->answered = true;
		request->due_ns = w.now_ns + way_ns();
		return;
	}
	request->due_ns = 0;
	event.reply = request->exchange;
	event.reply.t4_ns = raw_of(n);
	if (request->lost)
		event = (struct timesync_event){.type = TIMESYNC_EV_TIMEOUT,
						.peer = request->exchange.peer};
	step(n, event);
}

/* Do what is due at a node; returns when more is, or next_ns if that is sooner.
 */
static int64_t serve(uint32_t n, int64_t next_ns)
{
	struct node *node = &w.nodes[n];

	read_clock(n);
	if (node->stalled)
		return next_ns;
	for (uint32_t i = 0; i < node->config.peer_count; i++)
		if (node->requests[i].due_ns != 0 &&
		    node->requests[i].due_ns <= w.now_ns)
			carry(n, &node->requests[i]);
	if (node->tick_ns <= w.now_ns)
		step(n, (struct timesync_event){.type = TIMESYNC_EV_TICK});
	for (uint32_t i = 0; i < node->config.peer_count; i++)
		if (node->requests[i].due_ns != 0 &&
		    node->requests[i].due_ns < next_ns)
			next_ns = node->requests[i].due_ns;
	return node->tick_ns < next_ns ? node->tick_ns : next_ns;
}

static void run(int64_t for_ns)
{
	int64_t end_ns = w.now_ns + for_ns;

	while (w.now_ns < end_ns) {
		int64_t next_ns = end_ns - w.now_ns < READ_NS
					  ? end_ns
					  : w.now_ns + READ_NS;

		for (uint32_t n = 0; n < w.node_count; n++)
			if (w.nodes[n].core != NULL)
				next_ns = serve(n, next_ns);
		w.now_ns = next_ns;
	}
}

static void add_peer(struct timesync_config *config, uint32_t id,
		     int64_t gap_ns)
{
	config->peer_gap_ns[config->peer_count] = gap_ns;
	config->peer_public[config->peer_count] = w.public && gap_ns > 0;
	config->peers[config->peer_count++] = id;
}

static void tell(void *ctx, const char *text)
{
	if (getenv("TRACE") != NULL)
		printf("%8.3f %d: %s\n", (double)w.now_ns / 1e9,
		       (int)((struct node *)ctx - w.nodes) + 1, text);
}

static void start(uint32_t n)
{
	struct node *node = &w.nodes[n];

	node->config = (struct timesync_config){
		.self = n + 1,
		.sync_interval_ns = 60 * S,
		.min_peers = 3,
		.max_peers = 5,
		.timeout_ns = S,
		.drift_threshold = 0.1,
		.adjustment_rate = 0.1,
		.history_size = 10,
		.max_rate_ppb = 200000,
		.max_slew_ppb = 500000,
		.max_correction_ns = 250 * NS_PER_MS,
		.target_bound_ns = NS_PER_MS,
		.void_after_ns = 600 * S,
		.max_rtt_ns = 500 * NS_PER_MS,
		.precision_ns = 50,
		.seed = prng_next(&w.prng),
		.story = {.line = tell, .ctx = node},
	};
	for (uint32_t i = 0; i < w.node_count; i++)
		if (i != n)
			add_peer(&node->config, i + 1, 0);
	for (uint32_t i = 0; i < w.server_count && !node->deaf; i++)
		add_peer(&node->config, REFERENCE_SERVER_ID(i + 1),
			 REFERENCE_SERVER_GAP_NS + w.sources[i].gap_ns);
	if (w.server_count == 0)
		add_peer(&node->config, REFERENCE_SYSTEM_ID,
			 REFERENCE_SYSTEM_GAP_NS);
	node->core = timesync_new(&node->config, raw_of(n));
	assert_non_null(node->core);
	step(n, (struct timesync_event){.type = TIMESYNC_EV_EPOCH,
					.epoch.epoch = REFERENCE_EPOCH});
}

static int clear(void **state)
{
	(void)state;
	for (uint32_t n = 0; n < NODES_MAX; n++)
		timesync_free(w.nodes[n].core);
	memset(&w, 0, sizeof(w));
	return 0;
}

static void plan(uint32_t nodes, uint32_t servers)
{
	clear(NULL);
	prng_seed(&w.prng, 10 * nodes + servers);
	w.node_count = nodes;
	w.server_count = servers;
	w.start_ns = NEW_YEAR_NS - MIDNIGHT_NS;
}

static void begin(void)
{
	for (uint32_t n = 0; n < w.node_count; n++)
		start(n);
	run(25 * S);
	w.unusable = w.unsynced = 0;
	w.widest_ns = 0;
}

/* The first `count` sources step, apart_ns after each other; UTC with them. */
static void step_sources(uint32_t count, int64_t by_ns, int64_t apart_ns)
{
	w.unknown_until_ns = w.now_ns + count * apart_ns + UNKNOWN_NS;
	w.utc.ahead_ns += by_ns;
	for (uint32_t i = 0; i < count; i++) {
		w.sources[i].ahead_ns += by_ns;
		run(apart_ns);
	}
}

static void announce(uint32_t count, enum timesync_leap leap)
{
	for (uint32_t i = 0; i < count; i++)
		w.sources[i].leap = leap;
}

static void assert_tight(void)
{
	for (uint32_t n = 0; n < w.node_count; n++) {
		struct interval at = timesync_clock_at(clock_of(n), raw_of(n));

		assert_int_equal(clock_of(n)->quality, TIMESYNC_SYNCED);
		assert_true(interval_contains(at, time_of(&w.utc)));
		assert_true(at.high_ns - at.low_ns < 10 * NS_PER_MS);
	}
	assert_int_equal(w.wrong, 0);
}

static void assert_unharmed(void)
{
	assert_tight();
	assert_int_equal(w.backwards, 0);
	assert_int_equal(w.disrupted, 0);
	for (uint32_t n = 0; n < w.node_count; n++)
		assert_int_equal(
			clock_of(n)->disruptions + clock_of(n)->steps_back, 0);
}

/* -- steps ----------------------------------------------------------------- */

static void a_step_of_most_references_is_followed(void **state)
{
	static const struct {
		uint32_t nodes, servers, stepping;
		int64_t by_ms, apart_s;
	} cases[] = {
		{3, 1, 1, -1000, 0},   {3, 1, 1, 1000, 0},
		{3, 1, 1, -50, 0},     {3, 3, 3, -1000, 0},
		{3, 3, 2, -1000, 7},   {3, 3, 3, 300, 3},
		{1, 1, 1, -10000, 0},  {1, 3, 3, -1000, 0},
		{2, 1, 1, 3600000, 0}, {3, 0, 3, -1000, 0},
		{3, 0, 2, 1000, 4},    {1, 0, 1, -1000, 0},
		{2, 0, 2, -200, 3},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		plan(cases[i].nodes, cases[i].servers);
		begin();
		step_sources(cases[i].stepping, cases[i].by_ms * NS_PER_MS,
			     cases[i].apart_s * S);
		run(35 * S);
		assert_unharmed();
	}
}

static void a_far_server_is_followed_with_its_distance(void **state)
{
	(void)state;
	plan(2, 1);
	w.nodes[1].deaf = true;
	w.sources[0].dispersion_ns = 2900 * NS_PER_MS;
	w.sources[0].ahead_ns = 2 * S;
	begin();
	run(300 * S);
	assert_int_equal(w.wrong + w.unsynced, 0);
	assert_in_range(w.widest_ns, 2900 * NS_PER_MS, 3 * S);
}

static void a_server_that_lies_by_turns_keeps_no_clock_down(void **state)
{
	uint32_t down_s = 0;

	(void)state;
	plan(1, 3);
	w.sources[1].gap_ns = w.sources[2].gap_ns = 8 * S;
	begin();
	for (int second = 0; second < 1200; second++) {
		w.sources[0].ahead_ns = second / 7 % 2 * 5 * S;
		run(S);
		down_s += clock_of(0)->quality != TIMESYNC_SYNCED;
	}
	assert_in_range(down_s, 1, 40);
	assert_int_equal(w.wrong, 0);
}

static void servers_that_disagree_give_no_time_at_the_start(void **state)
{
	(void)state;
	plan(1, 2);
	w.sources[1].ahead_ns = 100 * NS_PER_MS;
	start(0);
	run(20 * S);
	assert_int_equal(w.widest_ns, 0);
}

static void a_step_of_a_minority_moves_nobody(void **state)
{
	(void)state;
	for (uint32_t servers = 0; servers <= 3; servers += 3) {
		plan(3, servers);
		begin();
		w.sources[0].ahead_ns = -S;
		run(20 * S);
		assert_unharmed();
		assert_true(w.widest_ns < 10 * NS_PER_MS);
	}
}

/* Runs, and demands that node n alone is right whenever it has a bound. */
static void run_right(uint32_t n, int seconds)
{
	for (int i = 0; i < 10 * seconds; i++) {
		run(S / 10);

		struct interval at = timesync_clock_at(clock_of(n), raw_of(n));

		assert_true(interval_is_empty(at) ||
			    interval_contains(at, time_of(&w.utc)));
	}
}

static void nodes_that_missed_a_step_do_not_undo_it(void **state)
{
	(void)state;
	plan(3, 3);
	begin();
	for (uint32_t n = 0; n < 3; n++)
		w.nodes[n].unrouted = true;
	run(60 * S);
	w.nodes[1].stalled = w.nodes[2].stalled = true;
	step_sources(3, 500 * NS_PER_MS, 0);
	w.nodes[0].unrouted = false;
	while (!w.nodes[0].core->utc.backed)
		run(NS_PER_MS);
	w.nodes[0].unrouted = true;
	run_right(0, 60);
}

/* Node 1's interval widens fast after the step, and soon covers the time of its
 * old relay. */
static void a_relay_that_missed_a_step_is_followed_once_it_knows(void **state)
{
	const struct timesync_event hurry = {.type = TIMESYNC_EV_HURRY};

	(void)state;
	plan(2, 3);
	w.public = w.nodes[1].unrouted = true;
	begin();
	assert_int_equal(w.nodes[1].core->utc.relay, 1);
	w.nodes[1].unrouted = false;
	w.nodes[0].stalled = true;
	w.nodes[0].lie_ns = 2 * S;
	run(200 * S);
	step_sources(3, 500 * NS_PER_MS, 0);
	while (w.nodes[1].core->ageing.stage == AGEING_CONFIRMED)
		run(NS_PER_MS);
	run_right(1, 20);
	step(1, hurry);
	run_right(1, 10);
	assert_int_equal(w.nodes[1].core->utc.relay, 0);
	w.nodes[0].lie_ns = 500 * NS_PER_MS;
	step(1, hurry);
	run_right(1, 10);
	assert_int_equal(w.nodes[1].core->utc.relay, 1);
}

static void the_rate_is_confirmed_soon_after_a_step(void **state)
{
	(void)state;
	plan(1, 3);
	w.public = true;
	begin();
	run(2000 * S);
	for (int steps = 0; steps < 2; steps++) {
		step_sources(3, S, 0);
		while (w.nodes[0].core->ageing.stage == AGEING_CONFIRMED)
			run(S);
		run(3 * POLLING_LEAST_NS);
		assert_int_equal(w.nodes[0].core->ageing.stage,
				 AGEING_CONFIRMED);
	}
}

static void a_long_step_back_is_told_to_readers(void **state)
{
	struct scale scale = {
		.held = {.epoch = REFERENCE_EPOCH, .until_ts_ns = INT64_MAX}};

	(void)state;
	plan(1, 1);
	begin();
	step_sources(1, -3600 * S, 0);
	run(20 * S);
	assert_tight();
	assert_int_equal(w.backwards, 1);
	/* raftd reads the timeline, and keeps its lease. */
	assert_int_equal(clock_of(0)->disruptions, 0);
	assert_int_equal(
		scale_show(&scale, clock_of(0), raw_of(0))->disruptions, 1);
}

static void one_wild_answer_moves_nothing(void **state)
{
	(void)state;
	for (int64_t sign = -1; sign <= 1; sign += 2) {
		plan(1, 1);
		begin();
		w.sources[0].ahead_ns = sign * 3600 * S;
		while (clock_of(0)->quality == TIMESYNC_SYNCED)
			run(READ_NS);
		/* Nor does a second one, 2 s later. */
		run(sign > 0 ? 5 * S / 2 : 0);
		w.sources[0].ahead_ns = 0;
		run(10 * S);
		assert_unharmed();
	}
}

static void a_jump_of_the_raw_clock_is_still_a_disruption(void **state)
{
	(void)state;
	plan(3, 1);
	begin();
	w.nodes[0].raw_ahead_ns = 300 * NS_PER_MS;
	w.unknown_until_ns = w.now_ns + UNKNOWN_NS;
	run(20 * S);
	assert_true(clock_of(0)->disruptions > 0);
	assert_int_equal(clock_of(1)->disruptions, 0);
	assert_int_equal(w.backwards, 0);
	assert_tight();
}

static void nodes_that_were_paused_together_recover(void **state)
{
	(void)state;
	for (uint32_t servers = 0; servers <= 1; servers++) {
		plan(3, servers);
		begin();
		w.now_ns += 5 * S;
		for (uint32_t n = 0; n < 3; n++) {
			w.nodes[n].raw_ahead_ns = -5 * S;
			w.unknown_until_ns = w.now_ns + 1;
			step(n, (struct timesync_event){
					.type = TIMESYNC_EV_DISRUPTION});
		}
		run(10 * S);
		assert_tight();
	}
}

/* -- slow answers, long gaps ----------------------------------------------- */

static void a_slow_first_answer_is_soon_forgotten(void **state)
{
	(void)state;
	for (uint32_t nodes = 1; nodes <= 3; nodes += 2) {
		plan(nodes, 1);
		w.sources[0].hold_ns = 400 * NS_PER_MS;
		begin();
		assert_unharmed();
		/* The first answer after a step stands alone as well. */
		w.sources[0].hold_ns = 400 * NS_PER_MS;
		step_sources(1, 5 * S, 0);
		run(25 * S);
		assert_unharmed();
	}
}

static void so_is_a_slow_first_answer_of_the_leader(void **state)
{
	static struct mesh mesh;

	(void)state;
	mesh_init(&mesh, 2, 1);
	mesh_start(&mesh, 0);
	mesh_elect(&mesh, 0);
	mesh.attack_ns = 400 * NS_PER_MS;
	mesh_start(&mesh, 1);
	mesh_run(&mesh, 100 * NS_PER_MS);
	mesh.attack_ns = 0;
	mesh_run(&mesh, 350 * NS_PER_MS);
	assert_true(llabs(mesh_error_ns(&mesh, 1)) > 100 * NS_PER_MS);
	mesh_run(&mesh, 10 * S);
	assert_true(mesh_bound_ns(&mesh, 1) < 5 * NS_PER_MS);
	assert_int_equal(mesh.violations + mesh.steps_back, 0);
	mesh_fini(&mesh);
}

static void a_long_gap_is_no_silence(void **state)
{
	(void)state;
	plan(1, 1);
	w.sources[0].gap_ns = 14 * S;
	begin();
	run(100 * S);
	assert_int_equal(w.unsynced, 0);
}

/* -- which references count ------------------------------------------------ */

static uint32_t count_of(enum timesync_quality quality)
{
	uint32_t count = 0;

	for (uint32_t n = 0; n < w.node_count; n++)
		count += w.nodes[n].core != NULL &&
			 clock_of(n)->quality == quality;
	return count;
}

static void nodes_do_not_keep_each_other_synced(void **state)
{
	(void)state;
	plan(5, 1);
	begin();
	w.sources[0].silent = true;
	run(30 * S);
	assert_int_equal(count_of(TIMESYNC_HOLDOVER), 5);
	run(600 * S);
	assert_int_equal(count_of(TIMESYNC_UNSYNCED), 5);
	w.sources[0].silent = false;
	run(15 * S);
	assert_unharmed();
}

static void one_server_of_two_gives_time(void **state)
{
	(void)state;
	for (int public = 0; public <= 1; public ++) {
		plan(3, 2);
		w.public = public;
		w.sources[1].silent = true;
		begin();
		assert_unharmed();
	}
}

static void the_fastest_answer_does_not_decide(void **state)
{
	(void)state;
	for (int outage = 0; outage <= 1; outage++) {
		plan(1, 3);
		w.sources[0].ahead_ns = 10 * S;
		w.sources[0].silent = outage;
		w.sources[1].silent = w.sources[2].silent = true;
		start(0);
		run(outage * 30 * S);
		w.sources[0].silent = false;
		while (!w.nodes[0].requests[0].answered)
			run(READ_NS);
		run(S / 2);
		w.sources[1].silent = w.sources[2].silent = false;
		run(15 * S);
		assert_unharmed();
	}
}

static void a_falseticker_does_not_win_by_the_silence_of_others(void **state)
{
	(void)state;
	plan(1, 3);
	w.sources[0].ahead_ns = 10 * S;
	begin();
	w.sources[1].silent = w.sources[2].silent = true;
	run(60 * S);
	assert_int_equal(clock_of(0)->quality, TIMESYNC_HOLDOVER);
	assert_int_equal(w.wrong, 0);
}

static void a_silent_server_votes_until_another_answers(void **state)
{
	(void)state;
	plan(1, 2);
	begin();
	const struct timesync *core = w.nodes[0].core;

	w.sources[0].silent = w.sources[1].silent = true;
	run(60 * S);
	assert_true(core->peers[0].misses >= REFERENCE_SILENT_MISSES);
	assert_true(state_has_vote(core, &core->peers[0]));
	w.sources[1].silent = false;
	run(120 * S);
	assert_false(state_has_vote(core, &core->peers[0]));
}

/* -- public servers -------------------------------------------------------- */

static void plan_public(uint32_t nodes, uint32_t servers)
{
	plan(nodes, servers);
	w.public = true;
}

static uint32_t requests_in(int64_t for_ns)
{
	uint32_t count = 0;

	for (uint32_t n = 0; n < w.node_count; n++)
		w.nodes[n].asked = 0;
	run(for_ns);
	for (uint32_t n = 0; n < w.node_count; n++)
		count += w.nodes[n].asked;
	return count;
}

static bool is_public(const char *text)
{
	uint8_t address[16];
	bool six = strchr(text, ':') != NULL;

	assert_int_equal(inet_pton(six ? AF_INET6 : AF_INET, text, address), 1);
	return polling_is_public_address(address, six ? 16 : 4);
}

static void private_addresses_are_not_public(void **state)
{
	(void)state;
	assert_true(is_public("192.0.2.1") && is_public("172.32.0.1") &&
		    is_public("100.128.0.1") && is_public("2001:db8::1") &&
		    is_public("::ffff:192.0.2.1"));
	assert_false(is_public("10.1.2.3") || is_public("127.0.0.11") ||
		     is_public("172.31.0.1") || is_public("192.168.0.1") ||
		     is_public("169.254.7.7") || is_public("100.64.0.1") ||
		     is_public("::1") || is_public("fd12::1") ||
		     is_public("fe80::1") || is_public("::ffff:10.0.0.1"));
}

static void one_node_asks_for_all_and_another_takes_over(void **state)
{
	(void)state;
	plan_public(3, 1);
	begin();
	run(50 * S);
	assert_in_range(requests_in(256 * S), 3, 4);
	assert_int_equal(w.nodes[1].asked + w.nodes[2].asked, 0);
	assert_int_equal(w.unsynced, 0);

	w.nodes[0].unrouted = true;
	run(300 * S);
	assert_int_equal(count_of(TIMESYNC_SYNCED), 3);
	assert_in_range(requests_in(256 * S), 3, 4);
	assert_int_equal(w.nodes[0].asked + w.nodes[2].asked, 0);

	timesync_free(w.nodes[1].core);
	w.nodes[1].core = NULL;
	run(20 * S);
	assert_int_equal(count_of(TIMESYNC_SYNCED), 2);

	w.nodes[1] = (struct node){0};
	start(1);
	run(100 * S);
	assert_int_equal(w.nodes[1].asked, 0);
	assert_int_equal(count_of(TIMESYNC_SYNCED), 3);
	assert_int_equal(w.wrong + w.backwards, 0);
}

static void a_silent_public_server_is_asked_ever_more_rarely(void **state)
{
	(void)state;
	plan_public(1, 1);
	w.sources[0].silent = true;
	begin();
	run(50 * S);
	assert_int_equal(requests_in(2000 * S), 4);
}

static void requests_begin_with_a_burst_and_end_slowly(void **state)
{
	(void)state;
	plan_public(1, 1);
	start(0);
	assert_in_range(requests_in(20 * S), 4, POLLING_START_REQUESTS);
	run(9000 * S);
	assert_in_range(requests_in(2200 * S), 2, 3);
}

/* The servers' common wander stands for that of our clock. */
static void one_server_is_asked_more_often_than_each_of_four(void **state)
{
	uint32_t each[2] = {0};

	(void)state;
	for (int i = 0; i < 2; i++) {
		double rate_ppb = 0;

		plan_public(1, i == 0 ? 1 : 4);
		w.queue_ns = 300000;
		begin();
		for (int second = 0; second < 8000; second++) {
			rate_ppb += (double)prng_below(&w.prng, 201) - 100;
			w.utc.ahead_ns += (int64_t)rate_ppb;
			for (uint32_t k = 0; k < w.server_count; k++)
				w.sources[k].ahead_ns = w.utc.ahead_ns;
			if (second == 4000)
				w.nodes[0].asked = 0;
			run(S);
		}
		each[i] = w.nodes[0].asked / w.server_count;
		assert_int_equal(w.wrong, 0);
	}
	assert_in_range(each[0], 2 * each[1], 4000 * S / POLLING_LEAST_NS + 1);
}

static void slow_first_answers_leave_no_node_apart(void **state)
{
	(void)state;
	plan_public(3, 1);
	w.sources[0].dispersion_ns = 100 * NS_PER_MS;
	w.sources[0].hold_ns = 160 * NS_PER_MS;
	begin();
	for (uint32_t n = 0; n < w.node_count; n++) {
		read_clock(n);
		assert_in_range(llabs(w.nodes[n].seen_ns - time_of(&w.utc)), 0,
				2 * NS_PER_MS);
	}
	assert_int_equal(w.wrong + w.backwards, 0);
}

static void a_silent_private_server_is_asked_ever_more_rarely(void **state)
{
	(void)state;
	plan(1, 1);
	w.sources[0].silent = true;
	begin();
	run(35 * S);
	assert_in_range(requests_in(60 * S), 1, 3);
	run(200 * S);
	assert_in_range(requests_in(640 * S), 9, 11);
	w.sources[0].silent = false;
	run(70 * S);
	assert_int_equal(count_of(TIMESYNC_SYNCED), 1);
	assert_in_range(requests_in(60 * S), 10, 31);
}

static void sync_interval_applies_within_the_rate_limit(void **state)
{
	(void)state;
	plan_public(1, 1);
	begin();
	run(3000 * S);
	w.nodes[0].config.public_interval_ns = 100 * S;
	timesync_configure(w.nodes[0].core, &w.nodes[0].config);
	run(400 * S);
	assert_in_range(requests_in(1000 * S), 9, 10);
	w.nodes[0].config.public_interval_ns = S;
	timesync_configure(w.nodes[0].core, &w.nodes[0].config);
	assert_in_range(requests_in(640 * S), 9, 10);
}

static void a_round_of_public_servers_barely_changes_the_rate(void **state)
{
	(void)state;
	plan_public(1, 3);
	begin();
	run(2000 * S);
	for (int second = 0; second < 2000; second++) {
		run(S);
		assert_in_range(clock_of(0)->drift_ppb, 29950, 30050);
	}
}

/* The guard withholds the answers on the longer detour at first. */
static void a_detour_moves_no_clock_at_any_address(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		plan(1, 1);
		w.public = i % 2 == 1;
		begin();
		run(1000 * S);
		w.sources[0].detour_ns = i < 2 ? 400000 : 4 * NS_PER_MS;
		run(1500 * S);
		read_clock(0);
		assert_in_range(llabs(w.nodes[0].seen_ns - time_of(&w.utc)), 0,
				50000);
		assert_int_equal(w.wrong + w.backwards, 0);
	}
}

static void poll_sets_the_interval_until_a_kiss(void **state)
{
	static const int64_t polls_ns[] = {2 * S, 30 * S, 200 * S};
	struct node *node = &w.nodes[0];

	(void)state;
	for (size_t i = 0; i < sizeof(polls_ns) / sizeof(*polls_ns); i++) {
		const int64_t poll_ns = polls_ns[i];

		plan(1, 1);
		w.public = poll_ns >= POLLING_LEAST_NS;
		begin();
		node->config.peer_poll_ns[0] = poll_ns;
		timesync_configure(node->core, &node->config);
		run(100 * S);
		assert_in_range(requests_in(10 * poll_ns), 9, 11);
		assert_int_equal(timesync_poll_ns(node->core), poll_ns);
		node->config.peer_gap_ns[0] *= w.public ? 2 : poll_ns / S;
		timesync_configure(node->core, &node->config);
		assert_in_range(requests_in(10 * poll_ns), 4, 5);
		assert_int_equal(w.wrong + w.unsynced, 0);
	}
}

static void a_surprise_brings_the_next_round_forward(void **state)
{
	(void)state;
	plan_public(1, 1);
	begin();
	run(4000 * S);
	while (requests_in(10 * S) == 0)
		w.sources[0].ahead_ns += 100000;
	assert_int_equal(requests_in(70 * S), 1);
}

static void a_kiss_slows_requests_down_and_ends_the_start(void **state)
{
	(void)state;
	plan_public(1, 1);
	start(0);
	run(3 * S);
	w.nodes[0].config.peer_gap_ns[0] *= 2;
	timesync_configure(w.nodes[0].core, &w.nodes[0].config);
	assert_int_equal(requests_in(300 * S), 2);
}

static void a_server_that_keeps_stepping_gets_one_start_an_hour(void **state)
{
	uint32_t count = 0;

	(void)state;
	plan_public(1, 1);
	begin();
	run(200 * S);
	for (int i = 0; i < 640; i++) {
		w.sources[0].ahead_ns += 10 * NS_PER_MS;
		count += requests_in(S);
	}
	assert_in_range(count, 10, 10 + POLLING_START_REQUESTS);
}

/* These steps are too far apart to count as a habit. */
static void so_does_a_server_that_steps_now_and_then(void **state)
{
	uint32_t count = 0;

	(void)state;
	plan_public(1, 1);
	begin();
	run(200 * S);
	for (int i = 0; i < 5; i++) {
		w.sources[0].ahead_ns += S;
		count += requests_in(10 * POLLING_LEAST_NS);
	}
	assert_in_range(count, 10, 50 + POLLING_START_REQUESTS);
}

static uint32_t requests_while_read(int64_t for_ns)
{
	uint32_t count = 0;

	for (int64_t gone_ns = 0; gone_ns < for_ns; gone_ns += 10 * S) {
		polling_note_reader(w.nodes[0].core, POLLING_READER_S,
				    raw_of(0));
		count += requests_in(10 * S);
	}
	return count;
}

static void a_reader_gets_a_round_every_128_s(void **state)
{
	(void)state;
	plan_public(1, 1);
	begin();
	run(9000 * S);
	while (requests_in(10 * S) == 0)
		continue;
	assert_int_equal(requests_in(200 * S), 0);
	assert_int_equal(requests_while_read(10 * S), 1);
	w.widest_ns = 0;
	assert_in_range(requests_while_read(1300 * S), 9, 11);
	assert_in_range(w.widest_ns, 0, 35 * NS_PER_MS);
	run(POLLING_READER_S * S + POLLING_READ_NS);
	assert_in_range(requests_in(2200 * S), 2, 3);
}

/* The requests take 0.9 s, and the first claims a reader for ever. */
static void nodes_do_not_keep_each_others_reader_alive(void **state)
{
	uint32_t for_s = UINT32_MAX, hops = 0;

	(void)state;
	plan_public(2, 1);
	begin();
	for (; for_s > 0; hops++) {
		const uint32_t n = hops % 2;

		assert_in_range(hops, 0, 2 * POLLING_READER_S);
		w.now_ns += 900 * NS_PER_MS;
		polling_note_reader(w.nodes[n].core, for_s, raw_of(n));
		for_s = polling_reader_s(w.nodes[n].core, raw_of(n));
	}
	assert_true(hops > POLLING_READER_S / 2);
}

/* The raw clock stands still for for_ns. */
static void pause_first(int64_t for_ns, bool noticed)
{
	w.now_ns += for_ns;
	w.nodes[0].raw_ahead_ns -= for_ns;
	w.nodes[0].tick_ns += for_ns;
	if (noticed)
		step(0,
		     (struct timesync_event){.type = TIMESYNC_EV_DISRUPTION});
}

static void each_noticed_pause_allows_three_requests(void **state)
{
	(void)state;
	plan_public(1, 1);
	begin();
	for (int i = 0; i < 4; i++) {
		run(300 * S);
		pause_first(60 * S, true);
		run(3 * S);
		assert_int_equal(count_of(TIMESYNC_SYNCED), 1);
		if (i > 0)
			assert_in_range(requests_in(60 * S), 1, 2);
	}
	assert_int_equal(w.wrong, 0);
}

static void a_machine_that_keeps_pausing_causes_no_flood(void **state)
{
	uint32_t count = 0;

	(void)state;
	plan_public(1, 1);
	begin();
	run(200 * S);
	for (int i = 0; i < 64; i++) {
		pause_first(S, true);
		count += requests_in(10 * S);
	}
	assert_in_range(count, 10, 19 + POLLING_START_REQUESTS);
}

static void an_unnoticed_pause_ends_with_the_next_round(void **state)
{
	(void)state;
	plan_public(1, 3);
	begin();
	for (int i = 0; i < 3; i++) {
		run(500 * S);
		pause_first(60 * S, false);
		while (requests_in(S) == 0)
			continue;
		run(UTC_CONFIRM_NS + S);
		w.wrong = 0;
		assert_int_equal(count_of(TIMESYNC_SYNCED), 1);
		run(S);
		assert_int_equal(w.wrong, 0);
	}
}

static void a_falseticker_stays_one_while_intervals_widen(void **state)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];

	(void)state;
	plan_public(1, 3);
	w.sources[0].ahead_ns = 5 * NS_PER_MS;
	begin();
	run(150 * S);
	assert_int_equal(timesync_peers(w.nodes[0].core, views), 3);
	assert_true(views[0].falseticker);
	w.sources[0].ahead_ns = 0;
	run(70 * S);
	assert_int_equal(timesync_peers(w.nodes[0].core, views), 3);
	assert_true(views[0].truechimer);
}

static void a_node_checks_a_relay_that_contradicts_it(void **state)
{
	(void)state;
	plan_public(3, 1);
	begin();
	run(50 * S);
	w.nodes[0].lie_ns = S / 2;
	run(100 * S);
	assert_int_equal(w.wrong, 0);
	assert_int_equal(count_of(TIMESYNC_SYNCED), 3);
}

/* -- leap seconds ---------------------------------------------------------- */

static void pass_midnight(enum timesync_leap expected)
{
	for (uint32_t n = 0; n < w.node_count; n++)
		assert_int_equal(clock_of(n)->leap, expected);
	run(MIDNIGHT_NS + S - w.now_ns);
	for (uint32_t n = 0; n < w.node_count; n++)
		assert_int_equal(clock_of(n)->leap, TIMESYNC_LEAP_NONE);
	run(24 * S);
}

static void an_announced_leap_keeps_the_clock_synced_and_true(void **state)
{
	static const struct {
		uint32_t nodes, servers, announcing;
		enum timesync_leap leap;
	} cases[] = {
		{1, 1, 1, TIMESYNC_LEAP_INSERT},
		{3, 1, 1, TIMESYNC_LEAP_DELETE},
		{3, 3, 2, TIMESYNC_LEAP_INSERT},
		{3, 0, 3, TIMESYNC_LEAP_INSERT},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		plan(cases[i].nodes, cases[i].servers);
		announce(cases[i].announcing, cases[i].leap);
		w.utc.leap = cases[i].leap;
		begin();
		pass_midnight(cases[i].leap);
		assert_unharmed();
		assert_int_equal(w.unusable + w.unsynced, 0);
		assert_in_range(w.widest_ns, S / 2, 6 * S / 10);
	}
}

static void other_announcements_are_ignored(void **state)
{
	(void)state;
	plan(1, 3); /* of a minority */
	announce(1, TIMESYNC_LEAP_INSERT);
	begin();
	pass_midnight(TIMESYNC_LEAP_NONE);
	assert_unharmed();
	assert_true(w.widest_ns < 10 * NS_PER_MS);

	plan(1, 1); /* a day early */
	w.start_ns -= 86400 * S;
	announce(1, TIMESYNC_LEAP_INSERT);
	begin();
	assert_int_equal(clock_of(0)->leap, TIMESYNC_LEAP_NONE);

	plan(1, 3); /* for 30 November, when none is made */
	w.start_ns -= 31 * 86400 * S;
	announce(3, TIMESYNC_LEAP_INSERT);
	begin();
	assert_int_equal(clock_of(0)->leap, TIMESYNC_LEAP_NONE);

	plan(3, 1); /* withdrawn */
	announce(1, TIMESYNC_LEAP_INSERT);
	begin();
	announce(1, TIMESYNC_LEAP_NONE);
	run(10 * S);
	pass_midnight(TIMESYNC_LEAP_NONE);
	assert_unharmed();
	assert_true(w.widest_ns < 10 * NS_PER_MS);
}

static void a_leap_is_made_in_holdover_and_learnt_from_nodes(void **state)
{
	(void)state;
	plan(3, 1);
	announce(1, w.utc.leap = TIMESYNC_LEAP_INSERT);
	w.nodes[2].deaf = true;
	begin();
	w.sources[0].silent = true;
	pass_midnight(TIMESYNC_LEAP_INSERT);
	assert_int_equal(w.wrong + w.backwards + w.unusable, 0);
	w.sources[0].silent = false;
	run(15 * S);
	assert_unharmed();
}

static void a_page_that_nobody_rewrites_ends_before_the_leap(void **state)
{
	(void)state;
	for (int64_t stall_s = 30; stall_s < 64; stall_s += 11) {
		plan(1, 1);
		announce(1, w.utc.leap = TIMESYNC_LEAP_INSERT);
		begin();
		run(stall_s * S - w.now_ns);
		w.nodes[0].stalled = true;
		run(70 * S - w.now_ns);
		w.nodes[0].stalled = false;
		run(20 * S);
		assert_unharmed();
	}
}

static void a_node_may_start_during_the_leap(void **state)
{
	(void)state;
	for (int64_t at_ms = -8000; at_ms <= 4000; at_ms += 750) {
		plan(1, 1);
		announce(1, w.utc.leap = TIMESYNC_LEAP_INSERT);
		run(MIDNIGHT_NS + at_ms * NS_PER_MS);
		begin();
		assert_unharmed();
	}
}

static void the_majority_decides_between_smear_and_step(void **state)
{
	(void)state;
	plan(1, 3);
	announce(2, w.utc.leap = TIMESYNC_LEAP_INSERT);
	w.sources[2].smears = true;
	begin();
	pass_midnight(TIMESYNC_LEAP_INSERT);
	assert_unharmed();

	plan(1, 3);
	announce(1, TIMESYNC_LEAP_INSERT);
	w.sources[1].smears = w.sources[2].smears = w.utc.smears = true;
	begin();
	pass_midnight(TIMESYNC_LEAP_NONE);
	assert_unharmed();
	assert_true(w.widest_ns < 10 * NS_PER_MS);
}

static void only_june_and_december_end_with_a_leap(void **state)
{
	const int64_t day_ns = 86400 * S;

	(void)state;
	for (int64_t day = 0; day < 140 * 366; day++) {
		time_t tomorrow_s = (day + 1) * 86400;
		const struct tm *date = gmtime(&tomorrow_s);
		bool leaps = date->tm_mday == 1 && date->tm_mon % 6 == 0;
		int64_t midnight_ns = leaps ? tomorrow_s * S : 0;

		assert_int_equal(leap_midnight_ns(day * day_ns), midnight_ns);
		assert_int_equal(leap_midnight_ns(tomorrow_s * S - 1),
				 midnight_ns);
	}
	assert_int_equal(leap_midnight_ns(-1), 0);
	assert_int_equal(leap_midnight_ns(INT64_MAX), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_far_server_is_followed_with_its_distance),
		cmocka_unit_test(
			a_server_that_lies_by_turns_keeps_no_clock_down),
		cmocka_unit_test(
			servers_that_disagree_give_no_time_at_the_start),
		cmocka_unit_test(a_step_of_most_references_is_followed),
		cmocka_unit_test(a_step_of_a_minority_moves_nobody),
		cmocka_unit_test(nodes_that_missed_a_step_do_not_undo_it),
		cmocka_unit_test(
			a_relay_that_missed_a_step_is_followed_once_it_knows),
		cmocka_unit_test(the_rate_is_confirmed_soon_after_a_step),
		cmocka_unit_test(a_long_step_back_is_told_to_readers),
		cmocka_unit_test(one_wild_answer_moves_nothing),
		cmocka_unit_test(a_jump_of_the_raw_clock_is_still_a_disruption),
		cmocka_unit_test(nodes_that_were_paused_together_recover),
		cmocka_unit_test(a_slow_first_answer_is_soon_forgotten),
		cmocka_unit_test(so_is_a_slow_first_answer_of_the_leader),
		cmocka_unit_test(a_long_gap_is_no_silence),
		cmocka_unit_test(requests_begin_with_a_burst_and_end_slowly),
		cmocka_unit_test(private_addresses_are_not_public),
		cmocka_unit_test(nodes_do_not_keep_each_other_synced),
		cmocka_unit_test(one_server_of_two_gives_time),
		cmocka_unit_test(the_fastest_answer_does_not_decide),
		cmocka_unit_test(
			a_falseticker_does_not_win_by_the_silence_of_others),
		cmocka_unit_test(a_silent_server_votes_until_another_answers),
		cmocka_unit_test(one_node_asks_for_all_and_another_takes_over),
		cmocka_unit_test(
			a_silent_public_server_is_asked_ever_more_rarely),
		cmocka_unit_test(slow_first_answers_leave_no_node_apart),
		cmocka_unit_test(
			a_silent_private_server_is_asked_ever_more_rarely),
		cmocka_unit_test(sync_interval_applies_within_the_rate_limit),
		cmocka_unit_test(
			a_round_of_public_servers_barely_changes_the_rate),
		cmocka_unit_test(a_detour_moves_no_clock_at_any_address),
		cmocka_unit_test(
			one_server_is_asked_more_often_than_each_of_four),
		cmocka_unit_test(poll_sets_the_interval_until_a_kiss),
		cmocka_unit_test(a_surprise_brings_the_next_round_forward),
		cmocka_unit_test(a_kiss_slows_requests_down_and_ends_the_start),
		cmocka_unit_test(
			a_server_that_keeps_stepping_gets_one_start_an_hour),
		cmocka_unit_test(so_does_a_server_that_steps_now_and_then),
		cmocka_unit_test(a_reader_gets_a_round_every_128_s),
		cmocka_unit_test(nodes_do_not_keep_each_others_reader_alive),
		cmocka_unit_test(each_noticed_pause_allows_three_requests),
		cmocka_unit_test(a_machine_that_keeps_pausing_causes_no_flood),
		cmocka_unit_test(an_unnoticed_pause_ends_with_the_next_round),
		cmocka_unit_test(a_falseticker_stays_one_while_intervals_widen),
		cmocka_unit_test(a_node_checks_a_relay_that_contradicts_it),
		cmocka_unit_test(
			an_announced_leap_keeps_the_clock_synced_and_true),
		cmocka_unit_test(other_announcements_are_ignored),
		cmocka_unit_test(
			a_leap_is_made_in_holdover_and_learnt_from_nodes),
		cmocka_unit_test(
			a_page_that_nobody_rewrites_ends_before_the_leap),
		cmocka_unit_test(a_node_may_start_during_the_leap),
		cmocka_unit_test(the_majority_decides_between_smear_and_step),
		cmocka_unit_test(only_june_and_december_end_with_a_leap),
	};

	return cmocka_run_group_tests(tests, NULL, clear);
}
