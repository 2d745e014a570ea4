/* Nodes that come and go while the others run: who is connected to whom, and
 * whose copies of large data count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "proto/storage.pb-c.h"
#include "storaged/data/backfill.h"
#include "storaged/data/putqueue.h"
#include "tests/unit/storaged/trio.h"

#define LARGE_BYTES 700000u

static uint8_t large[LARGE_BYTES];

static int five(void **state)
{
	struct trio *trio = trio_new(5);

	for (size_t i = 0; i < LARGE_BYTES; i++)
		large[i] = (uint8_t)(i * 131 + (i >> 9));
	*state = trio;
	return 0;
}

static int end(void **state)
{
	trio_free(*state);
	return 0;
}

static bool count_one(void *ctx, uint64_t id, uint64_t file_bytes)
{
	uint32_t *count = ctx;

	(void)id;
	(void)file_bytes;
	++*count;
	return true;
}

static bool delete_one(void *ctx, uint64_t id, uint64_t file_bytes)
{
	(void)file_bytes;
	chunks_delete(ctx, id);
	return true;
}

static uint32_t chunks_on(struct trio *trio, uint32_t number)
{
	uint32_t count = 0;

	chunks_each(trio->nodes[number - 1].s.chunks, count_one, &count);
	return count;
}

static bool is_large_everywhere(struct trio *trio)
{
	for (uint32_t number = 1; number <= trio->count; number++)
		if (trio->nodes[number - 1].up && chunks_on(trio, number) == 0)
			return false;
	return true;
}

static bool nobody_is_filling(struct trio *trio)
{
	for (uint32_t i = 0; i < trio->count; i++)
		if (trio->nodes[i].up && trio->nodes[i].filling)
			return false;
	return true;
}

static bool fourth_has_walked(struct trio *trio)
{
	return backfill_is_whole(trio->nodes[3].s.backfill);
}

/* All copies are gone. Once every member has said so, that holds up nobody. */
static void who_comes_does_not_wait_for_what_nobody_has(void **state)
{
	struct trio *trio = *state;

	trio_stop(trio, 4);
	trio_stop(trio, 5);
	assert_int_equal(trio_put(trio, 1, "f", large, LARGE_BYTES),
			 RFS_ERR_OK);
	trio_until(trio, is_large_everywhere);
	for (uint32_t number = 1; number <= 3; number++)
		chunks_each(trio->nodes[number - 1].s.chunks, delete_one,
			    trio->nodes[number - 1].s.chunks);
	trio_start(trio, 4);
	trio_until(trio, fourth_has_walked);
	assert_true(trio->nodes[3].filling);
	trio_start(trio, 5);
	trio_until(trio, nobody_is_filling);
	assert_int_equal(chunks_on(trio, 4), 0);
}

static void who_leaves_is_hung_up_on_and_who_comes_is_dialled(void **state)
{
	struct trio *trio = *state;

	trio_set_members(trio, "vvv--");
	trio_until(trio, trio_all_connected);
	trio_set_members(trio, "v-vvl");
	trio_until(trio, trio_all_connected);
	trio_set_members(trio, "vvvvv");
	trio_until(trio, trio_all_connected);
}

static void who_comes_gets_what_was_written_before(void **state)
{
	struct trio *trio = *state;

	trio_set_members(trio, "vvv--");
	trio_stop(trio, 4);
	trio_stop(trio, 5);
	assert_int_equal(trio_put(trio, 1, "f", large, LARGE_BYTES),
			 RFS_ERR_OK);
	trio_start(trio, 4);
	assert_true(trio->nodes[3].filling);
	trio_set_members(trio, "vvvl-");
	trio_until(trio, nobody_is_filling);
	assert_true(is_large_everywhere(trio));
	/* Its clients read and write as any others. */
	uint64_t ino = trio_find(trio, 4, "f");
	assert_int_equal(trio_read(trio, 4, ino, 0, LARGE_BYTES), RFS_ERR_OK);
	assert_memory_equal(trio->reply->data.data, large, LARGE_BYTES);
	assert_int_equal(trio_put(trio, 4, "g", large, LARGE_BYTES),
			 RFS_ERR_OK);
	assert_int_not_equal(trio_find(trio, 1, "g"), 0);
}

/* Each turn of its search finds data written since the one before. */
static void who_comes_is_whole_though_clients_go_on_writing(void **state)
{
	struct trio *trio = *state;
	char name[16];

	trio_stop(trio, 4);
	assert_int_equal(trio_put(trio, 1, "f", large, LARGE_BYTES),
			 RFS_ERR_OK);
	trio_start(trio, 4);
	for (int i = 0; trio->nodes[3].filling; i++) {
		assert_true(i < 300);
		snprintf(name, sizeof(name), "small%d", i);
		assert_int_equal(trio_put(trio, 1, name, name, sizeof(name)),
				 RFS_ERR_OK);
		ev_sleep(0.01);
	}
	assert_true(is_large_everywhere(trio));
}

/* A put by node 1 that only 1, 4 and 5 store. Once they do it goes on for a
 * while, unanswered; then the members become `then`. */
struct patience {
	struct trio *trio;
	struct ev_timer timer;
	const char *then;
	uint32_t turns;
};

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct patience *patience = timer->data;
	struct trio *trio = patience->trio;

	(void)loop;
	(void)events;
	if (chunks_on(trio, 1) < 2 || chunks_on(trio, 4) < 2 ||
	    chunks_on(trio, 5) < 2)
		return;
	if (patience->turns++ < 15) {
		assert_null(trio->reply);
		return;
	}
	if (patience->then)
		trio_set_members(trio, patience->then);
	patience->then = NULL;
}

static void put_without_two_and_three(struct trio *trio, const char *members,
				      const char *then)
{
	struct patience patience = {.trio = trio, .then = then};

	/* So that node 1 has ids to give; one chunk on each. */
	assert_int_equal(trio_put(trio, 1, "before", large, LARGE_BYTES),
			 RFS_ERR_OK);
	trio_until(trio, is_large_everywhere);
	trio_set_members(trio, members);
	trio_until(trio, trio_all_applied);
	trio_stop(trio, 2);
	trio_stop(trio, 3);
	ev_timer_init(&patience.timer, on_turn, 0.02, 0.02);
	patience.timer.data = &patience;
	ev_timer_start(trio->loop, &patience.timer);
	assert_int_equal(trio_put(trio, 1, "f", large, LARGE_BYTES),
			 RFS_ERR_OK);
	ev_timer_stop(trio->loop, &patience.timer);
	assert_true(patience.turns > 15);
}

static void the_copies_of_learners_do_not_count(void **state)
{
	put_without_two_and_three(*state, "vvvll", "v--vv");
}

static void
while_two_sets_rule_copies_of_the_new_one_are_not_enough(void **state)
{
	put_without_two_and_three(*state, "Bbbvv", "v--vv");
}

static void data_is_sent_once_after_a_change_of_members(void **state)
{
	struct trio *trio = *state;

	assert_int_equal(trio_put(trio, 1, "f", large, LARGE_BYTES),
			 RFS_ERR_OK);
	trio_set_members(trio, "vvv--");
	trio_log_members(trio);
	trio_until(trio, trio_all_applied);
	assert_int_equal(trio_put(trio, 1, "g", large, LARGE_BYTES),
			 RFS_ERR_OK);
	assert_int_equal(chunks_on(trio, 1), 2);
}

static uint32_t open_put_count;

static void on_put(struct put *put)
{
	(void)put;
	open_put_count--;
}

static bool has_no_open_put(struct trio *trio)
{
	(void)trio;
	return open_put_count == 0;
}

/* The first two keep the workers busy, so that the others wait together. */
static void a_garbled_duplicate_does_not_replace_a_copy(void **state)
{
	struct trio *trio = *state;
	struct put puts[] = {
		{.chunk = {.id = 1, .data = "some", .bytes = 4}},
		{.chunk = {.id = 2, .data = "more", .bytes = 4}},
		{.chunk = {.id = 3, .data = "good", .bytes = 4}},
		{.chunk = {.id = 3, .data = "food", .bytes = 4}},
	};

	for (; open_put_count < 4; open_put_count++) {
		puts[open_put_count].done = on_put;
		putqueue_add(trio->nodes[0].s.putqueue, &puts[open_put_count]);
	}
	trio_until(trio, has_no_open_put);
	assert_int_equal(puts[2].chunk.err, RFS_ERR_OK);
	assert_int_equal(puts[3].chunk.err, RFS_ERR_EXIST);
}

/* Node 3 as a process that knows only the first format of commands. */
static struct {
	DistributedFs__StorageHello hello;
	char refusal[LINK_REFUSED_MAX];
} old;

static void old_greets(struct link *link)
{
	assert_int_equal(
		conn_send(link->out, FRAME_STORAGE_HELLO, &old.hello.base, -1),
		RFS_ERR_OK);
}

static void old_hears(struct link *link, const struct frame *frame)
{
	DistributedFs__StorageHelloReply *reply = (void *)frame_unpack(
		frame, &distributed_fs__storage_hello_reply__descriptor);

	assert_non_null(reply);
	snprintf(old.refusal, sizeof(old.refusal), "%s", reply->reason);
	if (reply->err != RFS_ERR_OK)
		link_refused(link, REFUSALS_CODE_OTHER, reply->reason, 0.);
	else
		assert_true(link_accepted(link, reply->incarnation));
	frame_free(reply);
}

static struct link *old_answers(struct inbound *in, const struct frame *frame)
{
	DistributedFs__StorageHelloReply reply =
		DISTRIBUTED_FS__STORAGE_HELLO_REPLY__INIT;

	(void)frame;
	reply.command_version = 1;
	reply.incarnation = old.hello.incarnation;
	(void)!inbound_send(in, FRAME_STORAGE_HELLO_REPLY, &reply.base);
	return NULL;
}

static void old_loses(struct link *link, bool dialled)
{
	(void)link;
	(void)dialled;
}

static bool old_is_refused(struct trio *trio)
{
	(void)trio;
	return strstr(old.refusal, "see UPGRADES in raftfs(7)") != NULL;
}

static void a_node_that_is_too_old_is_refused_until_its_upgrade(void **state)
{
	static const struct links_kind kind = {
		.name = "old",
		.link_bytes = sizeof(struct link),
		.port_at = offsetof(struct config_node, storage_port),
		.queue_bytes = MIB,
		.greet = old_greets,
		.answer = old_hears,
		.lost = old_loses,
		.hello = old_answers,
	};
	struct trio *trio = *state;
	struct storaged *third = &trio->nodes[2].s;

	trio_stop(trio, 3);
	distributed_fs__storage_hello__init(&old.hello);
	old.hello.node = 3;
	old.hello.incarnation = 1;
	old.hello.config_digest = (ProtobufCBinaryData){
		sizeof(third->config.digest), third->config.digest};
	struct links *links =
		links_new(trio->loop, &kind, config_self(&third->config),
			  &third->key, old.hello.incarnation, NULL);

	assert_non_null(links);
	links_set(links, third->config.nodes, 1);
	trio_until(trio, old_is_refused);
	assert_false(cluster_is_connected(trio->nodes[0].s.cluster, 3));
	links_free(links);
	trio_start(trio, 3);
	trio_until(trio, trio_all_connected);
}

int main(void)
{
#define FIVE(name) cmocka_unit_test_setup_teardown(name, five, end)
	const struct CMUnitTest tests[] = {
		FIVE(who_leaves_is_hung_up_on_and_who_comes_is_dialled),
		FIVE(a_node_that_is_too_old_is_refused_until_its_upgrade),
		FIVE(who_comes_gets_what_was_written_before),
		FIVE(who_comes_is_whole_though_clients_go_on_writing),
		FIVE(who_comes_does_not_wait_for_what_nobody_has),
		FIVE(a_garbled_duplicate_does_not_replace_a_copy),
		FIVE(the_copies_of_learners_do_not_count),
		FIVE(data_is_sent_once_after_a_change_of_members),
		FIVE(while_two_sets_rule_copies_of_the_new_one_are_not_enough),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
