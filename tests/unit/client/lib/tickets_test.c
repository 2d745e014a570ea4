/* The tickets that libraftfs keeps for users who are not root. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <sys/stat.h>

#include "client/lib/tickets.h"

static int set_up(void **state)
{
	static struct tickets tickets;

	tickets_init(&tickets);
	*state = &tickets;
	return 0;
}

static int tear_down(void **state)
{
	tickets_fini(*state);
	return 0;
}

static void learn(struct tickets *tickets, uint64_t ino, uint64_t ticket,
		  uint64_t writer)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	DistributedFs__FileAttr attr = DISTRIBUTED_FS__FILE_ATTR__INIT;

	attr.ino = ino;
	attr.ticket = ticket;
	reply.attr = &attr;
	reply.writer_ticket = writer;
	tickets_learn(tickets, &reply);
}

static DistributedFs__FileRequest request_of(struct tickets *tickets,
					     uint64_t ino, uint64_t target)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.ino = ino;
	request.target_ino = target;
	tickets_show(tickets, &request);
	return request;
}

static void a_request_carries_the_tickets_of_what_it_names(void **state)
{
	struct tickets *tickets = *state;

	learn(tickets, 7, 70, 71);
	learn(tickets, 8, 80, 0);
	DistributedFs__FileRequest request = request_of(tickets, 7, 8);

	assert_int_equal(request.ticket, 70);
	assert_int_equal(request.writer_ticket, 71);
	assert_int_equal(request.target_ticket, 80);
	assert_int_equal(request_of(tickets, 9, 0).ticket, 0);
}

static void a_ticket_to_write_stays_when_the_file_is_looked_up(void **state)
{
	struct tickets *tickets = *state;

	learn(tickets, 7, 70, 71);
	learn(tickets, 7, 70, 0);
	assert_int_equal(request_of(tickets, 7, 0).writer_ticket, 71);
}

static void root_gets_none_and_keeps_none(void **state)
{
	struct tickets *tickets = *state;

	learn(tickets, 7, 0, 0);
	assert_int_equal(tickets->known, 0);
	assert_null(tickets->files.anchor);
}

static void what_is_in_use_outlives_any_number_of_others(void **state)
{
	struct tickets *tickets = *state;

	learn(tickets, 7, 70, 71);
	learn(tickets, 8, 80, 0);
	for (uint64_t ino = 100; ino < 100 + 3 * TICKETS_KEPT; ino++) {
		learn(tickets, ino, 1, 0);
		if (ino % 1000 == 0)
			assert_int_equal(request_of(tickets, 7, 0).ticket, 70);
	}
	assert_int_equal(request_of(tickets, 7, 0).writer_ticket, 71);
	assert_int_equal(request_of(tickets, 8, 0).ticket, 0);
	assert_true(table_count(&tickets->files) <= TICKETS_KEPT);
}

static void files_do_not_push_out_a_directory(void **state)
{
	DistributedFs__FileAttr dir = {.ino = 7, .mode = S_IFDIR, .ticket = 70};
	const DistributedFs__FileReply reply = {.attr = &dir};

	tickets_learn(*state, &reply);
	for (uint64_t ino = 100; ino < 100 + 3 * TICKETS_KEPT; ino++)
		learn(*state, ino, 1, 0);
	assert_int_equal(request_of(*state, 7, 0).ticket, 70);
}

static void a_pinned_directory_outlives_any_number_of_others(void **state)
{
	DistributedFs__FileAttr dir = {.mode = S_IFDIR, .ticket = 1};
	const DistributedFs__FileReply reply = {.attr = &dir};

	tickets_pin(*state, 7, 70);
	for (dir.ino = 100; dir.ino < 100 + 2 * TICKETS_KEPT; dir.ino++)
		tickets_learn(*state, &reply);
	assert_int_equal(request_of(*state, 7, 0).ticket, 70);
	assert_int_equal(request_of(*state, 100, 0).ticket, 0);
}

int main(void)
{
#define TICKETS_TEST(name)                                                     \
	cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TICKETS_TEST(a_request_carries_the_tickets_of_what_it_names),
		TICKETS_TEST(
			a_ticket_to_write_stays_when_the_file_is_looked_up),
		TICKETS_TEST(files_do_not_push_out_a_directory),
		TICKETS_TEST(a_pinned_directory_outlives_any_number_of_others),
		TICKETS_TEST(root_gets_none_and_keeps_none),
		TICKETS_TEST(what_is_in_use_outlives_any_number_of_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
