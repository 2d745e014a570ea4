/* The table of log commands: each row is complete and agrees with itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/op_table.h"

static void check_traits(const struct op_row *row)
{
	if (row->traits & OP_FILE_NAME)
		assert_true(row->fields & F_NAME);
	if (row->op_class == OP_CLASS_NAME)
		assert_true(row->traits & OP_FILE_NAME);
	if (row->traits & (OP_MAKES_NAMED | OP_REMOVES_NAME))
		assert_int_equal(row->op_class, OP_CLASS_NAME);
	if (row->traits & OP_MASKED)
		assert_true(row->fields & F_MODE);
	if (row->fields & F_CONTENT)
		assert_true(row->traits & OP_NAMES_CHUNKS);
	if (row->traits & OP_REMOTE_BATCHED)
		assert_true(row->traits & OP_BATCHED);
}

static void every_row_is_complete(void **state)
{
	(void)state;
	for (int number = 0; number <= UINT8_MAX; number++) {
		const struct op_row *row = op_row(number);

		if (row == NULL)
			continue;
		assert_int_not_equal(row->op_class, OP_CLASS_NONE);
		assert_in_range(row->since, 1, COMMAND_VERSION);
		for (size_t i = 0; i < OP_LATER_MAX && row->later[i]; i++)
			assert_in_range(row->later[i], row->since + 1,
					COMMAND_VERSION);
		assert_int_equal(row->flags != 0, (row->fields & F_FLAGS) != 0);
		assert_int_equal(row->set_mask != 0,
				 (row->fields & F_TIMES) != 0);
		check_traits(row);
	}
}

static void other_numbers_have_no_row(void **state)
{
	const int numbers[] = {-1, 7, 51, UINT8_MAX, INT32_MAX};

	(void)state;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		assert_null(op_row(numbers[i]));
		assert_int_equal(op_class(numbers[i]), OP_CLASS_NONE);
		assert_false(op_has(numbers[i], OP_BATCHED));
		assert_false(op_has_version(numbers[i], COMMAND_VERSION_FIRST));
	}
}

static void an_unused_later_version_is_no_version(void **state)
{
	(void)state;
	assert_false(op_has_version(COMMAND_WRITE, 0));
	assert_true(op_has_version(COMMAND_RENAME, COMMAND_VERSION_ACL));
	assert_false(op_has_version(COMMAND_RENAME, COMMAND_VERSION_LOCKS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_row_is_complete),
		cmocka_unit_test(other_numbers_have_no_row),
		cmocka_unit_test(an_unused_later_version_is_no_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
