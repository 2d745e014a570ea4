/* The eviction of cached copies and the evidence for it, over a real state and
 * real packs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "common/os/clock.h"
#include "common/os/work.h"
#include "proto/object_name.h"
#include "storaged/bucket/evidence.h"
#include "storaged/bucket/store_route.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/data/cache.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/disk.h"
#include "tests/sim/daemon/replace.h"
#include "tests/unit/storaged/statedir.h"

#define GENERATION 7u
#define BYTES	   UINT64_C(4)

struct fixture {
	struct statedir *d;
	struct config config;
	struct runtime rt;
	struct counters counters;
	struct members members;
	struct objects_deps objects;
	struct chunks *chunks;
	struct downloads *downloads;
	struct cache *cache;
	bool disk_full;
	uint64_t mode_index;
	uint64_t object; /* the last one */
};

static bool store_answers;
static bool store_is_silent; /* and no look has failed yet */

static struct fixture *fixture;
static int64_t now_ns;

/* Each object holds "data". */
static struct fake_store {
	uint64_t bad_object;
	enum rfs_err bad_err; /* OK: it has other bytes */
	bool is_data_away;    /* all objects fail, and the identity does not */
	bool is_away;
	bool is_stuck; /* no request ends */
	int64_t progress_ns;
	enum rfs_err peer_err;
	struct peer_answer {
		cluster_get_done *done;
		void *ctx;
		uint32_t bytes;
	} peer_answers[32];
	uint32_t peer_answer_count;
	uint32_t bad_requests;
	/* The last question for evidence. */
	uint8_t question[128];
	struct peer_answer asker;
	struct answer {
		bucket_done *done;
		void *ctx;
		enum rfs_err err;
		struct bytes data;
	} answers[32];
	uint32_t answer_count;
} store;

REPLACE(bucket_get, get);
REPLACE(clock_raw_ns, fake_clock);
REPLACE(submit_once, apply_at_once);
REPLACE(store_probe_catalog, catalog_is_on);
REPLACE(store_probe_is_same_store, is_same_store);
REPLACE(store_probe_doubt, doubt);
REPLACE(store_probe_is_good, is_good);
REPLACE(store_probe_confirm, confirm);
REPLACE(disk_free_bytes, large_disk);
REPLACE(store_probe_is_trusted, is_trusted);
REPLACE(store_probe_is_current, is_current);
REPLACE(bucket_fault, fault);
REPLACE(bucket_progress_raw_ns, progress);
REPLACE(cluster_get_object, get_through_peer);
REPLACE(cluster_get_evidence, keep_question);

enum rfs_err keep_question(struct cluster *cluster, uint32_t node,
			   struct bytes asked, cluster_get_done *done,
			   void *ctx)
{
	(void)cluster;
	(void)node;
	memcpy(store.question, asked.data, asked.bytes);
	store.asker = (struct peer_answer){done, ctx, (uint32_t)asked.bytes};
	return RFS_ERR_OK;
}

bool is_trusted(const struct store_probe *store_probe)
{
	(void)store_probe;
	return store_answers;
}

bool is_current(const struct store_probe *store_probe)
{
	(void)store_probe;
	return true;
}

const char *fault(const struct bucket *bucket)
{
	(void)bucket;
	return "refused";
}

int64_t progress(const struct bucket *bucket)
{
	(void)bucket;
	return store.progress_ns;
}

enum rfs_err get_through_peer(struct cluster *cluster, uint32_t node,
			      const char *name, uint64_t offset, uint32_t bytes,
			      cluster_get_done *done, void *ctx)
{
	(void)cluster;
	(void)node;
	(void)name;
	(void)offset;
	assert_true(store.peer_answer_count < 32);
	store.peer_answers[store.peer_answer_count++] =
		(struct peer_answer){done, ctx, store.peer_err ? 0 : bytes};
	return RFS_ERR_OK;
}

void get(struct bucket *bucket, const char *name, uint64_t offset,
	 uint32_t bytes, bucket_done *done, void *ctx)
{
	struct answer *answer = &store.answers[store.answer_count++];
	uint64_t id = 0, salt;
	const bool is_data = object_name_parse(name, &id, &salt);
	const bool is_bad = is_data && id == store.bad_object;

	(void)bucket;
	assert_true(store.answer_count < 32 && offset + bytes <= BYTES);
	*answer = (struct answer){
		done,
		ctx,
		is_bad ? store.bad_err : RFS_ERR_OK,
		{(const uint8_t *)(is_bad ? "dada" : "data"), bytes}};
	if (store.is_away || (is_data && store.is_data_away))
		answer->err = RFS_ERR_IO;
	store.bad_requests += is_bad;
}

int64_t fake_clock(void)
{
	return now_ns;
}

bool apply_at_once(struct submit *submit, struct submit_once *pending,
		   const struct command *command)
{
	struct command copy = *command;

	(void)submit;
	(void)pending;
	assert_int_equal(statedir_do(fixture->d, &copy), RFS_ERR_OK);
	return true;
}

bool catalog_is_on(const struct store_probe *store_probe,
		   struct catalog *catalog)
{
	(void)store_probe;
	*catalog =
		(struct catalog){.mode = CATALOG_ON, .generation = GENERATION};
	return true;
}

bool is_same_store(const struct store_probe *store_probe)
{
	(void)store_probe;
	return true;
}

/* The worst case: the identity's probe notices nothing. */
void doubt(struct store_probe *store_probe)
{
	(void)store_probe;
}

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
	f = (struct fixture){.d = *state, .config.node_count = 1};
	f.rt = (struct runtime){.loop = ev_loop_new(0), .config = &f.config};
	f.objects = (struct objects_deps){.rt = &f.rt,
					  .pool = work_pool_new(f.rt.loop, 1),
					  .state = f.d->state,
					  .members = &f.members,
					  .counters = &f.counters};
	work_pool_drain(f.objects.pool); /* all work is done at once */
	snprintf(path, sizeof(path), "%s/chunks", f.d->dir);
	assert_int_equal(chunks_open(path, &f.chunks), RFS_ERR_OK);
	fixture = &f;
	now_ns = NS_PER_SEC;
	store = (struct fake_store){.bad_object = 0};
	f.objects.route = store_route_new(&f.objects, NULL);
	f.objects.suspects = suspects_new(&f.objects);
	f.downloads = downloads_new(&f.objects);
	f.cache = cache_new(&(struct cache_deps){.objects = &f.objects,
						 .downloads = f.downloads,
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

	downloads_stop(f->downloads);
	suspects_stop(f->objects.suspects);
	cache_free(f->cache);
	downloads_free(f->downloads);
	suspects_free(f->objects.suspects);
	store_route_free(f->objects.route);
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

/* Each timer fires once, and the store answers all requests. */
static void take_turn(struct fixture *f)
{
	ev_sleep(0.051);
	ev_run(f->rt.loop, EVRUN_NOWAIT);
	for (uint32_t i = 0; i < store.peer_answer_count; i++) {
		const struct peer_answer *answer = &store.peer_answers[i];

		answer->done(answer->ctx, store.peer_err, "data",
			     answer->bytes);
	}
	store.peer_answer_count = 0;
	if (store.is_stuck)
		return;
	for (uint32_t i = 0; i < store.answer_count; i++) {
		const struct answer *answer = &store.answers[i];

		answer->done(answer->ctx, answer->err,
			     (struct loan){.data = answer->data});
	}
	store.answer_count = 0;
}

static void pass_time(struct fixture *f, int turns, int64_t each_ns)
{
	for (int i = 0; i < turns; i++) {
		now_ns += each_ns;
		cache_tick(f->cache);
		take_turn(f);
	}
}

static bool is_damaged(struct fixture *f, uint64_t id)
{
	struct catalog_object object;
	struct kv kv;

	assert_int_equal(state_begin_read(f->d->state, &kv), RFS_ERR_OK);
	assert_int_equal(catalog_object(&kv, id, &object), RFS_ERR_OK);
	state_end_read(f->d->state, &kv);
	return object.is_damaged;
}

static bool stays(struct fixture *f, uint64_t chunk)
{
	pass_time(f, 4, 0);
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

/* Returns the chunk of an object that fails so. */
static uint64_t spoil(struct fixture *f, enum rfs_err err)
{
	const uint64_t chunk = stored_file(f, "bad");

	store.bad_object = f->object;
	store.bad_err = err;
	cache_caught_up(f->cache);
	return chunk;
}

static void wrong_bytes_are_found_before_the_copy_goes(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = spoil(f, RFS_ERR_OK);

	assert_false(stays(f, stored_file(f, "sound")));
	pass_time(f, 8, 2 * NS_PER_SEC);
	assert_true(is_damaged(f, store.bad_object));
	assert_true(stays(f, chunk));
}

static void an_error_is_damage_once_it_lasts(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = spoil(f, RFS_ERR_IO);

	stored_file(f, "sound");
	pass_time(f, 12, 2 * NS_PER_SEC);
	assert_false(is_damaged(f, store.bad_object));
	pass_time(f, 5, 5 * NS_PER_SEC);
	assert_true(is_damaged(f, store.bad_object));
	assert_true(stays(f, chunk));
}

static void a_passing_failure_is_no_damage(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = spoil(f, RFS_ERR_NOENT);

	pass_time(f, 4, NS_PER_SEC / 2);
	assert_true(stays(f, chunk));
	store.bad_object = 0;
	pass_time(f, 2, 2 * NS_PER_SEC);
	assert_false(stays(f, chunk));
	assert_false(is_damaged(f, f->object));
}

static void an_outage_is_no_damage(void **state)
{
	struct fixture *f = *state;
	const uint64_t evicted = stored_file(f, "a");

	cache_caught_up(f->cache);
	assert_false(stays(f, evicted));
	const uint64_t chunk = stored_file(f, "b");

	store.is_away = true;
	pass_time(f, 10, 10 * NS_PER_SEC);
	store.is_away = false;
	store.is_data_away = true;
	pass_time(f, 10, 10 * NS_PER_SEC);
	assert_false(is_damaged(f, f->object));
	assert_true(stays(f, chunk));
	store.is_data_away = false;
	pass_time(f, 2, 10 * NS_PER_SEC);
	assert_false(stays(f, chunk));
}

static void a_download_is_evidence_for_its_object_only(void **state)
{
	struct fixture *f = *state;

	f->config.objects.cache_bytes = 2 * BYTES;
	const uint64_t first = spoil(f, RFS_ERR_OK);
	const uint64_t second = stored_file(f, "b");

	assert_true(stays(f, second));
	cache_downloaded(f->cache, first, f->object);
	cache_downloaded(f->cache, second, f->object);
	f->config.objects.cache_bytes = 0;
	cache_tick(f->cache);
	assert_false(packs_has(f->d->packs, second));
	assert_true(stays(f, first));
}

static void blame_store(struct download *download, enum rfs_err err,
			struct loan got)
{
	(void)got;
	assert_true(download_blame(fixture->downloads, download, err));
}

/* Ask once a second for 20 s. Returns the number of requests. */
static uint32_t ask_often(struct fixture *f, struct download *download)
{
	store.bad_requests = 0;
	for (int i = 0; i < 20; i++) {
		download_start(f->downloads, download);
		pass_time(f, 1, NS_PER_SEC);
	}
	return store.bad_requests;
}

static void a_lost_object_is_seldom_asked_for(void **state)
{
	static const uint8_t sha256[HASH_BYTES];
	struct fixture *f = *state;
	struct download download = {.chunk = spoil(f, RFS_ERR_NOENT),
				    .bytes = BYTES,
				    .sha256 = sha256,
				    .done = blame_store};

	pass_time(f, 10, 2 * NS_PER_SEC);
	assert_true(download_locate(f->downloads, &download));
	assert_true(download.object.is_damaged);
	assert_int_equal(ask_often(f, &download), 1);
	download.has_reader = true;
	assert_in_range(ask_often(f, &download), 5, 10);
}

static void a_refused_object_is_reported_with_the_reason(void **state)
{
	struct fixture *f = *state;
	const uint64_t chunk = spoil(f, RFS_ERR_ACCESS);
	char text[160];

	pass_time(f, 4, 2 * NS_PER_SEC);
	assert_false(is_damaged(f, store.bad_object));
	pass_time(f, 8, 2 * NS_PER_SEC);
	assert_true(is_damaged(f, store.bad_object));
	assert_true(download_explain(f->downloads, chunk, text, sizeof(text)));
	assert_non_null(strstr(text, "refused"));
}

static void an_object_that_a_peer_reads_is_sound(void **state)
{
	struct fixture *f = *state;

	f->members.count = 1;
	spoil(f, RFS_ERR_ACCESS);
	pass_time(f, 6, 0);
	assert_string_equal(store_route_fault(f->objects.route), "refused");
	pass_time(f, 8, 5 * NS_PER_SEC);
	assert_false(is_damaged(f, store.bad_object));
}

static void note_result(void *ctx, enum rfs_err err, struct loan got)
{
	(void)got;
	*(enum rfs_err *)ctx = err;
}

/* *result is BUSY until the read has ended. */
static void read_object(struct fixture *f, enum rfs_err *result)
{
	char name[OBJECT_NAME_BYTES];

	*result = RFS_ERR_BUSY;
	f->members.count = 1;
	object_name_of(name, GENERATION, false, 1, 1);
	store_route_get(f->objects.route, name, 0, BYTES, note_result, result);
}

static void a_peer_is_asked_only_when_the_progress_ends(void **state)
{
	struct fixture *f = *state;
	enum rfs_err result;

	store.is_stuck = true;
	read_object(f, &result);
	for (int i = 0; i < 12; i++) {
		store.progress_ns = now_ns;
		pass_time(f, 1, NS_PER_SEC);
	}
	assert_int_equal(result, RFS_ERR_BUSY);
	pass_time(f, 8, 3 * NS_PER_SEC);
	assert_int_equal(result, RFS_ERR_OK);
	store.is_stuck = false;
	take_turn(f);
}

/* The peer passes the answer of the wrong bucket on. */
static void a_wrong_bucket_proves_no_loss(void **state)
{
	struct fixture *f = *state;
	enum rfs_err result;

	store_answers = false;
	store.bad_object = 1;
	store.bad_err = store.peer_err = RFS_ERR_NOENT;
	read_object(f, &result);
	take_turn(f);
	assert_int_equal(result, RFS_ERR_CLOSED);
}

/* The new peer's turn comes before this node's. */
static struct evidence *add_peer(struct fixture *f)
{
	f->members.count = 1;
	f->members.list[0].node.id = 2;
	cache_caught_up(f->cache);
	return evidence_new(&f->objects, f->downloads, NULL);
}

static void deliver_question(struct evidence *peer, cluster_get_done *done,
			     void *ctx)
{
	evidence_serve(peer, (struct bytes){store.question, store.asker.bytes},
		       done, ctx);
}

static void expect_evidence(void *ctx, enum rfs_err err, const void *data,
			    size_t bytes)
{
	(void)ctx;
	(void)data;
	(void)bytes;
	assert_int_equal(err, RFS_ERR_OK);
}

static void one_read_serves_all_nodes_for_a_while(void **state)
{
	struct fixture *f = *state;
	struct evidence *peer = add_peer(f);
	const uint64_t chunk = stored_file(f, "a");

	assert_true(stays(f, chunk));
	deliver_question(peer, expect_evidence, NULL);
	deliver_question(peer, store.asker.done, store.asker.ctx);
	assert_false(stays(f, chunk));
	deliver_question(peer, expect_evidence, NULL);
	take_turn(f);
	assert_int_equal(f->counters.verified_bytes, BYTES);
	now_ns += 30 * NS_PER_SEC;
	deliver_question(peer, expect_evidence, NULL);
	take_turn(f);
	assert_int_equal(f->counters.verified_bytes, 2 * BYTES);
	evidence_free(peer);
}

static void a_delayed_answer_is_no_evidence(void **state)
{
	struct fixture *f = *state;
	struct evidence *peer = add_peer(f);
	const uint64_t chunk = stored_file(f, "a");

	assert_true(stays(f, chunk));
	deliver_question(peer, expect_evidence, NULL);
	take_turn(f);
	now_ns += 20 * NS_PER_SEC;
	store.bad_object = f->object;
	deliver_question(peer, store.asker.done, store.asker.ctx);
	assert_true(stays(f, chunk));
	evidence_free(peer);
}

static void an_old_or_silent_peer_stops_no_eviction(void **state)
{
	struct fixture *f = *state;

	evidence_free(add_peer(f));
	uint64_t chunk = stored_file(f, "a");

	assert_true(stays(f, chunk));
	store.asker.done(store.asker.ctx, RFS_ERR_NOENT, NULL, 0);
	assert_false(stays(f, chunk));
	chunk = stored_file(f, "b");
	assert_true(stays(f, chunk));
	now_ns += 5 * NS_PER_SEC;
	assert_false(stays(f, chunk));
	assert_false(stays(f, stored_file(f, "c")));
	assert_int_equal(f->counters.verified_bytes, 3 * BYTES);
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
		TEST(wrong_bytes_are_found_before_the_copy_goes),
		TEST(an_error_is_damage_once_it_lasts),
		TEST(a_passing_failure_is_no_damage),
		TEST(an_outage_is_no_damage),
		TEST(a_download_is_evidence_for_its_object_only),
		TEST(a_lost_object_is_seldom_asked_for),
		TEST(a_refused_object_is_reported_with_the_reason),
		TEST(an_object_that_a_peer_reads_is_sound),
		TEST(a_peer_is_asked_only_when_the_progress_ends),
		TEST(a_wrong_bucket_proves_no_loss),
		TEST(one_read_serves_all_nodes_for_a_while),
		TEST(a_delayed_answer_is_no_evidence),
		TEST(an_old_or_silent_peer_stops_no_eviction),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
