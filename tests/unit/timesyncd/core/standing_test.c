/* Three nodes and a follower exchange their stances on a given cluster time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "timesyncd/core/standing.h"
#include "timesyncd/core/state.h"

#define S	 NS_PER_SEC
#define HOUR	 (3600 * S)
#define DATE_NS	 (RAFTFS_RELEASE_S * S)
#define NODES	 3
#define FOLLOWER NODES
#define DOWN	 INT64_MIN
#define LOST	 (-90 * 24 * HOUR)

static struct host {
	bool up;
	struct hostdate date;
	struct standing standing;
	struct aim aim;
	struct timesync timeline;
} hosts[NODES + 1];

static struct standing_facts facts;
static struct timesync_clock cluster, served;
static int64_t raw_ns;

static void update(uint32_t index)
{
	struct host *host = &hosts[index];
	struct standing_facts own = facts;
	struct hostdate_now now = host->date.last;

	host->timeline.peer_count = 0;
	for (uint32_t i = 0; i < NODES; i++) {
		const struct standing *s = &hosts[i].standing;

		if (i == index)
			continue;
		struct peer *peer =
			&host->timeline.peers[host->timeline.peer_count++];

		peer->chosen = true;
		peer->truechimer =
			hosts[i].up && hosts[i].aim.line.epoch == cluster.epoch;
		peer->stance = index == FOLLOWER
				       ? standing_for_followers(s, &cluster,
								&served, raw_ns)
				       : standing_for_nodes(s);
	}
	if (index == FOLLOWER && facts.meshed)
		own = (struct standing_facts){.steers = true};
	now.wall_ns += raw_ns - now.raw_ns;
	now.raw_ns = now.boot_ns = raw_ns;
	(void)hostdate_look(&host->date, now);
	host->aim.line = cluster;
	own.own = &cluster;
	standing_update(&host->standing, &host->aim, &host->date,
			&host->timeline, &own);
}

static void exchange(void)
{
	for (int round = 0; round < 3; round++) {
		cluster.asof_ns = raw_ns += S;
		for (uint32_t i = 0; i <= NODES; i++)
			if (hosts[i].up)
				update(i);
	}
}

static void boot(uint32_t index, int64_t ahead_ns)
{
	struct host *host = &hosts[index];

	memset(host, 0, sizeof(*host));
	host->up = ahead_ns != DOWN;
	if (!host->up)
		return;
	host->aim.kind = AIM_CLUSTER;
	host->timeline.config.follows = index == FOLLOWER;
	hostdate_init(&host->date, &(struct hostdate_record){0}, 1,
		      (struct hostdate_now){raw_ns, raw_ns + DATE_NS + ahead_ns,
					    raw_ns});
	update(index);
}

/* The clocks are relative to the cluster's time. The log is two hours old. */
static void begin(int64_t first, int64_t second, int64_t third,
		  int64_t follower)
{
	raw_ns = S;
	facts = (struct standing_facts){.past_ns = DATE_NS - 2 * HOUR,
					.steers = true};
	served = cluster = (struct timesync_clock){.quality = TIMESYNC_SYNCED,
						   .epoch = 1,
						   .asof_ns = raw_ns,
						   .offset_ns = DATE_NS,
						   .void_after_ns = INT64_MAX};
	memset(hosts, 0, sizeof(hosts));
	boot(0, first);
	boot(1, second);
	boot(2, third);
	boot(FOLLOWER, follower);
	exchange();
}

static void set_clock(uint32_t index, int64_t by_ns)
{
	struct hostdate_now now = hosts[index].date.last;

	now.wall_ns += by_ns;
	assert_int_equal(hostdate_look(&hosts[index].date, now), by_ns);
	exchange();
}

static void jump(int64_t by_ns)
{
	cluster.epoch++;
	cluster.offset_ns += by_ns;
	served = cluster;
	exchange();
}

#define WAITS(index, for_ns) assert_int_equal(hosts[index].aim.wait.ns, for_ns)

static void one_clock_yields_to_a_majority_at_once(void **state)
{
	(void)state;
	for (int64_t by_ns = -HOUR; by_ns <= HOUR; by_ns += 2 * HOUR) {
		begin(0, 0, by_ns, by_ns);
		WAITS(2, 0);
		WAITS(FOLLOWER, 0);
	}
}

static void assert_guess(bool is_guess)
{
	for (uint32_t i = 0; i <= NODES; i++) {
		if (!hosts[i].up)
			continue;
		assert_int_equal(hosts[i].aim.is_guess, is_guess);
		assert_int_equal(hosts[i].aim.wait.ns == AIM_FOR_EVER,
				 is_guess);
	}
}

static void a_tie_waits_for_the_absent_node_in_either_direction(void **state)
{
	(void)state;
	for (int64_t by_ns = -HOUR; by_ns <= HOUR; by_ns += 2 * HOUR) {
		begin(0, by_ns, DOWN, by_ns);
		assert_guess(true);
		hosts[0].date.follows = true;
		exchange();
		assert_int_equal(hosts[0].date.record.saved_ns, 0);
		boot(2, by_ns);
		exchange();
		assert_guess(true);
		boot(2, 0);
		exchange();
		assert_guess(false);
	}
	begin(0, 5 * S, DOWN, 0);
	assert_guess(false);
	WAITS(1, STANDING_BRIEF_NS);
}

static void a_date_without_a_majority_of_clocks_is_a_guess(void **state)
{
	(void)state;
	begin(LOST, LOST, LOST, LOST);
	assert_guess(true);
	begin(0, LOST, LOST, HOUR);
	assert_guess(true);
	begin(0, HOUR, LOST, 0);
	assert_guess(true);
	assert_non_null(strstr(hosts[1].aim.wait.why, "raftfs clock set"));
	begin(-HOUR, 0, HOUR, 0);
	assert_guess(true);
	/* As after a short power cut. */
	begin(20 * S, 20 * S, LOST, 0);
	assert_guess(true);
}

static void a_cluster_keeps_its_date_when_nodes_go_away(void **state)
{
	(void)state;
	begin(0, 0, 0, 0);
	boot(2, DOWN);
	boot(1, LOST);
	exchange();
	assert_guess(false);
	boot(0, -HOUR);
	exchange();
	assert_guess(false);
	WAITS(0, 0);
}

static void a_cold_start_sets_no_surviving_clock_back(void **state)
{
	(void)state;
	begin(0, 0, 0, 0);
	hosts[0].date.follows = true;
	exchange();
	assert_int_equal(hosts[0].date.record.worth, EVIDENCE_STEERED);
	cluster.epoch++;
	cluster.offset_ns -= HOUR;
	served = cluster;
	boot(2, DOWN);
	boot(1, LOST);
	exchange();
	assert_guess(true);
	assert_int_equal(hosts[0].date.record.worth, EVIDENCE_KEPT);
}

static void clocks_that_were_set_make_a_majority(void **state)
{
	(void)state;
	begin(0, 0, 0, 0);
	set_clock(0, LOST);
	WAITS(0, STANDING_BRIEF_NS);
	set_clock(1, LOST);
	WAITS(0, STANDING_PATIENCE_NS);
	facts.steps++;
	jump(LOST);
	WAITS(0, 0);
	assert_int_equal(hosts[2].date.record.saved_ns,
			 raw_ns + DATE_NS + LOST);
}

static void only_the_word_ends_a_setting(void **state)
{
	(void)state;
	begin(0, 0, 0, 0);
	set_clock(0, HOUR);
	facts.steps++;
	jump(100 * S);
	assert_true(hosts[0].date.record.worth >= EVIDENCE_SET);
	facts.word = SHIFTLINE_WORD_SET;
	facts.steps++;
	jump(0);
	assert_int_equal(hosts[0].date.record.worth, EVIDENCE_STEERED);
}

/* All hosts boot again. Their battery clocks have counted these times. */
static void reboot(const int64_t counted_ns[NODES])
{
	for (uint32_t i = 0; i < NODES; i++) {
		struct hostdate was = hosts[i].date;

		was.last.wall_ns += counted_ns[i];
		hosts[i].standing = (struct standing){0};
		hostdate_init(&hosts[i].date, &was.record, was.record.boot + 1,
			      was.last);
	}
	exchange();
}

static void a_word_that_stands_outranks_all_clocks(void **state)
{
	(void)state;
	begin(HOUR, HOUR, HOUR, HOUR);
	assert_guess(true);
	facts.word = SHIFTLINE_WORD_HELD;
	facts.steps++;
	jump(0);
	assert_guess(false);
	WAITS(FOLLOWER, 0);
}

static void after_a_boot_only_most_counts_back_the_word(void **state)
{
	(void)state;
	begin(HOUR, HOUR, HOUR, DOWN);
	facts.steers = false;
	facts.word = SHIFTLINE_WORD_HELD;
	facts.steps++;
	jump(0);
	reboot((int64_t[]){0, 0, HOUR});
	assert_guess(false);
	reboot((int64_t[]){LOST, HOUR, LOST});
	assert_guess(true);
}

static void one_node_with_utc_outranks_the_clocks_of_two(void **state)
{
	(void)state;
	begin(0, HOUR, HOUR, 0);
	WAITS(1, AIM_FOR_EVER);
	hosts[0].aim.kind = AIM_UTC;
	exchange();
	WAITS(1, 0);
}

static void a_follower_takes_only_a_time_that_ntp_clients_get(void **state)
{
	(void)state;
	begin(0, 0, 0, -HOUR);
	served.quality = TIMESYNC_UNSYNCED;
	exchange();
	WAITS(FOLLOWER, AIM_FOR_EVER);
	served = cluster;
	served.offset_ns += HOUR;
	exchange();
	WAITS(FOLLOWER, AIM_FOR_EVER);
}

static void a_step_is_an_order_but_a_cold_start_is_none(void **state)
{
	(void)state;
	begin(0, 0, 0, 0);
	jump(HOUR);
	facts.steps++; /* a turn */
	jump(0);
	assert_int_equal(hosts[FOLLOWER].aim.orders, 0);
	for (int meshed = 0; meshed < 2; meshed++) {
		begin(0, 0, 0, 0);
		facts.meshed = meshed;
		facts.steps++;
		jump(-HOUR);
		assert_int_equal(hosts[0].aim.orders, 1);
		assert_int_equal(hosts[FOLLOWER].aim.orders, 1);
	}
}

static void a_tie_of_all_hosts_of_a_mesh_steps_no_clock(void **state)
{
	(void)state;
	begin(0, HOUR, DOWN, HOUR);
	facts.meshed = facts.open = true;
	exchange();
	assert_guess(true);
	boot(2, LOST);
	exchange();
	assert_guess(true);
}

static void the_open_date_of_a_mesh_ends_no_vote(void **state)
{
	(void)state;
	begin(0, HOUR, DOWN, DOWN);
	facts.meshed = facts.open = true;
	facts.steps++;
	jump(HOUR / 2);
	assert_int_equal(hosts[1].date.record.worth, EVIDENCE_BOOTED);
	facts.open = false;
	exchange();
	assert_int_equal(hosts[1].date.record.worth, EVIDENCE_STEERED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_clock_yields_to_a_majority_at_once),
		cmocka_unit_test(
			a_tie_waits_for_the_absent_node_in_either_direction),
		cmocka_unit_test(
			a_date_without_a_majority_of_clocks_is_a_guess),
		cmocka_unit_test(a_cluster_keeps_its_date_when_nodes_go_away),
		cmocka_unit_test(a_cold_start_sets_no_surviving_clock_back),
		cmocka_unit_test(clocks_that_were_set_make_a_majority),
		cmocka_unit_test(one_node_with_utc_outranks_the_clocks_of_two),
		cmocka_unit_test(only_the_word_ends_a_setting),
		cmocka_unit_test(a_word_that_stands_outranks_all_clocks),
		cmocka_unit_test(after_a_boot_only_most_counts_back_the_word),
		cmocka_unit_test(
			a_follower_takes_only_a_time_that_ntp_clients_get),
		cmocka_unit_test(a_step_is_an_order_but_a_cold_start_is_none),
		cmocka_unit_test(a_tie_of_all_hosts_of_a_mesh_steps_no_clock),
		cmocka_unit_test(the_open_date_of_a_mesh_ends_no_vote),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
