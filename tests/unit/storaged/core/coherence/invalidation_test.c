/* Rule M1: an answer whose marks have not moved is the same in every state up
 * to the last entry received. By random trees, commands and questions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/treehash.h"
#include "storaged/core/coherence/invalidation.h"
#include "tests/unit/storaged/drawn.h"

#define SEEDS	    1500
#define BASE_STEPS  30
#define STEPS	    60
#define AHEAD_MAX   5
#define ANSWERS_MAX 4096
#define SLOTS	    8192u

/* An answer, with the index of the state that gave it. */
struct kept {
	struct conflicts_query query;
	uint64_t index;
	uint64_t found; /* LOOKUP: the inode; 0: absent */
	char text[DRAWN_ANSWER_BYTES];
};

struct world {
	struct drawn drawn;
	struct invalidation marks;
	/* The table of marks: by hash, as it comes. */
	struct {
		uint64_t hash;
		uint64_t index;
	} slots[SLOTS];
	uint64_t begin; /* answers before it do not count */
	/* Received and not applied: entries after the state's last one. */
	uint8_t image[AHEAD_MAX][DRAWN_IMAGE_BYTES];
	size_t bytes[AHEAD_MAX];
	uint32_t ahead;
	struct kept kept[ANSWERS_MAX];
	uint32_t kept_count;
	uint64_t right, outdated; /* over all */
};

static uint64_t *slot_of(struct world *w, uint64_t hash)
{
	uint32_t at = (uint32_t)hash % SLOTS;

	while (w->slots[at].hash != hash && w->slots[at].hash != 0)
		at = (at + 1) % SLOTS;
	w->slots[at].hash = hash;
	return &w->slots[at].index;
}

static void mark(void *ctx, uint64_t hash, uint64_t index)
{
	struct world *w = ctx;
	uint64_t *slot = slot_of(w, hash);

	if (*slot < index)
		*slot = index;
}

/* As client/mount/cache/cache.c decides. */
static bool is_right(struct world *w, const struct kept *kept)
{
	const struct conflicts_query *q = &kept->query;

	if (kept->index < w->begin)
		return false;
	if (q->look != CONFLICTS_LOOKUP)
		return *slot_of(w, treehash_inode(q->ino)) <= kept->index;
	return *slot_of(w, treehash_name(q->ino, q->name.data,
					 q->name.bytes)) <= kept->index &&
	       (kept->found == 0 ||
		*slot_of(w, treehash_inode(kept->found)) <= kept->index);
}

static bool has_name(struct kv *kv, uint64_t ino)
{
	struct inode inode;

	return query_getattr(kv, ino, &inode) == RFS_ERR_OK && inode.nlink > 0;
}

static void keep(struct world *w, struct kv *kv, struct conflicts_query query)
{
	struct kept *kept = &w->kept[w->kept_count % ANSWERS_MAX];
	struct inode inode = {0};

	if (!has_name(kv, query.ino))
		return;
	if (query.look == CONFLICTS_LOOKUP) {
		enum rfs_err err =
			query_lookup(kv, query.ino, query.name, &inode);

		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			return;
	}
	kept->query = query;
	kept->index = w->drawn.fs->index;
	kept->found = inode.ino;
	drawn_answer(kv, &query, kept->text);
	w->kept_count++;
}

static void ask_about(struct world *w, struct kv *kv, uint64_t ino)
{
	static const enum conflicts_look looks[] = {
		CONFLICTS_GETATTR,   CONFLICTS_READLINK, CONFLICTS_GETXATTR,
		CONFLICTS_LISTXATTR, CONFLICTS_READDIR,
	};

	for (size_t i = 0; i < sizeof(looks) / sizeof(looks[0]); i++)
		keep(w, kv,
		     (struct conflicts_query){
			     .look = looks[i],
			     .ino = ino,
			     .name = testfs_text(drawn_names[0])});
}

/* Also about inodes that names were given to lately: their numbers are high. */
static void ask(struct world *w)
{
	struct kv kv = testfs_begin_read(w->drawn.fs);
	struct inode found;

	for (uint64_t ino = 1; ino < DRAWN_INODES; ino++) {
		ask_about(w, &kv, ino);
		for (size_t i = 0; i < DRAWN_NAMES; i++) {
			struct bytes name = testfs_text(drawn_names[i]);

			keep(w, &kv,
			     (struct conflicts_query){.look = CONFLICTS_LOOKUP,
						      .ino = ino,
						      .name = name});
			if (query_lookup(&kv, ino, name, &found) ==
				    RFS_ERR_OK &&
			    found.ino >= DRAWN_INODES)
				ask_about(w, &kv, found.ino);
		}
	}
	testfs_end_read(w->drawn.fs);
}

static uint32_t count_kept(const struct world *w)
{
	return w->kept_count < ANSWERS_MAX ? w->kept_count : ANSWERS_MAX;
}

static void receive(struct world *w, uint32_t count)
{
	struct kv kv = testfs_begin_read(w->drawn.fs);

	invalidation_begin(&w->marks, &kv);
	for (; count > 0 && w->ahead < AHEAD_MAX; count--, w->ahead++) {
		uint8_t *image = w->image[w->ahead];

		w->bytes[w->ahead] = drawn_command(&w->drawn, image);
		invalidation_add(&w->marks, &kv,
				 (struct bytes){image, w->bytes[w->ahead]});
	}
	if (!invalidation_end(&w->marks, w->drawn.fs->index + w->ahead))
		w->begin = w->marks.index;
	testfs_end_read(w->drawn.fs);
}

/* The directories that an answer brings along are as they are now. */
static void check_dirs(struct world *w, struct kv *kv)
{
	const struct machine_result *result = &w->drawn.fs->result;

	for (size_t i = 0; i < result->dir_count; i++) {
		struct inode now;

		assert_int_equal(query_getattr(kv, result->dirs[i].ino, &now),
				 RFS_ERR_OK);
		assert_int_equal(now.version, result->dirs[i].version);
		assert_int_equal(now.nlink, result->dirs[i].nlink);
		assert_int_equal(now.size_bytes, result->dirs[i].size_bytes);
		assert_int_equal(now.mtime_ns, result->dirs[i].mtime_ns);
	}
}

/* What counts as right now must be so after each entry that was received. */
static void apply(struct world *w, const bool *right)
{
	static char now[DRAWN_ANSWER_BYTES];

	(void)testfs_apply_image(w->drawn.fs, w->image[0], w->bytes[0]);
	invalidation_applied(&w->marks, &w->drawn.fs->effects,
			     w->drawn.fs->index);
	w->ahead--;
	memmove(w->image[0], w->image[1], w->ahead * DRAWN_IMAGE_BYTES);
	memmove(&w->bytes[0], &w->bytes[1], w->ahead * sizeof(w->bytes[0]));

	struct kv kv = testfs_begin_read(w->drawn.fs);

	check_dirs(w, &kv);
	for (uint32_t i = 0; i < count_kept(w); i++) {
		const struct kept *kept = &w->kept[i];

		if (!right[i])
			continue;
		drawn_answer(&kv, &kept->query, now);
		if (strcmp(now, kept->text) != 0)
			fail_msg("look %d of inode %ju name %.*s: at %ju "
				 "\"%s\", "
				 "at %ju \"%s\"",
				 (int)kept->query.look,
				 (uintmax_t)kept->query.ino,
				 (int)kept->query.name.bytes,
				 (const char *)kept->query.name.data,
				 (uintmax_t)kept->index, kept->text,
				 (uintmax_t)w->drawn.fs->index, now);
	}
	testfs_end_read(w->drawn.fs);
}

static void note_right(struct world *w, bool *right)
{
	for (uint32_t i = 0; i < count_kept(w); i++) {
		right[i] = is_right(w, &w->kept[i]);
		w->right += right[i];
		w->outdated += !right[i];
	}
}

static void run_seed(struct world *w, uint64_t seed)
{
	static bool right[ANSWERS_MAX];
	uint8_t image[DRAWN_IMAGE_BYTES];

	prng_seed(&w->drawn.prng, seed);
	w->drawn.fs = testfs_new();
	w->drawn.session = w->drawn.fs->session;
	memset(w->slots, 0, sizeof(w->slots));
	w->kept_count = 0;
	w->ahead = 0;
	for (int i = 0; i < BASE_STEPS; i++)
		(void)testfs_apply_image(w->drawn.fs, image,
					 drawn_command(&w->drawn, image));
	w->begin = w->marks.index = w->drawn.fs->index;
	for (int i = 0; i < STEPS; i++) {
		receive(w, 1 + (uint32_t)prng_below(&w->drawn.prng, 3));
		note_right(w, right);
		for (uint64_t n = prng_below(&w->drawn.prng, 3);
		     n > 0 && w->ahead > 0; n--) {
			apply(w, right);
			note_right(w, right);
		}
		if (prng_below(&w->drawn.prng, 2) == 0) {
			ask(w);
			note_right(w, right);
		}
	}
	while (w->ahead > 0)
		apply(w, right);
	testfs_free(w->drawn.fs);
}

static void an_answer_without_a_later_mark_is_still_right(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	(void)state;
	assert_non_null(w);
	w->marks = (struct invalidation){
		.mark = mark, .ctx = w, .limbo = conflicts_new()};
	assert_non_null(w->marks.limbo);
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(w, seed);
	/* The tree is small, and most answers are old. */
	assert_true(w->right > w->outdated / 10);
	conflicts_free(w->marks.limbo);
	free(w);
}

/* An entry may be applied without having been marked as received. */
static void a_removed_name_is_marked_when_it_is_applied(void **state)
{
	static struct world w;
	struct testfs *fs = *state;
	uint64_t ino;

	w.marks = (struct invalidation){.mark = mark, .ctx = &w};
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "a", 0644, &ino),
		RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "a"),
			 RFS_ERR_OK);
	invalidation_applied(&w.marks, &fs->effects, fs->index);
	assert_int_equal(*slot_of(&w, treehash_name(INODE_ROOT, "a", 1)),
			 fs->index);
	assert_int_equal(*slot_of(&w, treehash_inode(INODE_ROOT)), fs->index);
}

/* A later entry may change the new inode, and could not name it on receipt. */
static void a_new_inode_is_marked_with_the_last_entry_received(void **state)
{
	static struct world w;
	struct testfs *fs = *state;
	const uint64_t received = fs->index + AHEAD_MAX;
	uint64_t ino;

	w.marks = (struct invalidation){
		.mark = mark, .ctx = &w, .index = received};
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "a", 0644, &ino),
		RFS_ERR_OK);
	invalidation_applied(&w.marks, &fs->effects, fs->index);
	assert_int_equal(*slot_of(&w, treehash_inode(ino)), received);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_answer_without_a_later_mark_is_still_right),
		cmocka_unit_test_setup_teardown(
			a_removed_name_is_marked_when_it_is_applied,
			testfs_setup, testfs_teardown),
		cmocka_unit_test_setup_teardown(
			a_new_inode_is_marked_with_the_last_entry_received,
			testfs_setup, testfs_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
