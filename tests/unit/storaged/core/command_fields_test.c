/* Borrowed fields stay where earlier releases put them, in requests and in the
 * log. A round trip would not notice two fields that changed places. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/request_fields.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/objects/commands.h"

static void a_log_index_is_in_the_field_of_its_op(void **state)
{
	static const struct {
		enum command_op op;
		uint64_t target, offset;
	} cases[] = {
		{COMMAND_SETTLE, 9, 0},		 {COMMAND_REVOKE, 9, 0},
		{COMMAND_INVITE_EVICTING, 9, 0}, {COMMAND_LEASE_BREAK, 0, 9},
		{COMMAND_SNAPSHOT, 0, 9},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct command command = {.op = cases[i].op};

		command_set_log_index(&command, 9);
		assert_int_equal(command.target, cases[i].target);
		assert_int_equal(command.offset, cases[i].offset);
		assert_int_equal(command_log_index(&command), 9);
	}
}

static void commands_keep_their_fields(void **state)
{
	struct command c = {0};

	(void)state;
	command_set_need(
		&c, (struct command_need){.quota = 1, .bytes = 2, .files = 3});
	assert_int_equal(c.offset, 1);
	assert_int_equal(c.size_bytes, 2);
	assert_int_equal(c.length, 3);
	command_set_limits(
		&c, (struct command_limits){.bytes_max = 4, .files_max = 5});
	assert_int_equal(c.size_bytes, 4);
	assert_int_equal(c.length, 5);
	command_set_window(
		&c, (struct command_window){.window_ns = 6, .step_ns = 7});
	assert_int_equal(c.length, 6);
	assert_int_equal(c.offset, 7);
	command_set_time_epoch(&c, 8);
	command_set_time_shift_ns(&c, -1);
	command_set_source_offset(&c, 9);
	assert_int_equal(c.target, 8);
	assert_int_equal(c.offset, UINT64_MAX);
	assert_int_equal(c.size_bytes, 9);
	command_set_cookie(&c, 10);
	assert_int_equal(c.offset, 10);
	command_set_parts_before(&c, 11);
	assert_int_equal(c.offset, 11);
}

static void orders_of_the_object_store_keep_their_fields(void **state)
{
	struct command c;

	(void)state;
	c = catalog_on_command(&(struct catalog_on){
		.generation = 1, .lineage = 2, .off_index = 3});
	assert_int_equal(c.target, 1);
	assert_int_equal(c.offset, 2);
	assert_int_equal(c.length, 3);
	c = catalog_step_command(
		&(struct catalog_step){.generation = 1, .mode_index = 2});
	assert_int_equal(c.target, 1);
	assert_int_equal(c.offset, 2);
	c = object_begin_command(&(struct object_begin){
		.generation = 1, .salt = 2, .covers = 3});
	assert_int_equal(c.target, 1);
	assert_int_equal(c.offset, 2);
	assert_int_equal(c.length, 3);
	c = object_store_command(&(struct object_store){.id = 1, .bytes = 2});
	assert_int_equal(c.target, 1);
	assert_int_equal(c.length, 2);
}

static void requests_keep_their_fields(void **state)
{
	DistributedFs__FileRequest r = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	(void)state;
	request_set_need(
		&r, (struct request_need){.quota = 1, .bytes = 2, .files = 3});
	assert_int_equal(r.cookie, 1);
	assert_int_equal(r.offset, 2);
	assert_int_equal(r.length, 3);
	request_set_window(
		&r, (struct request_window){.window_ns = 4, .step_ns = 5});
	assert_int_equal(r.length, 4);
	assert_int_equal(r.offset, 5);
	request_set_watch(&r, (struct request_watch){
				      .index = 6, .part = 7, .wait_ms = 8});
	assert_int_equal(r.cookie, 6);
	assert_int_equal(r.offset, 7);
	assert_int_equal(r.count, 8);
	request_set_settled_index(&r, 9);
	assert_int_equal(r.cookie, 9);
	request_set_sync_index(&r, 10);
	assert_int_equal(r.offset, 10);
	request_set_lock_ticket(&r, 11);
	assert_int_equal(r.cookie, 11);
	request_set_page_kind(&r, 12);
	assert_int_equal(r.cookie, 12);
	request_set_parts_before(&r, 13);
	assert_int_equal(r.offset, 13);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_index_is_in_the_field_of_its_op),
		cmocka_unit_test(commands_keep_their_fields),
		cmocka_unit_test(orders_of_the_object_store_keep_their_fields),
		cmocka_unit_test(requests_keep_their_fields),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
