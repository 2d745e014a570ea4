/* Each seed draws the options of the hosts of a site (site.h), their dates at
 * boot, the uplink and its outages. No host may serve or report a bound that
 * misses. An argument is the number of seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "tests/sim/clock/site.h"
#include "timesyncd/core/reference.h"

#define S   NS_PER_SEC
#define DAY (86400 * S)

static struct site site;
static uint64_t seed, seeds = 30;

#define EXPECT(index, holds) expect(index, holds, #holds)

static void expect(uint32_t index, bool holds, const char *text)
{
	if (!holds)
		fail_msg("seed %d, host %u at %.3f s: %s", (int)seed, index,
			 (double)site.hosts[0].raw_ns / 1e9, text);
}

static int64_t draw(int64_t below)
{
	return (int64_t)prng_below(&site.prng, (uint64_t)below);
}

static int64_t one_of(int64_t a, int64_t b, int64_t c)
{
	return (const int64_t[]){a, b, c}[draw(3)];
}

static bool runs(uint32_t i)
{
	return site.hosts[i].layers.timeline != NULL;
}

static int64_t timeline_ns(void)
{
	return site.hosts[0].raw_ns + site.timeline_offset_ns;
}

/* The time about which the host's kernel and NTP port make their claims. */
static int64_t truth_ns(uint32_t i)
{
	return site_has_reference(&site, i) ? site.utc_ns : timeline_ns();
}

static bool misses(const struct timesync_clock *clock, uint32_t i,
		   int64_t true_ns)
{
	const struct interval at =
		timesync_clock_at(clock, site.hosts[i].raw_ns);

	return !interval_is_empty(at) && !interval_contains(at, true_ns);
}

static void check_port(uint32_t i)
{
	const struct site_host *host = &site.hosts[i];
	const struct ntp_packet answer = site_serve(host);

	/* The client must refuse a stand-in, or its own bounds miss. */
	if (answer.leap == NTP_LEAP_UNKNOWN ||
	    (host->policy.serve_local && answer.refid == NTP_REFID_LOCAL))
		return;
	EXPECT(i, llabs(ntp_unix_ns(answer.transmit) - truth_ns(i)) <=
			  ntp_proven_ns(&answer));
}

static void check_bounds(uint32_t i)
{
	const struct site_host *host = &site.hosts[i];
	const struct timesync_clock *page = &host->fallback.shown;
	const struct timesync_clock utc = aim_utc(&host->aim, host->raw_ns);

	EXPECT(i, !misses(&utc, i, site.utc_ns));
	if (page->epoch == REFERENCE_EPOCH)
		EXPECT(i, !misses(page, i, site.utc_ns));
	else if (i != SITE_CLIENT)
		EXPECT(i, !misses(page, i, timeline_ns()));
	if (host->kernel.synchronised)
		EXPECT(i, llabs(host->wall_ns - truth_ns(i)) <=
				  host->kernel.maxerror_us * 1000);
}

static void check_limits(uint32_t i)
{
	const struct site_host *host = &site.hosts[i];
	const struct sysclock_config *limits = &host->policy.steering;

	EXPECT(i, llabs(host->kernel.rate_ppb - host->sysclock.free_ppb) <=
			  limits->hurry_ppb);
	/* Each kind of time has its own count. */
	EXPECT(i, limits->step_limit < 0 ||
			  host->step_count <= 2 * limits->step_limit);
}

static void run(int64_t for_ns)
{
	for (const int64_t end_ns = site.utc_ns + for_ns;
	     site.utc_ns < end_ns;) {
		site_step(&site);
		for (uint32_t i = 0; i < SITE_HOSTS; i++) {
			if (!runs(i))
				continue;
			if (site.server_ahead_ns == 0)
				check_bounds(i);
			check_port(i);
			check_limits(i);
		}
	}
}

static void draw_host(struct site_host *host)
{
	struct sysclock_config *steering = &host->policy.steering;

	host->oscillator_ppb = draw(160000) - 80000;
	steering->max_slew_ppb = 500000;
	steering->hurry_ppb = one_of(500000, 10000000, SYSCLOCK_SLEW_FAST_PPB);
	steering->step_threshold_ns = one_of(S / 100, S, S);
	steering->step_limit = draw(5) - 1;
	steering->max_change_ns = one_of(0, 10 * S, DAY);
	host->policy.void_after_ns = one_of(0, 0, 100 * S);
	host->policy.growth_ppb = (uint32_t)one_of(0, 0, 5000000);
	host->policy.serve_local = draw(2);
}

static void boot(uint32_t i)
{
	const int64_t span_ns = one_of(S, 100 * S, 14 * DAY);

	site_boot(&site, i, draw(span_ns) - span_ns / 2);
}

static int end(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		layers_fini(&site.hosts[i].layers);
	return 0;
}

static void draw_site(void)
{
	end(NULL);
	site = (struct site){.utc_ns = INT64_C(1800000000) * S};
	prng_seed(&site.prng, seed);
	site.node_count = draw(2) ? SITE_NODES : 1;
	site.has_server = draw(4) != 0;
	site.silent = draw(2);
	site.uplink_ns = one_of(0, 20, 600) * NS_PER_MS;
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		draw_host(&site.hosts[i]);
}

/* The last node of three may stay down. */
static void boot_site(void)
{
	for (uint32_t i = 0; i < site.node_count; i++)
		if (i < 2 || draw(2))
			boot(i);
	boot(SITE_CLIENT);
}

/* A host that may step has the time, if the first node gives it any. */
static void expect_time(uint32_t i)
{
	const struct site_host *host = &site.hosts[i];

	if (!runs(i) || (i == SITE_CLIENT && site.hosts[0].sysclock.too_far))
		return;
	EXPECT(i, host->aim.kind == (site.has_server ? AIM_UTC : AIM_CLUSTER));
	if (host->policy.steering.step_limit != 0 &&
	    host->aim.vote != AIM_VOTE_WON)
		EXPECT(i, llabs(host->wall_ns - truth_ns(0)) < 2 * S);
}

/* The oscillator uses up nearly all of the growth that the options allow. */
static void lose_server(int64_t for_ns)
{
	struct site_host *host = &site.hosts[0];
	const int64_t wander_ppb =
		site.node_count == 1 ? host->policy.growth_ppb / 10 * 9 : 0;

	site.silent = true;
	host->oscillator_ppb += wander_ppb;
	run(for_ns);
	EXPECT(0, (aim_utc(&host->aim, host->raw_ns).quality !=
		   TIMESYNC_UNSYNCED) == (host->policy.void_after_ns == 0));
}

static void no_policy_gives_a_bound_that_misses(void **state)
{
	(void)state;
	for (seed = 1; seed <= seeds; seed++) {
		draw_site();
		boot_site();
		for (int episode = 0; episode < 4; episode++) {
			run(draw(150 * S));
			if (draw(2))
				site.silent = !site.silent;
			else
				boot(draw(3) ? (uint32_t)draw(site.node_count)
					     : SITE_CLIENT);
		}
		site.silent = false;
		run(site.has_server ? 250 * S : SYSCLOCK_PATIENCE_NS + 100 * S);
		for (uint32_t i = 0; i < SITE_HOSTS; i++)
			expect_time(i);
		if (site.has_server)
			lose_server(900 * S);
	}
}

static void a_jump_beyond_max_change_reaches_no_clock(void **state)
{
	(void)state;
	for (seed = 1; seed <= seeds / 4; seed++) {
		draw_site();
		site.has_server = true;
		site.silent = false;
		for (uint32_t i = 0; i < SITE_NODES; i++) {
			site.hosts[i].policy.steering.step_limit = 3;
			site.hosts[i].policy.steering.max_change_ns = DAY;
		}
		site.hosts[SITE_CLIENT].policy.steering.step_limit = -1;
		boot_site();
		run(200 * S);
		site.server_ahead_ns = (draw(2) ? 7168 : -7168) * DAY;
		run(200 * S);
		for (uint32_t i = 0; i < SITE_HOSTS; i++)
			EXPECT(i, !runs(i) || llabs(site.hosts[i].wall_ns -
						    site.utc_ns) < 2 * S);
	}
}

static void one_old_date_sets_no_majority_back(void **state)
{
	(void)state;
	for (seed = 1; seed <= seeds / 10; seed++) {
		draw_site();
		site.node_count = SITE_NODES;
		site.has_server = false;
		site_boot(&site, 0, -100 * S - draw(DAY / 2));
		site_boot(&site, 1, 0);
		run(draw(SYSCLOCK_PATIENCE_NS - 60 * S));
		site_boot(&site, 2, 0);
		run(SYSCLOCK_PATIENCE_NS + 100 * S);
		for (uint32_t i = 1; i < SITE_NODES; i++)
			EXPECT(i,
			       llabs(site.hosts[i].wall_ns - site.utc_ns) < S);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_policy_gives_a_bound_that_misses),
		cmocka_unit_test(one_old_date_sets_no_majority_back),
		cmocka_unit_test(a_jump_beyond_max_change_reaches_no_clock),
	};

	if (argc > 1)
		seeds = strtoull(argv[1], NULL, 10);
	return cmocka_run_group_tests(tests, NULL, end);
}
