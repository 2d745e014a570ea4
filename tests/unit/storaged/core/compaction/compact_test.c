/* COMMAND_COMPACT and COMMAND_RELOCATE. The model is plain bytes of a few
 * files, and copies of them for moments.
 * RAFTFS_SEED=N plays one seed, RAFTFS_SEEDS=N that many. */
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
#include "storaged/core/compaction/compact.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/coherence/conflicts.h"
#include "tests/unit/storaged/rewriter.h"

#define SEEDS	   24u
#define STEPS	   400u
#define FILES	   3u
#define WINDOW	   8192u
#define FILE_BYTES (3 * WINDOW)
#define MOMENTS	   4u
#define DELAYED	   4u
#define STEP_NS	   HISTORY_STEP_MIN_NS

/* ---- the model ---- */

struct tree {
	uint64_t tag; /* of its moment; 0: none */
	uint64_t inos[FILES];
	size_t sizes[FILES];
	uint8_t data[FILES][FILE_BYTES];
};

struct model {
	struct rewriter *r;
	struct prng prng;
	uint64_t seed;
	struct tree now;
	struct tree snapshots[MOMENTS];
	struct tree steps[MOMENTS]; /* the latest moments of the window */
	struct rewrite *delayed[DELAYED];
	uint64_t moved_bytes;
};

static const char *const names[] = {"a", "b", "c", "d"};

static size_t draw(struct model *m, size_t bound)
{
	return (size_t)prng_below(&m->prng, bound);
}

/* Mostly on a grid, so that extents meet keys of earlier ones. */
static size_t draw_place(struct model *m, size_t bound)
{
	const size_t place = draw(m, bound);

	return draw(m, 4) ? place - place % 512 : place;
}

static size_t draw_length(struct model *m, size_t most)
{
	const size_t length = draw_place(m, draw(m, 3) ? 1536 : 2 * WINDOW);

	return length == 0 ? (most < 512 ? most : 512)
			   : (length < most ? length : most);
}

static void check_tree(struct model *m, const struct tree *tree)
{
	static uint8_t data[FILE_BYTES];

	for (uint32_t f = 0; f < FILES; f++) {
		const uint64_t ino =
			tree->tag ? pastino_make(tree->tag, tree->inos[f])
				  : tree->inos[f];
		const size_t bytes =
			rewriter_read(m->r, ino, data, sizeof(data));

		if (bytes != tree->sizes[f] ||
		    memcmp(data, tree->data[f], bytes) != 0)
			fail_msg("seed %lu: file %u of moment %lu differs",
				 (unsigned long)m->seed, f,
				 (unsigned long)tree->tag);
	}
}

static bool exists(struct model *m, const struct tree *tree)
{
	struct kv kv = testfs_begin_read(m->r->fs);
	struct moment moment;
	const bool found = tree->tag && !moment_by_tag(&kv, tree->tag, &moment);

	testfs_end_read(m->r->fs);
	return found;
}

static void check_all(struct model *m)
{
	check_tree(m, &m->now);
	for (uint32_t i = 0; i < MOMENTS; i++) {
		if (m->snapshots[i].tag)
			check_tree(m, &m->snapshots[i]);
		if (exists(m, &m->steps[i]))
			check_tree(m, &m->steps[i]);
	}
}

static void grow(struct model *m, size_t f, size_t end)
{
	if (end > m->now.sizes[f])
		m->now.sizes[f] = end;
}

static void write_some(struct model *m, size_t f)
{
	const size_t at = draw_place(m, FILE_BYTES);
	const size_t bytes = draw_length(m, FILE_BYTES - at);
	uint8_t *data = m->now.data[f] + at;

	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)draw(m, 256);
	rewriter_write(m->r, m->now.inos[f], at, data, bytes);
	grow(m, f, at + bytes);
}

static void cut_some(struct model *m, size_t f)
{
	const size_t at = draw_place(m, FILE_BYTES);
	size_t bytes = FILE_BYTES - at;

	if (draw(m, 3)) {
		bytes = draw_length(m, bytes);
		rewriter_punch(m->r, m->now.inos[f], at, bytes);
	} else {
		rewriter_truncate(m->r, m->now.inos[f], at);
		m->now.sizes[f] = at;
	}
	memset(m->now.data[f] + at, 0, bytes);
}

static void copy_some(struct model *m, size_t f)
{
	const size_t source = draw(m, FILES);
	const size_t size = m->now.sizes[source];
	const size_t from = draw_place(m, size + 1);
	const size_t at = draw(m, 2) ? from : draw_place(m, FILE_BYTES);
	const size_t room =
		size - from < FILE_BYTES - at ? size - from : FILE_BYTES - at;
	const size_t bytes = draw_length(m, room);

	if (bytes == 0 ||
	    (source == f && from < at + bytes && at < from + bytes))
		return;
	rewriter_copy(m->r, m->now.inos[source], from, m->now.inos[f], at,
		      bytes);
	assert_int_equal(m->r->fs->result.value, bytes);
	memcpy(m->now.data[f] + at, m->now.data[source] + from, bytes);
	grow(m, f, at + bytes);
}

static void collapse_some(struct model *m, size_t f)
{
	const size_t at = draw_place(m, FILE_BYTES);
	const size_t bytes = draw_length(m, FILE_BYTES - at);
	uint8_t *data = m->now.data[f];
	struct command command = {.op = COMMAND_FALLOCATE,
				  .ino = m->now.inos[f],
				  .flags = COMMAND_COLLAPSE,
				  .offset = at,
				  .length = bytes};

	if (at + bytes >= m->now.sizes[f])
		return;
	assert_int_equal(rewriter_apply(m->r, &command), RFS_ERR_OK);
	memmove(data + at, data + at + bytes, FILE_BYTES - at - bytes);
	memset(data + FILE_BYTES - bytes, 0, bytes);
	m->now.sizes[f] -= bytes;
}

static void replace_file(struct model *m, size_t f)
{
	rewriter_unlink(m->r, names[f]);
	m->now.inos[f] = rewriter_create(m->r, names[f]);
	m->now.sizes[f] = 0;
	memset(m->now.data[f], 0, sizeof(m->now.data[f]));
}

static void toggle_snapshot(struct model *m, size_t i)
{
	struct tree *tree = &m->snapshots[i];

	if (tree->tag) {
		rewriter_snapshot(m->r, COMMAND_REMOVE_SNAPSHOT, names[i]);
		tree->tag = 0;
		return;
	}
	rewriter_snapshot(m->r, COMMAND_SNAPSHOT, names[i]);
	*tree = m->now;
	tree->tag = rewriter_meta(m->r).history.last_tag;
}

static void set_window(struct model *m, int64_t window_ns)
{
	struct command command = {.op = COMMAND_SET_WINDOW,
				  .length = (uint64_t)window_ns,
				  .offset = STEP_NS};

	assert_int_equal(rewriter_apply(m->r, &command), RFS_ERR_OK);
}

/* An entry may be lost, come late or come twice. */
static void apply_delayed(struct model *m, struct rewrite *rewrite)
{
	struct inode before[FILES], after;

	for (uint32_t f = 0; f < FILES; f++)
		assert_int_equal(
			testfs_getattr(m->r->fs, m->now.inos[f], &before[f]),
			0);
	enum rfs_err err = rewriter_apply(m->r, &rewrite->command);

	assert_true(err == RFS_ERR_OK || err == RFS_ERR_BUSY);
	m->moved_bytes += m->r->fs->result.value;
	assert_int_equal(m->r->fs->changed_count, 0);
	for (uint32_t f = 0; f < FILES; f++) {
		assert_int_equal(
			testfs_getattr(m->r->fs, m->now.inos[f], &after), 0);
		assert_memory_equal(&before[f], &after, sizeof(after));
	}
	/* The leader of then would look again. */
	rewriter_restart(m->r);
	check_all(m);
}

/* The next entry makes the moment of this step, if the tree has changed. */
static void end_step(struct model *m)
{
	const uint64_t tag = rewriter_meta(m->r).history.last_tag;
	struct rewrite *rewrite = m->delayed[0];
	struct command noop = {.op = COMMAND_NOOP};

	m->r->fs->ts_ns += STEP_NS;
	if (rewrite && draw(m, 2))
		apply_delayed(m, rewrite);
	else
		assert_int_equal(rewriter_apply(m->r, &noop), RFS_ERR_OK);
	if (rewriter_meta(m->r).history.last_tag == tag)
		return;
	m->steps[tag % MOMENTS] = m->now;
	m->steps[tag % MOMENTS].tag = tag + 1;
}

/* Also where there is no need: the command must be safe anywhere. */
static void plan_some(struct model *m, size_t f)
{
	struct rewrite **slot = &m->delayed[draw(m, DELAYED)];
	const uint64_t ino = m->now.inos[f], at = draw_place(m, FILE_BYTES);

	if (!(draw(m, 2) ? rewriter_look(m->r, ino, at)
			 : rewriter_look_at_present(m->r, ino, at)) ||
	    m->r->plan.count == 0)
		return;
	free(*slot);
	*slot = rewriter_prepare(m->r, draw(m, 2));
	if (draw(m, 2))
		apply_delayed(m, *slot);
}

static void let_leader_work(struct model *m)
{
	rewriter_run(m->r, (int64_t)draw(m, 20) * NS_PER_SEC);
	check_all(m);
}

static void step(struct model *m, bool races)
{
	const size_t f = draw(m, FILES), choice = draw(m, 100);
	struct rewrite *rewrite = m->delayed[draw(m, DELAYED)];

	if (choice < 38)
		write_some(m, f);
	else if (choice < 48)
		cut_some(m, f);
	else if (choice < 58)
		copy_some(m, f);
	else if (choice < 60)
		collapse_some(m, f);
	else if (choice < 61)
		replace_file(m, f);
	else if (choice < 65 && m->seed % 4 >= 2)
		toggle_snapshot(m, draw(m, MOMENTS));
	else if (choice < 70)
		end_step(m);
	else if (choice < 76)
		let_leader_work(m);
	else if (choice < 90 && races)
		plan_some(m, f);
	else if (rewrite)
		apply_delayed(m, rewrite);
}

static void check_space(struct model *m)
{
	uint64_t live_bytes = 0;
	struct inode inode;

	for (uint32_t f = 0; f < FILES; f++) {
		assert_int_equal(
			testfs_getattr(m->r->fs, m->now.inos[f], &inode), 0);
		live_bytes += inode.allocated_bytes;
		for (uint64_t at = 0; rewriter_look(m->r, inode.ino, at);
		     at = m->r->plan.range.to)
			if (m->r->plan.need != WASTE_NONE)
				fail_msg("seed %lu: file %u has waste at %lu",
					 (unsigned long)m->seed, f,
					 (unsigned long)at);
	}
	assert_in_range(rewriter_meta(m->r).chunk_bytes, 0,
			live_bytes + live_bytes / WASTE_DEAD_SHARE +
				(uint64_t)FILES * FILE_BYTES / WINDOW *
					WASTE_DEAD_MIN_BYTES);
}

/* Returns the bytes that racing commands have moved. */
static uint64_t play(uint64_t seed, bool races)
{
	static struct model model;
	struct model *m = &model;
	struct command adopt = {.op = COMMAND_ADOPT_BOUNDS};

	memset(m, 0, sizeof(*m));
	m->seed = seed;
	m->r = rewriter_new(WINDOW);
	prng_seed(&m->prng, seed);
	for (uint32_t f = 0; f < FILES; f++)
		m->now.inos[f] = rewriter_create(m->r, names[f]);
	if (seed % 3)
		assert_int_equal(rewriter_apply(m->r, &adopt), RFS_ERR_OK);
	if (seed % 2)
		set_window(m, 3 * STEP_NS);
	for (uint32_t i = 0; i < STEPS; i++)
		step(m, races);
	rewriter_settle(m->r);
	check_all(m);
	set_window(m, 0);
	for (uint32_t i = 0; i < MOMENTS; i++)
		if (m->snapshots[i].tag)
			toggle_snapshot(m, i);
	rewriter_settle(m->r);
	check_all(m);
	check_space(m);
	assert_int_equal(rewriter_meta(m->r).history.kept_bytes, 0);
	for (uint32_t i = 0; i < DELAYED; i++)
		free(m->delayed[i]);
	rewriter_free(m->r);
	return m->moved_bytes;
}

static uint64_t play_seeds(bool races)
{
	const char *one = getenv("RAFTFS_SEED"), *many = getenv("RAFTFS_SEEDS");
	const uint64_t count = many ? strtoull(many, NULL, 10) : SEEDS;
	uint64_t moved_bytes = 0;

	if (one)
		return play(strtoull(one, NULL, 10), races);
	for (uint64_t seed = 1; seed <= count; seed++)
		moved_bytes += play(seed, races);
	return moved_bytes;
}

static void late_and_repeated_commands_change_no_file_or_moment(void **state)
{
	(void)state;
	assert_true(play_seeds(true) > 0);
}

static void one_leader_leaves_no_waste_behind(void **state)
{
	(void)state;
	play_seeds(false);
}

/* ---- single cases ---- */

static uint64_t cut_file(struct rewriter *r)
{
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, 0, NULL, MIB);
	rewriter_truncate(r, ino, 1000);
	assert_true(rewriter_look(r, ino, 0));
	return ino;
}

static void finish(struct rewriter *r, struct rewrite *rewrite,
		   uint64_t moved_bytes)
{
	enum rfs_err err = rewriter_apply(r, &rewrite->command);

	free(rewrite);
	assert_int_equal(err, RFS_ERR_OK);
	assert_int_equal(r->fs->result.value, moved_bytes);
}

static void a_write_in_between_stays_and_the_rest_moves(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = cut_file(r);
	struct rewrite *rewrite = rewriter_prepare(r, false);
	char data[1000];

	rewriter_write(r, ino, 500, "new", 3);
	finish(r, rewrite, 997);
	assert_int_equal(rewriter_meta(r).chunk_bytes, 1003);
	assert_int_equal(rewriter_read(r, ino, data, sizeof(data)), 1000);
	assert_memory_equal(data + 499, "\0new", 5);
}

static void a_copy_that_nothing_uses_is_freed(void **state)
{
	struct rewriter *r = *state;

	cut_file(r);
	struct rewrite *rewrite = rewriter_prepare(r, true);

	rewriter_unlink(r, "a");
	finish(r, rewrite, 0);
	assert_int_equal(r->fs->chunk_count, 0);
}

static void a_copy_stored_before_the_members_changed_is_refused(void **state)
{
	struct rewriter *r = *state;

	cut_file(r);
	struct rewrite *rewrite = rewriter_prepare(r, true);

	testfs_change_members(r->fs);
	enum rfs_err err = rewriter_apply(r, &rewrite->command);

	free(rewrite);
	assert_int_equal(err, RFS_ERR_BUSY);
	assert_int_equal(rewriter_meta(r).chunk_bytes, MIB);
}

static void a_snapshot_follows_to_the_copy(void **state)
{
	struct rewriter *r = *state;

	cut_file(r);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	finish(r, rewriter_prepare(r, false), 1000);
	assert_int_equal(rewriter_meta(r).chunk_bytes, 1000);
}

static void a_chunk_that_a_snapshot_began_to_keep_is_not_doubled(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = cut_file(r);
	struct rewrite *rewrite = rewriter_prepare(r, false);

	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	rewriter_truncate(r, ino, 900);
	finish(r, rewrite, 0);
	assert_int_equal(rewriter_meta(r).chunk_bytes, MIB);
}

/* The extent is taken away for a snapshot and put back. A part of it under a
 * new key would appear in the snapshot. */
static void split_under_snapshot(struct rewriter *r, uint64_t offset)
{
	const uint64_t ino = rewriter_create(r, "a");
	const uint64_t spare = rewriter_create(r, "b");

	rewriter_write(r, ino, MIB - 2, "data", 4);
	assert_true(rewriter_look(r, ino, offset));
	struct rewrite *rewrite = rewriter_prepare(r, false);

	rewriter_copy(r, ino, MIB - 2, spare, 0, 4);
	rewriter_punch(r, ino, MIB - 2, 4);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	rewriter_copy(r, spare, 0, ino, MIB - 2, 4);
	finish(r, rewrite, 0);
}

static void no_head_is_split_off_into_a_snapshot(void **state)
{
	split_under_snapshot(*state, 0);
}

static void no_tail_is_split_off_under_a_snapshot(void **state)
{
	split_under_snapshot(*state, MIB);
}

static void count_touched(void *ctx, uint64_t hash)
{
	(void)hash;
	++*(int *)ctx;
}

static void it_disturbs_no_reader_holder_or_watcher(void **state)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	struct rewriter *r = *state;
	struct command hold = {.op = COMMAND_HOLD, .ino = INODE_ROOT};
	struct conflicts *limbo = conflicts_new();
	struct journal *journal = journal_new(MIB);
	size_t bytes;
	int touched = 0;

	cut_file(r);
	assert_int_equal(rewriter_apply(r, &hold), RFS_ERR_OK);
	struct rewrite *rewrite = rewriter_prepare(r, false);
	struct kv kv = testfs_begin_read(r->fs);

	assert_int_equal(
		command_encode(&rewrite->command, image, sizeof(image), &bytes),
		RFS_ERR_OK);
	assert_int_equal(command_format((struct bytes){image, bytes}), 14);
	conflicts_begin(limbo, &kv);
	conflicts_add(limbo, &kv, (struct bytes){image, bytes});
	assert_true(conflicts_each(limbo, count_touched, &touched));
	testfs_end_read(r->fs);
	conflicts_free(limbo);
	assert_int_equal(touched, 0);

	machine_set_journal(r->fs->machine[0], journal);
	finish(r, rewrite, 1000);
	machine_set_journal(r->fs->machine[0], NULL);
	assert_false(r->fs->effects.holds_recalled);
	assert_null(journal_at(journal, journal_seek(journal, 0)));
	journal_free(journal);
}

static void an_entry_looks_at_a_bounded_number_of_extents(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, 0, NULL, 100000);
	assert_true(rewriter_look(r, ino, 0));
	struct rewrite *rewrite = rewriter_prepare(r, true);

	for (uint64_t i = 0; i < COMPACT_EXTENTS_MAX + 100; i++)
		rewriter_punch(r, ino, 10 * i + 9, 1);
	finish(r, rewrite, 9 * (uint64_t)COMPACT_EXTENTS_MAX);
}

#define LONG_BYTES 16384u

/* A change of more extents than one entry takes leaves a remap (shown.h). */
static void race_with_remap(struct command change, bool has_snapshot)
{
	static uint8_t data[2 * LONG_BYTES], expected[2 * LONG_BYTES];
	struct rewriter *r = rewriter_new(1024);
	struct command adopt = {.op = COMMAND_ADOPT_BOUNDS};
	const uint64_t ino = change.ino = rewriter_create(r, "a");
	uint64_t seen = ino, moved_bytes = 0;
	struct inode inode;

	assert_int_equal(rewriter_apply(r, &adopt), RFS_ERR_OK);
	for (uint64_t at = 0; at < LONG_BYTES; at += sizeof(at))
		rewriter_write(r, ino, at, &at, sizeof(at));
	assert_int_equal(rewriter_apply(r, &change), RFS_ERR_OK);
	if (has_snapshot) {
		rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
		seen = pastino_make(rewriter_meta(r).history.last_tag, ino);
	}
	const size_t bytes = rewriter_read(r, ino, expected, sizeof(expected));

	assert_int_equal(testfs_getattr(r->fs, ino, &inode), RFS_ERR_OK);
	assert_true(inode.remap.to > 0);
	for (uint64_t at = 0; at < sizeof(data) && rewriter_look(r, ino, at);
	     at = r->plan.range.to) {
		if (r->plan.count == 0 || r->plan.range.from >= INODE_SIZE_MAX)
			continue;
		moved_bytes += r->plan.bytes;
		finish(r, rewriter_prepare(r, false), r->plan.bytes);
		assert_int_equal(rewriter_read(r, seen, data, sizeof(data)),
				 bytes);
		assert_memory_equal(data, expected, bytes);
	}
	assert_true(moved_bytes > 0);
	rewriter_settle(r);
	assert_int_equal(rewriter_read(r, ino, data, sizeof(data)), bytes);
	assert_memory_equal(data, expected, bytes);
	rewriter_free(r);
}

static void a_remap_and_compaction_do_not_disturb_each_other(void **state)
{
	static const uint32_t flags[] = {COMMAND_PUNCH | COMMAND_KEEP_SIZE,
					 COMMAND_COLLAPSE, COMMAND_INSERT};

	(void)state;
	for (size_t i = 0; i < 6; i++)
		race_with_remap((struct command){.op = COMMAND_FALLOCATE,
						 .flags = flags[i / 2],
						 .offset = 1501,
						 .length = 7001},
				i % 2);
}

static enum rfs_err check(const struct command_source *sources, size_t count,
			  size_t cut_bytes)
{
	uint8_t image[2 * COMMAND_SOURCE_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	for (size_t i = 0; i < count; i++)
		command_source_write(&w, &sources[i]);
	return command_check(&(struct command){
		.op = COMMAND_COMPACT,
		.target = 2,
		.data = testfs_text("four"),
		.sources = {image, writer_bytes(&w) - cut_bytes}});
}

static void sources_must_match_the_content(void **state)
{
	const struct command_source good[] = {{0, 2, 0, 7}, {2, 2, 0, 8}};
	const struct command_source overlap[] = {{0, 2, 0, 7}, {1, 2, 0, 8}};
	const struct command_source empty[] = {{0, 4, 0, 7}, {4, 0, 0, 8}};
	const struct command_source far[] = {{MIB - 3, 4, 0, 7}};

	(void)state;
	assert_int_equal(check(good, 2, 0), RFS_ERR_OK);
	assert_int_equal(check(good, 1, 0), RFS_ERR_INVALID);
	assert_int_equal(check(good, 0, 0), RFS_ERR_INVALID);
	assert_int_equal(check(good, 2, 1), RFS_ERR_INVALID);
	assert_int_equal(check(overlap, 2, 0), RFS_ERR_INVALID);
	assert_int_equal(check(empty, 2, 0), RFS_ERR_INVALID);
	assert_int_equal(check(far, 1, 0), RFS_ERR_INVALID);
}

static enum rfs_err check_relocate(struct command_source first,
				   struct command_source second,
				   uint64_t length)
{
	uint8_t image[2 * COMMAND_SOURCE_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	command_source_write(&w, &first);
	command_source_write(&w, &second);
	return command_check(
		&(struct command){.op = COMMAND_RELOCATE,
				  .target = 2,
				  .length = length,
				  .data = testfs_text("four"),
				  .sources = {image, sizeof(image)}});
}

static void relocated_sources_are_sorted_and_in_the_copy(void **state)
{
	const struct command_source low = {2, 2, 0, 7}, high = {0, 2, 2, 7};
	const struct command_source overlap = {0, 2, 1, 7},
				    beyond = {3, 2, 0, 8};

	(void)state;
	assert_int_equal(check_relocate(low, high, MIB), RFS_ERR_OK);
	assert_int_equal(check_relocate(low, high, GIB), RFS_ERR_INVALID);
	assert_int_equal(check_relocate(high, low, MIB), RFS_ERR_INVALID);
	assert_int_equal(check_relocate(low, overlap, MIB), RFS_ERR_INVALID);
	assert_int_equal(check_relocate(low, beyond, MIB), RFS_ERR_INVALID);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_write_in_between_stays_and_the_rest_moves),
		TEST(a_copy_that_nothing_uses_is_freed),
		TEST(a_copy_stored_before_the_members_changed_is_refused),
		TEST(a_snapshot_follows_to_the_copy),
		TEST(a_chunk_that_a_snapshot_began_to_keep_is_not_doubled),
		TEST(no_head_is_split_off_into_a_snapshot),
		TEST(no_tail_is_split_off_under_a_snapshot),
		TEST(it_disturbs_no_reader_holder_or_watcher),
		TEST(an_entry_looks_at_a_bounded_number_of_extents),
		cmocka_unit_test(
			a_remap_and_compaction_do_not_disturb_each_other),
		cmocka_unit_test(relocated_sources_are_sorted_and_in_the_copy),
		cmocka_unit_test(sources_must_match_the_content),
		cmocka_unit_test(
			late_and_repeated_commands_change_no_file_or_moment),
		cmocka_unit_test(one_leader_leaves_no_waste_behind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
