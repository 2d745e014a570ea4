/* Which wall clocks move file time, and what the log entry does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "common/prng.h"
#include "storaged/core/time/wallsteer.h"
#include "tests/unit/storaged/testfs.h"

#define S	 NS_PER_SEC
#define HOUR_NS	 (3600 * S)
#define START_NS (EVIDENCE_LEAST_NS + 24 * HOUR_NS * 1000)

/* The leader's side of a cluster. Shifts are also the errors of dates. */
struct leader {
	uint32_t voter_count;
	int64_t ts_ns;
	struct filetime time;
	struct wallsteer steer;
};

static struct leader new_leader(uint32_t voter_count)
{
	return (struct leader){.voter_count = voter_count, .ts_ns = START_NS};
}

static void pass(struct leader *l, int64_t for_ns)
{
	l->ts_ns += for_ns;
	l->time = filetime_advance(l->time, for_ns);
}

static void carry_out(struct leader *l, const struct filetime_order *order)
{
	assert_int_equal(filetime_steer(&l->time, l->ts_ns, order), RFS_ERR_OK);
}

/* One round, and the 16 s until the next. Returns the shift in seconds. */
static int64_t hold_round(struct leader *l, const struct wallvote *votes,
			  uint32_t count)
{
	const struct wallsteer_round round = {
		.verdict = wallvote_weigh(
			&(struct wallvote_round){votes, count, l->voter_count,
						 l->ts_ns},
			&l->time),
		.ts_ns = l->ts_ns,
	};
	struct filetime_order order;

	if (wallsteer_decide(&l->steer, &round, l->time, l->ts_ns, &order))
		carry_out(l, &order);
	pass(l, 16 * S);
	return l->time.shift_ns / S;
}

#define ROUND(l, ...)                                                          \
	hold_round(l, (const struct wallvote[]){__VA_ARGS__},                  \
		   sizeof((const struct wallvote[]){__VA_ARGS__}) /            \
			   sizeof(struct wallvote))

static struct wallvote at(enum evidence_worth worth, int64_t shift_s)
{
	return (struct wallvote){.shift = {shift_s * S, shift_s * S},
				 .worth = worth};
}

static struct wallvote booted(int64_t shift_s)
{
	return at(EVIDENCE_BOOTED, shift_s);
}

static struct wallvote steered(int64_t shift_s)
{
	return at(EVIDENCE_STEERED, shift_s);
}

static struct wallvote set(int64_t shift_s, int64_t ts_ns)
{
	struct wallvote vote = at(EVIDENCE_SET, shift_s);

	vote.set_ts_ns = ts_ns;
	return vote;
}

static struct wallvote utc(int64_t shift_s)
{
	struct wallvote vote = at(EVIDENCE_KEPT, shift_s);

	vote.is_utc = true;
	return vote;
}

static void give_word(struct leader *l, int64_t by_ns)
{
	struct filetime_order order;

	assert_true(wallsteer_set(l->time, l->ts_ns, by_ns, &order));
	carry_out(l, &order);
	pass(l, S);
}

static void a_minority_moves_nothing(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	ROUND(&l, booted(3600));
	ROUND(&l, booted(3600), booted(0));
	ROUND(&l, set(-3600, l.ts_ns), booted(0), booted(3600));
	ROUND(&l, utc(3600), steered(0), steered(0));
	assert_int_equal(l.time.line.serial, 0);
}

static void a_majority_moves_it_as_far_as_it_agrees(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	assert_int_equal(ROUND(&l, booted(9000), booted(3600)), 0);
	assert_int_equal(ROUND(&l, booted(3620), booted(3600)), 3600);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_NONE);
}

static void only_clocks_that_were_kept_or_set_step_it_back(void **state)
{
	const struct wallvote kept = at(EVIDENCE_KEPT, -3600);
	struct leader l = new_leader(3);

	(void)state;
	ROUND(&l, booted(-3600), booted(-3600), booted(-3600));
	ROUND(&l, kept, booted(-3600), booted(0));
	assert_int_equal(l.time.line.serial, 0);
	assert_int_equal(ROUND(&l, kept, kept, booted(0)), -3600);
	ROUND(&l, at(EVIDENCE_KEPT, -3620), at(EVIDENCE_KEPT, -3620));
	assert_int_equal(l.time.line.steps, 1);
}

static void clocks_that_were_set_apart_step_it_to_the_nearer(void **state)
{
	struct leader l = new_leader(3);
	const int64_t ts_ns = l.ts_ns;

	(void)state;
	assert_int_equal(
		ROUND(&l, set(-20, ts_ns), set(-25, ts_ns), steered(0)), -20);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_SET);
	l.ts_ns = ts_ns + S; /* before timesyncd has seen the step */
	assert_int_equal(
		ROUND(&l, steered(-20), set(-25, ts_ns), set(-28, l.ts_ns)),
		-20);
}

static void wall_clocks_do_not_overrule_one_node_with_utc(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	assert_int_equal(ROUND(&l, utc(0), booted(900), booted(900)), 0);
	assert_int_equal(ROUND(&l, utc(900), booted(900), booted(0)), 900);
}

static void steered_clocks_do_not_take_a_step_back(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	assert_int_equal(ROUND(&l, steered(900), steered(900), steered(900)),
			 0);
}

static void the_word_stands_until_most_clocks_show_it(void **state)
{
	struct leader l = new_leader(3);
	const int64_t before_ns = l.ts_ns - S;

	(void)state;
	give_word(&l, -900 * S);
	assert_int_equal(ROUND(&l, booted(0), booted(0), booted(0)), -900);
	assert_int_equal(ROUND(&l, set(60, before_ns), set(60, before_ns)),
			 -900);
	assert_int_equal(ROUND(&l, steered(-900), booted(0), booted(0)), -900);
	ROUND(&l, steered(-900), steered(-900), steered(-900));
	assert_int_equal(ROUND(&l, steered(-900), booted(0), booted(0)), -900);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_HELD);
	ROUND(&l, booted(-900), booted(-900), booted(0));
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_SET);
	assert_int_equal(l.time.line.steps, 1);
	/* The clocks have counted a power cut. */
	assert_int_equal(ROUND(&l, booted(5000), booted(5000)), 5000);
}

static void a_word_is_new_until_all_voters_have_seen_it(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	assert_false(wallvote_is_word_new(&l.time.line, l.ts_ns));
	give_word(&l, 0);
	assert_true(wallvote_is_word_new(&l.time.line, l.ts_ns - 2 * S));
	assert_true(wallvote_is_word_new(&l.time.line, l.ts_ns));
	assert_false(wallvote_is_word_new(&l.time.line, l.ts_ns + 5 * S));
}

static void the_end_of_the_word_loses_no_setting(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	give_word(&l, 900 * S);
	const struct wallvote first = set(7, l.ts_ns);

	ROUND(&l, first, booted(900), booted(900));
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_SET);
	assert_int_equal(ROUND(&l, first, set(7, l.ts_ns), booted(900)), 7);
}

static void clocks_that_were_set_to_the_word_show_it_roughly(void **state)
{
	struct leader l = new_leader(1);
	struct wallvote near = {.shift = {S / 2, S / 2},
				.worth = EVIDENCE_KEPT};

	(void)state;
	give_word(&l, 0);
	ROUND(&l, near);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_HELD);
	near.set_ts_ns = l.ts_ns;
	ROUND(&l, near);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_SET);
}

static void a_later_setting_or_utc_replaces_the_word(void **state)
{
	struct leader l = new_leader(3);

	(void)state;
	give_word(&l, 900 * S);
	assert_int_equal(ROUND(&l, set(7, l.ts_ns), set(7, l.ts_ns), booted(0)),
			 7);
	give_word(&l, 900 * S);
	ROUND(&l, utc(0), utc(0));
	assert_int_equal(ROUND(&l, utc(0), utc(0)), 0);
}

static void the_word_outlives_a_leader_with_an_odd_oscillator(void **state)
{
	struct leader l = new_leader(3);
	struct filetime_order order;

	(void)state;
	give_word(&l, -900 * S);
	assert_true(
		wallsteer_take_over(&(struct wallsteer_pace){.ppb = 50000000},
				    &l.time.line, &order));
	carry_out(&l, &order);
	assert_int_equal(shiftline_word(&l.time.line), SHIFTLINE_WORD_HELD);
}

static void the_word_must_be_a_date(void **state)
{
	static const int64_t by_ns[] = {EVIDENCE_LEAST_NS - START_NS - 1,
					FILETIME_SET_MAX_NS - START_NS,
					INT64_MIN, INT64_MAX};
	struct filetime_order order;

	(void)state;
	for (size_t i = 0; i < sizeof(by_ns) / sizeof(*by_ns); i++)
		assert_false(wallsteer_set((struct filetime){0}, START_NS,
					   by_ns[i], &order));
}

static void a_mark_stays_in_its_band(void **state)
{
	static const int32_t rates_ppb[] = {0,	     500000,	-500000,
					    500001,  -1000000,	1500000,
					    -500001, 250000000, -250000000};

	(void)state;
	for (size_t i = 0; i < sizeof(rates_ppb) / sizeof(*rates_ppb); i++) {
		const int32_t ppb =
			shiftline_mark_ppb(rates_ppb[i], SHIFTLINE_WORD_HELD);

		assert_true(shiftline_is_rate(ppb));
		assert_int_equal(shiftline_band_ppb(ppb),
				 shiftline_band_ppb(rates_ppb[i]));
	}
}

static enum evidence_worth worth_of(struct wallvote_host host, int64_t off_s)
{
	host.file_ns = START_NS;
	host.wall_ns = host.own_ns = START_NS + off_s * S;
	return wallvote_answer(&host).worth;
}

static void a_wall_clock_stands_in_only_for_utc_that_never_came(void **state)
{
	struct wallvote_host host = {.has_reference = true};

	(void)state;
	assert_int_equal(worth_of(host, 900), EVIDENCE_ABSENT);
	host.age_ns = WALLVOTE_REFERENCE_PATIENCE_NS;
	assert_int_equal(worth_of(host, 900), EVIDENCE_BOOTED);
	assert_int_equal(worth_of(host, 20), EVIDENCE_BOOTED);
	assert_int_equal(worth_of(host, -20), EVIDENCE_ABSENT);
	host.had_utc = true;
	assert_int_equal(worth_of(host, 900), EVIDENCE_ABSENT);
	host.worth = EVIDENCE_SET;
	assert_int_equal(worth_of(host, 20), EVIDENCE_SET);
}

/* Otherwise two raised clocks would be a majority for the saved date. */
static void a_raised_clock_confirms_no_date(void **state)
{
	struct wallvote_host host = {.steers = true, .worth = EVIDENCE_LOST};

	(void)state;
	assert_int_equal(worth_of(host, 0), EVIDENCE_LOST);
	host.worth = EVIDENCE_BOOTED;
	assert_int_equal(worth_of(host, 0), EVIDENCE_STEERED);
}

/* --- drawn histories --- */

struct history {
	struct prng prng;
	struct leader leader;
	struct wallvote clocks[5];
	bool steers;
	bool has_word; /* and no majority has shown it, or was set since */
	int64_t word_ts_ns;
};

static uint32_t draw(struct history *h, uint32_t below)
{
	return (uint32_t)prng_below(&h->prng, below);
}

/* Few values, so that clocks often agree. No three of them look like a rate. */
static int64_t draw_s(struct history *h)
{
	static const int64_t errors_s[] = {-1201, -419, -61, 0, 187, 733};

	return errors_s[draw(h, 6)];
}

static void draw_event(struct history *h)
{
	struct leader *l = &h->leader;
	struct wallvote *clock = &h->clocks[draw(h, l->voter_count)];

	switch (draw(h, 8)) {
	case 0:
		h->word_ts_ns = l->ts_ns;
		give_word(l, draw_s(h) * S - l->time.shift_ns);
		h->has_word = true;
		break;
	case 1:
	case 2:
		*clock = booted(draw_s(h));
		break;
	case 3:
	case 4:
		*clock = set(draw_s(h), l->ts_ns);
		break;
	case 5:
		l->steer = (struct wallsteer){0}; /* an election */
		break;
	default:
		if (h->steers)
			*clock = steered(l->time.shift_ns / S);
	}
}

static void check_round(struct history *h)
{
	struct leader *l = &h->leader;
	const uint32_t most = l->voter_count / 2 + 1;
	const int64_t was_ns = l->time.shift_ns;
	uint32_t count = 0, sets = 0, later_sets = 0, showing = 0, ahead = 0;
	struct wallvote heard[5];

	for (uint32_t i = 0; i < l->voter_count; i++) {
		const struct wallvote *clock = &h->clocks[i];
		const bool is_set = clock->worth == EVIDENCE_SET;

		if (draw(h, 5) == 0)
			continue;
		heard[count++] = *clock;
		sets += is_set;
		later_sets += is_set && clock->set_ts_ns > h->word_ts_ns;
		showing += llabs(clock->shift.low_ns - was_ns) < S;
		ahead += clock->shift.low_ns > was_ns &&
			 clock->worth != EVIDENCE_STEERED;
	}
	hold_round(l, heard, count);
	const int64_t moved_ns = l->time.shift_ns - was_ns;

	if (moved_ns < -S)
		assert_true(sets >= most);
	if (moved_ns > S)
		assert_true(ahead > 0 && showing < most);
	h->has_word &= showing < most && later_sets < most;
	if (h->has_word)
		assert_int_equal(moved_ns, 0);
}

static void weaker_evidence_never_overrules_stronger(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 2000; seed++) {
		struct history h = {.leader = new_leader(1 + seed % 5),
				    .steers = seed % 2};

		prng_seed(&h.prng, seed);
		for (uint32_t i = 0; i < h.leader.voter_count; i++)
			h.clocks[i] = booted(0);
		for (int i = 0; i < 40; i++) {
			draw_event(&h);
			check_round(&h);
		}
	}
}

static void the_entry_shifts_files_but_not_sessions(void **state)
{
	struct testfs *fs = testfs_new();
	struct command expire = {.op = COMMAND_EXPIRE_SESSIONS};
	struct command shift = {.op = COMMAND_SHIFT_TIME,
				.target = testfs_state(fs).epoch + 1,
				.offset = 1000 * HOUR_NS};
	uint64_t ino;

	(void)state;
	assert_int_equal(testfs_apply(fs, &shift), RFS_ERR_STALE);
	shift.target--;
	assert_int_equal(testfs_apply(fs, &shift), RFS_ERR_OK);
	assert_int_equal(testfs_apply(fs, &expire), RFS_ERR_OK);
	assert_int_equal(testfs_make(fs, COMMAND_CREATE, 1, "f", 0644, &ino),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.attr.mtime_ns, fs->ts_ns + 1000 * HOUR_NS);
	assert_int_equal(fs->result.attr.ctime_ns, fs->result.attr.mtime_ns);
	shift.offset = INT64_MAX;
	assert_int_equal(command_check(&shift), RFS_ERR_INVALID);
	testfs_free(fs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_minority_moves_nothing),
		cmocka_unit_test(a_majority_moves_it_as_far_as_it_agrees),
		cmocka_unit_test(
			only_clocks_that_were_kept_or_set_step_it_back),
		cmocka_unit_test(
			clocks_that_were_set_apart_step_it_to_the_nearer),
		cmocka_unit_test(wall_clocks_do_not_overrule_one_node_with_utc),
		cmocka_unit_test(steered_clocks_do_not_take_a_step_back),
		cmocka_unit_test(the_word_stands_until_most_clocks_show_it),
		cmocka_unit_test(a_later_setting_or_utc_replaces_the_word),
		cmocka_unit_test(
			the_word_outlives_a_leader_with_an_odd_oscillator),
		cmocka_unit_test(the_word_must_be_a_date),
		cmocka_unit_test(a_raised_clock_confirms_no_date),
		cmocka_unit_test(
			clocks_that_were_set_to_the_word_show_it_roughly),
		cmocka_unit_test(a_word_is_new_until_all_voters_have_seen_it),
		cmocka_unit_test(the_end_of_the_word_loses_no_setting),
		cmocka_unit_test(a_mark_stays_in_its_band),
		cmocka_unit_test(
			a_wall_clock_stands_in_only_for_utc_that_never_came),
		cmocka_unit_test(weaker_evidence_never_overrules_stronger),
		cmocka_unit_test(the_entry_shifts_files_but_not_sessions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
