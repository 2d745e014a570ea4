/* A long queue keeps its bytes in order and is seldom moved. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "proto/buffer.h"

#define FRAME_BYTES 1000u
#define FRAMES	    2000u

/* Returns how many frames were moved, with `waiting` of them in the queue. */
static size_t pass_frames(unsigned int waiting)
{
	struct buffer b = {0};
	size_t moved = 0;

	for (unsigned int i = 0; i < FRAMES; i++) {
		const uintptr_t front = i ? (uintptr_t)buffer_front(&b) : 0;

		memset(buffer_reserve(&b, FRAME_BYTES), (uint8_t)i,
		       FRAME_BYTES);
		if ((uintptr_t)buffer_front(&b) != front)
			moved += buffer_bytes(&b) / FRAME_BYTES;
		buffer_commit(&b, FRAME_BYTES);
		if (i < waiting)
			continue;
		assert_int_equal(buffer_front(&b)[0], (uint8_t)(i - waiting));
		buffer_consume(&b, FRAME_BYTES);
	}
	assert_true(b.capacity <= (size_t)5 * (waiting + 1) * FRAME_BYTES);
	buffer_fini(&b);
	return moved;
}

static void a_queue_of_any_length_moves_a_frame_about_once(void **state)
{
	(void)state;
	for (unsigned int waiting = 1; waiting < 140; waiting++)
		assert_in_range(pass_frames(waiting), 0, 2 * FRAMES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_queue_of_any_length_moves_a_frame_about_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
