/* Views: the tree as it was at one log index, for as long as it is read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/data/backfill.h"
#include "storaged/data/cache.h"
#include "storaged/log/checkpoint.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/disk/packs.h"
#include "tests/unit/storaged/trio.h"

#define LARGE 300000

static bool is_whole(struct trio *trio)
{
	return backfill_is_whole(trio->nodes[0].s.backfill);
}

static int one(void **state)
{
	*state = trio_new(1);
	trio_until(*state, is_whole);
	return 0;
}

static int end(void **state)
{
	trio_free(*state);
	return 0;
}

static enum rfs_err open_with(struct trio *trio, uint32_t flags,
			      uint64_t *index)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_VIEW;
	request.flags = flags;
	enum rfs_err err = trio_ask(trio, 1, &request);

	*index = trio->reply->raft_index;
	return err;
}

static enum rfs_err open_view(struct trio *trio, uint64_t *index)
{
	return open_with(trio, 0, index);
}

static enum rfs_err ask(struct trio *trio, DistributedFs__FileOp op,
			uint64_t view, uint64_t ino)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = op;
	request.view = view;
	request.ino = ino;
	request.length = MIB;
	return trio_ask(trio, 1, &request);
}

static void assert_reads(struct trio *trio, uint64_t view, uint64_t ino,
			 const char *text)
{
	assert_int_equal(ask(trio, DISTRIBUTED_FS__FILE_OP__OP_READ, view, ino),
			 RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, strlen(text));
	assert_memory_equal(trio->reply->data.data, text, strlen(text));
}

static enum rfs_err unlink_name(struct trio *trio, const char *name)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_UNLINK;
	request.ino = INODE_ROOT;
	request.name.data = (uint8_t *)name;
	request.name.len = strlen(name);
	return trio_ask(trio, 1, &request);
}

static bool is_checkpointed(struct trio *trio)
{
	struct storaged *s = &trio->nodes[0].s;

	return checkpoint_newest(s->checkpoint)->index == trio->last_index &&
	       !checkpoint_is_running(s->checkpoint);
}

static void make_checkpoint(struct trio *trio)
{
	checkpoint_want(trio->nodes[0].s.checkpoint);
	trio_until(trio, is_checkpointed);
}

static void a_view_shows_what_was_and_nothing_written_later(void **state)
{
	struct trio *trio = *state;
	uint64_t view;

	assert_int_equal(trio_put(trio, 1, "f", "first", 5), RFS_ERR_OK);
	uint64_t ino = trio_find(trio, 1, "f");

	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(trio_put(trio, 1, "f", "second", 6), RFS_ERR_OK);
	assert_int_equal(trio_put(trio, 1, "g", "new", 3), RFS_ERR_OK);
	assert_reads(trio, view, ino, "first");
	assert_reads(trio, 0, ino, "second");
	assert_int_equal(ask(trio, DISTRIBUTED_FS__FILE_OP__OP_READDIR, view,
			     INODE_ROOT),
			 RFS_ERR_OK);
	assert_int_equal(trio->reply->n_entries, 1);
}

/* Returns the id of the file's chunk. */
static uint64_t put_packed(struct trio *trio, const char *name,
			   const char *text)
{
	assert_int_equal(trio_put(trio, 1, name, text, strlen(text)),
			 RFS_ERR_OK);
	return MACHINE_CHUNK_INLINE | trio->reply->raft_index << 8;
}

/* For a few seconds after a base, no checkpoint releases chunks. */
static bool has_judged_freed(struct trio *trio)
{
	struct storaged *s = &trio->nodes[0].s;

	if (chunk_gc_waiting(s->chunk_gc) == 0)
		return true;
	checkpoint_want(s->checkpoint);
	return false;
}

static void only_its_own_data_stays_until_the_view_is_closed(void **state)
{
	struct trio *trio = *state;
	struct storaged *s = &trio->nodes[0].s;
	uint8_t *large = calloc(1, LARGE);
	uint64_t view;

	memset(large, 7, LARGE);
	const uint64_t small = put_packed(trio, "small", "text");

	assert_int_equal(trio_put(trio, 1, "large", large, LARGE), RFS_ERR_OK);
	uint64_t small_ino = trio_find(trio, 1, "small");
	uint64_t large_ino = trio_find(trio, 1, "large");

	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(unlink_name(trio, "small"), RFS_ERR_OK);
	assert_int_equal(unlink_name(trio, "large"), RFS_ERR_OK);
	make_checkpoint(trio);
	const uint64_t unseen = put_packed(trio, "x", "0");
	const uint64_t first = put_packed(trio, "x", "1");

	trio_until(trio, has_judged_freed);
	assert_false(packs_has(s->packs, unseen));
	assert_reads(trio, view, small_ino, "text");
	assert_int_equal(
		ask(trio, DISTRIBUTED_FS__FILE_OP__OP_READ, view, large_ino),
		RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, LARGE);
	assert_memory_equal(trio->reply->data.data, large, LARGE);

	/* A new view takes the place of the old one. */
	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(trio_put(trio, 1, "x", "2", 1), RFS_ERR_OK);
	trio_until(trio, has_judged_freed);
	assert_int_equal(
		ask(trio, DISTRIBUTED_FS__FILE_OP__OP_GETATTR, view, small_ino),
		RFS_ERR_NOENT);
	assert_false(packs_has(s->packs, small));
	assert_true(packs_has(s->packs, first));
	free(large);
}

static bool is_answered(struct trio *trio)
{
	return trio->reply != NULL;
}

static bool is_recalled(struct trio *trio)
{
	struct checkpoint *checkpoint = trio->nodes[0].s.checkpoint;

	return trio->last_index > checkpoint_newest(checkpoint)->index;
}

static void forget_reply(struct trio *trio)
{
	frame_free(trio->reply);
	trio->reply = NULL;
}

/* The newest checkpoint has everything but that. */
static void what_is_done_under_a_hold_is_in_the_view(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest hold = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	DistributedFs__FileRequest view = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	DistributedFs__FileRequest batch = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	hold.op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED;
	hold.ino = INODE_ROOT;
	assert_int_equal(trio_ask(trio, 1, &hold), RFS_ERR_OK);
	batch.target_ino = trio->reply->raft_index;
	make_checkpoint(trio);

	forget_reply(trio);
	view.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_VIEW;
	view.id = ++trio->next_id;
	assert_int_equal(conn_send(trio->nodes[0].client, FRAME_FILES_REQUEST,
				   &view.base, -1),
			 RFS_ERR_OK);
	trio_until(trio, is_recalled);
	assert_null(trio->reply);

	batch.op = DISTRIBUTED_FS__FILE_OP__OP_BATCH;
	batch.flags = COMMAND_HOLD_END;
	assert_int_equal(trio_ask(trio, 1, &batch), RFS_ERR_OK);
	const uint64_t done = trio->reply->raft_index;

	forget_reply(trio);
	trio_until(trio, is_answered);
	assert_int_equal(trio->reply->id, view.id);
	assert_int_equal(trio->reply->err, RFS_ERR_OK);
	assert_true(trio->reply->raft_index >= done);
}

static void a_view_that_is_not_open_here_is_refused(void **state)
{
	struct trio *trio = *state;
	uint64_t view;

	assert_int_equal(
		ask(trio, DISTRIBUTED_FS__FILE_OP__OP_GETATTR, 1, INODE_ROOT),
		RFS_ERR_STALE);
	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(ask(trio, DISTRIBUTED_FS__FILE_OP__OP_GETATTR, view,
			     INODE_ROOT),
			 RFS_ERR_OK);
	assert_int_equal(ask(trio, DISTRIBUTED_FS__FILE_OP__OP_GETATTR,
			     view + 1, INODE_ROOT),
			 RFS_ERR_STALE);
}

static void a_node_that_lacks_data_opens_only_a_partial_view(void **state)
{
	struct trio *trio = *state;
	uint64_t view;

	backfill_restart(trio->nodes[0].s.backfill,
			 &(struct id_spans){.count = 0});
	assert_int_equal(open_view(trio, &view), RFS_ERR_NOT_WHOLE);
	assert_int_equal(
		open_with(trio, DISTRIBUTED_FS__VIEW_FLAG__VIEW_PARTIAL, &view),
		RFS_ERR_OK);
}

static void without_a_base_the_view_is_in_memory(void **state)
{
	struct trio *trio = *state;
	char obstacle[128];
	uint64_t view;

	snprintf(obstacle, sizeof(obstacle),
		 "%s/storaged/snapshots/copying.tmp", trio->nodes[0].dir);
	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(mkdir(obstacle, 0700), 0);
	put_packed(trio, "f", "first");
	const uint64_t ino = trio_find(trio, 1, "f");

	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	put_packed(trio, "f", "second");
	trio_until(trio, has_judged_freed);
	assert_reads(trio, view, ino, "first");
	assert_int_equal(rmdir(obstacle), 0);
}

static void fill_disk(struct trio *trio)
{
	trio->nodes[0].s.config.storage.reserve_bytes = INT64_MAX;
}

static bool is_full(struct trio *trio)
{
	return cache_admit(trio->nodes[0].s.cache, 0) == ROOM_NO;
}

static int64_t watched_raw_ns;

static bool was_watched(struct trio *trio)
{
	(void)trio;
	return clock_raw_ns() > watched_raw_ns;
}

/* The node looks at its disk once a second. */
static void await_watch(struct trio *trio)
{
	watched_raw_ns = clock_raw_ns() + 1500 * NS_PER_MS;
	trio_until(trio, was_watched);
}

static void a_view_of_a_full_disk_keeps_what_is_removed(void **state)
{
	struct trio *trio = *state;
	uint64_t view;

	put_packed(trio, "f", "text");
	const uint64_t ino = trio_find(trio, 1, "f");

	fill_disk(trio);
	trio_until(trio, is_full);
	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	assert_int_equal(unlink_name(trio, "f"), RFS_ERR_OK);
	trio_until(trio, has_judged_freed);
	await_watch(trio);
	assert_true(chunk_gc_is_held(trio->nodes[0].s.chunk_gc));
	assert_reads(trio, view, ino, "text");
}

static bool has_let_go(struct trio *trio)
{
	return !chunk_gc_is_held(trio->nodes[0].s.chunk_gc);
}

static void a_disk_that_runs_full_costs_only_removed_files(void **state)
{
	struct trio *trio = *state;
	uint64_t view;

	put_packed(trio, "stays", "text");
	put_packed(trio, "goes", "more");
	const uint64_t stays = trio_find(trio, 1, "stays");
	const uint64_t goes = trio_find(trio, 1, "goes");

	assert_int_equal(open_view(trio, &view), RFS_ERR_OK);
	fill_disk(trio);
	await_watch(trio);
	assert_false(has_let_go(trio));
	assert_int_equal(unlink_name(trio, "goes"), RFS_ERR_OK);
	trio_until(trio, has_judged_freed);
	trio_until(trio, has_let_go);
	trio_until(trio, has_judged_freed);
	assert_int_equal(
		ask(trio, DISTRIBUTED_FS__FILE_OP__OP_READ, view, goes),
		RFS_ERR_IO);
	assert_non_null(strstr(trio->reply->reason, "too full"));
	assert_reads(trio, view, stays, "text");
}

static void write_at(struct trio *trio, uint64_t ino, uint64_t offset)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request.ino = ino;
	request.offset = offset;
	request.data.data = (uint8_t *)"678";
	request.data.len = 3;
	assert_int_equal(trio_ask(trio, 1, &request), RFS_ERR_OK);
}

static void a_map_has_the_data_and_not_the_holes(void **state)
{
	struct trio *trio = *state;
	const uint64_t far = UINT64_C(1) << 40;

	assert_int_equal(trio_put(trio, 1, "f", "12345", 5), RFS_ERR_OK);
	uint64_t ino = trio_find(trio, 1, "f");

	write_at(trio, ino, far);
	write_at(trio, ino, 5);
	assert_int_equal(ask(trio, DISTRIBUTED_FS__FILE_OP__OP_MAP, 0, ino),
			 RFS_ERR_OK);
	const uint64_t expected[] = {0, 8, far, far + 3};

	assert_true(trio->reply->end);
	assert_int_equal(trio->reply->n_stretches, 4);
	assert_memory_equal(trio->reply->stretches, expected, sizeof(expected));
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, one, end)
	const struct CMUnitTest tests[] = {
		ONE(a_view_shows_what_was_and_nothing_written_later),
		ONE(only_its_own_data_stays_until_the_view_is_closed),
		ONE(what_is_done_under_a_hold_is_in_the_view),
		ONE(a_view_that_is_not_open_here_is_refused),
		ONE(a_node_that_lacks_data_opens_only_a_partial_view),
		ONE(without_a_base_the_view_is_in_memory),
		ONE(a_view_of_a_full_disk_keeps_what_is_removed),
		ONE(a_disk_that_runs_full_costs_only_removed_files),
		ONE(a_map_has_the_data_and_not_the_holes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
