/* Snapshots cost what was overwritten, and show the same after compaction.
 * RAFTFS_SEED=N plays one seed, RAFTFS_SEEDS=N that many. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/prng.h"
#include "storaged/core/compaction/layers.h"
#include "storaged/core/snapshot/history.h"
#include "tests/unit/storaged/ranges.h"
#include "tests/unit/storaged/rewriter.h"

#define SEEDS	12u
#define ROUNDS	24u
#define BLOCK	UINT64_C(4096)
#define BLOCKS	512u
#define KEPT	3u /* rolling moments */
#define STEP_NS NS_PER_SEC

/* --- an image --- */

/* Each write of a block has a new serial, which is also its content. */
struct image {
	uint64_t ino; /* of the present or of a moment; 0: none */
	uint32_t serials[BLOCKS];
};

struct model {
	struct rewriter *r;
	struct prng prng;
	uint64_t seed;
	uint32_t serial;
	/* The present, an old snapshot, and the rolling moments. */
	struct image images[2 + KEPT];
};

static uint32_t words[BLOCKS][BLOCK / sizeof(uint32_t)];

static uint32_t draw(struct model *m, uint32_t bound)
{
	return (uint32_t)prng_below(&m->prng, bound);
}

/* One chunk for `count` blocks that are `step` apart. */
static void write_blocks(struct model *m, uint32_t first, uint32_t step,
			 uint32_t count)
{
	struct command command = {
		.op = COMMAND_WRITE_RANGES,
		.ino = m->images[0].ino,
		.ranges = RANGES(first * BLOCK, BLOCK, step * BLOCK, count)};

	for (uint32_t i = 0; i < count; i++)
		words[i][0] = m->images[0].serials[first + i * step] =
			++m->serial;
	if (step == 1) {
		rewriter_write(m->r, command.ino, first * BLOCK, words,
			       count * BLOCK);
		return;
	}
	rewriter_set_content(m->r, &command, words, count * BLOCK, count > 16);
	assert_int_equal(rewriter_apply(m->r, &command), RFS_ERR_OK);
}

static void overwrite_some(struct model *m)
{
	const uint32_t goal = m->serial + BLOCKS / 12;

	while (m->serial < goal) {
		const uint32_t count = m->seed % 3 ? 1 + draw(m, 24) : 1;
		const uint32_t step = m->seed % 3 == 1 ? 2 + draw(m, 19) : 1;

		write_blocks(m, draw(m, BLOCKS - (count - 1) * step), step,
			     count);
	}
}

static uint64_t in_newest_moment(struct rewriter *r, uint64_t ino)
{
	return pastino_make(rewriter_meta(r).history.last_tag, ino);
}

static void remember(struct model *m, struct image *image)
{
	*image = m->images[0];
	image->ino = in_newest_moment(m->r, image->ino);
}

static void roll(struct model *m, uint32_t round)
{
	const char name[] = {(char)('a' + round % KEPT), 0};
	struct command noop = {.op = COMMAND_NOOP};

	if (m->seed % 2) {
		m->r->fs->ts_ns += STEP_NS;
		assert_int_equal(rewriter_apply(m->r, &noop), RFS_ERR_OK);
	} else {
		if (round >= KEPT)
			rewriter_snapshot(m->r, COMMAND_REMOVE_SNAPSHOT, name);
		rewriter_snapshot(m->r, COMMAND_SNAPSHOT, name);
	}
	remember(m, &m->images[2 + round % KEPT]);
}

/* Returns the bytes of all different blocks that the images show. */
static uint64_t check_images(struct model *m)
{
	bool *seen = test_calloc(m->serial + 1, sizeof(*seen));
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < 2 + KEPT; i++) {
		const struct image *image = &m->images[i];

		if (!image->ino)
			continue;
		rewriter_read(m->r, image->ino, words, sizeof(words));
		for (uint32_t block = 0; block < BLOCKS; block++) {
			assert_int_equal(words[block][0],
					 image->serials[block]);
			bytes += seen[image->serials[block]] ? 0 : BLOCK;
			seen[image->serials[block]] = true;
		}
	}
	test_free(seen);
	return bytes;
}

static void play(uint64_t seed)
{
	struct model m = {.r = rewriter_new(MIB), .seed = seed};
	struct command window = {.op = COMMAND_SET_WINDOW,
				 .length = (KEPT - 1) * STEP_NS,
				 .offset = STEP_NS};
	uint64_t percent = 0;

	prng_seed(&m.prng, seed);
	m.images[0].ino = rewriter_create(m.r, "image");
	if (seed % 2)
		assert_int_equal(rewriter_apply(m.r, &window), RFS_ERR_OK);
	for (uint32_t block = 0; block < BLOCKS; block += MIB / BLOCK)
		write_blocks(&m, block, 1, MIB / BLOCK);
	if (seed % 4 >= 2) {
		rewriter_snapshot(m.r, COMMAND_SNAPSHOT, "old");
		remember(&m, &m.images[1]);
	}
	for (uint32_t round = 0; round < ROUNDS; round++) {
		agenda_allow(m.r->agenda, WASTE_CRUMBS);
		overwrite_some(&m);
		roll(&m, round);
		rewriter_settle(m.r);
		const uint64_t needed_bytes = check_images(&m);

		percent = MAX(percent, 100 * rewriter_meta(m.r).chunk_bytes /
					       needed_bytes);
	}
	const uint64_t copied =
		100 * m.r->rewritten_bytes / ((m.serial - BLOCKS) * BLOCK);

	print_message("seed %" PRIu64 ": space %" PRIu64 " %%, copied %" PRIu64
		      " %%\n",
		      seed, percent, copied);
	assert_in_range(percent, 100, 130);
	assert_in_range(copied, 0, 100 * WASTE_BUSY_SHARE);
	rewriter_free(m.r);
}

static void an_image_costs_its_size_and_what_was_overwritten(void **state)
{
	const char *one = getenv("RAFTFS_SEED"), *many = getenv("RAFTFS_SEEDS");
	const uint64_t first = one ? strtoull(one, NULL, 10) : 1;
	const uint64_t count = many ? strtoull(many, NULL, 10) : SEEDS;

	(void)state;
	for (uint64_t seed = first; seed < first + (one ? 1 : count); seed++)
		play(seed);
}

/* --- single cases --- */

static uint8_t noise[MIB];

static uint64_t make_file(struct rewriter *r)
{
	const uint64_t ino = rewriter_create(r, "a");

	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)(i % 251);
	rewriter_write(r, ino, 0, noise, MIB);
	return ino;
}

/* Returns the file's number in the snapshot. */
static uint64_t snapshot(struct rewriter *r, uint64_t ino)
{
	char name[24];

	snprintf(name, sizeof(name), "%" PRIu64, r->fs->index);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, name);
	return in_newest_moment(r, ino);
}

static void assert_shows(struct rewriter *r, uint64_t ino, size_t from,
			 size_t bytes)
{
	assert_int_equal(rewriter_read(r, ino, words, sizeof(words)), bytes);
	assert_memory_equal(words, noise + from, bytes);
}

static uint64_t settled_bytes(struct rewriter *r)
{
	rewriter_settle(r);
	return rewriter_meta(r).chunk_bytes;
}

static void a_truncated_file_and_its_past_share_one_copy(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_truncate(r, ino, 3000);
	const uint64_t past = snapshot(r, ino);

	rewriter_truncate(r, ino, 1000);
	assert_int_equal(settled_bytes(r), 3000);
	assert_shows(r, past, 0, 3000);
	assert_shows(r, ino, 0, 1000);
}

static void a_scan_finds_the_past_of_a_deleted_file(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_truncate(r, ino, 3000);
	const uint64_t past = snapshot(r, ino);

	rewriter_unlink(r, "a");
	rewriter_restart(r);
	assert_int_equal(settled_bytes(r), 3000);
	assert_int_equal(rewriter_meta(r).history.kept_bytes, 3000);
	assert_shows(r, past, 0, 3000);
}

/* It has so many extents that the file gets another map. */
static void the_past_of_a_replaced_file_is_compacted(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_truncate(r, ino, 3000);
	for (uint64_t at = 0; at < 3000; at += 10)
		rewriter_write(r, ino, at, noise + at, 1);
	const uint64_t past = snapshot(r, ino);

	rewriter_truncate(r, ino, 0);
	rewriter_write(r, ino, 0, noise + 7, 500);
	assert_in_range(settled_bytes(r), 3500, 3500 + WASTE_DEAD_MIN_BYTES);
	assert_shows(r, past, 0, 3000);
	assert_shows(r, ino, 7, 500);
}

static void the_past_of_a_clone_shares_until_its_source_goes(void **state)
{
	struct rewriter *r = *state;
	const uint64_t source = make_file(r), clone = rewriter_create(r, "b");

	rewriter_copy(r, source, 5, clone, 0, MIB / 2);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "both");
	rewriter_unlink(r, "a");
	const uint64_t past = snapshot(r, clone);

	rewriter_unlink(r, "b");
	assert_int_equal(settled_bytes(r), MIB);
	rewriter_snapshot(r, COMMAND_REMOVE_SNAPSHOT, "both");
	assert_int_equal(settled_bytes(r), MIB / 2);
	assert_shows(r, past, 5, MIB / 2);
}

static void a_clone_with_a_few_writes_goes_on_sharing(void **state)
{
	struct rewriter *r = *state;
	const uint64_t source = make_file(r), clone = rewriter_create(r, "b");

	rewriter_copy(r, source, 0, clone, 0, MIB);
	rewriter_write(r, clone, 5000, NULL, 100);
	snapshot(r, clone);
	rewriter_write(r, clone, 9000, NULL, 100);
	assert_int_equal(settled_bytes(r), MIB + 200);
}

static void versions_in_two_windows_are_copied_once(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, MIB - 9000, NULL, MIB);
	rewriter_truncate(r, ino, MIB + 1000);
	snapshot(r, ino);
	rewriter_punch(r, ino, MIB - 1000, 10);
	assert_int_equal(settled_bytes(r), 10000);
}

static void versions_that_were_made_after_the_copy_move_too(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_truncate(r, ino, 3000);
	snapshot(r, ino);
	rewriter_truncate(r, ino, 2000);
	assert_true(rewriter_look(r, ino, 0));
	struct rewrite *rewrite = rewriter_prepare(r, false);
	const uint64_t past = snapshot(r, ino);

	rewriter_punch(r, ino, 500, 10);
	assert_int_equal(rewriter_apply(r, &rewrite->command), RFS_ERR_OK);
	free(rewrite);
	assert_int_equal(rewriter_meta(r).chunk_bytes, 3000);
	assert_shows(r, past, 0, 2000);
}

static void a_version_that_was_copied_in_part_stays(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r), past = snapshot(r, ino);

	rewriter_truncate(r, ino, 2000);
	assert_true(rewriter_look(r, ino, 0));
	r->plan.parts[0].length = r->plan.bytes = 3000;
	struct rewrite *rewrite = rewriter_prepare(r, false);

	assert_int_equal(rewriter_apply(r, &rewrite->command), RFS_ERR_OK);
	free(rewrite);
	assert_int_equal(rewriter_meta(r).chunk_bytes, MIB + 3000);
	assert_shows(r, past, 0, MIB);
}

static void one_key_may_have_more_versions_than_a_look_takes(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r), count = LAYERS_VERSIONS_MAX + 100;
	uint64_t past = 0;

	for (uint64_t i = 1; i <= count; i++) {
		rewriter_write(r, ino, 0, noise + i, 100);
		rewriter_truncate(r, ino, 10);
		past = snapshot(r, ino);
	}
	rewriter_unlink(r, "a");
	assert_in_range(settled_bytes(r), 10 * count, 12 * count);
	assert_shows(r, past, count, 10);
}

static void appends_are_joined_without_a_second_copy(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");
	char name[] = "a";

	snapshot(r, ino);
	for (uint64_t at = 0; name[0] <= 'z'; name[0]++, at += 100) {
		rewriter_write(r, ino, at, NULL, 100);
		rewriter_snapshot(r, COMMAND_SNAPSHOT, name);
	}
	rewriter_settle(r);
	assert_int_equal(rewriter_meta(r).chunk_count, 1);
	for (name[0] = 'a'; name[0] <= 'z'; name[0]++)
		rewriter_snapshot(r, COMMAND_REMOVE_SNAPSHOT, name);
	rewriter_settle(r);
	struct kv kv = testfs_begin_read(r->fs);
	struct chunkmap_extent extent;

	assert_int_equal(chunkmap_seek(&kv, ino, 0, &extent), RFS_ERR_OK);
	testfs_end_read(r->fs);
	assert_int_equal(extent.end, 2600);
	assert_int_equal(r->rewritten_bytes, 2600);
}

/* Each chunk keeps an eighth, and all of them do not fit into one entry. */
static void a_full_disk_gets_hollow_chunks_back_in_parts(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	agenda_allow(r->agenda, WASTE_NEEDS);
	for (uint64_t at = MIB / 8; at < MIB; at += MIB / 8)
		rewriter_write(r, ino, at, noise + at, MIB - at);
	const uint64_t past = snapshot(r, ino);

	rewriter_unlink(r, "a");
	assert_true(settled_bytes(r) > 4 * MIB);
	agenda_allow(r->agenda, WASTE_HOLLOW);
	assert_in_range(settled_bytes(r), MIB, MIB + MIB / 4);
	assert_shows(r, past, 0, MIB);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_truncated_file_and_its_past_share_one_copy),
		TEST(a_scan_finds_the_past_of_a_deleted_file),
		TEST(the_past_of_a_replaced_file_is_compacted),
		TEST(the_past_of_a_clone_shares_until_its_source_goes),
		TEST(a_clone_with_a_few_writes_goes_on_sharing),
		TEST(versions_in_two_windows_are_copied_once),
		TEST(versions_that_were_made_after_the_copy_move_too),
		TEST(a_version_that_was_copied_in_part_stays),
		TEST(one_key_may_have_more_versions_than_a_look_takes),
		TEST(appends_are_joined_without_a_second_copy),
		TEST(a_full_disk_gets_hollow_chunks_back_in_parts),
		cmocka_unit_test(
			an_image_costs_its_size_and_what_was_overwritten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
