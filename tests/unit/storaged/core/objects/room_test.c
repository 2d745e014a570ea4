/* When copies are evicted, and when writers wait or fail. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/objects/room.h"

#define RESERVE (64 * MIB)
#define MARGIN	(128 * MIB)

static struct room with_free(uint64_t free_bytes)
{
	return (struct room){.total_bytes = RESERVE + 8 * MARGIN,
			     .free_bytes = free_bytes,
			     .reserve_bytes = RESERVE,
			     .is_full = free_bytes < RESERVE,
			     .waiting_bytes = 300 * MIB,
			     .cached_bytes = 200 * MIB,
			     .cached_max_bytes = 200 * MIB};
}

static void the_cache_gives_way_to_its_limit_and_to_the_disk(void **state)
{
	struct room room = with_free(RESERVE + 2 * MARGIN);

	(void)state;
	assert_int_equal(room_excess_bytes(&room), 0);
	room.cached_bytes += 5;
	assert_int_equal(room_excess_bytes(&room), 5);
	room.free_bytes -= 7;
	assert_int_equal(room_excess_bytes(&room), 7);
	room.leaving_bytes = 1;
	assert_int_equal(room_excess_bytes(&room), 6);
	room.free_bytes = 0;
	assert_int_equal(room_excess_bytes(&room), room.cached_bytes);
}

static void writers_wait_as_long_as_uploads_move(void **state)
{
	struct room room = with_free(RESERVE + MARGIN);
	int64_t now_ns = 100 * NS_PER_SEC;

	(void)state;
	assert_int_equal(room_admit(&room, MIB, now_ns), ROOM_YES);
	room.free_bytes--;
	assert_int_equal(room_admit(&room, MIB, now_ns + 1), ROOM_WAIT);
	room = with_free(0);
	for (int i = 0; i < 10; i++) {
		room.moved_raw_ns = now_ns;
		now_ns += ROOM_STALL_NS - 1;
		assert_int_equal(room_admit(&room, MIB, now_ns), ROOM_WAIT);
	}
	assert_int_equal(room_admit(&room, MIB, now_ns + 1), ROOM_NO);
}

static void a_stall_hands_out_the_last_margin_slowly(void **state)
{
	struct room room = with_free(RESERVE + MARGIN - 1);
	int64_t now_ns = ROOM_STALL_NS;
	enum room_answer answer;

	(void)state;
	while ((answer = room_admit(&room, MIB, now_ns)) != ROOM_NO) {
		room.free_bytes -= answer == ROOM_YES ? MIB : 0;
		room.is_full = room.free_bytes < RESERVE;
		now_ns += NS_PER_MS;
		assert_true(now_ns < 20 * NS_PER_SEC);
	}
	assert_true(room.is_full);
	assert_true(now_ns >= ROOM_STALL_NS + 7 * NS_PER_SEC);
}

static enum room_answer with_uploads(struct room *room, uint64_t oldest,
				     uint64_t newest, int64_t now_sec)
{
	room_note_uploads(room, oldest, newest, now_sec * NS_PER_SEC);
	return room_admit(room, MIB, now_sec * NS_PER_SEC);
}

static void writers_wait_for_an_object_on_a_slow_link(void **state)
{
	struct room room = with_free(RESERVE + MARGIN / 2);

	(void)state;
	assert_int_equal(with_uploads(&room, 7, 9, 1), ROOM_WAIT);
	assert_int_equal(with_uploads(&room, 7, 9, 10), ROOM_YES);
	room.free_bytes--;
	assert_int_equal(with_uploads(&room, 7, 9, 20), ROOM_WAIT);
	room.is_full = true;
	assert_int_equal(with_uploads(&room, 9, 12, 900), ROOM_WAIT);
	assert_int_equal(with_uploads(&room, 9, 12, 1000), ROOM_NO);
}

static void nobody_waits_for_the_repetition_of_a_failed_upload(void **state)
{
	struct room room = with_free(0);

	(void)state;
	assert_int_equal(with_uploads(&room, 7, 9, 1), ROOM_WAIT);
	assert_int_equal(with_uploads(&room, 0, 0, 10), ROOM_NO);
	assert_int_equal(with_uploads(&room, 10, 12, 11), ROOM_NO);
}

static void nobody_waits_for_space_that_uploads_cannot_make(void **state)
{
	struct room room = with_free(RESERVE + 1);

	(void)state;
	room.waiting_bytes = MIB;
	assert_int_equal(room_admit(&room, MIB, 1), ROOM_YES);
	room = with_free(0);
	room.waiting_bytes = room.cached_bytes = 0;
	assert_int_equal(room_admit(&room, MIB, 1), ROOM_NO);
}

static void writers_wait_for_data_that_lacks_its_log_entry(void **state)
{
	struct room room = with_free(RESERVE + MARGIN);

	(void)state;
	room.waiting_bytes = room.cached_bytes = 0;
	assert_int_equal(room_admit(&room, MIB, 1), ROOM_YES);
	room.free_bytes = 0;
	room.is_full = true;
	assert_int_equal(room_admit(&room, MIB, ROOM_STALL_NS), ROOM_WAIT);
	assert_int_equal(room_admit(&room, MIB, ROOM_STALL_NS + 1), ROOM_NO);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			the_cache_gives_way_to_its_limit_and_to_the_disk),
		cmocka_unit_test(writers_wait_as_long_as_uploads_move),
		cmocka_unit_test(a_stall_hands_out_the_last_margin_slowly),
		cmocka_unit_test(writers_wait_for_an_object_on_a_slow_link),
		cmocka_unit_test(
			nobody_waits_for_the_repetition_of_a_failed_upload),
		cmocka_unit_test(
			nobody_waits_for_space_that_uploads_cannot_make),
		cmocka_unit_test(
			writers_wait_for_data_that_lacks_its_log_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
