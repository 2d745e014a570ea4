/* Write-behind: few large writes, in order where it matters, and who is told
 * when one fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/session.h"
#include "client/mount/file/write_cache.h"
#include "storaged/core/record/inode.h"
#include "common/os/clock.h"
#include "tests/unit/client/fake_tree.h"

static const struct raftfs_who root = {0, 0};

struct scene {
	struct tree tree;
	struct fake_server fake;
	struct raftfs *fs;
	struct write_cache cache;
	enum rfs_err lost; /* the latest loss */
	uint64_t ino;
	_Atomic bool stop;
};

static void on_lost(void *ctx, uint64_t ino, enum rfs_err err, bool is_refusal)
{
	struct scene *scene = ctx;

	(void)ino;
	(void)is_refusal;
	scene->lost = err;
}

static int set_up(void **state)
{
	struct scene *scene = calloc(1, sizeof(*scene));
	const struct raftfs_new as = {.mode = 0644};
	struct raftfs_attr attr;

	tree_init(&scene->tree);
	fake_start(&scene->fake, tree_answer, &scene->tree);
	if (raftfs_open(scene->fake.path, &scene->fs) != RFS_ERR_OK ||
	    raftfs_create(scene->fs, 1, "f", &as, &attr) != RFS_ERR_OK)
		return -1;
	scene->ino = attr.ino;
	write_cache_init(&scene->cache, scene->fs, attr.ino,
			 mountstate_take(MOUNTSTATE_FILE));
	scene->cache.lost = on_lost;
	scene->cache.lost_ctx = scene;
	*state = scene;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	write_cache_fini(&scene->cache);
	raftfs_close(scene->fs);
	fake_stop(&scene->fake);
	tree_fini(&scene->tree);
	free(scene);
	return 0;
}

static enum rfs_err put_bytes(struct scene *scene, uint64_t offset, bool append,
			      const void *data, size_t bytes)
{
	const struct write_cache_write write = {
		.who = root,
		.offset = offset,
		.append = append,
		.data = data,
		.bytes = bytes,
	};

	return write_cache_write(&scene->cache, scene->fs, &write);
}

static enum rfs_err put(struct scene *scene, uint64_t offset, const char *text)
{
	return put_bytes(scene, offset, false, text, strlen(text));
}

static enum rfs_err drain(struct scene *scene)
{
	return write_cache_drain(&scene->cache, scene->fs);
}

static void small_sequential_writes_travel_as_one(void **state)
{
	struct scene *scene = *state;
	char block[4096];

	memset(block, 'x', sizeof(block));
	for (uint64_t i = 0; i < 256; i++)
		assert_int_equal(put_bytes(scene, i * sizeof(block), false,
					   block, sizeof(block)),
				 RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 1);
	assert_int_equal(scene->tree.inode[scene->ino].size, 1024 * 1024);
}

static void nothing_is_sent_before_it_must_be(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(write_cache_since(&scene->cache), 0);
	assert_int_equal(put(scene, 0, "abc"), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 0);
	assert_int_not_equal(write_cache_since(&scene->cache), 0);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 1);
	assert_int_equal(write_cache_since(&scene->cache), 0);
}

static void scattered_writes_travel_as_one(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(put(scene, 0, "abc"), RFS_ERR_OK);
	assert_int_equal(put(scene, 10, "def"), RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 1);
	assert_memory_equal(scene->tree.inode[scene->ino].data,
			    "abc\0\0\0\0\0\0\0def", 13);
}

/* Sends each write as a request. Returns how many are in flight afterwards. */
static unsigned int scatter(struct write_cache *buffer)
{
	struct write_cache_write write = {.data = "x", .bytes = 1};
	unsigned int count = 0;

	for (; write.offset <= 2 * (uint64_t)WRITE_QUEUE_WIDTH;
	     write.offset += 2) {
		assert_int_equal(write_cache_write(buffer, buffer->fs, &write),
				 RFS_ERR_OK);
		write_cache_push(buffer, buffer->fs, 0);
	}
	for (struct write_batch *b = buffer->queue.batches; b; b = b->next)
		count += b->state != WRITE_BATCH_WAITING;
	return count;
}

static void write_window(struct scene *scene, uint64_t number)
{
	static uint8_t window[RAFTFS_WINDOW_BYTES];
	const struct write_cache_write write = {.offset =
							number * sizeof(window),
						.data = window,
						.bytes = sizeof(window)};

	assert_int_equal(write_cache_write(&scene->cache, scene->fs, &write),
			 RFS_ERR_OK);
}

static void a_sync_or_an_overwrite_ends_the_wait_of_a_stream(void **state)
{
	struct scene *scene = *state;

	/* None is held if the program syncs each window. */
	for (int i = 0; i < 3; i++) {
		scene->tree.holds_streams = true;
		write_window(scene, 0);
		assert_int_equal(drain(scene), RFS_ERR_OK);
		assert_int_equal(scene->tree.held_count, 0);
	}

	for (int overwrites = 0; overwrites <= 1; overwrites++) {
		scene->tree.holds_streams = true;
		write_window(scene, 0);
		write_window(scene, 1);
		if (overwrites)
			write_window(scene, 1);
		else
			assert_int_equal(drain(scene), RFS_ERR_OK);
		assert_false(scene->tree.holds_streams);
	}
	assert_int_equal(drain(scene), RFS_ERR_OK);
}

static void only_a_lone_writer_exceeds_its_share(void **state)
{
	struct scene *scene = *state;
	struct write_cache other;

	write_cache_init(&other, scene->fs, scene->ino,
			 mountstate_take(MOUNTSTATE_FILE));
	assert_int_equal(scatter(&scene->cache), WRITE_QUEUE_WIDTH);
	assert_int_equal(scatter(&other), WRITE_QUEUE_SHARE);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(write_cache_drain(&other, scene->fs), RFS_ERR_OK);
	assert_int_equal(scatter(&other), WRITE_QUEUE_WIDTH);
	assert_int_equal(write_cache_drain(&other, scene->fs), RFS_ERR_OK);
	write_cache_fini(&other);
}

static void the_later_of_two_overlapping_writes_wins(void **state)
{
	struct scene *scene = *state;

	for (int i = 0; i < 20; i++) {
		assert_int_equal(put(scene, 0, "old"), RFS_ERR_OK);
		assert_int_equal(put(scene, 1, "new"), RFS_ERR_OK);
	}
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_memory_equal(scene->tree.inode[scene->ino].data, "onew", 4);
}

static void writes_are_cut_at_windows(void **state)
{
	struct scene *scene = *state;
	size_t bytes = 3u << 20;
	char *large = calloc(1, bytes);

	assert_int_equal(put_bytes(scene, 100, false, large, bytes),
			 RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_false(scene->tree.crossed_window);
	assert_int_equal(scene->tree.writes, 4);
	free(large);
}

static void an_appended_record_is_never_divided(void **state)
{
	struct scene *scene = *state;
	char record[1000];

	memset(record, 'r', sizeof(record));
	scene->tree.record_bytes = sizeof(record);
	for (uint64_t i = 0; i < 3000; i++)
		assert_int_equal(put_bytes(scene, i * sizeof(record), true,
					   record, sizeof(record)),
				 RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 3000000);
	assert_int_equal(scene->tree.torn, 0);
	assert_int_equal(scene->tree.writes, 3);
}

/* One write(2) of a thread, as the kernel hands it over when it begins within a
 * page that is not in its cache: to the end of the page, then 1 MiB at a time.
 */
static void append_in_parts(struct scene *scene, uint64_t offset,
			    const char *record, size_t bytes)
{
	size_t part =
		offset % 4096 ? 4096 - offset % 4096 : RAFTFS_WINDOW_BYTES;

	write_cache_announce(&scene->cache, 0);
	while (bytes > 0) {
		if (part > bytes)
			part = bytes;
		assert_int_equal(put_bytes(scene, offset, true, record, part),
				 RFS_ERR_OK);
		offset += part;
		record += part;
		bytes -= part;
		part = RAFTFS_WINDOW_BYTES;
	}
}

static void nor_when_the_kernel_divides_it_and_the_buffer_ends(void **state)
{
	struct scene *scene = *state;
	char record[3000];

	memset(record, 'r', sizeof(record));
	scene->tree.record_bytes = sizeof(record);
	for (uint64_t i = 0; i < 1000; i++)
		append_in_parts(scene, i * sizeof(record), record,
				sizeof(record));
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 3000000);
	assert_int_equal(scene->tree.torn, 0);
}

static void *drain_again_and_again(void *arg)
{
	struct scene *scene = arg;

	while (!scene->stop)
		assert_int_equal(drain(scene), RFS_ERR_OK);
	return NULL;
}

static void nor_when_somebody_looks_in_between(void **state)
{
	struct scene *scene = *state;
	pthread_t other;
	char record[3000];

	memset(record, 'r', sizeof(record));
	scene->tree.record_bytes = sizeof(record);
	pthread_create(&other, NULL, drain_again_and_again, scene);
	for (uint64_t i = 0; i < 1000; i++)
		append_in_parts(scene, i * sizeof(record), record,
				sizeof(record));
	scene->stop = true;
	pthread_join(other, NULL);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 3000000);
	assert_int_equal(scene->tree.torn, 0);
}

/* Records of odd sizes, each filled with its number, are in the file one after
 * the other. */
static void append_large_records(struct scene *scene)
{
	static const size_t sizes[] = {100, 3000000, 5, 1048576, 4500000, 70};
	uint64_t end = 0;

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		char *record = malloc(sizes[i]);

		memset(record, (int)i + 1, sizes[i]);
		append_in_parts(scene, end, record, sizes[i]);
		end += sizes[i];
		free(record);
	}
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, end);
	const uint8_t *at = scene->tree.inode[scene->ino].data;

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
		for (size_t n = 0; n < sizes[i]; n++)
			if (*at++ != i + 1)
				fail_msg("record %zu, byte %zu", i, n);
}

static void records_larger_than_a_request_come_in_order(void **state)
{
	append_large_records(*state);
}

static void also_when_the_cluster_has_lost_what_was_stored(void **state)
{
	struct scene *scene = *state;

	scene->tree.forget_stored = 2;
	append_large_records(scene);
	assert_int_equal(scene->tree.forget_stored, 0);
}

static void also_when_deposits_are_refused_and_they_are_divided(void **state)
{
	struct scene *scene = *state;

	scene->tree.cannot_deposit = true;
	append_large_records(scene);
	assert_int_equal(scene->tree.stored_count, 0);
}

static void a_record_larger_than_a_request_is_appended_as_one(void **state)
{
	struct scene *scene = *state;
	const size_t bytes = 2500000;
	char *record = malloc(bytes);
	pthread_t other;

	memset(record, 'r', bytes);
	scene->tree.record_bytes = bytes;
	pthread_create(&other, NULL, drain_again_and_again, scene);
	for (uint64_t i = 0; i < 5; i++)
		append_in_parts(scene, i * bytes, record, bytes);
	scene->stop = true;
	pthread_join(other, NULL);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 5 * bytes);
	assert_int_equal(scene->tree.torn, 0);
	free(record);
}

static void a_large_record_fails_as_one(void **state)
{
	struct scene *scene = *state;
	char *record = calloc(1, 2500000);

	scene->tree.refuse_writes = RFS_ERR_NOSPC;
	append_in_parts(scene, 0, record, 2500000);
	assert_int_equal(drain(scene), RFS_ERR_NOSPC);
	assert_int_equal(scene->tree.inode[scene->ino].size, 0);
	free(record);
}

static void *drain_beside(void *arg)
{
	struct scene *scene = arg;

	assert_int_equal(drain(scene), RFS_ERR_OK);
	return NULL;
}

static void
a_program_writes_on_while_another_waits_for_the_cluster(void **state)
{
	struct scene *scene = *state;
	pthread_t other;

	scene->tree.hold_writes = true;
	assert_int_equal(put(scene, 0, "abc"), RFS_ERR_OK);
	pthread_create(&other, NULL, drain_beside, scene);
	while (scene->tree.writes == 0)
		usleep(1000);
	/* Would never return if it waited for the answer. */
	assert_int_equal(put(scene, 3, "def"), RFS_ERR_OK);
	scene->tree.hold_writes = false;
	pthread_join(other, NULL);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_memory_equal(scene->tree.inode[scene->ino].data, "abcdef", 6);
}

static enum rfs_err append_through(struct scene *scene, uint64_t offset,
				   size_t bytes, uint64_t room_bytes)
{
	static const char data[8192];
	const struct write_cache_write write = {
		.offset = offset,
		.append = true,
		.through = true,
		.room_bytes = room_bytes,
		.data = data,
		.bytes = bytes,
	};

	return write_cache_write(&scene->cache, scene->fs, &write);
}

static void a_write_through_fails_itself_and_only_once(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(append_through(scene, 0, 100, 0), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 100);
	scene->tree.refuse_writes = RFS_ERR_DQUOT;
	assert_int_equal(append_through(scene, 100, 100, 0), RFS_ERR_DQUOT);
	/* This one ends at a page boundary, as if more of it came. */
	assert_int_equal(append_through(scene, 100, 3996, 0), RFS_ERR_DQUOT);
	(void)drain(scene);
	assert_int_equal(scene->lost, RFS_ERR_OK);
}

static void a_record_stays_whole_when_it_is_written_through(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(append_through(scene, 100, 3996, 9000), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 0);
	assert_int_equal(append_through(scene, 4096, 10, 9000), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 1);
	assert_int_equal(scene->tree.inode[scene->ino].size, 4006);
}

/* The program has got a short count, and writes the rest again. */
static void the_rest_of_a_record_that_failed_is_refused(void **state)
{
	struct scene *scene = *state;

	scene->tree.refuse_writes = RFS_ERR_DQUOT;
	assert_int_equal(append_through(scene, 100, 3996, 9000), RFS_ERR_OK);
	assert_int_equal(append_through(scene, 4096, 10, 9000), RFS_ERR_DQUOT);
	scene->tree.refuse_writes = 0;
	assert_int_equal(scene->lost, RFS_ERR_DQUOT);
	assert_int_equal(scene->tree.inode[scene->ino].size, 0);
}

static void a_part_without_room_takes_no_earlier_one_with_it(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(append_through(scene, 100, 3996, 4000), RFS_ERR_OK);
	assert_int_equal(append_through(scene, 4096, 10, 4000), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 2);
}

static void the_write_back_leaves_an_open_record(void **state)
{
	struct scene *scene = *state;
	static const char data[4096];

	assert_int_equal(put_bytes(scene, 0, true, data, 100), RFS_ERR_OK);
	assert_int_equal(put_bytes(scene, 100, true, data, 3996), RFS_ERR_OK);
	scene->cache.record.open_until_raw_ns = INT64_MAX;
	write_cache_push(&scene->cache, scene->fs, 0);
	write_cache_settle(&scene->cache, scene->fs, WRITE_QUEUE_ENDED,
			   INT64_MAX);
	assert_int_equal(scene->tree.inode[scene->ino].size, 100);
	/* The write-back looks again soon: the record may end at any time. */
	const int64_t before_ns = clock_raw_ns();
	const int64_t due_ns = write_cache_due_raw_ns(&scene->cache, 1);

	assert_in_range(due_ns - RECORD_WAIT_NS / 2, before_ns, clock_raw_ns());
	write_cache_begin_sync(&scene->cache);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 4096);
}

static void a_write_beyond_the_largest_file_is_refused_at_once(void **state)
{
	struct scene *scene = *state;

	assert_true(RAFTFS_FILE_BYTES_MAX == INODE_SIZE_MAX);
	assert_int_equal(put(scene, RAFTFS_FILE_BYTES_MAX + 5, "x"),
			 RFS_ERR_FBIG);
	assert_int_equal(put(scene, RAFTFS_FILE_BYTES_MAX - 2, "abc"),
			 RFS_ERR_FBIG);
	assert_int_equal(put(scene, UINT64_MAX - 1, "abc"), RFS_ERR_FBIG);
	assert_int_equal(write_cache_since(&scene->cache), 0);
	(void)drain(scene);
	assert_int_equal(scene->lost, RFS_ERR_OK);
}

static void a_write_under_a_lock_ends_with_its_session(void **state)
{
	struct scene *scene = *state;
	struct write_cache_write write = {.data = "old",
					  .bytes = 3,
					  .session = session_in_use(scene->fs)};

	assert_int_equal(write_cache_write(&scene->cache, scene->fs, &write),
			 RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	write.data = "new";
	assert_int_equal(write_cache_write(&scene->cache, scene->fs, &write),
			 RFS_ERR_OK);
	/* As after a long pause: the library has opened another session. */
	pthread_mutex_lock(&scene->fs->shared->channel.lock);
	scene->fs->shared->channel.inflight.session.id++;
	scene->fs->shared->channel.inflight.session.latest_id++;
	pthread_mutex_unlock(&scene->fs->shared->channel.lock);
	(void)drain(scene);
	assert_int_equal(scene->lost, RFS_ERR_IO);
	assert_memory_equal(scene->tree.inode[scene->ino].data, "old", 3);
	assert_int_equal(put(scene, 0, "any"), RFS_ERR_OK);
	assert_int_equal(drain(scene), RFS_ERR_OK);
}

/* --- ranges --- */

#define WINDOW RANGESET_WINDOW_BYTES

static uint8_t zeros[WINDOW];

static void must_put(struct scene *scene, uint64_t offset, const char *text)
{
	assert_int_equal(put(scene, offset, text), RFS_ERR_OK);
}

static void assert_committed(struct scene *scene, const char *text,
			     size_t bytes)
{
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, bytes);
	assert_memory_equal(scene->tree.inode[scene->ino].data, text, bytes);
}

static void write_to(struct write_cache *cache, struct write_cache_write write)
{

	assert_int_equal(write_cache_write(cache, cache->fs, &write),
			 RFS_ERR_OK);
}

#define WRITE_TO(cache, ...)                                                   \
	write_to(cache, (struct write_cache_write){__VA_ARGS__})

static void writes_of_two_users_share_no_command(void **state)
{
	struct scene *scene = *state;

	must_put(scene, 0, "a");
	WRITE_TO(&scene->cache, .who.uid = 7, .offset = 2, .data = "b",
		 .bytes = 1);
	assert_committed(scene, "a\0b", 3);
	assert_int_equal(scene->tree.writes, 2);
}

/* The first command is repeated range by range when its answer is fetched. */
static void a_write_waits_for_one_in_flight_that_it_overlaps(void **state)
{
	struct scene *scene = *state;

	scene->tree.refuse_ranges = RFS_ERR_LIMIT;
	must_put(scene, 0, "old");
	must_put(scene, 4, "old");
	write_cache_push(&scene->cache, scene->fs, 0);
	must_put(scene, 5, "new");
	assert_committed(scene, "old\0onew", 8);
}

static void after_limit_only_that_command_is_divided(void **state)
{
	struct scene *scene = *state;

	scene->tree.refuse_ranges = RFS_ERR_LIMIT;
	for (uint64_t i = 0; i < 20; i++)
		must_put(scene, 2 * i, "x");
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 20);
	scene->tree.refuse_ranges = 0;
	for (uint64_t i = 0; i < 20; i++)
		must_put(scene, 2 * i + 1, "y");
	assert_committed(scene, "xyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxy", 40);
	assert_int_equal(scene->tree.writes, 21);
}

static void other_failures_of_ranges_are_reported(void **state)
{
	struct scene *scene = *state;

	must_put(scene, 0, "a");
	must_put(scene, 2, "b");
	scene->tree.refuse_ranges = RFS_ERR_NOENT;
	assert_int_equal(drain(scene), RFS_ERR_NOENT);
	assert_int_equal(scene->tree.writes, 0);
}

static void a_divided_command_reports_its_failure(void **state)
{
	struct scene *scene = *state;

	must_put(scene, 0, "a");
	must_put(scene, 2, "b");
	scene->tree.refuse_ranges = RFS_ERR_LIMIT;
	scene->tree.refuse_writes = RFS_ERR_NOSPC;
	assert_int_equal(drain(scene), RFS_ERR_NOSPC);
}

static void a_growing_file_is_sent_without_holes(void **state)
{
	struct scene *scene = *state;

	must_put(scene, 0, "head");
	assert_int_equal(drain(scene), RFS_ERR_OK);
	for (uint64_t i = 0; i < 4 * 3; i++)
		WRITE_TO(&scene->cache, .offset = 4 + i * (WINDOW / 4),
			 .data = zeros, .bytes = WINDOW / 4);
	assert_int_equal(scene->cache.dirty.bytes, 4);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.inode[scene->ino].size, 4 + 3 * WINDOW);
	assert_int_equal(scene->tree.holes, 0);
}

static void a_file_keeps_a_limited_number_of_ranges(void **state)
{
	struct scene *scene = *state;

	for (uint64_t i = 0; i < WRITE_CACHE_FILE_RANGES; i++)
		must_put(scene, 2 * i, "x");
	assert_int_equal(scene->cache.queue.number, 0);
	must_put(scene, 2 * (uint64_t)WRITE_CACHE_FILE_RANGES, "x");
	assert_int_equal(scene->cache.queue.number, 1);
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_equal(scene->tree.writes,
			 WRITE_CACHE_FILE_RANGES / COMMAND_RANGES_MAX + 1);
	for (uint64_t i = 0; i <= WRITE_CACHE_FILE_RANGES; i++)
		assert_int_equal(scene->tree.inode[scene->ino].data[2 * i],
				 'x');
}

static void only_the_first_scattered_commands_leave_early(void **state)
{
	struct scene *scene = *state;
	const size_t bytes = WINDOW / COMMAND_RANGES_MAX;

	scene->tree.refuse_writes = RFS_ERR_NOSPC; /* its files are smaller */
	for (uint64_t i = 1; i <= 4 * (uint64_t)COMMAND_RANGES_MAX; i++) {
		const uint64_t full = (i - 1) / COMMAND_RANGES_MAX;

		WRITE_TO(&scene->cache, .offset = 2 * i * bytes, .data = zeros,
			 .bytes = bytes);
		assert_int_equal(scene->cache.queue.number,
				 full < 2 ? full : 2);
	}
	assert_int_equal(drain(scene), RFS_ERR_NOSPC);
}

/* No window is full, so only a limit sends these. */
static void nearly_fill(struct write_cache *cache, uint64_t windows)
{
	for (uint64_t i = 0; i < windows; i++)
		WRITE_TO(cache, .offset = i * WINDOW, .data = zeros,
			 .bytes = WINDOW - 1);
}

static void a_file_keeps_a_limited_number_of_bytes(void **state)
{
	struct scene *scene = *state;

	scene->tree.refuse_writes = RFS_ERR_NOSPC; /* its files are smaller */
	nearly_fill(&scene->cache, WRITE_CACHE_FILE_BYTES / WINDOW + 1);
	assert_int_equal(scene->cache.queue.number, 1);
	assert_in_range(scene->cache.dirty.bytes, 1, WRITE_CACHE_FILE_BYTES);
	assert_int_equal(drain(scene), RFS_ERR_NOSPC);
}

static void all_files_together_keep_a_limited_number_of_bytes(void **state)
{
	struct scene *scene = *state;
	struct write_cache
		others[WRITE_CACHE_MOUNT_BYTES / WRITE_CACHE_FILE_BYTES];
	const size_t count = sizeof(others) / sizeof(others[0]);

	for (size_t i = 0; i < count; i++) {
		write_cache_init(&others[i], scene->fs, scene->ino,
				 mountstate_take(MOUNTSTATE_FILE));
		nearly_fill(&others[i], WRITE_CACHE_FILE_BYTES / WINDOW);
	}
	assert_int_equal(scene->tree.writes, 0);
	nearly_fill(&scene->cache, 1);
	assert_int_equal(write_cache_since(&scene->cache), 0);
	for (size_t i = 0; i < count; i++) {
		assert_int_equal(write_cache_drain(&others[i], scene->fs),
				 RFS_ERR_OK);
		write_cache_fini(&others[i]);
	}
	nearly_fill(&scene->cache, 1);
	assert_int_not_equal(write_cache_since(&scene->cache), 0);
	assert_int_equal(drain(scene), RFS_ERR_OK);
}

/* --- views and stamps --- */

static void a_view_has_data_in_flight_under_newer_data(void **state)
{
	struct scene *scene = *state;
	struct write_cache_view view = {.offset = 1, .bytes = 8};
	uint8_t seen[] = "........";

	write_cache_send_stamps(&scene->cache, scene->fs);
	must_put(scene, 0, "abcd");
	must_put(scene, 20, "end");
	write_cache_push(&scene->cache, scene->fs, 0);
	must_put(scene, 3, "XY");
	assert_true(write_cache_view(&scene->cache, scene->fs, &view));
	rangeset_lay_over(&view.data, 1, seen, 8);
	write_cache_view_fini(&view);
	assert_string_equal((char *)seen, "bcXY....");
	assert_int_equal(view.end, 23);
	assert_int_equal(scene->cache.queue.number, 1);

	view = (struct write_cache_view){.offset = 5};
	assert_true(write_cache_view(&scene->cache, scene->fs, &view));
	assert_int_equal(view.next.start, 20);
	assert_int_equal(view.next.end, 23);
	assert_int_equal(view.progress, write_cache_progress(&scene->cache));
	assert_int_equal(drain(scene), RFS_ERR_OK);
	assert_int_not_equal(view.progress,
			     write_cache_progress(&scene->cache));
	assert_false(write_cache_view(&scene->cache, scene->fs,
				      &(struct write_cache_view){.bytes = 8}));
}

static void a_view_has_only_the_size_of_appends_that_wait(void **state)
{
	struct scene *scene = *state;
	struct write_cache_view view = {.bytes = 0};

	write_cache_send_stamps(&scene->cache, scene->fs);
	assert_int_equal(put_bytes(scene, 0, true, "abc", 3), RFS_ERR_OK);
	assert_true(write_cache_view(&scene->cache, scene->fs, &view));
	assert_int_equal(view.appended_bytes, 3);
	assert_false(write_cache_view(&scene->cache, scene->fs,
				      &(struct write_cache_view){.bytes = 1}));
	write_cache_begin_sync(&scene->cache);
	write_cache_push(&scene->cache, scene->fs, 0);
	assert_int_not_equal(view.progress,
			     write_cache_progress(&scene->cache));
	assert_int_equal(put_bytes(scene, 3, true, "def", 3), RFS_ERR_OK);
	assert_false(write_cache_view(&scene->cache, scene->fs,
				      &(struct write_cache_view){.bytes = 0}));
	assert_committed(scene, "abcdef", 6);
}

static void a_commit_carries_the_stamp_that_a_view_showed(void **state)
{
	struct scene *scene = *state;
	struct write_cache_view view = {.bytes = 0};

	WRITE_TO(&scene->cache, .data = "a", .bytes = 1, .stamp_ns = 500);
	assert_false(write_cache_view(&scene->cache, scene->fs,
				      &(struct write_cache_view){.bytes = 0}));
	write_cache_push(&scene->cache, scene->fs, 0);
	write_cache_send_stamps(&scene->cache, scene->fs);
	assert_int_equal(write_cache_since(&scene->cache), 0);
	assert_int_equal(scene->tree.range_writes, 0);

	/* A clock that goes back must not hide a write. */
	WRITE_TO(&scene->cache, .data = "b", .bytes = 1, .stamp_ns = 400);
	assert_true(write_cache_view(&scene->cache, scene->fs, &view));
	assert_int_equal(view.stamp_ns, 501);
	assert_committed(scene, "b", 1);
	assert_int_equal(scene->tree.stamp_ns, 501);
}

int main(void)
{
#define IN_SCENE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_SCENE(small_sequential_writes_travel_as_one),
		IN_SCENE(nothing_is_sent_before_it_must_be),
		IN_SCENE(a_write_under_a_lock_ends_with_its_session),
		IN_SCENE(scattered_writes_travel_as_one),
		IN_SCENE(a_sync_or_an_overwrite_ends_the_wait_of_a_stream),
		IN_SCENE(only_a_lone_writer_exceeds_its_share),
		IN_SCENE(the_later_of_two_overlapping_writes_wins),
		IN_SCENE(writes_are_cut_at_windows),
		IN_SCENE(an_appended_record_is_never_divided),
		IN_SCENE(nor_when_the_kernel_divides_it_and_the_buffer_ends),
		IN_SCENE(nor_when_somebody_looks_in_between),
		IN_SCENE(records_larger_than_a_request_come_in_order),
		IN_SCENE(also_when_the_cluster_has_lost_what_was_stored),
		IN_SCENE(also_when_deposits_are_refused_and_they_are_divided),
		IN_SCENE(a_record_larger_than_a_request_is_appended_as_one),
		IN_SCENE(a_large_record_fails_as_one),
		IN_SCENE(
			a_program_writes_on_while_another_waits_for_the_cluster),
		IN_SCENE(a_write_through_fails_itself_and_only_once),
		IN_SCENE(a_record_stays_whole_when_it_is_written_through),
		IN_SCENE(the_rest_of_a_record_that_failed_is_refused),
		IN_SCENE(a_part_without_room_takes_no_earlier_one_with_it),
		IN_SCENE(the_write_back_leaves_an_open_record),
		IN_SCENE(a_write_beyond_the_largest_file_is_refused_at_once),
		IN_SCENE(writes_of_two_users_share_no_command),
		IN_SCENE(a_write_waits_for_one_in_flight_that_it_overlaps),
		IN_SCENE(after_limit_only_that_command_is_divided),
		IN_SCENE(other_failures_of_ranges_are_reported),
		IN_SCENE(a_divided_command_reports_its_failure),
		IN_SCENE(a_growing_file_is_sent_without_holes),
		IN_SCENE(a_file_keeps_a_limited_number_of_ranges),
		IN_SCENE(only_the_first_scattered_commands_leave_early),
		IN_SCENE(a_file_keeps_a_limited_number_of_bytes),
		IN_SCENE(all_files_together_keep_a_limited_number_of_bytes),
		IN_SCENE(a_view_has_data_in_flight_under_newer_data),
		IN_SCENE(a_view_has_only_the_size_of_appends_that_wait),
		IN_SCENE(a_commit_carries_the_stamp_that_a_view_showed),
	};

	if (mountstate_create() != RFS_ERR_OK)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
