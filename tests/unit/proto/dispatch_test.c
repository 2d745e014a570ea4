/* Frames find the function for their type, with their message unpacked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "local.pb-c.h"
#include "proto/dispatch.h"

static uint64_t read_id;
static DistributedFs__LocalApplied *kept;

static void on_read(void *ctx, void *message)
{
	const DistributedFs__LocalRead *read = message;

	assert_ptr_equal(ctx, &read_id);
	read_id = read->id;
}

static void on_applied(void *ctx, void *message)
{
	(void)ctx;
	kept = message;
}

static const struct dispatch handlers[] = {
	DISPATCH(FRAME_LOCAL_READ, local_read, on_read),
	DISPATCH_KEEP(FRAME_LOCAL_APPLIED, local_applied, on_applied),
	DISPATCH_END,
};

/* Field 1 is 7 in both messages. */
static const uint8_t body[] = {0x08, 7};

static enum rfs_err dispatch(enum frame_type type, uint32_t body_bytes)
{
	const struct frame frame = {
		.type = (uint16_t)type, .body = body, .body_bytes = body_bytes};

	return dispatch_frame(handlers, &read_id, &frame);
}

static void the_function_for_the_type_gets_the_message(void **state)
{
	(void)state;
	assert_int_equal(dispatch(FRAME_LOCAL_READ, 2), RFS_ERR_OK);
	assert_int_equal(read_id, 7);
}

static void a_kept_message_belongs_to_the_function(void **state)
{
	(void)state;
	assert_int_equal(dispatch(FRAME_LOCAL_APPLIED, 2), RFS_ERR_OK);
	assert_int_equal(kept->index, 7);
	frame_free(kept);
}

static void unknown_types_and_malformed_bodies_reach_no_function(void **state)
{
	(void)state;
	read_id = 1;
	assert_int_equal(dispatch(FRAME_LOCAL_PONG, 2), RFS_ERR_NOENT);
	assert_int_equal(dispatch(FRAME_LOCAL_READ, 1), RFS_ERR_INVALID);
	assert_int_equal(read_id, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_function_for_the_type_gets_the_message),
		cmocka_unit_test(a_kept_message_belongs_to_the_function),
		cmocka_unit_test(
			unknown_types_and_malformed_bodies_reach_no_function),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
