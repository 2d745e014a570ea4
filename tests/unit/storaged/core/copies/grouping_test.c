/* When staged writes are synced, and which. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/list.h"
#include "storaged/core/copies/grouping.h"

#define COUNT	 4u
#define START_NS NS_PER_SEC

static struct grouped_write writes[COUNT];

/* All are of one file, and the last is still on its way. */
static int stage(void **state)
{
	struct grouped_write *list = NULL;

	(void)state;
	for (size_t i = 0; i < COUNT; i++) {
		writes[i] = (struct grouped_write){
			.staged_ns = START_NS, .piece_count = 1, .width = 72};
		DL_APPEND(list, &writes[i]);
	}
	writes[COUNT - 1].staged_ns = 0;
	return 0;
}

static const char *chosen_after(int64_t ns)
{
	static char text[COUNT + 1];
	const bool is_due = grouping_choose(writes, START_NS + ns);

	for (size_t i = 0; i < COUNT; i++)
		text[i] = is_due && writes[i].is_chosen ? 'x' : '-';
	return text;
}

static void a_group_is_full_with_the_pieces_of_one_sync(void **state)
{
	(void)state;
	writes[0].piece_count = GROUPING_PIECES_MAX - 3;
	assert_string_equal(chosen_after(0), "----");
	writes[0].piece_count++;
	assert_string_equal(chosen_after(0), "xxx-");
	writes[0].piece_count++;
	assert_string_equal(chosen_after(0), "xx--");
	writes[1].piece_count++;
	assert_string_equal(chosen_after(0), "x---");
}

static void a_group_is_full_before_a_client_must_wait(void **state)
{
	(void)state;
	writes[1].width = GROUPING_AHEAD + 4;
	assert_string_equal(chosen_after(0), "----");
	writes[1].width--;
	assert_string_equal(chosen_after(0), "xxx-");
}

static void a_program_waits_only_for_its_own_file(void **state)
{
	(void)state;
	writes[2].is_awaited = writes[3].is_awaited = true;
	assert_string_equal(chosen_after(0), "----");
	writes[3].ino = 2;
	assert_string_equal(chosen_after(0), "xxx-");
	writes[1].staged_ns = 0;
	assert_string_equal(chosen_after(0), "----");
	writes[1].ino = 2;
	assert_string_equal(chosen_after(0), "x-x-");
}

static void no_write_overtakes_a_stuck_one(void **state)
{
	(void)state;
	writes[1].staged_ns = 0;
	assert_string_equal(chosen_after(GROUPING_WAIT_NS - 1), "----");
	assert_string_equal(chosen_after(GROUPING_WAIT_NS), "x---");
}

static void further_data_lengthens_the_wait_up_to_a_limit(void **state)
{
	(void)state;
	writes[2].staged_ns += GROUPING_WAIT_MAX_NS - 1;
	assert_string_equal(chosen_after(GROUPING_WAIT_MAX_NS - 1), "----");
	assert_string_equal(chosen_after(GROUPING_WAIT_MAX_NS), "xxx-");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
			a_group_is_full_with_the_pieces_of_one_sync, stage),
		cmocka_unit_test_setup(
			a_group_is_full_before_a_client_must_wait, stage),
		cmocka_unit_test_setup(a_program_waits_only_for_its_own_file,
				       stage),
		cmocka_unit_test_setup(no_write_overtakes_a_stuck_one, stage),
		cmocka_unit_test_setup(
			further_data_lengthens_the_wait_up_to_a_limit, stage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
