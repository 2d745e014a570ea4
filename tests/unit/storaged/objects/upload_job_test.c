/* The behaviour of an upload when the store fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/os/clock.h"
#include "proto/object_name.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/objects/upload_job.h"
#include "storaged/disk/hash.h"
#include "tests/sim/daemon/replace.h"

static const uint8_t content[] = "data";

static struct fixture {
	struct upload_job job;
	struct objects_deps deps;
	struct counters counters;
	struct backlog_wait backlog_wait;
	struct upload_stall_backoff backoff;
	bool has_stopped;
	int64_t now_ns;
	enum rfs_err put_err, get_err, admission;
	char name[OBJECT_NAME_BYTES];
	uint32_t put_count;
	bool is_stored;
} f;

REPLACE(clock_raw_ns, fake_clock);
REPLACE(work_submit, work_at_once);
REPLACE(readchunk_start, read_content);
REPLACE(submit_command, apply_at_once);
REPLACE(bucket_put, put);
REPLACE(bucket_get, get);
REPLACE(store_probe_admit_put, admit);
REPLACE(store_probe_is_same_store, is_same_store);
REPLACE(store_probe_refused, ignore_refusal);

int64_t fake_clock(void)
{
	return f.now_ns;
}

void work_at_once(struct work_pool *pool, struct work *work)
{
	(void)pool;
	work->run(work);
	work->done(work);
}

void read_content(const struct readchunk_deps *deps, uint64_t chunk,
		  const uint8_t *sha256, readchunk_done *done, void *ctx)
{
	(void)deps;
	(void)chunk;
	(void)sha256;
	done(ctx, RFS_ERR_OK, content, sizeof(content));
}

void apply_at_once(struct submit *submit, const struct command *command,
		   submit_done *done, void *ctx)
{
	(void)submit;
	(void)command;
	done(ctx, RFS_ERR_OK, &(struct machine_result){.value = 1});
}

void put(struct bucket *bucket, const char *name,
	 const struct bucket_body *body, size_t bytes, bucket_done *done,
	 void *ctx)
{
	(void)bucket;
	if (f.put_count++ == 0)
		memcpy(f.name, name, strlen(name) + 1);
	assert_string_equal(name, f.name);
	assert_memory_equal(body->data, content, bytes);
	done(ctx, f.put_err, (struct loan){0});
}

void get(struct bucket *bucket, const char *name, uint64_t offset,
	 uint32_t bytes, bucket_done *done, void *ctx)
{
	(void)bucket;
	(void)name;
	done(ctx, f.get_err, (struct loan){.data = {content + offset, bytes}});
}

enum rfs_err admit(const struct store_probe *store_probe, uint64_t id)
{
	(void)store_probe;
	(void)id;
	return f.admission;
}

bool is_same_store(const struct store_probe *store_probe)
{
	(void)store_probe;
	return f.admission != RFS_ERR_BUSY;
}

void ignore_refusal(struct store_probe *store_probe)
{
	(void)store_probe;
}

static void on_done(struct upload_job *job, bool is_whole)
{
	(void)job;
	f.is_stored = is_whole;
}

static int setup(void **state)
{
	struct upload_batch *batch = &f.job.batch;

	(void)state;
	f = (struct fixture){
		.job = {.deps = &f.deps,
			.has_stopped = &f.has_stopped,
			.backoff = &f.backoff,
			.done = on_done},
		.deps = {.counters = &f.counters,
			 .backlog_wait = &f.backlog_wait},
	};
	f.deps.store_probe = store_probe_new(&f.deps);
	batch->count = 1;
	batch->room = batch->bytes = batch->pieces[0].chunk.bytes =
		sizeof(content);
	hash_bytes(content, sizeof(content), batch->pieces[0].chunk.sha256);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	bucket_body_free(&f.job.body);
	store_probe_free(f.deps.store_probe);
	return 0;
}

static void pass_seconds(int count)
{
	for (int i = 0; i < count; i++) {
		f.now_ns += NS_PER_SEC;
		upload_job_resume(&f.job);
	}
}

/* The attempts come after 0, 1, 3, 7, 15, 31, 63 and 123 s. */
static void outlast_failures(void)
{
	assert_true(upload_job_start(&f.job));
	pass_seconds(122);
	assert_int_equal(f.put_count, 7);
	assert_false(f.is_stored);
	f.put_err = f.get_err = RFS_ERR_OK;
	pass_seconds(1);
	assert_true(f.is_stored);
}

static void an_unconfirmed_upload_keeps_its_name(void **state)
{
	(void)state;
	f.put_err = RFS_ERR_IO;
	outlast_failures();
}

static void a_rewrite_that_is_not_read_back_keeps_its_name(void **state)
{
	(void)state;
	f.job.batch.is_rewrite = true;
	f.get_err = RFS_ERR_NOENT;
	outlast_failures();
}

static void a_refused_upload_ends(void **state)
{
	(void)state;
	f.put_err = RFS_ERR_NOSPC;
	assert_true(upload_job_start(&f.job));
	assert_false(f.job.is_under_way);
	assert_true(f.backoff.until_raw_ns > f.now_ns);
}

static void nothing_is_put_with_unproven_settings(void **state)
{
	(void)state;
	f.admission = RFS_ERR_BUSY;
	assert_true(upload_job_start(&f.job));
	pass_seconds(100);
	assert_true(f.job.is_under_way);
	f.admission = RFS_ERR_STALE;
	pass_seconds(1);
	assert_false(f.job.is_under_way);
	assert_int_equal(f.put_count, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_unconfirmed_upload_keeps_its_name),
		TEST(a_rewrite_that_is_not_read_back_keeps_its_name),
		TEST(a_refused_upload_ends),
		TEST(nothing_is_put_with_unproven_settings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
