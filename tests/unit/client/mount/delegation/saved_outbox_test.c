/* An outbox across the death of its process. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "client/mount/base/saved_changes.h"
#include "client/mount/core/deleg_core_flush.h"
#include "client/mount/delegation/saved_outbox.h"
#include "common/list.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define HOLD 7u

static struct process {
	struct deleg_core core;
	struct saved_outbox saved;
} dead, next;

/* False: changes are lost. */
static bool start(struct process *process, bool has_crashed)
{
	process->saved.copies = NULL;
	deleg_core_init(&process->core, 1);
	mountstate_resume();
	saved_changes_resume(has_crashed);
	saved_outbox_attach(&process->saved, &process->core, has_crashed);
	(void)saved_changes_end_resume();
	return process->core.loss_err == RFS_ERR_OK;
}

static bool save(void *ctx, const struct outcopy *copy)
{
	return dead.core.save(ctx, copy, NULL, 0);
}

static void write_at(uint64_t offset)
{
	const struct command write = {.op = COMMAND_WRITE,
				      .ino = 100,
				      .offset = offset,
				      .data = {(const uint8_t *)"x", 1}};
	const struct outchange change = {
		.command = &write, .save = save, .save_ctx = &dead.saved};

	assert_int_equal(outbox_add(&dead.core.outbox, &change), RFS_ERR_OK);
}

/* Four writes make three parts: the first two are being sent. */
static int set_up(void **state)
{
	(void)state;
	assert_int_equal(mountstate_create(), RFS_ERR_OK);
	assert_true(start(&dead, false));
	assert_true(outbox_init(&dead.core.outbox, 5));
	dead.core.number = HOLD;
	saved_outbox_update(&dead.saved, &dead.core);
	write_at(0);
	write_at(1);
	assert_non_null(outbox_next(&dead.core.outbox, true));
	write_at(2);
	write_at(4);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	outbox_fini(&dead.core.outbox);
	outbox_fini(&next.core.outbox);
	mountstate_detach();
	return 0;
}

static DistributedFs__FileRequest first_request(void)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	const struct deleg_core_now now = {.raw_ns = 1};
	int64_t due_raw_ns;

	assert_true(
		deleg_core_flush_next(&next.core, now, &request, &due_raw_ns));
	assert_int_equal(request.target_ino, HOLD);
	return request;
}

static void the_next_process_sends_the_same_parts(void **state)
{
	const struct outbatch *sent = outbox_next(&dead.core.outbox, true);

	(void)state;
	assert_true(start(&next, true));
	assert_true(deleg_core_is_behind(&next.core, 1));
	const ProtobufCBinaryData data = first_request().data;

	assert_int_equal(data.len, dead.core.outbox.bytes);
	assert_memory_equal(data.data, sent->data, sent->bytes);
	assert_memory_equal(data.data + sent->bytes, sent->next->data,
			    sent->next->bytes);
}

static void copies_of_committed_parts_are_left_out(void **state)
{
	(void)state;
	checked_word_set(&mountstate->head.parts_done, 1);
	assert_true(start(&next, true));
	assert_int_equal(outbox_count(&next.core.outbox), 2);
	assert_int_equal(first_request().offset, 1);
}

static void after_damage_all_is_lost_and_returned(void **state)
{
	(void)state;
	dead.saved.copies->prev->head[9] ^= 1;
	assert_false(start(&next, true));
	assert_null(next.saved.copies);
	assert_int_equal(first_request().flags, COMMAND_HOLD_END);
}

static void a_crash_without_changes_loses_nothing(void **state)
{
	(void)state;
	dead.core.number = 0;
	saved_outbox_update(&dead.saved, &dead.core);
	assert_true(start(&next, true));
}

static size_t kept_count(void)
{
	struct mountstate_change **changes;
	const size_t count = saved_changes_list_all(&changes);

	free(changes);
	return count;
}

static void a_stop_keeps_the_copies_until_it_ends(void **state)
{
	(void)state;
	mountstate->head.ownership.is_stopped = true;
	const size_t count = kept_count();

	assert_int_not_equal(count, 0);
	dead.core.number = 0;
	saved_outbox_update(&dead.saved, &dead.core);
	assert_int_equal(kept_count(), count);
	for (int has_crashed = 0; has_crashed < 2; has_crashed++) {
		assert_true(start(&next, has_crashed));
		assert_int_equal(kept_count(), count);
	}
	mountstate->head.ownership.is_stopped = false;
	assert_true(start(&next, true));
	assert_false(saved_changes_exist());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_next_process_sends_the_same_parts),
		TEST(copies_of_committed_parts_are_left_out),
		TEST(after_damage_all_is_lost_and_returned),
		TEST(a_crash_without_changes_loses_nothing),
		TEST(a_stop_keeps_the_copies_until_it_ends),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
