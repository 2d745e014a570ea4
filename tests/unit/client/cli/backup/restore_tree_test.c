/* Which existing directories may get the files of a backup. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/cli/backup/restore_tree.h"

enum { ROOT, ANN, BOB, NEW_BOB };

struct owners {
	uint32_t saved_uid;
	uint32_t present_uid;
};

static bool is_refused(struct owners above, uint32_t above_mode,
		       struct owners own)
{
	const struct manifest_entry parent_entry = {.attr.uid =
							    above.saved_uid};
	const struct manifest_entry entry = {.attr.uid = own.saved_uid};
	struct restore_node parent = {.entry = &parent_entry,
				      .present_uid = above.present_uid,
				      .present_mode = S_IFDIR | above_mode};
	const struct restore_node dir = {.entry = &entry,
					 .parent = &parent,
					 .present_uid = own.present_uid};

	return restore_tree_may_be_planted(&dir, ROOT);
}

static const struct owners of_root = {ROOT, ROOT};
static const struct owners of_ann = {ANN, ANN};
static const struct owners taken_by_ann = {BOB, ANN};

static void a_user_who_can_write_to_the_parent_gets_nothing(void **state)
{
	(void)state;
	assert_true(is_refused(of_root, 01777, taken_by_ann));
	assert_true(is_refused(of_root, 0775, taken_by_ann));
	assert_true(is_refused(of_ann, 0700, taken_by_ann));
	assert_true(is_refused(of_ann, 0700, (struct owners){ROOT, ANN}));
}

static void the_saved_owner_and_root_are_trusted(void **state)
{
	(void)state;
	assert_false(is_refused(of_root, 01777, of_ann));
	assert_false(is_refused(of_root, 01777, (struct owners){BOB, ROOT}));
}

static void a_change_that_only_root_can_make_is_accepted(void **state)
{
	const struct owners renumbered = {BOB, NEW_BOB};

	(void)state;
	assert_false(is_refused(of_root, 0755, renumbered));
	assert_false(is_refused(renumbered, 0775, renumbered));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_user_who_can_write_to_the_parent_gets_nothing),
		cmocka_unit_test(the_saved_owner_and_root_are_trusted),
		cmocka_unit_test(a_change_that_only_root_can_make_is_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
