/* The eviction of cached copies, over a real state and real packs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "common/os/work.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/data/cache.h"
#include "storaged/store/chunks.h"
#include "storaged/store/disk.h"
#include "tests/sim/daemon/replace.h"
#include "tests/storaged/statedir.h"

#define GENERATION 7u
#define BYTES	   UINT64_C(4)

struct fixture {
	struct statedir *d;
	struct config config;
	struct runtime rt;
	struct counters counters;
	struct objects_deps objects;
	struct chunks *chunks;
	struct cache *cache;
	bool disk_full;
	uint64_t mode_index;
	uint64_t object; /* the last one */
};

static bool store_answers;
static bool store_is_silent; /* and no look has failed yet */

REPLACE(store_probe_is_good, is_good);
REPLACE(store_probe_confirm, confirm);
REPLACE(disk_free_bytes, large_disk);

bool is_good(const struct store_probe *store_probe)
{
	(void)store_probe;
	return store_answers;
}

bool confirm(struct store_probe *store_probe)
{
	(void)store_probe;
	return !store_is_silent;
}

/* The free space of the host must not matter. */
uint64_t large_disk(int fd)
{
	(void)fd;
	return MIB * MIB;
}

static void order(struct fixture *f, struct command command)
{
	assert_int_equal(statedir_do(f->d, &command), RFS_ERR_OK);
}

static int setup(void **state)
{
	static struct fixture f;
	char path[128];

	statedir_setup(state);
	f = (struct fixture){.d = *state};
	f.rt = (struct runtime){.loop = ev_loop_new(0), .config = &f.config};
	f.objects = (struct objects_deps){.rt = &f.rt,
					  .pool = work_pool_new(f.rt.loop, 1),
					  .state = f.d->state,
					  .counters = &f.counters};
	work_pool_drain(f.objects.pool); /* all work is done at once */
	snprintf(path, sizeof(path), "%s/chunks", f.d->dir);
	assert_int_equal(chunks_open(path, &f.chunks), RFS_ERR_OK);
	f.cache = cache_new(&(struct cache_deps){.objects = &f.objects,
						 .packs = f.d->packs,
						 .chunks = f.chunks,
						 .disk_full = &f.disk_full});
	order(&f, (struct command){.op = COMMAND_CATALOG,
				   .flags = CATALOG_OP_ON,
				   .target = GENERATION});
	f.mode_index = f.d->index;
	store_answers = true;
	*state = &f;
	return f.cache == NULL;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	cache_free(f->cache);
	chunks_close(f->chunks);
	work_pool_free(f->objects.pool);
	ev_loop_destroy(f->rt.loop);
	*state = f->d;
	return statedir_teardown(state);
}

static uint64_t write_file(struct fixture *f, const char *name)
{
	statedir_put(f->d, name, "data", BYTES);
	return MACHINE_CHUNK_INLINE | f->d->index << 8;
}

static void begin_object(struct fixture *f)
{
	order(f, (struct command){.op = COMMAND_OBJECT,
				  .flags = OBJECT_OP_BEGIN,
				  .target = GENERATION});
	f->object = f->d->index;
}

static void store_chunk(struct fixture *f, uint64_t chunk)
{
	uint8_t entry[CATALOG_ENTRY_BYTES];
	struct writer w;

	writer_init(&w, entry, sizeof(entry));
	writer_u64le(&w, chunk);
	writer_u32le(&w, 0);
	order(f, (struct command){.op = COMMAND_OBJECT,
				  .flags = OBJECT_OP_STORE,
				  .target = f->object,
				  .length = BYTES,
				  .data = {entry, sizeof(entry)}});
}

static uint64_t stored_file(struct fixture *f, const char *name)
{
	const uint64_t chunk = write_file(f, name);

	begin_object(f);
	store_chunk(f, chunk);
	return chunk;
}

static bool stays(struct fixture *f, uint64_t chunk)
{
	for (int i = 0; i < 4; i++)
		cache_tick(f->cache);
	return packs_has(f->d->packs, chunk);
}

static void a_chunk_goes_only_after_its_upload(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = write_file(f, "a");

	cache_caught_up(f->cache);
	assert_true(stays(f, chunk));
	begin_object(f);
	assert_true(stays(f, chunk));
	store_chunk(f, chunk);
	assert_false(stays(f, chunk));
	assert_int_equal(f->counters.evicted_bytes, BYTES);
}

static void nothing_goes_while_the_store_is_away(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = stored_file(f, "a");

	store_answers = false;
	cache_caught_up(f->cache);
	assert_true(stays(f, chunk));
	assert_int_equal(cache_bytes(f->cache), BYTES);
	store_answers = store_is_silent = true;
	assert_true(stays(f, chunk));
	store_is_silent = false;
	assert_false(stays(f, chunk));
	assert_int_equal(cache_bytes(f->cache), 0);
}

static void the_copy_of_a_damaged_object_stays(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = stored_file(f, "a");

	order(f, (struct command){.op = COMMAND_OBJECT,
				  .flags = OBJECT_OP_DAMAGED,
				  .target = f->object});
	const uint64_t sound = stored_file(f, "b");

	cache_caught_up(f->cache);
	assert_true(stays(f, chunk));
	assert_false(stays(f, sound));
}

static void nothing_goes_while_the_data_returns(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = stored_file(f, "a");

	order(f, (struct command){.op = COMMAND_CATALOG,
				  .flags = CATALOG_OP_RETURN,
				  .target = GENERATION,
				  .offset = f->mode_index});
	cache_caught_up(f->cache);
	assert_true(stays(f, chunk));
}

static void the_least_recently_used_goes_first(void **state)
{
	struct fixture *f = *state;

	f->config.objects.cache_bytes = 2 * BYTES;
	cache_caught_up(f->cache);
	const uint64_t first = stored_file(f, "a");
	const uint64_t second = stored_file(f, "b");

	assert_true(stays(f, second));
	cache_used(f->cache, first);
	assert_true(stays(f, stored_file(f, "c")));
	assert_true(stays(f, first));
	assert_false(stays(f, second));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_chunk_goes_only_after_its_upload),
		TEST(nothing_goes_while_the_store_is_away),
		TEST(the_copy_of_a_damaged_object_stays),
		TEST(nothing_goes_while_the_data_returns),
		TEST(the_least_recently_used_goes_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
