/* Paths and rights of changes, against a walk of the tree before each one, and
 * against the present permissions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "common/prng.h"
#include "common/units.h"
#include "storaged/core/journal/journal_filter.h"
#include "tests/unit/storaged/testfs.h"

#define STEPS	   400u
#define LAG	   20u
#define NODES_MAX  (2 * STEPS + 3)
#define PATH_BYTES 128
#define LINE_BYTES 384

static const char *const names[] = {"a", "b", "c"};

/* The model: each inode has one name. */
struct node {
	uint64_t dir;
	const char *name;
	uint32_t mode;
};

/* The visibility of one name of a change, by the permissions of that time. */
struct sighting {
	char path[PATH_BYTES];	   /* the names upwards; "-" if hidden */
	uint64_t dirs[PATH_BYTES]; /* the directory of each name */
};

struct world {
	struct testfs *fs;
	struct journal *journal;
	struct prng prng;
	struct command_user user;
	uint64_t watched;
	bool is_export; /* of the path /a */
	struct node nodes[NODES_MAX];
};

static void begin_journal(struct world *w)
{
	w->journal = journal_new(MIB);
	journal_align(w->journal, w->fs->index);
	machine_set_journal(w->fs->machine[0], w->journal);
}

static bool allows(const struct world *w, uint64_t dir, uint32_t bits)
{
	return w->user.uid == 0 || (w->nodes[dir].mode & bits) == bits;
}

static void expect_path(const struct world *w, uint64_t ino, struct node at,
			struct sighting *then)
{
	char *path = then->path;
	const struct node root = w->nodes[w->watched];
	bool inside = ino != w->watched;
	bool seen = !w->is_export ||
		    (root.dir == INODE_ROOT && root.name[0] == 'a');
	size_t length = 0;

	for (; at.dir != 0; at = w->nodes[at.dir]) {
		if (inside || !w->is_export)
			seen &= allows(w, at.dir, inside ? 05 : 01);
		if (inside) {
			then->dirs[length] = at.dir;
			path[length++] = at.name[0];
		}
		inside &= at.dir != w->watched;
	}
	path[length] = '\0';
	if (inside || !seen)
		snprintf(path, PATH_BYTES, "-");
}

/* A removed directory keeps its last place and mode in the model. */
static bool reaches(const struct world *w, uint64_t dir)
{
	while (dir != INODE_ROOT && !(w->is_export && dir == w->watched)) {
		dir = w->nodes[dir].dir;
		if (!allows(w, dir, 01))
			return false;
	}
	return true;
}

static const char *expect_now(const struct world *w,
			      const struct sighting *then)
{
	bool seen = then->path[0] != '-' && reaches(w, w->watched);

	for (size_t i = 0; seen && then->path[i] != '\0'; i++)
		seen = allows(w, then->dirs[i], 05) &&
		       reaches(w, then->dirs[i]);
	return seen ? then->path : "-";
}

static const char *expect_line(const struct world *w,
			       const struct sighting then[2])
{
	static char line[LINE_BYTES];

	snprintf(line, sizeof(line), "%s %s", expect_now(w, &then[0]),
		 expect_now(w, &then[1]));
	return line;
}

static uint64_t draw_inode(struct world *w)
{
	struct inode inode = {.ino = prng_below(&w->prng, 2) ? w->watched
							     : INODE_ROOT};

	while (prng_below(&w->prng, 3) > 0 &&
	       !testfs_lookup(w->fs, inode.ino, names[prng_below(&w->prng, 3)],
			      &inode))
		continue;
	return inode.ino;
}

static struct node draw_place(struct world *w, uint64_t *ino)
{
	struct node place = {.dir = draw_inode(w)};
	struct inode inode;

	place.name = names[prng_below(&w->prng, 3)];
	*ino = testfs_lookup(w->fs, place.dir, place.name, &inode) ? 0
								   : inode.ino;
	return place;
}

static void put_at(struct world *w, uint64_t ino, struct node place)
{
	w->nodes[ino].dir = place.dir;
	w->nodes[ino].name = place.name;
}

static bool change_one(struct world *w, uint64_t ino, struct node at)
{
	static const uint32_t modes[] = {0755, 0755, 0755, 0751, 0754, 0700};
	struct command chmod = {.op = COMMAND_SETATTR,
				.ino = ino,
				.set_mask = COMMAND_SET_MODE,
				.mode = modes[prng_below(&w->prng, 6)]};
	const bool often = prng_below(&w->prng, 3) > 0;
	enum rfs_err err;

	if (ino == 0)
		err = testfs_make(w->fs, often ? COMMAND_MKDIR : COMMAND_CREATE,
				  at.dir, at.name, chmod.mode, &ino);
	else if (often || ino == w->watched)
		err = testfs_apply(w->fs, &chmod);
	else
		return !testfs_remove(w->fs, COMMAND_UNLINK, at.dir, at.name) ||
		       !testfs_remove(w->fs, COMMAND_RMDIR, at.dir, at.name);
	if (!err)
		w->nodes[ino] = (struct node){at.dir, at.name, chmod.mode};
	return !err;
}

/* Makes a random change, and notes what the watcher could see of it. */
static void step(struct world *w, struct sighting then[2])
{
	static const struct sighting hidden = {.path = "-"};
	uint64_t ino, other;
	const struct node at = draw_place(w, &ino), to = draw_place(w, &other);
	const uint32_t flags =
		other && prng_below(&w->prng, 2) ? COMMAND_EXCHANGE : 0;
	bool done;

	then[1] = hidden;
	expect_path(w, ino, at, &then[0]);
	if (ino == other || prng_below(&w->prng, 3) > 0) {
		done = change_one(w, ino, at);
	} else {
		expect_path(w, other, to, &then[1]);
		done = !testfs_rename(w->fs, at.dir, at.name, to.dir, to.name,
				      flags);
		if (done)
			put_at(w, ino, to);
		if (done && flags)
			put_at(w, other, at);
	}
	if (!done)
		then[0] = then[1] = hidden;
}

static enum rfs_err cover(struct world *w, struct nameindex *index,
			  uint64_t dir)
{
	struct kv kv = testfs_begin_read(w->fs);
	enum rfs_err err;

	do
		err = nameindex_cover(index, &kv, dir, (struct bytes){0});
	while (err == RFS_ERR_BUSY);
	testfs_end_read(w->fs);
	return err;
}

static char *write_path(char *at, const struct journal_filter_path *path,
			char end)
{
	for (uint32_t i = 0; path->seen && i < path->count; i++)
		*at++ = (char)path->steps[i].name.data[0];
	if (!path->seen)
		*at++ = '-';
	*at++ = end;
	return at;
}

static void assert_sees(struct world *w, struct nameindex *index,
			uint64_t entry, const char *expected)
{
	static struct journal_filter_path path, to;
	const uint64_t position = journal_position(entry, 0);
	const struct journal_record *record =
		journal_at(w->journal, journal_seek(w->journal, position) - 1);
	char line[LINE_BYTES] = "- -";

	assert_int_equal(cover(w, index, w->watched), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(w->fs);
	const struct journal_filter sight = {
		.kv = &kv,
		.index = index,
		.user = &w->user,
		.dir = w->watched,
		.root = w->is_export ? w->watched : 0,
		.root_path = w->is_export ? "/a" : NULL,
	};

	if (record && record->position == position &&
	    journal_filter_see(&sight, record, &path, &to))
		write_path(write_path(line, &path, ' '), &to, '\0');
	testfs_end_read(w->fs);
	assert_string_equal(line, expected);
}

static void begin_world(struct world *w, uint64_t seed)
{
	*w = (struct world){.fs = testfs_new()};
	w->user.uid = w->user.gid = seed % 2 ? 4711 : 0;
	w->is_export = seed >= 30;
	prng_seed(&w->prng, seed);
	assert_false(testfs_make(w->fs, COMMAND_MKDIR, INODE_ROOT, "a", 0755,
				 &w->watched));
	w->nodes[INODE_ROOT].mode = 0755;
	w->nodes[w->watched] = (struct node){INODE_ROOT, "a", 0755};
}

static void end_world(struct world *w, struct nameindex *index)
{
	nameindex_free(index);
	testfs_free(w->fs);
	journal_free(w->journal);
}

static void early_and_late_watchers_see_what_a_walk_saw(void **state)
{
	static struct sighting lines[STEPS][2];
	uint64_t entries[STEPS], seen = 0, hidden_late = 0;
	struct world w;

	(void)state;
	for (uint64_t seed = 0; seed < 50; seed++) {
		begin_world(&w, seed);
		for (size_t i = 0; i < STEPS; i++)
			step(&w, lines[i]);
		begin_journal(&w);
		struct nameindex *early = nameindex_new(w.journal, MIB);
		struct nameindex *late = nameindex_new(w.journal, MIB);

		for (size_t i = 0; i < STEPS; i++) {
			step(&w, lines[i]);
			entries[i] = w.fs->index;
			seen += lines[i][0].path[0] != '-';
			assert_sees(&w, early, entries[i],
				    expect_line(&w, lines[i]));
			if (i >= LAG)
				assert_sees(&w, early, entries[i - LAG],
					    expect_line(&w, lines[i - LAG]));
		}
		for (size_t i = 0; i < STEPS; i++) {
			const char *line = expect_line(&w, lines[i]);

			hidden_late += line[0] != lines[i][0].path[0];
			assert_sees(&w, late, entries[i], line);
		}
		nameindex_free(early);
		end_world(&w, late);
	}
	assert_true(seen > 1000);
	assert_true(hidden_late > 100);
}

static void a_file_is_reported_by_its_first_watched_name(void **state)
{
	struct world w;
	uint64_t ino;

	(void)state;
	begin_world(&w, 0);
	begin_journal(&w);
	struct nameindex *index = nameindex_new(w.journal, MIB);

	testfs_make(w.fs, COMMAND_CREATE, INODE_ROOT, "b", 0644, &ino);
	testfs_link(w.fs, w.watched, "y", ino);
	testfs_link(w.fs, w.watched, "x", ino);
	testfs_link(w.fs, w.watched, "z", ino);
	testfs_append(w.fs, ino, "data", 4);
	assert_sees(&w, index, w.fs->index, "x -");
	end_world(&w, index);
}

static void only_the_tree_that_is_too_large_is_refused(void **state)
{
	struct world w;
	char name[16];
	uint64_t ino;

	(void)state;
	begin_world(&w, 0);
	for (int i = 0; i < 3000; i++) {
		snprintf(name, sizeof(name), "f%d", i);
		testfs_make(w.fs, COMMAND_CREATE, INODE_ROOT, name, 0644, &ino);
	}
	begin_journal(&w);
	struct nameindex *small = nameindex_new(w.journal, 64 * KIB);
	struct nameindex *large = nameindex_new(w.journal, MIB);

	assert_int_equal(cover(&w, small, INODE_ROOT), RFS_ERR_LIMIT);
	assert_int_equal(cover(&w, small, w.watched), RFS_ERR_OK);
	w.watched = INODE_ROOT;
	testfs_append(w.fs, ino, "data", 4);
	assert_sees(&w, large, w.fs->index, "f -");
	nameindex_free(small);
	end_world(&w, large);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(early_and_late_watchers_see_what_a_walk_saw),
		cmocka_unit_test(a_file_is_reported_by_its_first_watched_name),
		cmocka_unit_test(only_the_tree_that_is_too_large_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
