/* The date of a mesh: where it begins, what moves it, and what does not. Every
 * bound is checked throughout. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/timesyncd/mesh.h"
#include "timesyncd/net/packet.h"

#define S	NS_PER_SEC
#define HOUR	(3600 * S)
#define DAY	(24 * HOUR)
#define IN_1970 (-RAFTFS_RELEASE_S * S)

static struct mesh world, *const mesh = &world;

static void begin(uint32_t count, uint64_t seed)
{
	mesh_init(mesh, count, seed);
	mesh->ruled = true;
	mesh->config.min_peers = 2;
}

static void end(void)
{
	assert_int_equal(mesh->violations, 0);
	assert_int_equal(mesh->steps_back, 0);
	mesh_fini(mesh);
}

static void set(uint32_t index, enum evidence_worth worth, int64_t ahead_ns)
{
	mesh->nodes[index].worth = worth;
	mesh->nodes[index].ahead_ns = ahead_ns;
}

static void restart(uint32_t index)
{
	if (mesh->nodes[index].up)
		mesh_stop(mesh, index);
	mesh_start(mesh, index);
}

static void boot(uint32_t index, int64_t ahead_ns)
{
	set(index, EVIDENCE_BOOTED, ahead_ns);
	restart(index);
}

static void three(int64_t a_ns, int64_t b_ns, int64_t c_ns)
{
	begin(3, 1);
	boot(0, a_ns);
	boot(1, b_ns);
	boot(2, c_ns);
}

/* All running hosts show a date that is ahead_ns from the true one. */
static bool shows(int64_t ahead_ns)
{
	for (uint32_t i = 0; i < mesh->count; i++) {
		if (!mesh->nodes[i].up)
			continue;

		const struct interval now = timesync_clock_at(
			mesh_clock(mesh, i), (int64_t)mesh->nodes[i].raw_ns);

		if (interval_is_empty(now) ||
		    llabs(now.low_ns - mesh_date_ns(mesh) - ahead_ns) > S)
			return false;
	}
	return true;
}

static bool settles_at(int64_t ahead_ns)
{
	mesh_run(mesh, 30 * S);
	return shows(ahead_ns);
}

static struct meshdate *date_of(uint32_t index)
{
	return &mesh->nodes[index].carrier.date;
}

static bool is_open(uint32_t index)
{
	return meshdate_is_open(date_of(index), mesh_clock(mesh, index)->epoch);
}

static const char *command(uint32_t index, int64_t by_ns)
{
	return meshdate_command(date_of(index), mesh_clock(mesh, index)->epoch,
				by_ns);
}

static void a_mesh_begins_at_the_median(void **state)
{
	(void)state;
	for (int sign = -1; sign <= 1; sign += 2) {
		three(sign * 8 * HOUR, 0, -sign * HOUR);
		assert_true(settles_at(0));
		assert_int_equal(mesh->carried_count, 1);
		assert_true(is_open(2)); /* one clock alone shows that date */
		end();
	}
}

static void late_hosts_change_the_majority(void **state)
{
	(void)state;
	begin(5, 2);
	boot(0, 8 * HOUR);
	boot(1, 8 * HOUR);
	boot(2, 0);
	assert_true(settles_at(8 * HOUR));
	boot(3, 0);
	assert_true(settles_at(8 * HOUR));
	assert_true(is_open(0) && is_open(3));
	boot(4, 0);
	mesh_run(mesh, 2 * S);
	assert_true(shows(0));
	for (uint32_t i = 0; i < 4; i++) {
		assert_int_equal(date_of(i)->moves, 1);
		assert_false(is_open(i));
	}
	end();
}

static void a_date_that_has_moved_stays_open(void **state)
{
	static const int hours[] = {-3, -2, -1, 0, 0, 0, 0};

	(void)state;
	begin(7, 3);
	for (uint32_t i = 0; i < 6; i++) {
		boot(i, -hours[i] * HOUR);
		mesh_run(mesh, 10 * S);
	}
	assert_true(shows(HOUR) && is_open(5));
	boot(6, 0);
	assert_true(settles_at(0));
	end();
}

static void booted_clocks_do_not_take_a_confirmed_date_back(void **state)
{
	(void)state;
	for (int64_t back_ns = 10 * S; back_ns < 90 * DAY; back_ns *= 100) {
		three(0, 0, 0);
		for (uint32_t i = 0; i < 3; i++) {
			assert_true(settles_at(0));
			boot(i, -back_ns);
		}
		assert_true(settles_at(0));
		assert_int_equal(date_of(1)->moves, 0);
		end();
	}
}

static void nor_do_they_leave_it_to_one_clock(void **state)
{
	(void)state;
	three(8 * HOUR, 0, 0);
	for (uint32_t i = 1; i < 3; i++) {
		assert_true(settles_at(0));
		boot(i, IN_1970);
	}
	assert_true(settles_at(0));
	end();
}

static void a_survivor_keeps_the_past(void **state)
{
	(void)state;
	three(0, 0, 0);
	assert_true(settles_at(0));
	mesh_stop(mesh, 0);
	mesh_stop(mesh, 1);
	mesh_run(mesh, 120 * S);
	assert_int_equal(mesh_bound_ns(mesh, 2), INT64_MAX);
	for (uint32_t i = 0; i < 2; i++) {
		mesh->nodes[i].saved_ns = mesh_date_ns(mesh) - 2 * DAY;
		boot(i, -DAY);
	}
	assert_true(settles_at(0));
	end();
}

static void better_clocks_move_a_confirmed_date(void **state)
{
	(void)state;
	three(-DAY, -DAY, 0);
	assert_true(settles_at(-DAY));
	boot(1, 0);
	assert_true(settles_at(0));
	set(0, EVIDENCE_KEPT, -HOUR);
	set(1, EVIDENCE_KEPT, -HOUR);
	assert_true(settles_at(-HOUR));
	end();
}

static void one_battery_among_lost_dates_gives_a_guess(void **state)
{
	(void)state;
	begin(3, 4);
	boot(0, IN_1970);
	boot(1, IN_1970);
	mesh_run(mesh, 10 * S);
	boot(2, 0);
	assert_true(settles_at(0) && is_open(0));
	end();

	/* Even while the absent host could still differ. */
	begin(5, 4);
	for (uint32_t i = 0; i < 3; i++)
		boot(i, IN_1970);
	mesh_run(mesh, 10 * S);
	boot(3, 0);
	assert_true(settles_at(0) && is_open(0));
	end();
}

static void a_saved_date_is_a_floor(void **state)
{
	(void)state;
	begin(3, 5);
	mesh->nodes[2].saved_ns = mesh_date_ns(mesh) - HOUR;
	for (uint32_t i = 0; i < 3; i++)
		boot(i, -90 * DAY);
	assert_true(settles_at(-HOUR));
	assert_int_equal(mesh->carried_count, 1);
	end();
}

static void unless_most_clocks_have_passed_their_own(void **state)
{
	(void)state;
	for (int64_t ahead_ns = HOUR / 2; ahead_ns < 300 * DAY;
	     ahead_ns *= 100) {
		begin(3, 6);
		mesh->nodes[0].saved_ns = mesh_date_ns(mesh) + ahead_ns;
		mesh->nodes[1].saved_ns = mesh_date_ns(mesh) - 60 * S;
		mesh->nodes[2].saved_ns = mesh_date_ns(mesh) - 60 * S;
		boot(0, 0);
		boot(1, 0);
		assert_true(settles_at(ahead_ns));
		boot(2, 0);
		assert_true(settles_at(0));
		end();
	}
}

/* Each host in turn has the wrong date, and each boots late. */
static void most_saved_dates_outvote_one(void **state)
{
	(void)state;
	for (uint32_t k = 0; k < 12; k++) {
		const uint32_t wrong = k % 3, late = k / 3;

		begin(3, 11);
		for (uint32_t i = 0; i < 3; i++) {
			mesh->nodes[i].saved_ns =
				mesh_date_ns(mesh) +
				(i == wrong ? 400 * DAY : -HOUR);
			if (i != late)
				boot(i, -90 * DAY);
		}
		mesh_run(mesh, 20 * S);
		if (late < 3)
			boot(late, -90 * DAY);
		/* The time stands still until the first timeline begins. */
		assert_true(settles_at(-HOUR) || shows(-HOUR - 2 * S));
		end();
	}
}

static void the_last_of_near_saved_dates_is_the_past(void **state)
{
	(void)state;
	begin(3, 12);
	for (uint32_t i = 0; i < 3; i++) {
		mesh->nodes[i].saved_ns = mesh_date_ns(mesh) - DAY + i * 60 * S;
		boot(i, -90 * DAY);
	}
	assert_true(settles_at(120 * S - DAY));
	end();
}

static void a_far_tie_confirms_no_date(void **state)
{
	(void)state;
	for (uint32_t k = 0; k < 4; k++) {
		const uint32_t count = k & 1 ? 4 : 2;
		const int64_t behind_ns = k & 2 ? 90 * DAY : 10 * S;

		begin(count, 13);
		for (uint32_t i = 0; i < count; i++)
			boot(i, i < count / 2 ? -behind_ns : 0);
		assert_true(settles_at(-behind_ns));
		assert_int_equal(is_open(count - 1), behind_ns > DAY);
		assert_null(command(1, behind_ns));
		assert_true(settles_at(0) && !is_open(count - 1));
		end();
	}
}

static void a_minority_takes_no_command(void **state)
{
	(void)state;
	three(0, 0, 0);
	assert_true(settles_at(0));
	mesh_isolate(mesh, 0, true);
	mesh_run(mesh, 30 * S);
	for (uint32_t i = 0; i < 3; i++)
		assert_int_equal(carrier_has_majority(&mesh->nodes[i].carrier),
				 i != 0);
	end();
}

static void one_setting_behind_the_floor_moves_nothing(void **state)
{
	(void)state;
	begin(3, 5);
	for (uint32_t i = 0; i < 3; i++) {
		mesh->nodes[i].saved_ns = mesh_date_ns(mesh) - HOUR;
		boot(i, -90 * DAY);
	}
	assert_true(settles_at(-HOUR));
	set(0, EVIDENCE_SET, -30 * DAY);
	assert_true(settles_at(-HOUR));
	assert_int_equal(mesh->carried_count, 1);
	end();
}

static void steered_clocks_begin_a_timeline_exactly(void **state)
{
	(void)state;
	begin(3, 7);
	for (uint32_t i = 0; i < 3; i++) {
		set(i, EVIDENCE_STEERED, 0);
		restart(i);
	}
	assert_true(settles_at(0));
	assert_true(llabs(mesh->carried[0].offset_ns +
			  (int64_t)mesh->nodes[0].raw_ns - mesh_date_ns(mesh)) <
		    10 * NS_PER_MS);
	end();
}

static void most_clocks_that_are_set_set_the_date(void **state)
{
	(void)state;
	three(0, 0, 0);
	assert_true(settles_at(0));
	set(1, EVIDENCE_SET, -20 * S);
	assert_true(settles_at(0));
	set(2, EVIDENCE_SET, -20 * S);
	mesh_run(mesh, S);
	assert_true(shows(-20 * S));
	mesh_run(mesh, 5 * HOUR);
	set(1, EVIDENCE_SET, -16 * S);
	set(2, EVIDENCE_SET, -16 * S);
	assert_true(settles_at(-16 * S));
	end();
}

static void drift_moves_the_date_only_when_it_is_far(void **state)
{
	(void)state;
	three(0, 0, 0);
	mesh->nodes[0].rate = 1 - 90e-6;
	mesh_run(mesh, 4 * HOUR);
	assert_false(shows(0));
	assert_int_equal(mesh->carried_count, 1);
	for (uint32_t i = 0; i < 3; i++)
		set(i, EVIDENCE_KEPT, 20 * S);
	assert_true(settles_at(20 * S));
	assert_int_equal(mesh->carried_count, 2);
	end();
}

static void the_command_outranks_the_clocks(void **state)
{
	(void)state;
	for (int sign = -1; sign <= 1; sign += 2) {
		three(0, 0, 0);
		assert_true(settles_at(0));
		assert_null(command(2, sign * DAY));
		mesh_run(mesh, S);
		assert_true(shows(sign * DAY));
		for (uint32_t i = 0; i < 3; i++) {
			set(i, EVIDENCE_KEPT, 0);
			restart(i);
			assert_true(settles_at(sign * DAY));
		}
		set(0, EVIDENCE_SET, HOUR);
		set(1, EVIDENCE_SET, HOUR);
		assert_true(settles_at(HOUR));
		end();
	}
}

static void a_command_is_carried_out_once_or_never(void **state)
{
	(void)state;
	begin(3, 8);
	mesh->delay_ns = 100 * NS_PER_MS;
	for (uint32_t i = 0; i < 3; i++)
		boot(i, 0);
	mesh_run(mesh, S / 2);
	assert_non_null(strstr(command(1, DAY), "no cluster time"));
	assert_true(settles_at(0));
	assert_non_null(strstr(command(1, -2 * 365 * DAY), "over a year"));
	assert_non_null(strstr(command(1, INT64_MAX), "after the year"));
	assert_non_null(strstr(meshdate_command(date_of(1), 17, DAY), "epoch"));
	assert_null(command(1, DAY));
	for (int ms = 0; ms < 1000 && date_of(0)->moves == 0; ms++)
		mesh_run(mesh, NS_PER_MS);
	/* The sender does not learn of that for a while. */
	mesh_isolate(mesh, 1, true);
	mesh_run(mesh, 2 * S);
	mesh_isolate(mesh, 1, false);
	assert_true(settles_at(DAY));

	mesh_isolate(mesh, 2, true);
	assert_null(command(2, DAY));
	mesh_run(mesh, MESHDATE_COMMAND_NS + S);
	mesh_isolate(mesh, 2, false);
	assert_true(settles_at(DAY));
	end();
}

static void utc_outranks_all_also_after_it_is_lost(void **state)
{
	(void)state;
	three(0, 0, 0);
	assert_true(settles_at(0));
	for (uint32_t i = 0; i < 3; i++) {
		mesh->nodes[i].has_utc = true;
		set(i, EVIDENCE_SET, DAY);
	}
	assert_true(settles_at(0));
	assert_non_null(strstr(command(0, DAY), "references"));
	for (uint32_t i = 0; i < 3; i++)
		set(i, EVIDENCE_KEPT, DAY);
	assert_true(settles_at(0));
	for (uint32_t i = 0; i < 3; i++)
		mesh->nodes[i].has_utc = false;
	assert_true(settles_at(0));
	end();
}

static void slow_requests_change_no_vote(void **state)
{
	struct meshdate date;
	const int64_t now_ns = RAFTFS_RELEASE_S * S;
	const struct meshdate_ballot late = {.worth = EVIDENCE_SET,
					     .date_ns = now_ns - HOUR,
					     .timeline_ns = now_ns - HOUR,
					     .epoch = 17};
	int64_t to_ns;

	(void)state;
	meshdate_init(&date, 3, 0, 0);
	meshdate_moved(&date, 17, EVIDENCE_NONE);
	meshdate_heard(&date, 1, &late, S);
	meshdate_heard(&date, 2, &late, S);
	assert_int_equal(meshdate_judge(&date, 7, now_ns, now_ns, &to_ns),
			 EVIDENCE_NONE);
	assert_int_equal(date.rank, EVIDENCE_MAJORITY);
}

static void a_stalled_carrier_drops_a_command(void **state)
{
	struct meshdate date;
	const int64_t sent_ns = RAFTFS_RELEASE_S * S;
	const struct meshdate_ballot ballot = {.timeline_ns = sent_ns,
					       .epoch = 17,
					       .commands = true,
					       .command_by_ns = HOUR};
	int64_t to_ns;

	(void)state;
	meshdate_init(&date, 3, 0, 0);
	meshdate_moved(&date, 17, EVIDENCE_NONE);
	meshdate_heard(&date, 1, &ballot, S);
	assert_int_equal(meshdate_judge(&date, 7, sent_ns, sent_ns + S, &to_ns),
			 EVIDENCE_WORD);
	assert_int_equal(
		meshdate_judge(&date, 7, sent_ns, sent_ns + 5 * S, &to_ns),
		EVIDENCE_NONE);
	/* Nor does a move back make the command young again. */
	meshdate_moved(&date, 33, EVIDENCE_WORD);
	assert_int_equal(meshdate_judge(&date, 7, sent_ns, sent_ns, &to_ns),
			 EVIDENCE_NONE);
}

/* The largest request must fit its packet, and no value may overflow. */
static void a_ballot_may_hold_any_numbers(void **state)
{
	static const int64_t numbers[] = {INT64_MIN, -1, INT64_MAX};
	const int64_t now_ns = RAFTFS_RELEASE_S * S;

	(void)state;
	for (size_t i = 0; i < 9; i++) {
		const int64_t x = numbers[i % 3], y = numbers[i / 3];
		const struct meshdate_ballot sent = {EVIDENCE_SET,
						     x,
						     y,
						     x,
						     true,
						     17,
						     y,
						     17,
						     EVIDENCE_WORD,
						     true,
						     x == -1 ? -now_ns : x};
		struct timepacket_head head = {.kind = TIMEPACKET_REQUEST};
		uint8_t packet[TIMEPACKET_BYTES];
		struct packet_flags got;
		struct meshdate date;
		int64_t to_ns;

		packet_request(packet, &head, -1, 1, -1, true, true, UINT32_MAX,
			       &sent);
		assert_int_equal(packet_parse_request(packet, &head, &got),
				 RFS_ERR_OK);
		assert_true(got.has_ballot && got.ballot.saw_past);
		assert_int_equal(got.ballot.command_by_ns, sent.command_by_ns);
		meshdate_init(&date, 3, 0, 0);
		meshdate_heard(&date, 1, &got.ballot, S);
		meshdate_heard(&date, 2, &got.ballot, S);
		assert_int_equal(meshdate_first_ns(&date, 7, S, now_ns),
				 now_ns);
		meshdate_moved(&date, 17, EVIDENCE_NONE);
		assert_int_equal(
			meshdate_judge(&date, 7, now_ns, now_ns, &to_ns),
			EVIDENCE_NONE);
	}
}

/* -- any order of booting -------------------------------------------------- */

static int64_t draw_wrong_ns(int64_t common_ns)
{
	const uint64_t kind = prng_below(&mesh->prng, 4);
	const int64_t ns = 5 * S + (int64_t)prng_below(&mesh->prng, 90 * DAY);

	return kind == 0   ? IN_1970
	       : kind == 1 ? ns
	       : kind == 2 ? -ns
			   : common_ns;
}

static void shuffle(uint32_t *order, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		const uint32_t k = (uint32_t)prng_below(&mesh->prng, i + 1);

		order[i] = order[k];
		order[k] = i;
	}
}

static void a_right_majority_ends_with_the_right_date(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 64; seed++) {
		const uint32_t count = 2 + (uint32_t)(seed % 8);
		uint32_t order[MESH_NODES_MAX] = {0};

		begin(count, 100 + seed);
		mesh->loss = seed % 3 == 0 ? 0.05 : 0;
		shuffle(order, count);
		for (uint32_t i = 0; i < count; i++)
			set(order[i], EVIDENCE_BOOTED,
			    i <= count / 2
				    ? 0
				    : draw_wrong_ns(seed & 8 ? HOUR : -HOUR));
		shuffle(order, count);
		for (uint32_t i = 0; i < count; i++) {
			mesh_start(mesh, order[i]);
			mesh_run(mesh, (int64_t)prng_below(&mesh->prng, 8 * S));
			if (prng_below(&mesh->prng, 3) == 0)
				restart(order[prng_below(&mesh->prng, i + 1)]);
		}
		mesh->loss = 0;
		if (!settles_at(0))
			fail_msg("seed %d", (int)seed);
		end();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mesh_begins_at_the_median),
		cmocka_unit_test(late_hosts_change_the_majority),
		cmocka_unit_test(a_date_that_has_moved_stays_open),
		cmocka_unit_test(
			booted_clocks_do_not_take_a_confirmed_date_back),
		cmocka_unit_test(nor_do_they_leave_it_to_one_clock),
		cmocka_unit_test(a_survivor_keeps_the_past),
		cmocka_unit_test(better_clocks_move_a_confirmed_date),
		cmocka_unit_test(one_battery_among_lost_dates_gives_a_guess),
		cmocka_unit_test(a_saved_date_is_a_floor),
		cmocka_unit_test(unless_most_clocks_have_passed_their_own),
		cmocka_unit_test(most_saved_dates_outvote_one),
		cmocka_unit_test(the_last_of_near_saved_dates_is_the_past),
		cmocka_unit_test(a_far_tie_confirms_no_date),
		cmocka_unit_test(a_minority_takes_no_command),
		cmocka_unit_test(one_setting_behind_the_floor_moves_nothing),
		cmocka_unit_test(steered_clocks_begin_a_timeline_exactly),
		cmocka_unit_test(most_clocks_that_are_set_set_the_date),
		cmocka_unit_test(drift_moves_the_date_only_when_it_is_far),
		cmocka_unit_test(the_command_outranks_the_clocks),
		cmocka_unit_test(a_command_is_carried_out_once_or_never),
		cmocka_unit_test(utc_outranks_all_also_after_it_is_lost),
		cmocka_unit_test(slow_requests_change_no_vote),
		cmocka_unit_test(a_stalled_carrier_drops_a_command),
		cmocka_unit_test(a_ballot_may_hold_any_numbers),
		cmocka_unit_test(a_right_majority_ends_with_the_right_date),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
