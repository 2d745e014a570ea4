/* The guarantee that a storaged gives its timesyncd, and its own vote. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/evidence.h"
#include "common/os/clock.h"
#include "storaged/disk/state.h"
#include "storaged/time/wallclocks.h"
#include "tests/unit/storaged/trio.h"

#define PRESENT_NS (3600 * NS_PER_SEC)

int64_t __real_clock_raw_ns(void);
int64_t __wrap_clock_raw_ns(void);

/* The host has booted a second before the test. */
int64_t __wrap_clock_raw_ns(void)
{
	static int64_t boot_ns;

	if (boot_ns == 0)
		boot_ns = __real_clock_raw_ns() - NS_PER_SEC;
	return __real_clock_raw_ns() - boot_ns;
}

/* The stamp up to which the node says that it knows every order. */
static int64_t known_ns(struct trio *trio, uint32_t node, uint64_t unapplied)
{
	struct trio_node *own = &trio->nodes[node - 1];
	struct shiftpage page = {.seq = 0};
	struct shiftline_guarantee guarantee;
	struct cons_sample cons;

	assert_int_equal(conspage_read(own->cons_page, &cons), RFS_ERR_OK);
	cons.epoch = 1;
	cons.epoch_raw_ns = clock_raw_ns();
	cons.epoch_ts_ns = PRESENT_NS;
	cons.last_index = trio->last_index + unapplied;
	conspage_write(own->cons_page, &cons);
	own->s.config.time_sync.follow_wall_clock = false;
	own->s.shift = &page;
	wallclocks_tick(own->s.wallclocks);
	own->s.shift = NULL;
	assert_true(shiftpage_read(&page, &guarantee));
	assert_int_equal(guarantee.epoch, 1);
	return guarantee.until_ts_ns - SHIFTLINE_LEAD_NS;
}

/* I15: an entry that is not applied yet may be an order. */
static void only_a_leader_that_has_applied_all_knows_the_present(void **state)
{
	struct trio *trio = trio_new(3);

	(void)state;
	trio_until(trio, trio_all_applied);
	assert_in_range(known_ns(trio, 2, 0), 1, NS_PER_SEC);
	assert_in_range(known_ns(trio, 1, 1), 1, NS_PER_SEC);
	assert_true(known_ns(trio, 1, 0) >= PRESENT_NS);
	trio_free(trio);
}

static bool votes(struct trio_node *node, bool steered, int64_t away_ns)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	const struct clock_sample sample = {
		.quality = CLOCK_SYNCED,
		.offset_ns = clock_wall_ns() - clock_raw_ns() + away_ns,
		.void_after_ns = INT64_MAX,
	};

	clockpage_write(node->clock_page, &sample);
	node->s.config.time_sync.follow_wall_clock = true;
	node->s.config.time_sync.discipline_system_clock = steered;
	wallclocks_report(node->s.wallclocks, &(struct query_state){0},
			  &status);
	return status.wall_ns != 0;
}

/* No timesyncd runs here, so nothing steers this host's clock. */
static void a_steered_clock_votes_only_when_it_is_out_of_reach(void **state)
{
	struct trio *trio = trio_new(1);

	(void)state;
	assert_true(votes(&trio->nodes[0], false, 0));
	assert_false(votes(&trio->nodes[0], true, 0));
	assert_true(votes(&trio->nodes[0], true, 60 * NS_PER_SEC));
	trio_free(trio);
}

#define NO_VOTE INT64_MIN
#define NO_UTC	INT64_MAX

/* All times are in seconds ahead of the wall clock; the vote is rounded to 10.
 */
static int64_t vote_s(struct trio_node *node, enum clock_steering host,
		      int64_t file_s, int64_t utc_s)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	const int64_t wall_offset_ns = clock_wall_ns() - clock_raw_ns();
	struct clock_sample sample = {
		.quality = CLOCK_SYNCED,
		.offset_ns = wall_offset_ns + file_s * NS_PER_SEC,
		.void_after_ns = INT64_MAX,
		.host = host,
	};

	if (utc_s != NO_UTC)
		sample.second = (struct clock_second){
			.quality = CLOCK_SYNCED,
			.epoch = CLOCKPAGE_UTC_EPOCH,
			.offset_ns = wall_offset_ns + utc_s * NS_PER_SEC,
			.void_after_ns = INT64_MAX};
	clockpage_write(node->clock_page, &sample);
	node->s.config.time_sync.follow_wall_clock = true;
	wallclocks_report(node->s.wallclocks, &(struct query_state){0},
			  &status);
	if (status.wall_ns == 0)
		return NO_VOTE;
	return ((status.wall_ns - clock_wall_ns()) / NS_PER_SEC + 5) / 10 * 10;
}

static void file_time_jumps_only_with_a_steered_host(void **state)
{
	const enum clock_steering steered = CLOCK_HOST_BY_REFERENCE;
	struct trio *trio = trio_new(1);
	struct trio_node *node = &trio->nodes[0];

	(void)state;
	assert_true(vote_s(node, CLOCK_HOST_BY_CLUSTER, 60, NO_UTC) == NO_VOTE);
	node->s.config.time_sync.reference = CONFIG_REFERENCE_NTP;
	assert_int_equal(vote_s(node, CLOCK_HOST_FREE, 0, 900), 900);
	assert_int_equal(vote_s(node, steered, 0, 900), 0);
	assert_int_equal(vote_s(node, steered, -900, 0), 0);
	assert_int_equal(vote_s(node, steered, 0, NO_UTC), 0);
	/* Somebody has set the host's clock. */
	assert_int_equal(vote_s(node, steered, 900, 900), 900);
	assert_true(vote_s(node, steered, 900, NO_UTC) == NO_VOTE);
	trio_free(trio);
}

static void the_error_includes_the_bound_of_the_reference(void **state)
{
	struct trio *trio = trio_new(1);
	struct trio_node *node = &trio->nodes[0];
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;

	(void)state;
	trio_until(trio, trio_all_applied);
	(void)known_ns(trio, 1, 0);
	const struct clock_sample sample = {
		.quality = CLOCK_SYNCED,
		.offset_ns = PRESENT_NS - clock_raw_ns(),
		.asof_ns = clock_raw_ns(),
		.void_after_ns = INT64_MAX,
		.second = {.quality = CLOCK_SYNCED,
			   .epoch = CLOCKPAGE_UTC_EPOCH,
			   .offset_ns = PRESENT_NS - clock_raw_ns(),
			   .bound_ns = 4 * NS_PER_SEC,
			   .void_after_ns = INT64_MAX},
	};

	clockpage_write(node->clock_page, &sample);
	node->s.config.time_sync.reference = CONFIG_REFERENCE_NTP;
	wallclocks_report(node->s.wallclocks, &(struct query_state){.epoch = 1},
			  &status);
	assert_in_range(status.file_time_error_ns, sample.second.bound_ns,
			2 * sample.second.bound_ns);
	trio_free(trio);
}

#define AHEAD_S 900

/* The pretended raftd writes its page anew for each entry, without an epoch. */
static void put_stamps_ahead(struct trio_node *leader)
{
	struct cons_sample cons;

	assert_int_equal(conspage_read(leader->cons_page, &cons), RFS_ERR_OK);
	cons.epoch = 1;
	cons.epoch_raw_ns = clock_raw_ns();
	cons.epoch_ts_ns = clock_wall_ns() + AHEAD_S * NS_PER_SEC;
	conspage_write(leader->cons_page, &cons);
}

static bool has_stepped_back(struct trio *trio)
{
	struct storaged *leader = &trio->nodes[0].s;
	struct query_state state;
	struct kv kv;

	put_stamps_ahead(&trio->nodes[0]);
	wallclocks_tick(leader->wallclocks);
	assert_int_equal(state_begin_read(leader->state, &kv), RFS_ERR_OK);
	assert_int_equal(query_state(&kv, &state), RFS_ERR_OK);
	state_end_read(leader->state, &kv);
	return state.filetime.shift_ns < -AHEAD_S * NS_PER_SEC / 2;
}

static int64_t rounds_end_raw_ns;

static bool have_rounds_ended(struct trio *trio)
{
	return has_stepped_back(trio) || clock_raw_ns() > rounds_end_raw_ns;
}

/* The leader's storaged starts again within its epoch. */
static void restart_wallclocks(struct storaged *s)
{
	wallclocks_free(s->wallclocks);
	s->wallclocks = wallclocks_new(&(struct wallclocks_deps){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.cluster = s->cluster,
		.submit = s->submit,
		.shift = &s->shift,
		.restoring = &s->restoring,
	});
	assert_non_null(s->wallclocks);
}

/* File time is AHEAD_S ahead of all wall clocks. */
static bool steps_back(enum evidence_worth worth)
{
	struct trio *trio = trio_new(3);

	trio_until(trio, trio_all_connected);
	trio_until(trio, trio_all_applied);
	restart_wallclocks(&trio->nodes[0].s);
	for (uint32_t i = 0; i < 3; i++) {
		trio->nodes[i].s.config.time_sync.follow_wall_clock = true;
		clockpage_write(trio->nodes[i].clock_page,
				&(struct clock_sample){.date.worth = worth});
	}
	rounds_end_raw_ns = clock_raw_ns() + 2 * NS_PER_SEC;
	trio_until(trio, have_rounds_ended);
	const bool has = has_stepped_back(trio);

	trio_free(trio);
	return has;
}

static void a_boot_lets_no_clock_step_file_time_behind_the_log(void **state)
{
	(void)state;
	assert_false(steps_back(EVIDENCE_BOOTED));
	assert_true(steps_back(EVIDENCE_KEPT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_boot_lets_no_clock_step_file_time_behind_the_log),
		cmocka_unit_test(
			only_a_leader_that_has_applied_all_knows_the_present),
		cmocka_unit_test(
			a_steered_clock_votes_only_when_it_is_out_of_reach),
		cmocka_unit_test(file_time_jumps_only_with_a_steered_host),
		cmocka_unit_test(the_error_includes_the_bound_of_the_reference),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
