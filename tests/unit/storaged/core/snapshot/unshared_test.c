/* What a snapshot's removal would free. Each test removes it, and compares. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/prng.h"
#include "common/units.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/core/snapshot/unshared.h"
#include "tests/unit/storaged/rewriter.h"

#define KIB   UINT64_C(1024)
#define ROOMY 100000u

struct counted {
	uint64_t bytes;
	uint32_t steps;
	bool is_estimate;
};

/* It frees u. */
static struct counted finish(struct rewriter *r, struct unshared *u,
			     const char *name)
{
	struct kv kv = testfs_begin_read(r->fs);
	struct counted counted = {.steps = 0};
	struct moment moment;
	enum rfs_err err;

	while ((err = unshared_step(u, &kv)) == RFS_ERR_BUSY)
		counted.steps++;
	assert_int_equal(err, RFS_ERR_OK);
	assert_int_equal(moment_by_name(&kv, testfs_text(name), &moment),
			 RFS_ERR_OK);
	testfs_end_read(r->fs);
	counted.bytes = unshared_bytes(u, moment.ts_ns);
	counted.is_estimate = unshared_is_estimate(u);
	unshared_free(u);
	return counted;
}

static uint64_t frees(struct rewriter *r, const char *name)
{
	const struct counted counted = finish(r, unshared_new(ROOMY), name);

	assert_false(counted.is_estimate);
	return counted.bytes;
}

static void remove_snapshot(struct rewriter *r, const char *name)
{
	rewriter_snapshot(r, COMMAND_REMOVE_SNAPSHOT, name);
	for (int64_t ns;
	     (ns = testfs_state(r->fs).history_work_ns) && ns <= r->fs->ts_ns;)
		(void)rewriter_apply(r, &(struct command){.op = COMMAND_NOOP});
}

static void expect_frees(struct rewriter *r, const char *name, uint64_t bytes)
{
	rewriter_settle(r);
	const uint64_t before = rewriter_meta(r).chunk_bytes;

	assert_int_equal(frees(r, name), bytes);
	remove_snapshot(r, name);
	rewriter_settle(r);
	assert_int_equal(before - rewriter_meta(r).chunk_bytes, bytes);
}

static uint64_t make_file(struct rewriter *r, const char *name, size_t bytes)
{
	const uint64_t ino = rewriter_create(r, name);

	rewriter_write(r, ino, 0, NULL, bytes);
	return ino;
}

static void data_of_two_neighbours_counts_for_the_last_one(void **state)
{
	struct rewriter *r = *state;

	make_file(r, "both", 100 * KIB);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "a");
	make_file(r, "small", 7);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "b");
	rewriter_unlink(r, "both");
	rewriter_unlink(r, "small");
	assert_int_equal(frees(r, "a"), 0);
	expect_frees(r, "b", 7);
	expect_frees(r, "a", 100 * KIB);
}

static void an_overwritten_part_counts_without_its_chunk(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r, "f", 256 * KIB);

	rewriter_snapshot(r, COMMAND_SNAPSHOT, "a");
	rewriter_write(r, ino, 64 * KIB, NULL, 8 * KIB);
	expect_frees(r, "a", 8 * KIB);
}

static void clones_and_links_keep_data_and_count_once(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r, "f", 100 * KIB);

	rewriter_copy(r, ino, 0, rewriter_create(r, "clone"), 0, 100 * KIB);
	assert_int_equal(testfs_link(r->fs, INODE_ROOT, "link", ino),
			 RFS_ERR_OK);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "a");
	rewriter_unlink(r, "f");
	rewriter_unlink(r, "clone");
	assert_int_equal(frees(r, "a"), 0);
	rewriter_unlink(r, "link");
	expect_frees(r, "a", 100 * KIB);
}

static void a_snapshot_in_the_window_frees_nothing(void **state)
{
	struct rewriter *r = *state;
	struct command window = {.op = COMMAND_SET_WINDOW,
				 .length = 100000 * NS_PER_SEC,
				 .offset = 10000 * NS_PER_SEC};

	assert_int_equal(rewriter_apply(r, &window), RFS_ERR_OK);
	make_file(r, "f", 100);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "a");
	rewriter_unlink(r, "f");
	expect_frees(r, "a", 0);
}

/* Each chunk loses a half to the present. */
static uint64_t halve_chunks(struct rewriter *r, uint64_t count)
{
	const uint64_t ino = rewriter_create(r, "f");

	for (uint64_t i = 0; i < count; i++)
		rewriter_write(r, ino, i * 100, NULL, 100);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "a");
	for (uint64_t i = 0; i < count; i++)
		rewriter_punch(r, ino, i * 100, 50);
	return ino;
}

static void too_many_uses_give_an_estimate_in_short_steps(void **state)
{
	struct rewriter *r = *state;

	halve_chunks(r, 1000);
	const struct counted counted = finish(r, unshared_new(300), "a");

	assert_int_equal(frees(r, "a"), 50000);
	assert_true(counted.is_estimate);
	assert_in_range(counted.bytes, 42000, 58000);
	assert_in_range(counted.steps, 1900 / UNSHARED_STEP_RECORDS,
			2100 / UNSHARED_STEP_RECORDS);
}

static void a_count_ends_although_the_state_changes(void **state)
{
	struct rewriter *r = *state;
	struct unshared *u = unshared_new(ROOMY);
	const uint64_t ino = halve_chunks(r, 100);
	struct kv kv = testfs_begin_read(r->fs);

	assert_int_equal(unshared_step(u, &kv), RFS_ERR_BUSY);
	testfs_end_read(r->fs);
	rewriter_punch(r, ino, 0, 10000);
	const struct counted counted = finish(r, u, "a");

	assert_true(counted.is_estimate);
	assert_int_equal(counted.bytes, 10000);
}

/* --- the model: the bytes of chunks that any tree shows --- */

#define FILES	    3u
#define STEPS	    120u
#define CHUNK_BYTES 64u

static const char *const names[] = {"a", "b", "c", "d"};
#define NAMES (sizeof(names) / sizeof(names[0]))

struct shown {
	struct shown_chunk {
		uint64_t id, bytes;
		uint64_t mask; /* a bit for each byte */
	} chunks[STEPS + 1];
};

static struct shown_chunk *chunk_in(struct shown *shown, uint64_t id)
{
	struct shown_chunk *chunk = shown->chunks;

	while (chunk->id != 0 && chunk->id != id)
		chunk++;
	return chunk;
}

static bool mark(void *ctx, const struct query_extent *extent)
{
	struct shown_chunk *chunk = chunk_in(ctx, extent->chunk);

	chunk->id = extent->chunk;
	chunk->bytes = extent->chunk_bytes;
	for (uint64_t i = 0; chunk->id != 0 && i < extent->length; i++)
		chunk->mask |= UINT64_C(1) << (extent->chunk_offset + i);
	return true;
}

/* A tag of 0 stands for the present. */
static struct shown look(struct rewriter *r, const uint64_t *inos,
			 const uint64_t *tags)
{
	struct kv present = testfs_begin_read(r->fs), *kv;
	struct shown shown = {0};
	struct past past;

	for (size_t i = 0; i < (NAMES + 1) * FILES; i++) {
		const uint64_t tag = tags[i / FILES], ino = inos[i % FILES];

		assert_int_equal(past_open(&past, &present,
					   tag ? pastino_make(tag, ino) : ino,
					   &kv),
				 RFS_ERR_OK);
		assert_int_equal(query_map(kv, ino, 0, KIB, mark, &shown),
				 RFS_ERR_OK);
	}
	testfs_end_read(r->fs);
	return shown;
}

static uint64_t remove_and_compare(struct rewriter *r, const uint64_t *inos,
				   uint64_t *tags, size_t at)
{
	const uint64_t told = frees(r, names[at]);
	const struct shown before = look(r, inos, tags);
	uint64_t lost = 0;

	remove_snapshot(r, names[at]);
	tags[at] = 0;
	struct shown after = look(r, inos, tags);

	for (const struct shown_chunk *c = before.chunks; c->id != 0; c++)
		lost += testfs_holds(r->fs, c->id)
				? (uint64_t)__builtin_popcountll(
					  c->mask &
					  ~chunk_in(&after, c->id)->mask)
				: c->bytes;
	assert_int_equal(told, lost);
	return lost;
}

static uint64_t play(struct prng *prng)
{
	struct rewriter *r = rewriter_new(KIB * KIB);
	uint64_t inos[FILES], tags[NAMES + 1] = {0}, lost = 0;

	for (size_t i = 0; i < FILES; i++)
		inos[i] = rewriter_create(r, names[i]);
	for (uint32_t step = 0; step < STEPS; step++) {
		const uint64_t choice = prng_below(prng, 10);
		const uint64_t file = prng_below(prng, FILES);
		const uint64_t at = prng_below(prng, NAMES);
		const uint64_t offset = prng_below(prng, 100);
		const uint64_t bytes = 1 + prng_below(prng, CHUNK_BYTES);
		const uint64_t other = inos[(file + 1) % FILES];

		if (choice < 4) {
			rewriter_write(r, inos[file], offset, NULL, bytes);
		} else if (choice < 5) {
			rewriter_truncate(r, inos[file], offset);
		} else if (choice < 8) {
			rewriter_copy(r,
				      tags[at] ? pastino_make(tags[at], other)
					       : other,
				      prng_below(prng, 50), inos[file], offset,
				      bytes);
		} else if (tags[at] != 0) {
			lost += remove_and_compare(r, inos, tags, at);
		} else {
			rewriter_snapshot(r, COMMAND_SNAPSHOT, names[at]);
			tags[at] = rewriter_meta(r).history.last_tag;
		}
	}
	rewriter_free(r);
	return lost;
}

static void random_writes_and_clones_agree_with_the_model(void **state)
{
	struct prng prng;
	uint64_t lost = 0;

	(void)state;
	prng_seed(&prng, 1);
	for (int round = 0; round < 40; round++)
		lost += play(&prng);
	assert_true(lost > 5000);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(data_of_two_neighbours_counts_for_the_last_one),
		TEST(an_overwritten_part_counts_without_its_chunk),
		TEST(clones_and_links_keep_data_and_count_once),
		TEST(a_snapshot_in_the_window_frees_nothing),
		TEST(too_many_uses_give_an_estimate_in_short_steps),
		TEST(a_count_ends_although_the_state_changes),
		cmocka_unit_test(random_writes_and_clones_agree_with_the_model),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
