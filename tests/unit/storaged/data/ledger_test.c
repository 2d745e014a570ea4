/* The ledger is bounded, and outlives the process in the file of the scrub. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "storaged/copies/scrub_file.h"
#include "storaged/data/ledger.h"

static void a_chunk_is_taken_once_until_it_is_due_again(void **state)
{
	struct ledger ledger = {.changes = 0};
	uint64_t chunk = 0;

	(void)state;
	ledger_note(&ledger, 8);
	ledger_note(&ledger, 8);
	assert_true(ledger_take_due(&ledger, &chunk) && chunk == 8);
	assert_false(ledger_take_due(&ledger, &chunk));
	ledger_failed(&ledger, 8, true);
	assert_int_equal(ledger.untried_count, 0);
	assert_int_equal(ledger_list(&ledger, true, NULL), 1);
	ledger_retry_all(&ledger);
	assert_true(ledger_take_due(&ledger, &chunk));
	ledger_clear(&ledger, 8);
	assert_true(ledger_count(&ledger) == 0 && ledger.untried_count == 0);
	ledger_fini(&ledger);
}

static void a_full_ledger_says_so_also_after_a_restart(void **state)
{
	static uint8_t image[SCRUB_FILE_MAX_BYTES];
	const struct pass pass = {.state = PASS_BACKGROUND, .cursor = 77};
	struct ledger ledger = {.changes = 0}, loaded = {.changes = 0};
	struct pass found = {.state = PASS_IDLE};

	(void)state;
	for (uint64_t chunk = 1; chunk <= LEDGER_MAX + 2; chunk++)
		ledger_note(&ledger, chunk);
	const size_t bytes = scrub_file_encode(&pass, &ledger, image);

	image[bytes / 2] ^= 1;
	assert_false(scrub_file_decode(image, bytes, &found, &loaded));
	image[bytes / 2] ^= 1;
	assert_true(scrub_file_decode(image, bytes, &found, &loaded));
	assert_true(found.state == PASS_BACKGROUND && found.cursor == 77);
	assert_int_equal(ledger_count(&loaded), LEDGER_MAX);
	assert_int_equal(loaded.overflow.count, 1);
	assert_int_equal(loaded.overflow.list[0].first, LEDGER_MAX + 1);
	assert_int_equal(loaded.overflow.list[0].last, LEDGER_MAX + 2);
	ledger_fini(&ledger);
	ledger_fini(&loaded);
}

static void no_chunk_is_lost_while_the_state_is_behind(void **state)
{
	struct ledger ledger = {.is_behind = true};

	(void)state;
	ledger_failed(&ledger, 8, true);
	assert_int_equal(ledger_list(&ledger, true, NULL), 0);
	ledger_fini(&ledger);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_chunk_is_lost_while_the_state_is_behind),
		cmocka_unit_test(a_chunk_is_taken_once_until_it_is_due_again),
		cmocka_unit_test(a_full_ledger_says_so_also_after_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
