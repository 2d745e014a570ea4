/* No entry does much, whatever its command finds (F26). Work is counted in
 * key-value operations. Each case runs under a snapshot and two quotas, and
 * goes on until nothing is left for later entries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "common/pastino.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/meta.h"
#include "tests/unit/storaged/ranges.h"
#include "tests/unit/storaged/testfs.h"

#define OPERATIONS_MAX 16000u
#define READS_MAX      60000u /* of entries that mostly walk */

#define EXTENTS UINT64_C(4096) /* of one byte each */
#define MANY	4000u
#define USER	1000u
#define ROOT	INODE_ROOT

struct world {
	struct testfs *fs;
	uint64_t dir;
	uint64_t file; /* "f" */
	uint64_t tag;  /* of the snapshot "s" */
	size_t most;   /* operations of one entry */
};

static const uint8_t data[65536];

static enum rfs_err try(struct world *w, struct command command)
{
	enum rfs_err err;

	do {
		err = testfs_apply(w->fs, &command);
		if (w->fs->operations > w->most)
			w->most = w->fs->operations;
	} while (w->fs->result.wait);
	return err;
}

#define TRY(w, ...) try(w, (struct command){__VA_ARGS__})
#define RUN(w, ...) assert_int_equal(TRY(w, __VA_ARGS__), RFS_ERR_OK)

static void settle(struct world *w)
{
	while (testfs_state(w->fs).trash_count ||
	       testfs_state(w->fs).history_work_ns)
		RUN(w, .op = COMMAND_NOOP);
}

static struct bytes numbered(uint32_t number)
{
	static char name[16];

	snprintf(name, sizeof(name), "user.%05u", number);
	return testfs_text(name);
}

static uint64_t create(struct world *w, struct bytes name)
{
	RUN(w, .op = COMMAND_CREATE, .ino = w->dir, .name = name, .uid = USER);
	return w->fs->result.attr.ino;
}

static void copy(struct world *w, uint64_t source, uint64_t from, uint64_t ino,
		 uint64_t to, uint64_t bytes)
{
	for (uint64_t done = 0; done < bytes; done += w->fs->result.value)
		RUN(w, .op = COMMAND_COPY, .target = source, .ino = ino,
		    .size_bytes = from + done, .offset = to + done,
		    .length = bytes - done);
}

/* Extents of one byte, one for each `step` bytes. */
static void fragment(struct world *w, uint64_t ino, uint64_t count,
		     uint64_t step)
{
	assert_int_equal(testfs_write(w->fs, ino, step - 1, data, 1),
			 RFS_ERR_OK);
	for (uint64_t size = step; size < count * step; size *= 2)
		copy(w, ino, 0, ino, size, size);
}

static void snapshot(struct world *w, const char *name)
{
	struct meta meta;

	RUN(w, .op = COMMAND_SNAPSHOT, .name = testfs_text(name));
	struct kv kv = testfs_begin_read(w->fs);

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	testfs_end_read(w->fs);
	w->tag = meta.history.last_tag;
}

static void set_quotas(struct world *w, uint64_t bytes)
{
	RUN(w, .op = COMMAND_SET_QUOTA, .target = w->dir, .size_bytes = bytes);
	RUN(w, .op = COMMAND_SET_QUOTA, .flags = COMMAND_QUOTA_USER,
	    .target = USER, .size_bytes = bytes);
}

static struct world begin(bool bounded)
{
	struct world w = {.fs = testfs_new()};

	if (bounded)
		RUN(&w, .op = COMMAND_ADOPT_BOUNDS);
	RUN(&w, .op = COMMAND_MKDIR, .ino = ROOT, .name = testfs_text("d"));
	w.dir = w.fs->result.attr.ino;
	w.file = create(&w, testfs_text("f"));
	return w;
}

static void end(struct world *w, const char *what, size_t most)
{
	settle(w);
	print_message("%s: at most %zu operations\n", what, w->most);
	assert_in_range(w->most, 1, most);
	testfs_free(w->fs);
}

/* --- a fragmented file --- */

static void resize(struct world *w, uint64_t size)
{
	RUN(w, .op = COMMAND_SETATTR, .ino = w->file,
	    .set_mask = COMMAND_SET_SIZE, .size_bytes = size);
}

static void allocate(struct world *w, uint32_t flags, uint64_t length)
{
	RUN(w, .op = COMMAND_FALLOCATE, .ino = w->file, .flags = flags,
	    .offset = 10, .length = length);
}

static void fill(struct world *w, struct command command, size_t bytes)
{
	command.data = (struct bytes){data, bytes};
	testfs_sha256(data, bytes, command.sha256);
	assert_int_equal(try(w, command), RFS_ERR_OK);
}

static void truncate_middle(struct world *w)
{
	resize(w, EXTENTS / 4);
}

static void truncate_twice_and_grow(struct world *w)
{
	resize(w, EXTENTS / 2);
	resize(w, 10);
	fill(w, (struct command){.op = COMMAND_WRITE, .ino = w->file}, EXTENTS);
}

static void truncate_all(struct world *w)
{
	resize(w, 0);
}

static void punch(struct world *w)
{
	allocate(w, COMMAND_PUNCH | COMMAND_KEEP_SIZE, EXTENTS - 20);
}

static void zero(struct world *w)
{
	allocate(w, COMMAND_ZERO, EXTENTS);
}

static void collapse_much(struct world *w)
{
	allocate(w, COMMAND_COLLAPSE, EXTENTS - 20);
}

static void collapse_little(struct world *w)
{
	allocate(w, COMMAND_COLLAPSE, 1);
}

static void insert(struct world *w)
{
	allocate(w, COMMAND_INSERT, 1);
}

static void overwrite(struct world *w)
{
	fill(w, (struct command){.op = COMMAND_WRITE, .ino = w->file}, EXTENTS);
}

static void overwrite_and_set(struct world *w)
{
	fill(w, (struct command){.op = COMMAND_WRITE_SET, .ino = w->file},
	     EXTENTS);
}

static void overwrite_ranges(struct world *w)
{
	const uint32_t bytes = CHUNKMAP_SCATTER_MAX / COMMAND_RANGES_MAX;

	fill(w,
	     (struct command){.op = COMMAND_WRITE_RANGES,
			      .ino = w->file,
			      .ranges =
				      RANGES(0, bytes, 16, COMMAND_RANGES_MAX)},
	     (size_t)CHUNKMAP_SCATTER_MAX);
}

static void put(struct world *w)
{
	fill(w,
	     (struct command){.op = COMMAND_PUT,
			      .ino = w->dir,
			      .name = testfs_text("f")},
	     10);
}

static void copy_hole_over(struct world *w)
{
	const uint64_t hole = create(w, testfs_text("g"));

	assert_int_equal(testfs_truncate(w->fs, hole, EXTENTS), RFS_ERR_OK);
	copy(w, hole, 0, w->file, 0, EXTENTS);
}

static void copy_from_past(struct world *w)
{
	copy(w, pastino_make(w->tag, w->file), 0, w->file, 0, EXTENTS);
}

static void rename_over(struct world *w)
{
	create(w, testfs_text("g"));
	RUN(w, .op = COMMAND_RENAME, .ino = w->dir, .name = testfs_text("g"),
	    .target = w->dir, .target_name = testfs_text("f"));
}

static void unlink_file(struct world *w)
{
	RUN(w, .op = COMMAND_UNLINK, .ino = w->dir, .name = testfs_text("f"));
}

static void remove_snapshots(struct world *w)
{
	snapshot(w, "t");
	punch(w);
	settle(w);
	RUN(w, .op = COMMAND_REMOVE_SNAPSHOT, .name = testfs_text("t"));
	settle(w);
	RUN(w, .op = COMMAND_REMOVE_SNAPSHOT, .name = testfs_text("s"));
}

#define CASE(name) {#name, name}

static const struct {
	const char *name;
	void (*run)(struct world *w);
} changes[] = {
	CASE(truncate_middle),
	CASE(truncate_twice_and_grow),
	CASE(truncate_all),
	CASE(punch),
	CASE(zero),
	CASE(collapse_much),
	CASE(collapse_little),
	CASE(insert),
	CASE(overwrite),
	CASE(overwrite_and_set),
	CASE(overwrite_ranges),
	CASE(put),
	CASE(copy_hole_over),
	CASE(copy_from_past),
	CASE(rename_over),
	CASE(unlink_file),
	CASE(remove_snapshots),
};

static struct world fragmented(bool bounded)
{
	struct world w = begin(bounded);

	set_quotas(&w, 1u << 20);
	fragment(&w, w.file, EXTENTS, 1);
	settle(&w);
	snapshot(&w, "s");
	w.most = 0;
	return w;
}

static void no_change_of_a_fragmented_file_does_much(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		struct world w = fragmented(true);

		changes[i].run(&w);
		end(&w, changes[i].name, OPERATIONS_MAX);
	}
}

/* This also shows that the file is large enough for the test above. */
static void entries_before_the_rules_do_everything_at_once(void **state)
{
	struct world w = fragmented(false);

	(void)state;
	truncate_middle(&w);
	assert_int_equal(w.fs->result.attr.allocated_bytes, EXTENTS / 4);
	assert_int_equal(testfs_state(w.fs).trash_count, 0);
	assert_true(w.most > OPERATIONS_MAX);
	end(&w, "earlier rules", SIZE_MAX);
}

/* --- long walks --- */

static void a_full_quota_lets_a_fragmented_file_be_overwritten(void **state)
{
	struct world w = begin(true);

	(void)state;
	fragment(&w, w.file, sizeof(data), 1);
	set_quotas(&w, sizeof(data));
	settle(&w);
	w.most = 0;
	fill(&w, (struct command){.op = COMMAND_WRITE, .ino = w.file},
	     sizeof(data));
	assert_in_range(w.most, 1, OPERATIONS_MAX);
	testfs_free(w.fs);
}

static void a_copy_passes_few_extents_of_later_times(void **state)
{
	const uint64_t count = 32768, step = 1024;
	struct world w = begin(true);
	const uint64_t other = create(&w, testfs_text("g"));

	(void)state;
	resize(&w, count * step);
	snapshot(&w, "s");
	fragment(&w, w.file, count, step);
	w.most = 0;
	copy(&w, pastino_make(w.tag, w.file), 0, other, 0, count * step);
	assert_int_equal(w.fs->result.attr.size_bytes, count * step);
	assert_int_equal(w.fs->result.attr.allocated_bytes, 0);
	end(&w, "copy from the past", READS_MAX);
}

/* --- many inodes and attributes --- */

static void the_attributes_of_an_inode_go_in_steps(void **state)
{
	struct world w = begin(true);

	(void)state;
	set_quotas(&w, 1u << 20);
	for (uint32_t i = 0; i < MANY; i++)
		RUN(&w, .op = COMMAND_SETXATTR, .ino = w.file,
		    .name = numbered(i));
	snapshot(&w, "s");
	unlink_file(&w);
	end(&w, "attributes", OPERATIONS_MAX);
}

/* Each of 64 sessions has a removed file open, or has not settled it. */
static void end_many_files(enum command_op opens, const char *what)
{
	struct world w = begin(true);

	fragment(&w, w.file, 64, 1);
	for (uint32_t i = 0; i < 64; i++) {
		const uint64_t ino = create(&w, numbered(i));

		copy(&w, w.file, 0, ino, 0, 64);
		RUN(&w, .op = opens, .lease_ns = 1);
		if (opens == COMMAND_OPEN_SESSION)
			RUN(&w, .op = COMMAND_OPEN, .ino = ino,
			    .session = w.fs->result.value, .seq = 1);
	}
	set_quotas(&w, 1u << 20);
	snapshot(&w, "s");
	for (uint32_t i = 0; i < 64; i++)
		RUN(&w, .op = COMMAND_UNLINK, .ino = w.dir,
		    .name = numbered(i));
	RUN(&w, .op = COMMAND_END_OVERDUE);
	settle(&w);
	assert_int_equal(testfs_state(w.fs).inode_count, 3);
	end(&w, what, OPERATIONS_MAX);
}

static void files_that_end_together_share_a_limit(void **state)
{
	(void)state;
	end_many_files(COMMAND_OPEN_SESSION, "overdue sessions");
	end_many_files(COMMAND_OPEN_KEEPER, "settled orphans");
}

static void a_large_directory_costs_no_entry_much(void **state)
{
	struct world w = begin(false);
	uint64_t hold = 0, cookie = 0;

	(void)state;
	for (uint32_t i = 0; i < MANY; i++)
		RUN(&w, .op = COMMAND_OPEN, .ino = create(&w, numbered(i)));
	snapshot(&w, "s");
	set_quotas(&w, 1u << 20);
	settle(&w);
	RUN(&w, .op = COMMAND_ADOPT_BOUNDS);
	settle(&w);
	RUN(&w, .op = COMMAND_SET_QUOTA, .flags = COMMAND_QUOTA_CLEAR,
	    .target = w.dir);
	RUN(&w, .op = COMMAND_SET_QUOTA, .target = USER,
	    .flags = COMMAND_QUOTA_USER | COMMAND_QUOTA_CLEAR);
	do {
		RUN(&w, .op = COMMAND_HOLD, .ino = w.dir, .target = hold,
		    .offset = cookie);
		hold = hold ? hold : w.fs->index;
		cookie = w.fs->result.value;
	} while (cookie);
	RUN(&w, .op = COMMAND_REMOVE_SNAPSHOT, .name = testfs_text("s"));
	RUN(&w, .op = COMMAND_END_SESSION);
	end(&w, "quotas, hold and open files", OPERATIONS_MAX);
}

static void ranges_that_split_extents_do_not_do_much(void **state)
{
	struct world w = begin(true);

	(void)state;
	set_quotas(&w, 1u << 20);
	assert_int_equal(testfs_write(w.fs, w.file, 0, data, 4), RFS_ERR_OK);
	for (uint64_t size = 4; size < EXTENTS; size *= 2)
		copy(&w, w.file, 0, w.file, size, size);
	settle(&w);
	snapshot(&w, "s");
	w.most = 0;
	fill(&w,
	     (struct command){.op = COMMAND_WRITE_RANGES,
			      .ino = w.file,
			      .ranges = RANGES(2, 8, 16, COMMAND_RANGES_MAX)},
	     (size_t)8 * COMMAND_RANGES_MAX);
	end(&w, "ranges that split", OPERATIONS_MAX);
}

/* Many chunks with past and present extents, which can all be joined. */
static void a_relocation_does_not_do_much(void **state)
{
	static uint8_t sources[COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES];
	struct world w = begin(true);
	const uint64_t spare = create(&w, testfs_text("g"));
	struct writer writer;

	(void)state;
	set_quotas(&w, UINT32_MAX);
	writer_init(&writer, sources, sizeof(sources));
	for (uint32_t at = 0; at < COMMAND_SOURCES_MAX; at++) {
		fill(&w,
		     (struct command){
			     .op = COMMAND_WRITE, .ino = spare, .offset = at},
		     1);
		command_source_write(
			&writer, &(struct command_source){
					 at, 1, 0, w.fs->effects.stored.chunk});
	}
	for (uint64_t at = 0; at < 3 * EXTENTS; at += COMMAND_SOURCES_MAX)
		copy(&w, spare, 0, w.file, at, COMMAND_SOURCES_MAX);
	snapshot(&w, "s");
	allocate(&w, COMMAND_PUNCH | COMMAND_KEEP_SIZE, 300);
	w.most = 0;
	fill(&w,
	     (struct command){.op = COMMAND_RELOCATE,
			      .target = w.file,
			      .length = 3 * EXTENTS,
			      .sources = {sources, sizeof(sources)}},
	     COMMAND_SOURCES_MAX);
	assert_true(w.fs->result.value > 0);
	end(&w, "relocate", OPERATIONS_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_change_of_a_fragmented_file_does_much),
		cmocka_unit_test(
			entries_before_the_rules_do_everything_at_once),
		cmocka_unit_test(
			a_full_quota_lets_a_fragmented_file_be_overwritten),
		cmocka_unit_test(a_copy_passes_few_extents_of_later_times),
		cmocka_unit_test(the_attributes_of_an_inode_go_in_steps),
		cmocka_unit_test(files_that_end_together_share_a_limit),
		cmocka_unit_test(a_large_directory_costs_no_entry_much),
		cmocka_unit_test(a_relocation_does_not_do_much),
		cmocka_unit_test(ranges_that_split_extents_do_not_do_much),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
