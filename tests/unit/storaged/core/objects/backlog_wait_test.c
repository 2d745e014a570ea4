/* How long a checkpoint waits for the uploads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/objects/backlog_wait.h"

#define BACKLOG_BYTES (1000 * MIB)
#define OBJECT_BYTES  (4 * MIB)

/* A writer adds so much during each upload. Returns the bytes that the
 * checkpoint carries. */
static uint64_t carried_bytes(uint64_t written_bytes)
{
	struct backlog_wait wait = {0};
	uint64_t backlog = BACKLOG_BYTES, uploaded = 0;

	while (backlog_wait_holds(&wait, backlog)) {
		const uint64_t bytes =
			backlog < OBJECT_BYTES ? backlog : OBJECT_BYTES;

		backlog_wait_note_stored(&wait, bytes);
		backlog = backlog + written_bytes - bytes;
		uploaded += bytes;
		assert_true(uploaded <= 5 * BACKLOG_BYTES);
	}
	return backlog;
}

static void a_backlog_that_shrinks_is_not_carried(void **state)
{
	(void)state;
	assert_true(carried_bytes(0) == 0);
	assert_true(carried_bytes(2 * MIB) <= BACKLOG_WAIT_CARRIED_BYTES);
}

static void no_writer_puts_a_checkpoint_off_for_ever(void **state)
{
	(void)state;
	for (uint64_t bytes = 0; bytes <= 2 * OBJECT_BYTES; bytes += MIB / 8)
		carried_bytes(bytes);
}

static void a_burst_during_the_wait_is_not_carried(void **state)
{
	struct backlog_wait wait = {0};

	(void)state;
	assert_true(backlog_wait_holds(&wait, 2 * OBJECT_BYTES));
	backlog_wait_note_stored(&wait, 2 * OBJECT_BYTES);
	assert_true(backlog_wait_holds(&wait, BACKLOG_BYTES));
}

static void removed_files_are_not_waited_for(void **state)
{
	struct backlog_wait wait = {0};

	(void)state;
	assert_true(backlog_wait_holds(&wait, BACKLOG_BYTES));
	assert_true(backlog_wait_holds(&wait, KIB));
	backlog_wait_note_stored(&wait, KIB);
	assert_false(backlog_wait_holds(&wait, KIB));
}

static void fail_uploads(struct backlog_wait *wait, int count)
{
	while (count-- > 0)
		backlog_wait_note_failed(wait);
}

static void only_lasting_failures_end_the_wait(void **state)
{
	struct backlog_wait wait = {0};

	(void)state;
	fail_uploads(&wait, 3);
	assert_true(backlog_wait_holds(&wait, BACKLOG_BYTES));
	fail_uploads(&wait, 100);
	assert_false(backlog_wait_holds(&wait, BACKLOG_BYTES));
	for (int i = 0; i < 3; i++) {
		assert_false(backlog_wait_resumes(&wait));
		backlog_wait_note_stored(&wait, OBJECT_BYTES);
	}
	assert_true(backlog_wait_resumes(&wait));
	assert_true(backlog_wait_holds(&wait, BACKLOG_BYTES));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_backlog_that_shrinks_is_not_carried),
		cmocka_unit_test(no_writer_puts_a_checkpoint_off_for_ever),
		cmocka_unit_test(a_burst_during_the_wait_is_not_carried),
		cmocka_unit_test(removed_files_are_not_waited_for),
		cmocka_unit_test(only_lasting_failures_end_the_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
