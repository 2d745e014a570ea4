/* The names that the kernel keeps, and the gate of their directories. */
#include "tests/unit/client/mount/core/test_lessee.h"

#include <stdio.h>

#include "client/mount/core/lent_names.h"
#include "common/list.h"
#include "common/prng.h"
#include "common/treehash.h"

#define DIR	2u
#define FAR_DIR (LESSEE_BLOCK + 2)
#define CHANGER 7
#define READER	8

static const struct lent_place a = {DIR, "a"}, b = {DIR, "b"};
static const struct lent_place far = {FAR_DIR, "a"};
static struct lent_names lent;
static int64_t slept_ns;

static uint64_t hash_key(const void *key, size_t bytes)
{
	return treehash_name(0, key, bytes);
}

static int set_up(void **state)
{
	(void)state;
	test_lessee_begin(false);
	lent_names_fini(&lent);
	lent = (struct lent_names){.lessee = lessee, .hash = hash_key};
	slept_ns = 0;
	see(FAR_DIR);
	lease(DIR);
	return 0;
}

static struct lent_now now(void)
{
	return (struct lent_now){now_ns, now_ns - slept_ns};
}

static struct lent_lookup lookup_of(struct lent_place place)
{
	return (struct lent_lookup){.tick = lessee->tick,
				    .dir = place.dir,
				    .dir_version = TEST_VERSION,
				    .name = place.name,
				    .ino = 9,
				    .now = now()};
}

static bool lends(struct lent_place place)
{
	const struct lent_lookup lookup = lookup_of(place);

	return lent_names_lend(&lent, &lookup, &(int64_t){0}) > 0;
}

static struct lessee_look look_of(uint64_t dir, uint64_t version)
{
	struct lessee_look look = look_at(dir);

	look.version = version;
	return look;
}

/* NULL: open. */
static struct lent_dir *gate(uint64_t dir, uint64_t version, int32_t caller)
{
	const struct lessee_look look = look_of(dir, version);

	return lent_names_gate(&lent, &look, caller, now());
}

static struct lent_dir *changed_gate(void)
{
	return gate(DIR, TEST_VERSION + 1, READER);
}

static void lose_lease(void)
{
	hear_recall(DIR);
	succeed(LESSEE_RETURN);
	succeed(LESSEE_CHECK);
}

static void regain_lease(void)
{
	now_ns += LESSEE_QUIET_NS;
	lease(DIR);
}

static void end_change(uint64_t dir)
{
	lent_names_change_end(&lent, dir, lent.numbers, now().raw_ns);
}

/* --- lending --- */

static void a_name_is_lent_only_while_its_directory_is_leased(void **state)
{
	(void)state;
	assert_true(lends(a));
	assert_false(lends((struct lent_place){9 * LESSEE_BLOCK, "a"}));
	lose_lease();
	assert_false(lends(b));
}

static void an_overtaken_lookup_matches_neither_inode(void **state)
{
	struct lent_lookup old = lookup_of(a);

	(void)state;
	old.ino++;
	lose_lease();
	regain_lease();
	assert_true(lends(a));
	old.now = now();
	assert_true(lent_names_note(&lent, &old, now().raw_ns + NS_PER_SEC));
	const struct lent_dir *dir = changed_gate();

	assert_non_null(dir);
	assert_int_not_equal(dir->names->ino, old.ino);
	assert_int_not_equal(dir->names->ino, lookup_of(a).ino);
}

static void a_name_that_changes_here_is_not_lent(void **state)
{
	(void)state;
	lessee_change_begin(lessee, treehash_name(DIR, "a", 1));
	assert_false(lends(a));
	assert_true(lends(b));
}

static void no_name_is_lent_beside_doubtful_ones(void **state)
{
	(void)state;
	assert_true(lends(a));
	lose_lease();
	regain_lease();
	assert_false(lends(b));
	assert_null(gate(DIR, TEST_VERSION, READER));
	assert_true(lends(b));
}

/* --- the gate --- */

static void the_gate_is_open_while_the_lease_lasts(void **state)
{
	(void)state;
	assert_true(lends(a));
	assert_null(changed_gate());
}

static void without_the_lease_the_version_decides(void **state)
{
	(void)state;
	assert_true(lends(a));
	lose_lease();
	assert_null(gate(DIR, TEST_VERSION, READER));
	assert_non_null(changed_gate());
	regain_lease();
	assert_non_null(changed_gate());
}

static void a_held_directory_has_no_version_to_go_by(void **state)
{
	(void)state;
	assert_true(lends(a));
	assert_null(gate(DIR, 0, READER));
	lose_lease();
	assert_non_null(gate(DIR, 0, READER));
}

static void after_a_reset_the_version_proves_nothing(void **state)
{
	(void)state;
	assert_true(lends(a));
	lessee_reset(lessee);
	assert_non_null(gate(DIR, TEST_VERSION, READER));
}

static void a_round_opens_the_gate(void **state)
{
	(void)state;
	assert_true(lends(a) && lends(b));
	lose_lease();
	const struct lessee_look look = look_of(DIR, TEST_VERSION + 1);
	struct lent_dir *dir = changed_gate();
	const struct lent_waiter waiter =
		lent_names_wait(&lent, dir, &look, now());

	assert_true(waiter.doubts);
	lent_names_dropped(&lent, DIR, "a", dir->names->number + 1);
	assert_int_equal(dir->count, 2);
	lent_names_dropped(&lent, DIR, "a", dir->names->number);
	assert_int_equal(dir->count, 1);
	lent_names_checked(&lent, dir, &look, lent.numbers);
	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()), 0);
	lent_names_leave(&lent, dir);
	assert_null(changed_gate());
	regain_lease();
	assert_non_null(gate(DIR, TEST_VERSION + 2, READER));
}

static void a_round_does_not_vouch_for_a_later_name(void **state)
{
	(void)state;
	assert_true(lends(a));
	lose_lease();
	const struct lessee_look look = look_of(DIR, TEST_VERSION + 1);
	const struct lent_lookup found = lookup_of(b);
	const uint64_t numbers = lent.numbers;

	assert_true(lent_names_note(&lent, &found, now().raw_ns + NS_PER_SEC));
	lent_names_checked(&lent, changed_gate(), &look, numbers);
	assert_non_null(changed_gate());
}

static void a_directory_found_under_a_new_name_casts_doubt(void **state)
{
	const struct lent_lookup found = lookup_of(b);

	(void)state;
	assert_true(lends(a));
	assert_true(lent_names_note(&lent, &found, now().raw_ns + NS_PER_SEC));
	assert_non_null(gate(DIR, TEST_VERSION, READER));
}

static void a_waiter_passes_when_the_names_have_expired(void **state)
{
	const int64_t expired_raw_ns =
		now().raw_ns + LEASES_TIMEOUT_NS + LEASES_MARGIN_NS;

	(void)state;
	assert_true(lends(a));
	lose_lease();
	const struct lessee_look look = look_of(DIR, TEST_VERSION + 1);
	struct lent_dir *dir = changed_gate();
	const struct lent_waiter waiter =
		lent_names_wait(&lent, dir, &look, now());

	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()),
			 expired_raw_ns);
}

static void names_outlast_a_suspend_and_a_late_caller(void **state)
{
	(void)state;
	assert_true(lends(a));
	slept_ns = 3600 * NS_PER_SEC;
	now_ns += slept_ns + 2 * LEASES_TIMEOUT_NS;
	assert_non_null(changed_gate());
	now_ns += LEASES_TIMEOUT_NS;
	assert_null(changed_gate());
	assert_int_equal(table_count(&lent.dirs), 0);
}

/* --- own changes --- */

static void an_own_change_shuts_the_gate_until_its_reply_is_taken(void **state)
{
	(void)state;
	assert_true(lends(a));
	lent_names_change_begin(&lent, b, CHANGER);
	assert_null(changed_gate());
	lent_names_change_begin(&lent, a, CHANGER);
	assert_non_null(changed_gate());
	lent_names_forget(&lent, a);
	end_change(DIR);
	now_ns += LENT_NAMES_CALLER_NS - 1;
	assert_non_null(changed_gate());
	now_ns++;
	assert_null(changed_gate());
}

static void the_changer_or_a_free_lock_opens_it_earlier(void **state)
{
	(void)state;
	assert_true(lends(a));
	lent_names_change_begin(&lent, a, CHANGER);
	assert_null(gate(DIR, TEST_VERSION, CHANGER));
	const uint64_t before = lent.numbers;

	lent_names_change_begin(&lent, a, CHANGER);
	lent_names_was_free(changed_gate(), before);
	lent_names_change_end(&lent, DIR, before, 0);
	assert_non_null(changed_gate());
	lent_names_was_free(changed_gate(), lent.numbers);
	assert_null(changed_gate());
}

static void a_waiter_passes_with_the_next_change_but_not_before(void **state)
{
	const struct lessee_look look = look_at(DIR);

	(void)state;
	assert_true(lends(a) && lends(b));
	lent_names_change_begin(&lent, a, CHANGER);
	lent_names_change_begin(&lent, b, CHANGER);
	struct lent_dir *dir = changed_gate();
	const struct lent_waiter waiter =
		lent_names_wait(&lent, dir, &look, now());

	assert_true(lent_names_move(&lent, a, b, false, CHANGER, now()));
	end_change(DIR);
	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()),
			 now().raw_ns + LENT_NAMES_CALLER_NS);
	lent_names_change_begin(&lent, b, CHANGER);
	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()), 0);
}

static void a_rename_carries_the_record(void **state)
{
	(void)state;
	assert_true(lends(far));
	assert_true(lent_names_move(&lent, far, a, false, CHANGER, now()));
	assert_non_null(changed_gate());
	end_change(DIR);
	now_ns += LENT_NAMES_CALLER_NS;
	lose_lease();
	assert_non_null(changed_gate());
	assert_string_equal(changed_gate()->names->text, "a");
	assert_int_equal(table_count(&lent.names), 1);
}

static void an_exchange_carries_both(void **state)
{
	(void)state;
	assert_true(lends(far));
	assert_true(lent_names_move(&lent, a, far, true, CHANGER, now()));
	assert_non_null(changed_gate());
	assert_int_equal(changed_gate()->count, 1);
}

static void a_doubtful_name_carries_its_doubt(void **state)
{
	(void)state;
	assert_true(lends(a) && lends((struct lent_place){FAR_DIR, "b"}));
	lose_lease();
	assert_true(lent_names_move(&lent, a, far, false, CHANGER, now()));
	assert_non_null(gate(FAR_DIR, TEST_VERSION, CHANGER));
}

static void a_waiter_waits_anew_for_a_doubtful_name(void **state)
{
	(void)state;
	assert_true(lends(far));
	now_ns += LEASES_TIMEOUT_NS / 2;
	settle();
	assert_true(lends(a));
	const int64_t expired_raw_ns =
		now().raw_ns + LEASES_TIMEOUT_NS + LEASES_MARGIN_NS;

	lose_lease();
	lent_names_change_begin(&lent, far, CHANGER);
	const struct lessee_look look = look_at(FAR_DIR);
	struct lent_dir *dir = gate(FAR_DIR, TEST_VERSION, READER);
	struct lent_waiter waiter = lent_names_wait(&lent, dir, &look, now());

	assert_false(waiter.doubts ||
		     lent_names_wait_anew(&lent, dir, &waiter));
	assert_true(lent_names_move(&lent, a, far, false, CHANGER, now()));
	end_change(FAR_DIR);
	assert_true(lent_names_wait_anew(&lent, dir, &waiter));
	assert_false(lent_names_wait_anew(&lent, dir, &waiter));
	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()),
			 expired_raw_ns);
}

static void a_waiter_waits_anew_after_an_unknown_outcome(void **state)
{
	const struct lessee_look look = look_of(DIR, TEST_VERSION + 1);

	(void)state;
	assert_true(lends(a));
	lent_names_change_begin(&lent, a, CHANGER);
	struct lent_dir *dir = changed_gate();
	struct lent_waiter waiter = lent_names_wait(&lent, dir, &look, now());

	lessee_reset(lessee);
	end_change(DIR);
	assert_true(lent_names_wait_anew(&lent, dir, &waiter));
	assert_false(lent_names_wait_anew(&lent, dir, &waiter));
	assert_int_equal(lent_names_pass_raw_ns(&lent, dir, &waiter, now()),
			 now().raw_ns + LEASES_TIMEOUT_NS + LEASES_MARGIN_NS);
}

/* --- random courses --- */

static struct lent_place draw_place(struct prng *prng, char text[8])
{
	snprintf(text, 8, "n%u", (unsigned int)prng_below(prng, 4));
	return (struct lent_place){DIR + prng_below(prng, 4), text};
}

static void change_at_random(struct prng *prng, struct lent_place from)
{
	char text[8];
	const struct lent_place to = draw_place(prng, text);
	const uint64_t kind = prng_below(prng, 3);

	lent_names_change_begin(&lent, from, CHANGER);
	lent_names_change_begin(&lent, to, CHANGER);
	if (kind == 0)
		lent_names_forget(&lent, from);
	else
		assert_true(lent_names_move(&lent, from, to, kind == 1, CHANGER,
					    now()));
	end_change(from.dir);
	end_change(to.dir);
}

static void check_records(void)
{
	const struct lent_name *name;
	struct lent_dir *dir;
	size_t total = 0;

	table_for_each (&lent.dirs, dir) {
		size_t count = 0;

		DL_FOREACH (dir->names, name) {
			assert_ptr_equal(name->dir, dir);
			assert_true(name->until_raw_ns <= dir->until_raw_ns);
			count++;
		}
		assert_int_equal(count, dir->count);
		total += count;
	}
	assert_int_equal(total, table_count(&lent.names));
}

static void records_stay_consistent_and_end_with_their_names(void **state)
{
	uint64_t lent_count = 0;
	struct prng prng;
	char text[8];

	(void)state;
	prng_seed(&prng, 1);
	for (int turn = 0; turn < 20000; turn++) {
		const struct lent_place place = draw_place(&prng, text);

		if (prng_below(&prng, 3) == 0)
			change_at_random(&prng, place);
		else
			lent_count += lends(place);
		if (prng_below(&prng, 3) == 0)
			lease(place.dir);
		check_records();
	}
	assert_true(lent_count > 1000);
	now_ns += 10 * NS_PER_SEC;
	assert_null(changed_gate());
	for (int i = 0; i < 4; i++)
		end_change(DIR);
	assert_int_equal(table_count(&lent.names) + table_count(&lent.dirs), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
	const struct CMUnitTest tests[] = {
		TEST(a_name_is_lent_only_while_its_directory_is_leased),
		TEST(an_overtaken_lookup_matches_neither_inode),
		TEST(a_name_that_changes_here_is_not_lent),
		TEST(no_name_is_lent_beside_doubtful_ones),
		TEST(the_gate_is_open_while_the_lease_lasts),
		TEST(without_the_lease_the_version_decides),
		TEST(a_held_directory_has_no_version_to_go_by),
		TEST(after_a_reset_the_version_proves_nothing),
		TEST(a_round_opens_the_gate),
		TEST(a_round_does_not_vouch_for_a_later_name),
		TEST(a_directory_found_under_a_new_name_casts_doubt),
		TEST(a_waiter_passes_when_the_names_have_expired),
		TEST(names_outlast_a_suspend_and_a_late_caller),
		TEST(an_own_change_shuts_the_gate_until_its_reply_is_taken),
		TEST(the_changer_or_a_free_lock_opens_it_earlier),
		TEST(a_waiter_passes_with_the_next_change_but_not_before),
		TEST(a_rename_carries_the_record),
		TEST(an_exchange_carries_both),
		TEST(a_doubtful_name_carries_its_doubt),
		TEST(a_waiter_waits_anew_for_a_doubtful_name),
		TEST(a_waiter_waits_anew_after_an_unknown_outcome),
		TEST(records_stay_consistent_and_end_with_their_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
