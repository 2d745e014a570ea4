/* Each seed draws a site of whole hosts (site.h), their options and a story:
 * boots, power cuts, outages and settings of clocks. oracle.h judges it.
 *
 *	policy_test [SEEDS [FIRST [TEST]]]
 *
 * A single seed prints the hosts' logs. TEST is a pattern of names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "tests/sim/clock/oracle.h"

#define S    NS_PER_SEC
#define HOUR (3600 * S)
#define DAY  (24 * HOUR)

/* The longest wait of a clock that the manual allows is 10 minutes. */
#define PATIENCE_NS (700 * S)

/* The leader asks for the clocks this often, at least. */
#define ROUND_NS (20 * S)

#define ONE_OF(...)                                                            \
	((const int64_t[]){__VA_ARGS__})[draw(                                 \
		sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t))]

static uint64_t seed_count = 120, first_seed = 1;
static bool lists_failures; /* or else the first one ends the run */

static struct site site;
static struct oracle oracle;
static struct story_so_far {
	struct prng prng; /* its own, so that other packets change no story */
	int64_t write_gap_ns, write_ns; /* between files; UTC of the next one */
	int64_t set_ns;	      /* UTC when a node was last set to a wrong date */
	bool had_date;	      /* the site has settled at the right date */
	int64_t first_off_ns; /* of the first node's page */
	bool has_jumped;      /* that page, since the client's boot */
	/* UTC, the administrator or a majority of clocks has the right date. */
	bool has_evidence;
	/* Most clocks or the server were ahead, and may have dated the log. */
	bool may_be_ahead;
} so_far;

static int64_t draw(int64_t below)
{
	return (int64_t)prng_below(&so_far.prng, (uint64_t)below);
}

static bool has_failed(void)
{
	return oracle.failure[0] != '\0';
}

static void on_step(struct site_host *host, int64_t by_ns)
{
	oracle_stepped(&oracle, host, by_ns);
}

static void on_file(int64_t stamp_ns, int64_t file_ns)
{
	oracle_dated(&oracle, stamp_ns, file_ns);
}

static void ignore_step(struct site_host *host, int64_t by_ns)
{
	(void)host;
	(void)by_ns;
}

static void ignore_file(int64_t stamp_ns, int64_t file_ns)
{
	(void)stamp_ns;
	(void)file_ns;
}

/* The hosts have the default options, and steer their clocks. */
static void begin(uint64_t seed)
{
	site = (struct site){.utc_ns = NTP_RELEASE_S * S + 20 * DAY,
			     .tracing = seed_count == 1,
			     .stepped = ignore_step,
			     .dated = ignore_file};
	oracle = (struct oracle){.site = &site};
	so_far = (struct story_so_far){0};
	prng_seed(&so_far.prng, seed);
	prng_seed(&site.prng, prng_next(&so_far.prng));
	site_begin(&site);
	site.is_mesh = draw(5) < 2;
	site.target_bound_ms = draw(8) ? 50 : 1;
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		site.hosts[i].oscillator_ppb = draw(160000) - 80000;
		site.hosts[i].policy =
			(struct site_policy){.steers = true,
					     .has_default_steps = true,
					     .step_threshold_ns = S,
					     .step_limit = 3,
					     .max_change_ns = DAY};
	}
}

/* Runs a story for one in `share` of the seeds. */
static void sweep(void (*tell)(void), uint64_t share)
{
	const uint64_t count = (seed_count + share - 1) / share;
	uint64_t failed_count = 0;

	if (has_failed() && !lists_failures)
		skip();
	for (uint64_t seed = first_seed; seed < first_seed + count; seed++) {
		begin(seed);
		tell();
		if (has_failed())
			printf("seed %" PRIu64 ", %s of %u%s: %s\n", seed,
			       site.is_mesh ? "mesh" : "cluster",
			       site.node_count,
			       site.has_server ? " with a server" : "",
			       oracle.failure);
		failed_count += has_failed();
		site_end(&site);
		assert_true(failed_count == 0 || lists_failures);
	}
	printf("%" PRIu64 " of %" PRIu64 " seeds passed\n",
	       count - failed_count, count);
	assert_int_equal(failed_count, 0);
}

/* --- bounds under any options --- */

static void check_limits(const struct site_host *host)
{
	const struct site_policy *policy = &host->policy;
	const int64_t slew_ppb =
		host->rate_ppb - host->daemon->steer.sysclock.free_ppb;

	/* The kernel rounds the rate. */
	if (llabs(slew_ppb) > 1 + (policy->max_slew_ppm != 0
					   ? policy->max_slew_ppm * 1000
					   : SYSCLOCK_SLEW_FAST_PPB))
		oracle_fail(&oracle, "%s slews too fast", site_name(host));
	/* Each kind of time has its own count. */
	if (policy->step_limit >= 0 &&
	    host->step_count > 2 * policy->step_limit)
		oracle_fail(&oracle, "%s steps too often", site_name(host));
}

static struct interval first_time(void)
{
	const struct clock_sample page = site_page(&site.hosts[0]);

	return clock_sample_at(&page, site.hosts[0].raw_ns);
}

static void note_jump(void)
{
	const struct interval time = first_time();

	if (site.has_server || interval_is_empty(time))
		return;
	so_far.has_jumped |=
		so_far.first_off_ns != 0 &&
		llabs(time.low_ns - site.utc_ns - so_far.first_off_ns) > S;
	so_far.first_off_ns = time.low_ns - site.utc_ns;
}

static void run_bounded(int64_t for_ns)
{
	const int64_t end_ns = site.utc_ns + for_ns;

	while (site.utc_ns < end_ns && !has_failed()) {
		const int64_t look_ns = MIN(end_ns, site.utc_ns + draw(S / 4));

		while (site.utc_ns < look_ns)
			site_step(&site, look_ns);
		oracle_check_bounds(&oracle);
		note_jump();
		for (uint32_t i = 0; i < SITE_HOSTS; i++)
			if (site.hosts[i].daemon != NULL)
				check_limits(&site.hosts[i]);
	}
}

static void draw_options(void)
{
	site.node_count = draw(2) ? 3 : 1;
	site.has_server = draw(4) != 0;
	site.silent = draw(2);
	site.uplink_ns = ONE_OF(0, 20, 600) * NS_PER_MS;
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		struct site_policy *policy = &site.hosts[i].policy;

		policy->has_default_steps = false;
		policy->max_slew_ppm = ONE_OF(500, 10000, 0);
		policy->step_threshold_ns = ONE_OF(S / 100, S, S);
		policy->step_limit = draw(5) - 1;
		policy->max_change_ns = ONE_OF(0, 10 * S, DAY);
		policy->void_after_ns = ONE_OF(0, 0, 100 * S);
		policy->bound_growth_ppm = ONE_OF(0, 0, 5000);
		policy->serve_local = draw(2);
	}
}

static void boot_at_any_date(uint32_t i)
{
	const int64_t span_ns = ONE_OF(S, 100 * S, 14 * DAY);

	site_boot(&site.hosts[i], draw(span_ns) - span_ns / 2);
	/* Only a step_limit of 0 forbids the step to the saved date. */
	if (site.hosts[i].policy.step_limit != 0 &&
	    site.hosts[i].step_count > 0)
		site.hosts[i].step_count--;
	so_far.has_jumped &= i != SITE_CLIENT;
}

/* The last node of three may stay down. */
static void boot_most(void)
{
	for (uint32_t i = 0; i < site.node_count; i++)
		if (i < 2 || draw(2))
			boot_at_any_date(i);
	boot_at_any_date(SITE_CLIENT);
}

/* A host that may step has the time, if the first node gives it any. To the
 * client, that node is a source like any other, whose jumps it may refuse.
 *
 * A node that refuses UTC by max_change has no time to give. With serve_local
 * it serves its own clock (NTP_REFID_LOCAL), which timesyncd takes from no
 * server.
 */
static void expect_time(const struct site_host *host)
{
	const int64_t time_ns =
		site.has_server ? site.utc_ns : first_time().low_ns;
	const struct ntp_packet served = site_serve(&site.hosts[0]);

	if (host->daemon == NULL ||
	    (host->index == SITE_CLIENT &&
	     (so_far.has_jumped || served.leap == NTP_LEAP_UNKNOWN ||
	      served.refid == NTP_REFID_LOCAL)))
		return;
	if (host->daemon->shown.aim.kind !=
	    (site.has_server ? AIM_UTC : AIM_CLUSTER))
		oracle_fail(&oracle, "%s lacks its time", site_name(host));
	if (site_page(host).date.is_guess)
		return;
	if (host->policy.step_limit != 0 &&
	    llabs(host->wall_ns - time_ns) >= 2 * S)
		oracle_fail(&oracle, "%s is %+.3f s off", site_name(host),
			    (double)(host->wall_ns - time_ns) / 1e9);
}

/* The oscillator uses up nearly all of the growth that the options allow. */
static void lose_server(int64_t for_ns)
{
	struct site_host *host = &site.hosts[0];

	site.silent = true;
	if (site.node_count == 1)
		host->oscillator_ppb += host->policy.bound_growth_ppm * 900;
	run_bounded(for_ns);
	if ((aim_utc(&host->daemon->shown.aim, host->raw_ns).quality !=
	     TIMESYNC_UNSYNCED) != (host->policy.void_after_ns == 0))
		oracle_fail(&oracle, "n1 ignores void_after");
}

static void tell_of_options(void)
{
	draw_options();
	boot_most();
	for (int episode = 0; episode < 4; episode++) {
		run_bounded(draw(150 * S));
		if (draw(2))
			site.silent = !site.silent;
		else
			boot_at_any_date(
				draw(3) ? (uint32_t)draw(site.node_count)
					: SITE_CLIENT);
	}
	site.silent = false;
	run_bounded(site.has_server ? 250 * S : PATIENCE_NS);
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		expect_time(&site.hosts[i]);
	if (site.has_server)
		lose_server(900 * S);
}

static void tell_of_a_jump(void)
{
	draw_options();
	site.has_server = true;
	site.silent = false;
	for (uint32_t i = 0; i < SITE_NODES; i++) {
		site.hosts[i].policy.step_limit = 3;
		site.hosts[i].policy.max_change_ns = DAY;
	}
	site.hosts[SITE_CLIENT].policy.step_limit = -1;
	boot_most();
	run_bounded(200 * S);
	site.server_ahead_ns = ONE_OF(7168, -7168, 100, -100) * DAY;
	run_bounded(200 * S);
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (site.hosts[i].daemon != NULL &&
		    llabs(oracle_off_ns(&site.hosts[i])) >= 2 * S)
			oracle_fail(&oracle, "%s has followed the jump",
				    site_name(&site.hosts[i]));
}

/* --- dates --- */

static void run(int64_t for_ns)
{
	const int64_t end_ns = site.utc_ns + for_ns;

	while (site.utc_ns < end_ns && !has_failed()) {
		const int64_t look_ns = MIN(end_ns, site.utc_ns + S);

		while (site.utc_ns < look_ns)
			site_step(&site, look_ns);
		if (site.utc_ns >= so_far.write_ns && site_write_file(&site))
			so_far.write_ns =
				site.utc_ns + draw(so_far.write_gap_ns);
		oracle_check_dates(&oracle);
	}
}

static bool has_utc(void)
{
	return site.has_server && !site.silent &&
	       site.server_ahead_ns == oracle.right_ns;
}

/* With evidence, the site must find the right date, and then keep it. */
static void settle(void)
{
	const int64_t end_ns = site.utc_ns + PATIENCE_NS;
	int64_t kept_ns = ONE_OF(70 * S, 70 * S, 70 * S, 70 * S, PATIENCE_NS);
	const char *wrong = NULL;

	if (!so_far.has_evidence) {
		run(kept_ns);
		return;
	}
	for (int64_t since_ns = site.utc_ns;
	     site.utc_ns - since_ns < kept_ns && !has_failed();) {
		run(S);
		wrong = oracle_wrong(&oracle);
		if (wrong != NULL)
			since_ns = site.utc_ns;
		if (wrong != NULL && site.utc_ns > end_ns)
			oracle_fail(&oracle, "right: %s", wrong);
	}
	site_trace(&site, "the date is right");
	so_far.may_be_ahead = false;
	so_far.had_date = true;
	oracle_settled(&oracle);
}

static bool is_right(uint32_t i)
{
	return oracle_is_right(&oracle, oracle_off_ns(&site.hosts[i]));
}

static uint32_t majority(void)
{
	return site.node_count / 2 + 1;
}

static bool most_are_unsteered(void)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < site.node_count; i++)
		count += !site.hosts[i].policy.steers;
	return count >= majority();
}

/* The nodes and the follower, in any order. */
static uint32_t shuffle(uint32_t order[SITE_HOSTS], bool with_follower)
{
	const uint32_t count = site.node_count + with_follower;

	for (uint32_t i = 0; i < count; i++) {
		const uint32_t k = (uint32_t)draw(i + 1);

		order[i] = i;
		order[i] = order[k];
		order[k] = i < site.node_count ? i : SITE_FOLLOWER;
	}
	return count;
}

static int64_t good_battery_ns(void)
{
	return oracle.right_ns + draw(S / 2) - S / 4;
}

/* The date of the host's image, or 1970. */
static int64_t no_battery_ns(void)
{
	return ONE_OF(site.began_ns - 90 * DAY, site.began_ns - 90 * DAY,
		      5 * S) -
	       site.utc_ns;
}

static int64_t bad_clock_ns(void)
{
	return draw(3) ? oracle.right_ns + ONE_OF(100 * S, -100 * S, 8 * HOUR,
						  -8 * HOUR, 400 * DAY,
						  34 * 365 * DAY, -7 * DAY)
		       : no_battery_ns();
}

static void boot(uint32_t i, int64_t off_ns)
{
	site_boot(&site.hosts[i], off_ns);
	oracle_booted(&oracle, &site.hosts[i]);
	uint32_t ahead_count = 0;

	for (uint32_t k = 0; k < site.node_count; k++)
		ahead_count += site.hosts[k].daemon != NULL && !is_right(k) &&
			       oracle_off_ns(&site.hosts[k]) > oracle.right_ns;
	so_far.may_be_ahead |= ahead_count >= majority();
}

static void set_clock(uint32_t i, int64_t off_ns)
{
	site_trace(&site, "date -s on %s, %+.3f s from UTC",
		   site_name(&site.hosts[i]), (double)off_ns / 1e9);
	site_set_clock(&site.hosts[i], off_ns);
	oracle_was_set(&oracle, &site.hosts[i]);
	if (i < SITE_NODES && oracle.hosts[i].was_set)
		so_far.set_ns = site.utc_ns;
}

/* `good_count` nodes have the right date. Some hosts are minutes late. */
static void boot_all(uint32_t good_count, int64_t (*other_ns)(void))
{
	const int64_t slow_ns = ONE_OF(S, 10 * S, 10 * S, 200 * S);
	const int64_t last_ns = ONE_OF(0, 0, 0, 0, 240 * S, 240 * S, 900 * S);
	const bool was_ahead = so_far.may_be_ahead;
	uint32_t order[SITE_HOSTS], good = 0;

	uint32_t wrong_count = site.node_count - good_count;

	/* A clock without a battery knows that its date is wrong. */
	if (so_far.had_date && other_ns == no_battery_ns)
		wrong_count = 0;
	if (so_far.had_date && site.hosts[2].is_witness && wrong_count > 0)
		wrong_count--;
	shuffle(order, false);
	/* A witness is the last node to have a battery clock. */
	for (uint32_t i = 0, left = good_count; left > 0; i++)
		if (!site.hosts[order[i]].is_witness ||
		    good_count == site.node_count) {
			good |= 1u << order[i];
			left--;
		}
	good |= (uint32_t)draw(2) << SITE_FOLLOWER;
	const uint32_t count = shuffle(order, true);

	oracle.most_are_right = good_count >= majority() && !was_ahead;
	oracle.wrong_are_few = !was_ahead && wrong_count < majority();
	for (uint32_t i = 0; i < count; i++) {
		if (site.hosts[order[i]].daemon != NULL)
			continue;
		run(i + 1 == count ? last_ns : 0);
		boot(order[i], good >> order[i] & 1 ? good_battery_ns()
			       : site.hosts[order[i]].is_witness
				       ? no_battery_ns()
				       : other_ns());
		run(draw(slow_ns));
	}
	so_far.has_evidence =
		has_utc() || (good_count >= majority() && !was_ahead);
}

/* The server is absent at first, or counts from 1970. */
static void delay_uplink(void)
{
	site.silent = draw(2);
	if (!site.silent)
		site.server_ahead_ns = HOUR - site.utc_ns;
	site_trace(&site, "the server %s",
		   site.silent ? "is silent" : "counts from 1970");
}

static void restore_uplink(void)
{
	site_trace(&site, "the server is right");
	site.silent = false;
	site.server_ahead_ns = oracle.right_ns;
	so_far.has_evidence = true;
}

/* Even the first reading of a mesh is right, if its hosts boot together. */
static void start_mesh_at_once(void)
{
	const int64_t end_ns = site.utc_ns + 5 * S;

	for (uint32_t i = 0; i < site.node_count; i++)
		boot(i, i + majority() < site.node_count ? bad_clock_ns()
							 : good_battery_ns());
	boot(SITE_FOLLOWER, bad_clock_ns());
	while (site.utc_ns < end_ns) {
		site_step(&site, end_ns);
		oracle_check_pages(&oracle);
	}
	so_far.has_evidence = true;
}

static void start_site(void)
{
	const bool is_late = site.has_server && draw(3) != 0;
	const uint32_t most =
		majority() + (uint32_t)draw(site.node_count - majority() + 1);

	if (is_late)
		delay_uplink();
	if (draw(2))
		boot_all(most, bad_clock_ns);
	else
		boot_all((uint32_t)draw(majority()),
			 draw(2) ? no_battery_ns : bad_clock_ns);
	if (!is_late)
		return;
	settle();
	restore_uplink();
}

/* Through a short cut, the follower and one node may keep their power. A host
 * that kept a wrong majority's date would refuse the right one by max_change.
 */
static void switch_off(bool may_spare)
{
	const int64_t for_ns = ONE_OF(30 * S, 300 * S, HOUR, 7 * DAY);
	const uint32_t node = (uint32_t)draw(site.node_count);
	uint32_t spared = 0;
	const bool is_cut = draw(4) != 0;

	site_trace(&site, "%s for %" PRId64 " s",
		   is_cut ? "no power" : "shut down", (int64_t)(for_ns / S));
	if (may_spare && so_far.has_evidence && for_ns < HOUR) {
		spared = (uint32_t)draw(2) << SITE_FOLLOWER;
		if (site.node_count > 1 && draw(3) == 0 && is_right(node))
			spared |= 1u << node;
	}
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (!(spared >> i & 1))
			(is_cut ? site_cut_power
				: site_shut_down)(&site.hosts[i]);
	if (spared != 0)
		run(for_ns);
	else
		site.utc_ns += for_ns;
}

/* Without saved dates, a cluster has only its log for a past. */
static void cut_power(void)
{
	const bool forgets = !site.is_mesh && draw(3) == 0;

	switch_off(!forgets);
	for (uint32_t i = 0; forgets && i < site.node_count; i++) {
		site_forget_date(&site.hosts[i]);
		oracle.hosts[i].kept_ns = 0;
	}
	start_site();
}

/* The server was or becomes a month ahead, so the saved dates may be wrong. */
static void change_server(void)
{
	switch_off(false);
	oracle_redate(&oracle, oracle.right_ns == 0 ? 30 * DAY : 0);
	restore_uplink();
	so_far.may_be_ahead = true;
	start_site();
}

static void reboot_server(void)
{
	delay_uplink();
	settle();
	restore_uplink();
}

/* A host whose clock may be wrong without making the wrong ones a majority. */
static uint32_t draw_victim(void)
{
	const uint32_t victim = (uint32_t)draw(site.node_count);
	uint32_t right_count = 0;

	for (uint32_t i = 0; i < site.node_count; i++)
		right_count += i != victim && is_right(i);
	return (has_utc() || right_count >= majority()) && draw(5) != 0
		       ? victim
		       : SITE_FOLLOWER;
}

static void reboot_one(void)
{
	const uint32_t victim = draw_victim();

	site_cut_power(&site.hosts[victim]);
	run(draw(60 * S));
	boot(victim, bad_clock_ns());
}

/* Settings within ten minutes may be one setting of most clocks. */
static void set_one_clock(void)
{
	const uint32_t victim = draw_victim();

	run(so_far.set_ns + PATIENCE_NS - site.utc_ns);
	set_clock(victim,
		  oracle.right_ns + ONE_OF(20 * S, -20 * S, 5 * HOUR, -5 * HOUR,
					   30 * DAY, -30 * DAY));
}

static int64_t draw_new_date_ns(void)
{
	int64_t off_ns = oracle.right_ns;

	while (off_ns == oracle.right_ns)
		off_ns = ONE_OF(0, 0, 20 * S, -20 * S, 5 * HOUR, -5 * HOUR,
				30 * DAY, -30 * DAY);
	return off_ns;
}

/* Only UTC is stronger than this. */
static void set_most_clocks(void)
{
	const int64_t off_ns = draw_new_date_ns();
	const int64_t slow_ns = ONE_OF(S / 10, 3 * S, 20 * S);
	uint32_t order[SITE_HOSTS];
	const uint32_t count =
		majority() +
		(uint32_t)draw(shuffle(order, false) - majority() + 1);

	if (!site.has_server)
		oracle_redate(&oracle, off_ns);
	for (uint32_t i = 0; i < count; i++) {
		set_clock(order[i], off_ns + draw(S / 2) - S / 4);
		run(draw(slow_ns));
	}
	so_far.has_evidence = true;
}

/* The administrator follows the advice of `raftfs status`. */
static void repair_clocks(void)
{
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (site.hosts[i].daemon != NULL && !is_right(i))
			set_clock(i, good_battery_ns());
	run(ROUND_NS);
}

/* As in an upgrade. The clocks stay as they are. */
static void restart_daemons(void)
{
	const int64_t slow_ns = ONE_OF(1, 30 * S);
	uint32_t order[SITE_HOSTS];
	const uint32_t count = shuffle(order, true);

	for (uint32_t i = 0; i < count; i++) {
		site_restart(&site.hosts[order[i]]);
		run(draw(slow_ns));
	}
}

/* Each battery clock keeps its error. */
static void reboot_as_they_are(void)
{
	int64_t off_ns[SITE_HOSTS];
	uint32_t order[SITE_HOSTS];
	const uint32_t count = shuffle(order, true);

	for (uint32_t i = 0; i < count; i++)
		off_ns[i] = oracle_off_ns(&site.hosts[order[i]]);
	switch_off(false);
	for (uint32_t i = 0; i < count; i++) {
		boot(order[i], off_ns[i]);
		run(draw(10 * S));
	}
}

/* The power fails soon after the steering has set the clocks. */
static void reboot_soon(void)
{
	run(ONE_OF(3 * S, 3 * S, 40 * S));
	for (uint32_t i = 0; i < site.node_count; i++)
		if (!is_right(i))
			return;
	switch_off(false);
	boot_all(site.node_count, good_battery_ns);
}

/* Clocks that are not steered keep the old date, and must not bring it back. A
 * mesh has no log, so its date ends with its last daemon. */
static void set_date(void)
{
	struct site_host *host = &site.hosts[draw(site.node_count)];
	const int64_t off_ns = draw_new_date_ns();

	if (!site.has_server)
		oracle_redate(&oracle, off_ns);
	if (site_set_date(host, off_ns) == site.has_server)
		oracle_fail(&oracle, "clock set is %s",
			    site.has_server ? "taken beside UTC" : "refused");
	so_far.has_evidence = true;
	if (!site.has_server && draw(2))
		reboot_soon();
	settle();
	if (!site.is_mesh && draw(2)) {
		(draw(2) ? restart_daemons : reboot_as_they_are)();
		settle();
	}
	repair_clocks();
	so_far.has_evidence = true;
}

/* After a power cut, chronyd keeps the clocks that raftfs does not steer. */
static void hand_to_chronyd(void)
{
	uint32_t order[SITE_HOSTS];

	if (!most_are_unsteered())
		return;
	switch_off(false);
	oracle_redate(&oracle, oracle.right_ns == -30 * DAY ? 0 : -30 * DAY);
	const uint32_t count = shuffle(order, true);

	for (uint32_t i = 0; i < count; i++) {
		struct site_host *host = &site.hosts[order[i]];

		host->boots_synchronised = !host->policy.steers;
		boot(order[i], good_battery_ns());
		host->boots_synchronised = false;
		run(draw(10 * S));
	}
	so_far.has_evidence = true;
}

static void draw_episode(void)
{
	const int64_t lot = draw(12);

	oracle.wrong_are_few = false;
	if (lot < 4)
		cut_power();
	else if (lot < 5 && so_far.has_evidence)
		(draw(4) ? reboot_one : restart_daemons)();
	else if (lot < 6 && so_far.has_evidence)
		set_one_clock();
	else if (lot < (site.has_server ? 7 : 8))
		set_most_clocks();
	else if (lot < (site.has_server ? 8 : 10))
		set_date();
	else if (!site.has_server)
		hand_to_chronyd();
	else if (lot < 10)
		reboot_server();
	else
		change_server();
}

static void tell_of_dates(void)
{
	const int64_t steering_percent = ONE_OF(100, 100, 100, 50, 0);

	site.stepped = on_step;
	site.dated = on_file;
	site.node_count = (uint32_t)ONE_OF(1, 2, 3, 3, 3, 3, 4, 5);
	site.hosts[2].is_witness =
		!site.is_mesh && site.node_count > 2 && draw(3) == 0;
	site.has_server = draw(2);
	site.uplink_ns = 20 * NS_PER_MS;
	so_far.write_gap_ns = ONE_OF(10 * S, 60 * S);
	for (uint32_t i = 0; i < site.node_count; i++) {
		site.hosts[i].policy.steers = draw(100) < steering_percent;
		site.hosts[i].policy.serve_local = draw(4) == 0;
		site_trace(&site, "n%u: steers %d, serve_local %d", i + 1,
			   site.hosts[i].policy.steers,
			   site.hosts[i].policy.serve_local);
	}
	if (site.is_mesh && !site.has_server && draw(3) == 0)
		start_mesh_at_once();
	else
		start_site();
	settle();
	/* Only here do most clocks contradict the command, and few sites are
	 * so. */
	oracle.wrong_are_few = false;
	if (!site.has_server && most_are_unsteered())
		set_date();
	for (int episode = 0; episode < 3 && !has_failed(); episode++) {
		if (so_far.has_evidence && draw(2))
			repair_clocks();
		draw_episode();
		settle();
	}
}

static void no_policy_gives_a_bound_that_misses(void **state)
{
	(void)state;
	sweep(tell_of_options, 4);
}

static void a_jump_beyond_max_change_reaches_no_clock(void **state)
{
	(void)state;
	sweep(tell_of_a_jump, 16);
}

static void weaker_evidence_never_overrules_stronger(void **state)
{
	(void)state;
	sweep(tell_of_dates, 1);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(weaker_evidence_never_overrules_stronger),
		cmocka_unit_test(no_policy_gives_a_bound_that_misses),
		cmocka_unit_test(a_jump_beyond_max_change_reaches_no_clock),
	};

	lists_failures = argc > 1;
	if (argc > 1)
		seed_count = strtoull(argv[1], NULL, 10);
	if (argc > 2)
		first_seed = strtoull(argv[2], NULL, 10);
	if (argc > 3)
		cmocka_set_test_filter(argv[3]);
	setvbuf(stdout, NULL, _IOLBF, 0);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
