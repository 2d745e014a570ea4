/* Names, pools and NTS servers get seats so that a majority means something. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "common/prng.h"
#include "tests/unit/timesyncd/ntsserver.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/lineup.h"

#define NUMERIC(text) {.host = text, .port = 123, .numeric = true}
#define NAME(text)    {.host = text, .port = 123}
#define POOL(text)    {.host = text, .port = 123, .pool = true}
#define NTS(text)     {.host = text, .port = 4460, .nts = true}
#define COUNT(array)  ((uint32_t)(sizeof(array) / sizeof(*(array))))
#define CONFIGURE(...)                                                         \
	do {                                                                   \
		const struct lineup_name list[] = {__VA_ARGS__};               \
		lineup_configure(&lineup, list, COUNT(list));                  \
	} while (0)

static struct lineup lineup;
static int64_t now_ns;

static void begin(void)
{
	memset(&lineup, 0, sizeof(lineup));
	lineup.rate = rate_within(200000);
	now_ns = 0;
}

/* The lineup only compares addresses, so one letter stands for each; a capital
 * one for IPv6. */
static void answer_lookup(uint32_t entry, const char *letters)
{
	char addresses[16][LINEUP_ADDRESS_BYTES];
	uint32_t count = 0;

	for (; letters[count] != '\0'; count++)
		snprintf(addresses[count], sizeof(addresses[0]), "%c%s",
			 letters[count], letters[count] < 'a' ? ":" : "");
	lineup_resolved(&lineup, entry, addresses, count);
}

static void resolve(uint32_t entry, const char *letters)
{
	now_ns += LINEUP_PAUSE_MOST_NS;
	assert_true(lineup_begin_lookup(&lineup, entry, now_ns));
	answer_lookup(entry, letters);
}

/* The seats that count: the letter of each that can be asked, else '?'. */
static const char *votes(void)
{
	static char text[LINEUP_SEATS + 1];
	size_t used = 0;

	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		const struct lineup_seat *seat = &lineup.seats[i];

		if (!lineup_counts(&lineup, seat))
			continue;
		text[used] = '?';
		if (lineup_obstacle(&lineup, seat) == NULL)
			text[used] = seat->target.address[0];
		used++;
	}
	text[used] = '\0';
	return text;
}

static void let_die(uint32_t seat)
{
	for (int i = 0; i < LINEUP_DEAD_MISSES; i++)
		lineup_missed(&lineup, &lineup.seats[seat]);
}

static void answer(uint32_t seat, int64_t offset_ms, int64_t error_ms)
{
	const struct interval claim = {(offset_ms - error_ms) * NS_PER_MS,
				       (offset_ms + error_ms) * NS_PER_MS};

	lineup_answered(&lineup, &lineup.seats[seat], claim, ++now_ns);
}

/* All seats answer, every 64 s. The servers w and x are wrong, y is as wrong as
 * x, and s is slow. */
static void poll_all(int rounds)
{
	for (; rounds > 0; rounds--) {
		now_ns += 64 * NS_PER_SEC;
		for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
			char server = lineup.seats[i].target.address[0];

			if (server == 'w')
				answer(i, 355000, 5);
			else if (server == 'x' || server == 'y')
				answer(i, -3000, 5);
			else if (server != '\0')
				answer(i, 0, server == 's' ? 150 : 5 + 5 * i);
		}
	}
}

static void give_keys(uint32_t seat, char letter)
{
	static struct keyring_keys keys;
	const struct lineup_endpoint target = {{letter}, 123};

	ntsserver_session(&keys.session, 8, 100);
	assert_true(lineup_begin_fetch(&lineup, &lineup.seats[seat], now_ns));
	lineup_fetched(&lineup, &lineup.seats[seat], &keys, &target, now_ns);
}

static const char *explained(uint32_t seat)
{
	static char text[320];

	lineup_explain(&lineup, &lineup.seats[seat], text, sizeof(text));
	return text;
}

static void numeric_servers_are_numbered_and_never_looked_up(void **state)
{
	(void)state;
	begin();
	CONFIGURE(NUMERIC("a"), NUMERIC("b"), NUMERIC("c"));
	let_die(1);
	assert_string_equal(votes(), "abc");
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(lineup.seats[i].id,
				 REFERENCE_SERVER_ID(i + 1));
		assert_false(lineup_begin_lookup(&lineup, i, NS_PER_SEC));
	}
}

static void unresolved_names_count(void **state)
{
	(void)state;
	begin();
	CONFIGURE(NUMERIC("a"), NAME("one"), POOL("many"));
	assert_string_equal(votes(), "a???");
	assert_true(lineup_begin_lookup(&lineup, 1, 0));
	lineup_unresolved(&lineup, 1, "no such name");
	assert_string_equal(explained(1),
			    "its name is not resolved: no such name");
	assert_string_equal(votes(), "a???");
	resolve(2, "c");
	assert_string_equal(votes(), "a?c");
	resolve(2, "dce");
	resolve(1, "b");
	assert_string_equal(votes(), "abcd");
	assert_false(lineup_begin_lookup(&lineup, 2, 2 * now_ns));
}

static void lookups_back_off(void **state)
{
	int64_t expected_s = 0;

	(void)state;
	begin();
	CONFIGURE(NAME("one"));
	for (int i = 0; i < 9; i++) {
		now_ns += expected_s * NS_PER_SEC;
		assert_false(lineup_begin_lookup(&lineup, 0, now_ns - 1));
		assert_true(lineup_begin_lookup(&lineup, 0, now_ns));
		lineup_unresolved(&lineup, 0, "no such name");
		expected_s = i < 5 ? 2 << i : 64;
	}
	resolve(0, "a");
	answer(0, 0, 1);
	let_die(0);
	assert_true(lineup_begin_lookup(&lineup, 0, now_ns));
}

static void one_server_has_one_vote(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"), NAME("one"), NUMERIC("a"));
	resolve(0, "abcd");
	assert_string_equal(votes(), "b?ac");
	resolve(1, "b");
	assert_string_equal(votes(), "bac");
	resolve(0, "abcd");
	assert_string_equal(votes(), "dbac");
	begin();
	CONFIGURE(NUMERIC("a"), NUMERIC("a"), NUMERIC("b"));
	assert_string_equal(votes(), "ab");
}

static void a_dead_server_tries_all_its_addresses_under_new_ids(void **state)
{
	static const char *const shuffled[] = {"abc", "bac", "cba"};
	static const char *const tried[] = {"c", "a", "b"};

	(void)state;
	begin();
	CONFIGURE(NAME("one"));
	resolve(0, "bca");
	assert_int_equal(lineup.seats[0].id, REFERENCE_SERVER_ID(1));
	for (int i = 0; i < 3; i++) {
		uint32_t id = lineup.seats[0].id;

		let_die(0);
		resolve(0, shuffled[i]);
		assert_string_equal(votes(), tried[i]);
		assert_int_not_equal(lineup.seats[0].id, id);
	}
}

static void a_dead_member_counts_until_it_is_replaced_or_unlisted(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abc");
	let_die(1);
	resolve(0, "abc");
	resolve(0, "a");
	resolve(0, "A");
	assert_string_equal(votes(), "abc");
	resolve(0, "abcd");
	assert_string_equal(votes(), "adcb");
	let_die(3);
	resolve(0, "adc");
	assert_string_equal(votes(), "adc");
}

static void a_member_that_denies_access_is_not_taken_again(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "ab");
	lineup_denied(&lineup, &lineup.seats[0]);
	resolve(0, "abc");
	assert_string_equal(votes(), "cb");
}

static void a_pool_uses_one_family(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "ABab");
	assert_string_equal(votes(), "AB");
	let_die(0);
	resolve(0, "ABab");
	assert_string_equal(votes(), "AB");
	let_die(1);
	resolve(0, "ABab");
	assert_string_equal(votes(), "ab");
}

static void plain_servers_have_no_vote_beside_nts(void **state)
{
	(void)state;
	begin();
	CONFIGURE(NUMERIC("a"), POOL("many"), NTS("one"));
	assert_string_equal(votes(), "?");
	assert_false(lineup_begin_lookup(&lineup, 1, 0));
	resolve(2, "b");
	assert_true(lineup_begin_fetch(&lineup, &lineup.seats[0], now_ns));
	lineup_fetch_failed(&lineup, &lineup.seats[0], "refused");
	assert_string_equal(votes(), "?");
	assert_string_equal(explained(0), "no NTS keys: refused");
	now_ns += KEYRING_PAUSE_LEAST_NS;
	give_keys(0, 'n');
	assert_string_equal(votes(), "n");
	assert_string_equal(explained(0), "");
}

static void addresses_do_not_lower_the_nts_votes_needed(void **state)
{
	uint32_t id;

	(void)state;
	begin();
	CONFIGURE(NTS("one"), NTS("two"));
	resolve(0, "a");
	resolve(1, "b");
	give_keys(1, 'n');
	id = lineup.seats[1].id;
	give_keys(0, 'n');
	assert_string_equal(votes(), "n?");
	assert_int_not_equal(lineup.seats[1].id, id);
}

static void a_reload_keeps_the_servers_that_stay(void **state)
{
	uint32_t id;

	(void)state;
	begin();
	CONFIGURE(NUMERIC("a"), POOL("many"));
	resolve(1, "bcd");
	id = lineup.seats[3].id;
	let_die(2);
	CONFIGURE(POOL("many"), NUMERIC("e"), NAME("one"));
	assert_string_equal(votes(), "eb?d");
	assert_int_equal(lineup.seats[3].id, id);
	assert_true(lineup.seats[0].id > id);
}

static void pools_fill_up_to_four_seats_and_names_take_eight(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abcdefgh");
	assert_string_equal(votes(), "abcd");
	CONFIGURE(POOL("many"), NUMERIC("e"), NUMERIC("f"), NUMERIC("g"),
		  NUMERIC("h"), NUMERIC("i"), NUMERIC("j"), POOL("more"));
	resolve(7, "klmn");
	assert_string_equal(votes(), "efgdhijk");
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
}

static void wrong_members_are_replaced_one_by_one(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abwx");
	poll_all(LINEUP_STRIKES - 1);
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
	poll_all(2);
	resolve(0, "cdef");
	assert_string_equal(votes(), "abcx");
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
	poll_all(1);
	resolve(0, "cdef");
	assert_string_equal(votes(), "abcd");
	poll_all(10);
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
}

static void a_right_member_that_answers_first_stays(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abwx");
	poll_all(1);
	for (int i = 0; i < LINEUP_STRIKES; i++)
		answer(0, 0, 5);
	resolve(0, "c");
	assert_string_equal(votes(), "abwx");
	poll_all(LINEUP_STRIKES);
	resolve(0, "c");
	assert_string_equal(votes(), "abcx");
}

static void a_tie_is_broken(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abxy");
	for (int i = 0; i < 10; i++) {
		poll_all(1);
		if (lineup_begin_lookup(&lineup, 0, now_ns))
			answer_lookup(0, "cdefgh");
	}
	assert_null(strpbrk(votes(), "xy?"));
	assert_int_equal(strlen(votes()), 4);
}

static void a_slow_member_is_replaced_and_banned_for_a_while(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "asbc");
	poll_all(LINEUP_STRIKES + 1);
	resolve(0, "asbcd");
	assert_string_equal(votes(), "adbc");
	let_die(1);
	resolve(0, "asbcd");
	assert_string_equal(votes(), "adbc");
	now_ns += LINEUP_BAN_NS;
	resolve(0, "asbcd");
	assert_string_equal(votes(), "asbc");
}

static void
a_bad_member_without_a_spare_stays_and_lookups_are_rare(void **state)
{
	int lookups = 0;

	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abcw");
	for (int i = 0; i < 86400 / 64; i++) {
		poll_all(1);
		if (!lineup_begin_lookup(&lineup, 0, now_ns))
			continue;
		answer_lookup(0, "abcw");
		lookups++;
	}
	assert_string_equal(votes(), "abcw");
	assert_in_range(lookups, 80, 95);
}

static void steps_and_drift_of_all_replace_nobody(void **state)
{
	(void)state;
	begin();
	CONFIGURE(POOL("many"));
	resolve(0, "abcd");
	/* 150 ppm, and a leap second in every tenth round. */
	for (int i = 0; i < 200; i++) {
		now_ns += 200 * NS_PER_SEC;
		answer((uint32_t)i % 4, 30 * i - 1000 * (i / 40), 1);
		assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
	}
}

static void a_single_server_is_never_replaced_for_its_time(void **state)
{
	(void)state;
	begin();
	CONFIGURE(NAME("one"), NUMERIC("a"), NUMERIC("b"));
	resolve(0, "wc");
	poll_all(10);
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
}

static void a_name_that_resolves_late_is_asked_under_a_new_id(void **state)
{
	(void)state;
	begin();
	CONFIGURE(NAME("one"));
	assert_true(lineup_begin_lookup(&lineup, 0, 0));
	assert_int_equal(lineup_due_ns(&lineup), INT64_MAX);
	lineup_unresolved(&lineup, 0, "no name server answers");
	assert_int_equal(lineup_due_ns(&lineup), LINEUP_PAUSE_LEAST_NS);
	for (int i = 0; i < LINEUP_DEAD_MISSES; i++)
		lineup_held(&lineup.seats[0]);
	resolve(0, "a");
	assert_int_not_equal(lineup.seats[0].id, REFERENCE_SERVER_ID(1));
}

/* was: the seats before the last event. */
static void check_seats(const struct lineup_seat *was)
{
	const char *letters = votes();

	for (const char *at = letters; *at != '\0'; at++)
		assert_true(*at == '?' || strchr(at + 1, *at) == NULL);
	assert_true(letters[0] != '\0');
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		for (uint32_t k = 0; k < LINEUP_SEATS; k++) {
			const struct lineup_seat *seat = &lineup.seats[i];

			if (seat->id == 0)
				continue;
			assert_true(i == k || seat->id != lineup.seats[k].id);
			if (was[k].id != seat->id ||
			    was[k].target.address[0] == '\0')
				continue;
			assert_int_equal(i, k);
			assert_string_equal(was[k].target.address,
					    seat->target.address);
		}
}

static void random_event(struct prng *prng)
{
	static const struct lineup_name all[] = {
		NUMERIC("a"),
		NAME("one"),
		NAME("two"),
		POOL("many"),
		POOL("more"),
		NTS("safe"),
		{.host = "club", .port = 4460, .nts = true, .pool = true}};
	static const char *const answers[] = {"a",    "b",  "ab",
					      "cbad", "Aa", "edcAB"};
	uint32_t index = (uint32_t)prng_below(prng, LINEUP_SEATS);
	uint64_t kind = lineup.entry_count == 0 ? 0 : prng_below(prng, 48);
	struct lineup_name names[LINEUP_SEATS];
	struct lineup_seat *seat = &lineup.seats[index];

	now_ns += LINEUP_PAUSE_MOST_NS;
	if (kind == 0) {
		for (uint32_t i = 0; i <= index; i++)
			names[i] = all[prng_below(prng, COUNT(all))];
		lineup.min_seats = (uint32_t)prng_below(prng, 10);
		lineup.max_seats = (uint32_t)prng_below(prng, 10);
		lineup_configure(&lineup, names, index + 1);
	} else if (kind > 44) {
		(void)lineup_seat_spare(&lineup, now_ns);
	} else if (kind < 9) {
		if (index < lineup.entry_count &&
		    lineup_begin_lookup(&lineup, index, now_ns))
			answer_lookup(
				index,
				answers[prng_below(prng, COUNT(answers))]);
	} else if (seat->id != 0 && kind < 12) {
		let_die(index);
	} else if (kind >= 16) {
		if (seat->target.address[0] != '\0')
			answer(index, 100000 * (int64_t)(index % 3), 1);
	} else if (seat->where.port == 4460) {
		keyring_forget(&seat->ring);
		give_keys(index, (char)('a' + prng_below(prng, 3)));
	}
}

static void no_server_votes_twice_and_no_id_changes_its_server(void **state)
{
	static struct lineup_seat was[LINEUP_SEATS];
	struct prng prng;

	(void)state;
	begin();
	prng_seed(&prng, 7);
	for (int i = 0; i < 60000; i++) {
		memcpy(was, lineup.seats, sizeof(was));
		random_event(&prng);
		check_seats(was);
		assert_true(lineup.max_seats == 0 ||
			    strlen(votes()) <= lineup.max_seats);
	}
}

static void pools_follow_the_limits_that_are_set(void **state)
{
	(void)state;
	begin();
	lineup.min_seats = 5;
	CONFIGURE(POOL("many"));
	resolve(0, "abcdefgh");
	assert_string_equal(votes(), "abcde");
	lineup.max_seats = 7;
	CONFIGURE(POOL("many"));
	resolve(0, "abcdefgh");
	assert_string_equal(votes(), "abcdefg");
	lineup.min_seats = lineup.max_seats = 2;
	CONFIGURE(POOL("many"));
	assert_int_equal(strlen(votes()), 2);
	CONFIGURE(NUMERIC("a"), NUMERIC("a"));
	assert_int_equal(lineup_places(&lineup), 1);
}

static void spares_take_turns_ever_more_slowly(void **state)
{
	int turns = 0;

	(void)state;
	begin();
	lineup.max_seats = 1;
	CONFIGURE(NUMERIC("a"), NUMERIC("b"), NUMERIC("c"));
	assert_false(lineup_seat_spare(&lineup, now_ns));
	lineup_denied(&lineup, &lineup.seats[0]);
	assert_true(lineup_seat_spare(&lineup, now_ns));
	CONFIGURE(NUMERIC("a"), NUMERIC("b"), NUMERIC("c"));
	for (; now_ns < 3600 * NS_PER_SEC; now_ns += NS_PER_SEC) {
		assert_string_equal(votes(), turns % 2 == 0 ? "b" : "c");
		let_die(0);
		turns += lineup_seat_spare(&lineup, now_ns);
	}
	assert_in_range(turns, 8, 12);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			pools_fill_up_to_four_seats_and_names_take_eight),
		cmocka_unit_test(wrong_members_are_replaced_one_by_one),
		cmocka_unit_test(pools_follow_the_limits_that_are_set),
		cmocka_unit_test(spares_take_turns_ever_more_slowly),
		cmocka_unit_test(a_right_member_that_answers_first_stays),
		cmocka_unit_test(a_tie_is_broken),
		cmocka_unit_test(
			a_slow_member_is_replaced_and_banned_for_a_while),
		cmocka_unit_test(
			a_bad_member_without_a_spare_stays_and_lookups_are_rare),
		cmocka_unit_test(steps_and_drift_of_all_replace_nobody),
		cmocka_unit_test(
			a_single_server_is_never_replaced_for_its_time),
		cmocka_unit_test(
			a_name_that_resolves_late_is_asked_under_a_new_id),
		cmocka_unit_test(
			numeric_servers_are_numbered_and_never_looked_up),
		cmocka_unit_test(unresolved_names_count),
		cmocka_unit_test(lookups_back_off),
		cmocka_unit_test(one_server_has_one_vote),
		cmocka_unit_test(
			a_dead_server_tries_all_its_addresses_under_new_ids),
		cmocka_unit_test(
			a_dead_member_counts_until_it_is_replaced_or_unlisted),
		cmocka_unit_test(
			a_member_that_denies_access_is_not_taken_again),
		cmocka_unit_test(a_pool_uses_one_family),
		cmocka_unit_test(plain_servers_have_no_vote_beside_nts),
		cmocka_unit_test(addresses_do_not_lower_the_nts_votes_needed),
		cmocka_unit_test(a_reload_keeps_the_servers_that_stay),
		cmocka_unit_test(
			no_server_votes_twice_and_no_id_changes_its_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
