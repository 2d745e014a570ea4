/* Rule V22: a mount uses cached answers about a snapshot only shortly after a
 * node has confirmed that snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/snapshot_trust.h"
#include "common/pastino.h"

#define TAG	 5u
#define ID	 77u
#define INO	 pastino_make(TAG, 9)
#define START_NS (100 * NS_PER_SEC)
#define END_NS	 (START_NS + SNAPSHOT_TRUST_NS)

static void hear(struct snapshot_trust *trust, uint64_t tag, uint64_t id,
		 uint64_t index, int64_t asked_ns)
{
	snapshot_trust_hear(
		trust, &(struct snapshot_trust_word){tag, id, index, asked_ns});
}

static void one_reply_confirms_all_earlier_answers(void **state)
{
	struct snapshot_trust trust = {};

	(void)state;
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, START_NS), 0);
	hear(&trust, TAG, ID, 10, START_NS);
	assert_int_equal(snapshot_trust_left_ns(&trust, INO, END_NS - 1), 1);
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, END_NS - 1),
			 10);
	assert_int_equal(snapshot_trust_left_ns(&trust, INO, END_NS), 0);
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, END_NS), 0);

	hear(&trust, TAG, ID, 50, 2 * END_NS);
	hear(&trust, TAG, ID, 20, END_NS); /* overtaken */
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, 2 * END_NS),
			 50);
	assert_int_equal(snapshot_trust_left_ns(
				 &trust, pastino_make(TAG + 1, 9), 2 * END_NS),
			 0);
}

static void only_snapshots_are_confirmed(void **state)
{
	struct snapshot_trust trust = {};

	(void)state;
	hear(&trust, TAG, 0, 0, START_NS);
	assert_int_equal(snapshot_trust_left_ns(&trust, INO, START_NS), 0);
	hear(&trust, TAG, ID, 10, START_NS);
	hear(&trust, TAG, 0, 0, START_NS);
	assert_int_equal(snapshot_trust_left_ns(&trust, INO, START_NS), 0);
	hear(&trust, 0, ID, 10, START_NS);
	assert_int_equal(snapshot_trust_left_ns(&trust, PASTINO_AT, START_NS),
			 0);
}

static void another_tree_with_the_tag_confirms_no_old_answer(void **state)
{
	struct snapshot_trust trust = {};

	(void)state;
	hear(&trust, TAG, ID, 10, START_NS);
	hear(&trust, TAG, ID + 1, 10, START_NS);
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, START_NS), 0);
	hear(&trust, TAG, ID + 1, 11, START_NS);
	assert_int_equal(snapshot_trust_proves(&trust, INO, 11, START_NS), 11);
}

static void answers_about_the_virtual_directories_expire(void **state)
{
	struct snapshot_trust trust = {};
	const uint64_t dir = PASTINO_SNAPSHOTS;

	(void)state;
	hear(&trust, 0, ID, 10, START_NS);
	hear(&trust, 0, ID, 20, END_NS - 1);
	assert_int_equal(snapshot_trust_proves(&trust, dir, 10, END_NS - 1),
			 10);
	assert_int_equal(snapshot_trust_proves(&trust, dir, 10, END_NS), 0);
	hear(&trust, 0, ID, 30, END_NS);
	assert_int_equal(snapshot_trust_proves(&trust, dir, 20, END_NS), 0);
	assert_int_equal(snapshot_trust_proves(&trust, dir, 30, END_NS), 30);
}

static void a_full_table_loses_its_oldest_snapshot(void **state)
{
	struct snapshot_trust trust = {};

	(void)state;
	for (uint32_t i = 0; i <= SNAPSHOT_TRUST_MAX; i++)
		hear(&trust, TAG + i, ID + i, 10, START_NS + i);
	assert_int_equal(snapshot_trust_left_ns(&trust, INO, START_NS), 0);
	assert_int_equal(snapshot_trust_proves(&trust, pastino_make(TAG + 1, 9),
					       10, START_NS),
			 10);
	/* The mount cannot tell whether this is the same tree as before. */
	hear(&trust, TAG, ID, 20, START_NS);
	assert_int_equal(snapshot_trust_proves(&trust, INO, 10, START_NS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_reply_confirms_all_earlier_answers),
		cmocka_unit_test(only_snapshots_are_confirmed),
		cmocka_unit_test(
			another_tree_with_the_tag_confirms_no_old_answer),
		cmocka_unit_test(answers_about_the_virtual_directories_expire),
		cmocka_unit_test(a_full_table_loses_its_oldest_snapshot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
