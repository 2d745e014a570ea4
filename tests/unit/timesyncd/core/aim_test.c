/* A host from its server to its kernel, from a seed. The oscillator, a wrong
 * first answer, outages, reboots and restores are drawn together. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <math.h>
#include <stdlib.h>

#include "common/prng.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/sysclock.h"

#define S	NS_PER_SEC
#define MS	NS_PER_MS
#define STEP_NS (250 * MS)
#define SEEDS	24
#define SERVER	REFERENCE_SERVER_ID(1)
/* 30 June 2027 ends. */
#define MIDNIGHT_NS (INT64_C(1814400000) * S)

static struct world {
	uint64_t seed;
	struct prng prng;
	int64_t utc_ns, raw_ns, wall_ns;
	int64_t oscillator_ppb;
	struct sysclock_orders kernel;
	int steps;

	bool silent;
	bool coarse;	/* the server reads whole seconds */
	int64_t lie_ns; /* of the next answer */
	int misled; /* answers until a lie is out of the time and the rate */
	enum timesync_leap leap;
	int64_t cut_ns; /* UTC: the server, a raftfs host, lost its own; or 0 */

	uint32_t node_count; /* other nodes; none of them answers */
	uint32_t min_references;
	struct layers layers;
	struct fallback fallback;
	struct aim aim;
	struct sysclock sysclock;
	bool has_twin; /* a second server */
	bool asked, twin_asked;
	int64_t deadline_ns;
} w;

#define EXPECT(holds) expect(holds, #holds, __LINE__)

static int64_t error_ns(void)
{
	return llabs(w.wall_ns - w.utc_ns);
}

static void expect(bool holds, const char *text, int line)
{
	if (!holds)
		fail_msg("seed %d, line %d: %s; oscillator %.0f ppm, error "
			 "%.6f s",
			 (int)w.seed, line, text,
			 (double)w.oscillator_ppb / 1e3,
			 (double)error_ns() / 1e9);
}

static int64_t draw(int64_t low, int64_t high)
{
	return low + (int64_t)(prng_next(&w.prng) % (uint64_t)(high - low + 1));
}

static void pass(int64_t utc_ns)
{
	const int64_t raw_ns =
		utc_ns + units_scale_ppb(utc_ns, w.oscillator_ppb);

	w.utc_ns += utc_ns;
	w.raw_ns += raw_ns;
	w.wall_ns += raw_ns + units_scale_ppb(raw_ns, w.kernel.rate_ppb);
	if (w.leap != TIMESYNC_LEAP_NONE && w.utc_ns >= MIDNIGHT_NS) {
		w.utc_ns -= S;
		w.wall_ns -= w.kernel.leap == w.leap ? S : 0;
		w.leap = TIMESYNC_LEAP_NONE;
	}
}

static void steer(void)
{
	struct sysclock_orders orders;

	sysclock_follow(&w.sysclock, &w.aim, w.raw_ns, w.wall_ns, 0, &orders);
	if (!orders.set)
		return;
	w.kernel = orders;
	w.wall_ns += orders.step_ns;
	w.steps += orders.step_ns != 0;
}

static void step(struct timesync_event event)
{
	struct timesync_effects effects;

	event.raw_ns = w.raw_ns;
	layers_step(&w.layers, &event, NULL, &effects);
	w.deadline_ns = effects.deadline_ns;
	for (uint32_t i = 0; i < effects.ask_count; i++) {
		w.asked |= effects.ask[i] == SERVER;
		w.twin_asked |= effects.ask[i] == SERVER + 1;
	}
	if (!effects.publish)
		return;
	fallback_show(&w.fallback, timesync_clock(w.layers.timeline),
		      layers_utc(&w.layers), layers_utc_is_stepping(&w.layers),
		      w.raw_ns);
	aim_update(&w.aim, &w.layers, &w.fallback, w.raw_ns);
	steer();
}

static struct ntp_packet answer_of(const struct timesync_clock *clock,
				   int64_t raw_ns)
{
	const struct ntp_identity identity = {.stratum = 2, .precision = -20};
	struct ntp_packet question, packet;

	ntp_question(0, &question);
	EXPECT(ntp_answer(&question, clock, &identity, raw_ns, raw_ns, 0,
			  &packet));
	return packet;
}

/* The rate of the server that is cut off has changed by more than it states. */
static int64_t server_error_ns(void)
{
	return units_scale_ppb(w.utc_ns - w.cut_ns, 100000);
}

static struct ntp_packet answer_in_holdover(void)
{
	const struct timesync_clock clock = {.quality = TIMESYNC_HOLDOVER,
					     .epoch = REFERENCE_EPOCH,
					     .offset_ns = w.cut_ns,
					     .bound_ns = MS,
					     .stated_ns = MS,
					     .growth_ppb = 200000,
					     .void_after_ns = INT64_MAX};

	return answer_of(&clock, w.utc_ns - w.cut_ns + server_error_ns());
}

static void answer(uint32_t server)
{
	struct timesync_exchange reply = {
		.peer = server, .t1_ns = w.raw_ns, .server_boot = 1};
	const int64_t base_ns = MIDNIGHT_NS - 400 * 86400 * S;

	*(server == SERVER ? &w.asked : &w.twin_asked) = false;
	if (w.silent) {
		step((struct timesync_event){.type = TIMESYNC_EV_TIMEOUT,
					     .peer = SERVER});
		return;
	}
	pass(draw(50000, 55000));
	reply.t2_ns = reply.t3_ns = w.utc_ns + w.lie_ns - base_ns;
	pass(draw(50000, 55000));
	reply.t4_ns = w.raw_ns;
	reply.server_clock = (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = REFERENCE_EPOCH,
		.asof_ns = reply.t2_ns,
		.offset_ns = base_ns,
		.bound_ns = 10000,
		.void_after_ns = INT64_MAX,
		.stratum = 1,
		.leap = w.leap,
	};
	if (w.coarse) {
		const uint64_t stamp = ntp_stamp(w.utc_ns / S * S);
		const struct ntp_packet packet = {.version = 4,
						  .mode = NTP_MODE_SERVER,
						  .stratum = 1,
						  .receive = stamp,
						  .transmit = stamp};

		EXPECT(ntp_take(&packet, 0, base_ns, &reply) == NTP_TAKEN);
	}
	if (w.cut_ns != 0) {
		const struct ntp_packet packet = answer_in_holdover();

		EXPECT(ntp_take(&packet, 0, base_ns, &reply) == NTP_TAKEN);
	}
	w.misled = w.lie_ns != 0 ? 3 : w.misled - 1;
	w.lie_ns = 0;
	step((struct timesync_event){.type = TIMESYNC_EV_REPLY,
				     .reply = reply});
}

static void check_kernel(void)
{
	EXPECT(w.kernel.esterror_us <= w.kernel.maxerror_us);
	if (!w.kernel.synchronised)
		EXPECT(w.kernel.maxerror_us == SYSCLOCK_UNKNOWN_US);
	else if (w.misled <= 0)
		EXPECT(error_ns() <= w.kernel.maxerror_us * 1000);
}

/* Returns the largest error of the host's clock. */
static int64_t run(int64_t for_ns)
{
	int64_t worst_ns = 0;

	for (; for_ns > 0; for_ns -= STEP_NS) {
		pass(STEP_NS);
		check_kernel();
		if (w.raw_ns >= w.deadline_ns)
			step((struct timesync_event){0});
		if (w.twin_asked)
			answer(SERVER + 1);
		if (w.asked)
			answer(SERVER);
		if (w.sysclock.hurry)
			steer();
		check_kernel();
		if (error_ns() > worst_ns)
			worst_ns = error_ns();
	}
	return worst_ns;
}

static void lead(uint64_t term, int64_t time_ns)
{
	step((struct timesync_event){.type = TIMESYNC_EV_EPOCH,
				     .epoch = {.leader = 1,
					       .epoch = term,
					       .self = true,
					       .anchor_raw_ns = w.raw_ns,
					       .anchor_ts_ns = time_ns}});
}

/* Only the learnt rate survives. */
static void boot(int64_t off_ns, int64_t void_after_ns)
{
	struct timesync_config config = {
		.self = 1,
		.peers = {2},
		.peer_count = w.node_count + 1,
		.sync_interval_ns = 60 * S,
		.min_peers = 3,
		.min_references = w.min_references,
		.max_peers = 5,
		.timeout_ns = S,
		.drift_threshold = 0.1,
		.adjustment_rate = 0.1,
		.history_size = 10,
		.max_rate_ppb = 200000,
		.max_slew_ppb = 500000,
		.max_correction_ns = 250 * MS,
		.target_bound_ns = MS,
		.void_after_ns = void_after_ns,
		.max_rtt_ns = S / 2,
		.precision_ns = 100,
		.seed = w.seed,
	};

	config.peers[w.node_count] = SERVER;
	config.peer_gap_ns[w.node_count] = 2 * S;
	config.peer_drift_ppb[w.node_count] = (int32_t)w.aim.learnt_ppb;
	if (w.has_twin) {
		config.peer_gap_ns[config.peer_count] = 2 * S;
		config.peers[config.peer_count++] = SERVER + 1;
	}
	w.raw_ns = 10 * S;
	w.wall_ns = w.utc_ns + off_ns;
	w.asked = false;
	w.fallback = (struct fallback){0};
	w.aim = (struct aim){.has_learnt = w.aim.has_learnt,
			     .learnt_ppb = w.aim.learnt_ppb};
	sysclock_init(&w.sysclock, w.aim.learnt_ppb, (struct story){0},
		      &w.kernel);
	w.sysclock.config = (struct sysclock_config){
		.max_slew_ppb = 500000,
		.step_threshold_ns = S,
		.step_limit = 3,
		.hurry_ppb = SYSCLOCK_SLEW_FAST_PPB,
	};
	layers_fini(&w.layers);
	assert_int_equal(layers_init(&w.layers, &config, true, w.raw_ns),
			 RFS_ERR_OK);
	step((struct timesync_event){.type = TIMESYNC_EV_EPOCH,
				     .epoch.epoch = REFERENCE_EPOCH});
	lead(1, w.wall_ns);
}

static void begin(uint64_t seed)
{
	layers_fini(&w.layers);
	w = (struct world){.seed = seed,
			   .utc_ns = MIDNIGHT_NS - 100 * 86400 * S};
	prng_seed(&w.prng, seed);
}

static struct timesync_clock served(bool local)
{
	const struct aim_server server = {
		.wall_offset_ns = w.wall_ns - w.raw_ns, .local = local};

	return aim_served(&w.aim, &w.fallback, &server);
}

/* The root distance that NTP clients get. It must cover the error. */
static int64_t stated_ns(void)
{
	const struct timesync_clock clock = served(false);
	const struct ntp_packet packet = answer_of(&clock, w.raw_ns);
	const struct interval proven = timesync_clock_at(&clock, w.raw_ns);
	const int64_t distance_ns =
		packet.root_delay_ns / 2 + packet.root_dispersion_ns;

	EXPECT(packet.leap != NTP_LEAP_UNKNOWN);
	EXPECT(packet.reference <= packet.transmit);
	EXPECT(llabs(ntp_unix_ns(packet.transmit) - w.utc_ns) <= distance_ns);
	EXPECT(2 * ntp_proven_ns(&packet) >= proven.high_ns - proven.low_ns);
	return distance_ns;
}

static void settle(void)
{
	w.silent = false;
	for (int s = 0; s < 2000 && !w.kernel.synchronised; s++)
		run(S);
	run(150 * S);
	EXPECT(w.kernel.synchronised && run(10 * S) < MS / 10);
}

static void lose_server(int64_t for_ns)
{
	w.silent = true;
	EXPECT(run(for_ns) < MS / 10 + units_scale_ppb(for_ns, 1000));
}

static void play_episode(void)
{
	const int steps = w.steps;

	switch (draw(0, 3)) {
	case 0:
		lose_server(draw(100, 8000) * S);
		break;
	case 1:
		boot(0, draw(0, 1) ? 600 * S : 86400 * S);
		lose_server(draw(10, 300) * S);
		EXPECT(!w.kernel.synchronised);
		break;
	case 2: /* somebody sets the clock */
		w.wall_ns += draw(-3 * S, 3 * S);
		sysclock_was_set(&w.sysclock);
		steer();
		break;
	default: /* a restore */
		w.utc_ns += draw(2, 30000) * S;
		step((struct timesync_event){.type = TIMESYNC_EV_DISRUPTION});
		sysclock_restart(&w.sysclock);
		EXPECT(w.aim.kind == AIM_NONE && !w.kernel.synchronised);
		w.steps--;
	}
	settle();
	EXPECT(w.steps == steps);
}

static void the_host_keeps_the_time_and_its_kernel_the_truth(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		begin(seed);
		w.oscillator_ppb = draw(-80000000, 100000000) >> draw(0, 12);
		w.lie_ns = draw(-86400 * S, 86400 * S) >> draw(0, 24);
		w.lie_ns *= draw(0, 1);
		boot(draw(-3600 * S, 3600 * S) >> draw(0, 24),
		     draw(0, 1) ? 600 * S : 86400 * S);
		settle();
		for (int i = 0; i < 4; i++)
			play_episode();
	}
}

static void ntp_clients_are_told_a_growth_of_15_ppm(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 4; seed++) {
		begin(seed);
		w.oscillator_ppb = draw(-80000000, 80000000) >> 4 * seed;
		boot(0, 7 * 86400 * S);
		settle();
		w.silent = true;
		w.oscillator_ppb += draw(-13000, 13000);
		for (int64_t s = 600; s <= 13 * 3600; s += 600) {
			run(600 * S);
			EXPECT(llabs(stated_ns() - s * 15000) < s * 100 + MS);
		}
		EXPECT(aim_utc(&w.aim, w.raw_ns).bound_ns > 9 * S);
		settle();
		EXPECT(stated_ns() < MS);
	}
}

static void a_rate_that_is_hardly_measured_is_not_trusted(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 10 * SEEDS; seed++) {
		begin(seed);
		w.oscillator_ppb = draw(-80000000, 80000000) >> draw(0, 12);
		boot(0, 86400 * S);
		run(draw(1, seed % 2 ? 12 : 30) * S);
		w.silent = true;
		for (int s = 0; s < 100; s++) {
			run(S);
			if (served(false).quality != TIMESYNC_UNSYNCED)
				stated_ns();
		}
	}
}

static void a_step_of_a_server_is_stated_at_once(void **state)
{
	(void)state;
	for (int twin = 0; twin < 2; twin++) {
		begin(1);
		w.has_twin = twin;
		boot(0, 86400 * S);
		settle();
		while (!w.asked) {
			pass(STEP_NS);
			step((struct timesync_event){0});
		}
		w.lie_ns = 200 * MS;
		answer(SERVER);
		EXPECT(stated_ns() > 100 * MS);
	}
}

static void a_client_stays_with_a_raftfs_server_and_keeps_a_proof(void **state)
{
	(void)state;
	begin(1);
	boot(0, 86400 * S);
	settle();
	w.cut_ns = w.utc_ns;
	for (int hour = 0; hour < 12; hour++) {
		run(3600 * S);

		const struct timesync_clock utc = aim_utc(&w.aim, w.raw_ns);

		EXPECT(interval_contains(timesync_clock_at(&utc, w.raw_ns),
					 w.utc_ns));
		EXPECT(llabs(w.wall_ns - w.utc_ns - server_error_ns()) <
		       MS / 5);
	}
	/* A host that only coasted would now leave the server. */
	w.oscillator_ppb += 5000;
	run(3600 * S);
	EXPECT(llabs(w.wall_ns - w.utc_ns - server_error_ns()) < MS / 5);
}

static void a_leap_second_in_holdover_is_not_slewed_back(void **state)
{
	(void)state;
	begin(1);
	w.utc_ns = MIDNIGHT_NS - 600 * S;
	w.leap = TIMESYNC_LEAP_INSERT;
	boot(0, 20 * S);
	settle();
	lose_server(900 * S);
	EXPECT(w.aim.kind == AIM_UTC && !w.aim.proven && !w.sysclock.too_far);
}

static void a_node_joins_the_fallback_after_a_day_without_a_jump(void **state)
{
	(void)state;
	begin(1);
	w.node_count = 1;
	boot(0, 20 * S);
	settle();
	lead(2, w.utc_ns + 2 * S);
	lose_server(AIM_HOLDOVER_NS);
	run(400 * S);
	EXPECT(llabs(error_ns() - 2 * S) < MS && w.steps == 0);
	EXPECT(!w.kernel.synchronised);
	EXPECT(served(false).bound_ns > 17 * S);
	lead(3, w.utc_ns - 3600 * S);
	EXPECT(served(false).quality == TIMESYNC_UNSYNCED);
}

static void
a_fallback_without_a_date_is_neither_followed_nor_served(void **state)
{
	(void)state;
	begin(1);
	w.node_count = 1;
	w.silent = true;
	boot(0, 20 * S);
	lead(2, 100 * S);
	EXPECT(run(60 * S) == 0);
	EXPECT(served(true).quality == TIMESYNC_UNSYNCED);
	boot(0, 20 * S);
	w.aim.wait = (struct aim_wait){30 * S, "it waits"};
	lead(2, w.utc_ns + 9 * S);
	EXPECT(run(25 * S) == 0 && served(true).quality == TIMESYNC_UNSYNCED);
	run(60 * S);
	EXPECT(llabs(error_ns() - 9 * S) < MS && !w.kernel.synchronised);
	EXPECT(served(true).quality == TIMESYNC_HOLDOVER);
	EXPECT(served(true).bound_ns == S && served(true).epoch == 0);
	EXPECT(served(false).quality == TIMESYNC_UNSYNCED);
	settle();
}

static void a_fallback_on_a_bad_oscillator_is_not_followed(void **state)
{
	(void)state;
	begin(1);
	w.node_count = 1;
	w.oscillator_ppb = 24000000;
	w.aim = (struct aim){.has_learnt = true, .learnt_ppb = -23437500};
	boot(0, 20 * S);
	lose_server(100 * S);
}

static void the_fallback_of_a_single_host_continues_utc(void **state)
{
	struct shiftline line = {0};

	(void)state;
	begin(1);
	w.oscillator_ppb = 50000000;
	boot(7 * S, 20 * S);
	settle();
	EXPECT(aim_shift(&w.aim, &w.layers, w.raw_ns, &line));
	lose_server(300 * S);
	const int64_t ts_ns =
		timesync_clock_at(timesync_clock(w.layers.timeline), w.raw_ns)
			.low_ns;

	EXPECT(llabs(ts_ns + shiftline_at(&line, ts_ns) - w.utc_ns) < MS);
}

static void a_single_node_follows_a_date_that_was_set(void **state)
{
	(void)state;
	begin(1);
	w.silent = true;
	boot(7 * S, 20 * S);
	run(60 * S);
	EXPECT(w.aim.kind == AIM_NONE);
	w.aim.has_word = true;
	run(60 * S);
	EXPECT(w.aim.kind == AIM_CLUSTER);
}

static void in_an_outage_only_a_jump_back_is_surely_wrong(void **state)
{
	(void)state;
	for (int64_t sign = -1; sign <= 1; sign += 2) {
		begin(1);
		boot(0, 600 * S);
		w.sysclock.config.max_change_ns = 86400 * S;
		settle();
		w.silent = true;
		run(20 * S);
		w.wall_ns += sign * 3 * 86400 * S;
		sysclock_was_set(&w.sysclock);
		steer();
		run(10 * S);
		EXPECT(sign < 0 ? error_ns() < MS : error_ns() > 86400 * S);
		w.silent = false;
		settle();
	}
}

static void fewer_servers_than_min_peers_step_no_clock(void **state)
{
	(void)state;
	begin(1);
	w.min_references = 2;
	boot(3600 * S, 20 * S);
	run(100 * S);
	EXPECT(error_ns() == 3600 * S && w.sysclock.start.updates == 0);
}

static void a_server_of_whole_seconds_is_better_than_a_fallback(void **state)
{
	(void)state;
	begin(1);
	w.coarse = true;
	boot(3600 * S, 600 * S);
	run(S);
	for (int s = 0; s < 600; s++)
		EXPECT(run(S) < 2 * S && !w.fallback.on);
}

static int end(void **state)
{
	(void)state;
	layers_fini(&w.layers);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ntp_clients_are_told_a_growth_of_15_ppm),
		cmocka_unit_test(a_rate_that_is_hardly_measured_is_not_trusted),
		cmocka_unit_test(a_step_of_a_server_is_stated_at_once),
		cmocka_unit_test(
			a_client_stays_with_a_raftfs_server_and_keeps_a_proof),
		cmocka_unit_test(
			the_host_keeps_the_time_and_its_kernel_the_truth),
		cmocka_unit_test(a_leap_second_in_holdover_is_not_slewed_back),
		cmocka_unit_test(
			a_node_joins_the_fallback_after_a_day_without_a_jump),
		cmocka_unit_test(
			a_fallback_without_a_date_is_neither_followed_nor_served),
		cmocka_unit_test(
			a_fallback_on_a_bad_oscillator_is_not_followed),
		cmocka_unit_test(the_fallback_of_a_single_host_continues_utc),
		cmocka_unit_test(a_single_node_follows_a_date_that_was_set),
		cmocka_unit_test(in_an_outage_only_a_jump_back_is_surely_wrong),
		cmocka_unit_test(fewer_servers_than_min_peers_step_no_clock),
		cmocka_unit_test(
			a_server_of_whole_seconds_is_better_than_a_fallback),
	};

	return cmocka_run_group_tests(tests, NULL, end);
}
