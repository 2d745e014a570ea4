/* The bad-chunk list is bounded, and outlives the process in the file of the
 * scrub. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "storaged/copies/scrub_file.h"
#include "storaged/data/bad_chunks.h"

static void a_chunk_is_taken_once_until_it_is_due_again(void **state)
{
	struct bad_chunks bad_chunks = {.changes = 0};
	uint64_t chunk = 0;

	(void)state;
	bad_chunks_note(&bad_chunks, 8);
	bad_chunks_note(&bad_chunks, 8);
	assert_true(bad_chunks_take_due(&bad_chunks, &chunk) && chunk == 8);
	assert_false(bad_chunks_take_due(&bad_chunks, &chunk));
	bad_chunks_failed(&bad_chunks, 8, true);
	assert_int_equal(bad_chunks.untried_count, 0);
	assert_int_equal(bad_chunks_list(&bad_chunks, true, NULL), 1);
	bad_chunks_retry_all(&bad_chunks);
	assert_true(bad_chunks_take_due(&bad_chunks, &chunk));
	bad_chunks_clear(&bad_chunks, 8);
	assert_true(bad_chunks_count(&bad_chunks) == 0 &&
		    bad_chunks.untried_count == 0);
	bad_chunks_fini(&bad_chunks);
}

static void a_full_list_says_so_also_after_a_restart(void **state)
{
	static uint8_t image[SCRUB_FILE_MAX_BYTES];
	const struct pass pass = {.state = PASS_BACKGROUND, .cursor = 77};
	struct bad_chunks bad_chunks = {.changes = 0}, loaded = {.changes = 0};
	struct pass found = {.state = PASS_IDLE};

	(void)state;
	for (uint64_t chunk = 1; chunk <= BAD_CHUNKS_MAX + 2; chunk++)
		bad_chunks_note(&bad_chunks, chunk);
	const size_t bytes = scrub_file_encode(&pass, &bad_chunks, image);

	image[bytes / 2] ^= 1;
	assert_false(scrub_file_decode(image, bytes, &found, &loaded));
	image[bytes / 2] ^= 1;
	assert_true(scrub_file_decode(image, bytes, &found, &loaded));
	assert_true(found.state == PASS_BACKGROUND && found.cursor == 77);
	assert_int_equal(bad_chunks_count(&loaded), BAD_CHUNKS_MAX);
	assert_int_equal(loaded.overflow.count, 1);
	assert_int_equal(loaded.overflow.list[0].first, BAD_CHUNKS_MAX + 1);
	assert_int_equal(loaded.overflow.list[0].last, BAD_CHUNKS_MAX + 2);
	bad_chunks_fini(&bad_chunks);
	bad_chunks_fini(&loaded);
}

static void no_chunk_is_lost_while_the_state_is_behind(void **state)
{
	struct bad_chunks bad_chunks = {.is_behind = true};

	(void)state;
	bad_chunks_failed(&bad_chunks, 8, true);
	assert_int_equal(bad_chunks_list(&bad_chunks, true, NULL), 0);
	bad_chunks_fini(&bad_chunks);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_chunk_is_lost_while_the_state_is_behind),
		cmocka_unit_test(a_chunk_is_taken_once_until_it_is_due_again),
		cmocka_unit_test(a_full_list_says_so_also_after_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
