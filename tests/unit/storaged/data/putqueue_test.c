/* A chunk that reaches the disk after its id has ended does not stay there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "common/os/work.h"
#include "storaged/data/cache.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/copy_check.h"
#include "storaged/data/putqueue.h"
#include "storaged/data/staging.h"
#include "storaged/disk/packs.h"
#include "tests/sim/daemon/replace.h"
#include "tests/unit/storaged/statedir.h"

static struct statedir *statedir;
static struct runtime rt;
static struct putqueue_deps deps;
static struct putqueue *queue;

/* The node has no object store. */
REPLACE(cache_kept, ignore_kept);

void ignore_kept(struct cache *cache, uint64_t chunk)
{
	(void)cache;
	(void)chunk;
}

static int setup(void **state)
{
	char path[128];

	statedir_setup(state);
	statedir = *state;
	rt.loop = ev_loop_new(0);
	deps.pool = work_pool_new(rt.loop, 1);
	snprintf(path, sizeof(path), "%s/chunks", statedir->dir);
	assert_int_equal(chunks_open(path, &deps.chunks), RFS_ERR_OK);
	deps.chunk_gc = chunk_gc_new(&(struct chunk_gc_deps){
		.rt = &rt,
		.pool = deps.pool,
		.state = statedir->state,
		.chunks = deps.chunks,
	});
	deps.staging = staging_new(&(struct staging_deps){
		.loop = rt.loop,
		.state = statedir->state,
		.pool = deps.pool,
		.chunks = deps.chunks,
		.chunk_gc = deps.chunk_gc,
	});
	queue = putqueue_new(&deps);
	return !deps.chunk_gc || !deps.staging || !queue;
}

static int teardown(void **state)
{
	work_pool_free(deps.pool);
	putqueue_free(queue);
	staging_free(deps.staging);
	chunk_gc_free(deps.chunk_gc);
	chunks_close(deps.chunks);
	ev_loop_destroy(rt.loop);
	return statedir_teardown(state);
}

static void on_done(struct put *put)
{
	assert_int_equal(put->chunk.err, RFS_ERR_OK);
}

static struct put put_with_new_id(bool staged)
{
	struct command grant = {.op = COMMAND_GRANT, .node = 1, .length = 1};

	assert_int_equal(statedir_do(statedir, &grant), RFS_ERR_OK);
	return (struct put){
		.chunk = {.id = statedir->result.value,
			  .data = "x",
			  .bytes = 1},
		.staged = staged,
		.done = on_done,
	};
}

static void check_that_only_the_late_chunk_goes(bool staged)
{
	struct put late = put_with_new_id(staged);
	struct put timely = put_with_new_id(staged);
	struct command expire = {.op = COMMAND_EXPIRE_GRANT,
				 .target = late.chunk.id};

	putqueue_add(queue, &late);
	putqueue_add(queue, &timely);
	assert_int_equal(statedir_do(statedir, &expire), RFS_ERR_OK);
	staging_stop(deps.staging);
	work_pool_drain(deps.pool);
	assert_true(chunks_has(deps.chunks, late.chunk.id));
	chunk_gc_checkpoint(deps.chunk_gc, statedir->index);
	assert_false(chunks_has(deps.chunks, late.chunk.id));
	assert_true(chunks_has(deps.chunks, timely.chunk.id));
}

static void a_late_file_goes_with_the_next_checkpoint(void **state)
{
	(void)state;
	check_that_only_the_late_chunk_goes(false);
}

static void a_late_staged_chunk_goes_with_the_next_checkpoint(void **state)
{
	(void)state;
	check_that_only_the_late_chunk_goes(true);
}

static void on_checked(void *ctx)
{
	(void)ctx;
}

/* To one struct chunks, the file of another is like that of an unfinished
 * put. */
static void a_file_that_came_after_its_check_is_not_wrong(void **state)
{
	struct chunk_put put = {.id = 7, .data = "x", .bytes = 1};
	struct copy_check_deps checks = {
		.pool = deps.pool, .chunks = deps.chunks, .done = on_checked};
	struct chunks *other;
	char path[128];

	(void)state;
	snprintf(path, sizeof(path), "%s/no-packs", statedir->dir);
	assert_false(packs_open(path, MIB, &checks.packs));
	struct copy_check *check = copy_check_new(&checks);

	hash_bytes(put.data, put.bytes, put.sha256);
	copy_check_add(check, put.id, put.sha256);
	copy_check_start(check);
	work_pool_drain(deps.pool);
	snprintf(path, sizeof(path), "%s/chunks", statedir->dir);
	assert_false(chunks_open(path, &other));
	chunks_put(other, &(struct chunk_put *){&put}, 1);
	assert_int_equal(copy_check_find(check, put.id, put.sha256),
			 COPY_CHECK_UNKNOWN);
	chunks_close(other);
	copy_check_free(check);
	packs_close(checks.packs);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_late_file_goes_with_the_next_checkpoint),
		TEST(a_late_staged_chunk_goes_with_the_next_checkpoint),
		TEST(a_file_that_came_after_its_check_is_not_wrong),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
