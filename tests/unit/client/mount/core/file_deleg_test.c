/* When a mount takes, trusts and returns the delegation of a file (Q5, Q6). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/file_deleg.h"
#include "storaged/core/session/leases.h"

#define TEST(name) cmocka_unit_test_setup(name, set_up)

#define INO	7u
#define OTHER	8u
#define VERSION 42u

static struct file_deleg deleg;
static struct file_deleg_return next;
static int64_t now_ns;

static int set_up(void **state)
{
	(void)state;
	deleg = (struct file_deleg){.count = 0};
	now_ns = 100 * NS_PER_SEC;
	return 0;
}

static enum file_deleg_step look(uint64_t ino)
{
	return file_deleg_look(&deleg, ino, now_ns);
}

static void answer_take(uint64_t ino, enum rfs_err err)
{
	DistributedFs__FileAttr attr = {.version = VERSION};
	const DistributedFs__FileReply reply = {.attr = &attr};

	file_deleg_taken(&deleg, ino, now_ns, err, err ? NULL : &reply);
}

static void take(uint64_t ino, enum rfs_err err)
{
	assert_int_equal(look(ino), FILE_DELEG_TAKE);
	answer_take(ino, err);
}

static void confirm(uint64_t number, bool is_recalled)
{
	const DistributedFs__FileReply reply = {.value = number,
						.lease_recalled = is_recalled};

	file_deleg_confirmed(&deleg, INO, now_ns, RFS_ERR_OK, &reply);
}

static bool holds(uint64_t ino)
{
	uint64_t version = VERSION;
	const bool held = file_deleg_holds(&deleg, ino, now_ns, &version);

	assert_int_equal(version, VERSION);
	return held;
}

static bool must_return(void)
{
	return file_deleg_next_return(&deleg, now_ns, &next);
}

static void give_back(size_t count, enum rfs_err err)
{
	assert_true(must_return());
	assert_int_equal(next.count, count);
	file_deleg_returned(&deleg, &next, err, now_ns);
}

static void assert_waits(uint64_t ino, int64_t wait_ns)
{
	now_ns += wait_ns - 1;
	assert_int_equal(look(ino), FILE_DELEG_COMMIT);
	now_ns++;
	take(ino, RFS_ERR_OK);
}

static void data_is_shown_only_after_the_grant(void **state)
{
	(void)state;
	assert_int_equal(look(INO), FILE_DELEG_TAKE);
	assert_int_equal(look(INO), FILE_DELEG_COMMIT);
	assert_false(holds(INO));
	answer_take(INO, RFS_ERR_OK);
	assert_int_equal(look(INO), FILE_DELEG_SHOW);
	assert_true(holds(INO));
	assert_false(holds(OTHER));
	assert_true(file_deleg_listens(&deleg));
	assert_false(must_return());
}

static void trust_ends_before_the_cluster_can_break_it(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	now_ns += LEASES_TIMEOUT_NS - 1;
	assert_true(holds(INO));
	assert_int_equal(look(INO), FILE_DELEG_CONFIRM);
	now_ns++;
	assert_false(holds(INO));
	file_deleg_confirmed(&deleg, INO, now_ns, RFS_ERR_IO, NULL);
	assert_false(holds(INO));
	confirm(5, true);
	assert_false(holds(INO));
	confirm(5, false);
	now_ns += LEASES_TIMEOUT_NS - 1;
	assert_true(holds(INO));
	now_ns++;
	assert_false(holds(INO));
}

static void a_broken_delegation_is_given_up(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	confirm(0, false);
	assert_false(holds(INO));
	confirm(5, false);
	assert_false(holds(INO));
	give_back(1, RFS_ERR_OK);
}

static void a_recall_ends_the_trust_in_that_file_at_once(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	take(OTHER, RFS_ERR_OK);
	file_deleg_recall(&deleg, INO);
	assert_false(holds(INO));
	assert_int_equal(look(INO), FILE_DELEG_COMMIT);
	give_back(1, RFS_ERR_OK);
	assert_int_equal(next.inos[0], INO);
	assert_false(next.ends || must_return());
	assert_true(holds(OTHER));
}

static void a_return_does_not_overtake_its_take(void **state)
{
	(void)state;
	assert_int_equal(look(INO), FILE_DELEG_TAKE);
	file_deleg_recall(&deleg, INO);
	assert_false(must_return());
	answer_take(INO, RFS_ERR_OK);
	assert_false(holds(INO));
	give_back(1, RFS_ERR_OK);
	assert_false(file_deleg_listens(&deleg));
}

static void a_recall_of_all_files_ends_after_the_last_take(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	assert_int_equal(look(OTHER), FILE_DELEG_TAKE);
	file_deleg_recall(&deleg, 0);
	assert_int_equal(look(OTHER + 1), FILE_DELEG_COMMIT);
	give_back(1, RFS_ERR_OK);
	assert_false(next.ends);
	answer_take(OTHER, RFS_ERR_OK);
	give_back(1, RFS_ERR_OK);
	assert_true(next.ends);
	assert_waits(OTHER + 1, FILE_DELEG_PAUSE_NS);
}

static void what_the_cluster_may_have_is_returned(void **state)
{
	(void)state;
	take(INO, RFS_ERR_UNKNOWN);
	assert_false(holds(INO));
	file_deleg_recall(&deleg, OTHER);
	give_back(2, RFS_ERR_OK);
}

static void a_contended_file_waits_longer_each_time(void **state)
{
	(void)state;
	take(INO, RFS_ERR_LOCKED);
	assert_false(must_return());
	assert_waits(INO, 50 * NS_PER_MS);
	file_deleg_recall(&deleg, INO);
	give_back(1, RFS_ERR_OK);
	assert_waits(INO, 100 * NS_PER_MS);
}

static void an_idle_file_is_returned_without_a_pause(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	now_ns += FILE_DELEG_IDLE_NS - 1;
	assert_false(must_return());
	now_ns++;
	give_back(1, RFS_ERR_OK);
	take(INO, RFS_ERR_OK);
}

static void a_node_that_refuses_is_seldom_asked(void **state)
{
	(void)state;
	take(INO, RFS_ERR_NOTSUP);
	assert_waits(OTHER, FILE_DELEG_REST_NS);
}

static void nothing_is_taken_while_a_return_may_take_effect(void **state)
{
	(void)state;
	take(INO, RFS_ERR_OK);
	file_deleg_recall(&deleg, INO);
	give_back(1, RFS_ERR_UNKNOWN);
	file_deleg_recall(&deleg, 0);
	give_back(0, RFS_ERR_OK);
	assert_waits(INO, FILE_DELEG_REST_NS);
}

static void a_full_table_takes_no_more_and_answers_any_recall(void **state)
{
	(void)state;
	for (uint64_t ino = 1; ino <= FILE_DELEG_FILES_MAX; ino++)
		take(ino, RFS_ERR_OK);
	assert_int_equal(look(1000), FILE_DELEG_COMMIT);
	file_deleg_recall(&deleg, 1000);
	give_back(FILE_DELEG_FILES_MAX, RFS_ERR_OK);
	assert_true(next.ends);
	now_ns += 3 * FILE_DELEG_PAUSE_NS;
	take(1000, RFS_ERR_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(data_is_shown_only_after_the_grant),
		TEST(trust_ends_before_the_cluster_can_break_it),
		TEST(a_broken_delegation_is_given_up),
		TEST(a_recall_ends_the_trust_in_that_file_at_once),
		TEST(a_return_does_not_overtake_its_take),
		TEST(a_recall_of_all_files_ends_after_the_last_take),
		TEST(what_the_cluster_may_have_is_returned),
		TEST(a_contended_file_waits_longer_each_time),
		TEST(an_idle_file_is_returned_without_a_pause),
		TEST(a_node_that_refuses_is_seldom_asked),
		TEST(nothing_is_taken_while_a_return_may_take_effect),
		TEST(a_full_table_takes_no_more_and_answers_any_recall),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
