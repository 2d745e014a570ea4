/* How much one user may have, and all together. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/units.h"
#include "storaged/auth/user_limits.h"

static struct config config = {
	.storage = {.clients = {.per_user = 10, .total = 24},
		    .flight = {.per_user = MIB, .total = 0},
		    .sessions = {.per_user = 5, .total = 0},
		    .open_files = {.per_user = 0, .total = 8}},
};

static int begin(void **state)
{
	*state = user_limits_new(&config, 1000);
	return *state ? 0 : -1;
}

static int end(void **state)
{
	user_limits_free(*state);
	return 0;
}

static void a_user_has_a_limit_and_others_have_theirs(void **state)
{
	struct share *a = share_of(*state, 1000), *b = share_of(*state, 1256);

	assert_true(share_allows(a, SHARE_CLIENTS, 10));
	share_add(a, SHARE_CLIENTS, 10);
	assert_false(share_allows(a, SHARE_CLIENTS, 1));
	assert_true(share_allows(b, SHARE_CLIENTS, 4));
	share_add(a, SHARE_CLIENTS, -1);
	assert_true(share_allows(a, SHARE_CLIENTS, 1));
	assert_ptr_equal(share_of(*state, 1000), a);
}

static void the_last_eighth_of_a_total_is_roots(void **state)
{
	struct share *a = share_of(*state, 1), *b = share_of(*state, 2);
	struct share *root = share_of(*state, 0);

	share_add(a, SHARE_CLIENTS, 10);
	share_add(b, SHARE_CLIENTS, 8);
	assert_true(share_allows(share_of(*state, 3), SHARE_CLIENTS, 3));
	assert_false(share_allows(share_of(*state, 3), SHARE_CLIENTS, 4));
	assert_true(share_allows(root, SHARE_CLIENTS, 6));
	assert_false(share_allows(root, SHARE_CLIENTS, 7));
}

static void no_more_connections_than_there_are_descriptors(void **state)
{
	struct user_limits *few = user_limits_new(&config, 8);

	(void)state;
	assert_true(share_allows(share_of(few, 0), SHARE_CLIENTS, 8));
	assert_false(share_allows(share_of(few, 0), SHARE_CLIENTS, 9));
	/* Half of them are left for others. */
	assert_true(share_allows(share_of(few, 1), SHARE_CLIENTS, 4));
	assert_false(share_allows(share_of(few, 1), SHARE_CLIENTS, 5));
	user_limits_free(few);
}

static void a_refusal_says_which_limit_whose_and_what_to_do(void **state)
{
	char reason[SHARE_REASON_BYTES];
	struct share *a = share_of(*state, 7);

	share_add(a, SHARE_FLIGHT, MIB);
	share_refuse(a, SHARE_FLIGHT, 1, reason);
	assert_string_equal(
		reason,
		"uid 7 may have 1.0 MiB of requests and answers under way "
		"at a node (storage.flight_per_user): read the answers "
		"first");
	share_add(a, SHARE_FILES, 3);
	share_add(share_of(*state, 8), SHARE_FILES, 4);
	share_refuse(a, SHARE_FILES, 1, reason);
	assert_string_equal(reason,
			    "all users together may have 7 open files in the "
			    "cluster (storage.open_files_max): try again "
			    "later");
	assert_int_equal(user_limits_refused(*state, SHARE_FLIGHT), 1);
	assert_int_equal(user_limits_refused(*state, SHARE_CLIENTS), 0);
}

static void
a_count_that_may_be_too_high_is_made_again_after_a_while(void **state)
{
	struct share *a = share_of(*state, 7);

	assert_false(share_is_counted(a, SHARE_SESSIONS));
	assert_true(share_is_due(a, SHARE_SESSIONS, 5));
	share_set(a, SHARE_SESSIONS, 5, 10);
	assert_false(share_is_due(a, SHARE_SESSIONS, NS_PER_SEC));
	assert_true(share_is_due(a, SHARE_SESSIONS, NS_PER_SEC + 10));
	assert_false(share_allows(a, SHARE_SESSIONS, 1));
	share_set(a, SHARE_SESSIONS, 3, 11);
	assert_true(share_allows(a, SHARE_SESSIONS, 2));
	assert_int_equal(share_count(share_of_all(*state), SHARE_SESSIONS), 3);
	/* What ended was counted elsewhere. */
	share_add(a, SHARE_SESSIONS, -4);
	assert_int_equal(share_count(a, SHARE_SESSIONS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_user_has_a_limit_and_others_have_theirs, begin, end),
		cmocka_unit_test_setup_teardown(
			the_last_eighth_of_a_total_is_roots, begin, end),
		cmocka_unit_test_setup_teardown(
			no_more_connections_than_there_are_descriptors, begin,
			end),
		cmocka_unit_test_setup_teardown(
			a_refusal_says_which_limit_whose_and_what_to_do, begin,
			end),
		cmocka_unit_test_setup_teardown(
			a_count_that_may_be_too_high_is_made_again_after_a_while,
			begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
