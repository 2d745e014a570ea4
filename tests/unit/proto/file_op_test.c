/* The table of requests has a sound row for each op of files.proto. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/file_op.h"
#include "storaged/core/op_table.h"

static const ProtobufCEnumDescriptor *const ops =
	&distributed_fs__file_op__descriptor;

static void every_op_has_a_row(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < ops->n_values; i++) {
		const ProtobufCEnumValue *op = &ops->values[i];

		if (op->value != DISTRIBUTED_FS__FILE_OP__OP_NONE &&
		    file_op_class(op->value) == FILE_OP_UNKNOWN)
			fail_msg("%s has no row in proto/file_op.c", op->name);
	}
}

static void other_numbers_have_no_class_and_no_trait(void **state)
{
	(void)state;
	for (int op = -1000; op < 1000; op++) {
		if (op != 0 && protobuf_c_enum_descriptor_get_value(ops, op))
			continue;
		assert_int_equal(file_op_class(op), FILE_OP_UNKNOWN);
		assert_int_equal(file_op_traits(op), 0);
	}
}

static void the_traits_of_a_row_fit_its_class_and_its_command(void **state)
{
	const unsigned int of_changes =
		FILE_OP_CHANGES_INODE | FILE_OP_QUEUED | FILE_OP_REMOTE_WRITES;
	const unsigned int of_remote = FILE_OP_REMOTE_WRITES |
				       FILE_OP_ON_OPEN_FILE |
				       FILE_OP_ON_DELEGATION;

	(void)state;
	for (unsigned int i = 0; i < ops->n_values; i++) {
		const int op = ops->values[i].value;
		const unsigned int traits = file_op_traits(op);
		const int command =
			op == DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED
				? COMMAND_HOLD
				: op;

		if (file_op_class(op) == FILE_OP_CHANGE)
			assert_non_null(op_row(command));
		else
			assert_int_equal(traits & of_changes, 0);
		if (traits & FILE_OP_READS_INODE)
			assert_int_equal(file_op_class(op), FILE_OP_READ);
		if (traits & of_remote)
			assert_true(traits & FILE_OP_REMOTE);
		if ((traits & FILE_OP_REMOTE) &&
		    (traits & FILE_OP_CHANGES_INODE))
			assert_true(traits & FILE_OP_REMOTE_WRITES);
		if (traits & FILE_OP_ON_DELEGATION)
			assert_int_equal(op_class(command),
					 OP_CLASS_DELEGATION);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_op_has_a_row),
		cmocka_unit_test(other_numbers_have_no_class_and_no_trait),
		cmocka_unit_test(
			the_traits_of_a_row_fit_its_class_and_its_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
