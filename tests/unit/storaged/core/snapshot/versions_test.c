/* Versions and lost names equal what a walk through the whole tree of every
 * moment finds. RAFTFS_SEED=N plays one seed. */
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
#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/snapshot/past_access.h"
#include "storaged/core/snapshot/timetravel.h"
#include "storaged/core/snapshot/versions.h"
#include "tests/unit/storaged/testfs.h"

#define SEEDS	   16u
#define STEPS	   240u
#define TREES_MAX  (STEPS + 8)
#define NODES_MAX  96u
#define LINES_MAX  512u
#define PATH_BYTES 64
#define LINE_BYTES 128
#define S	   NS_PER_SEC
#define DAY	   (86400 * S)
#define USER	   1000u
#define LIST	   (PERMISSIONS_READ | PERMISSIONS_SEARCH)

/* A name in one tree. The first one is the root of the question. */
struct node {
	char path[PATH_BYTES];
	const struct node *parent;
	struct inode inode;
	bool is_reached; /* The user can look the name up. */
	bool is_read;	 /* The user gets this version of it. */
	bool is_searched, is_listed;
};

struct tree {
	struct moment moment; /* all zero for the present */
	struct node nodes[NODES_MAX];
	size_t count;
};

struct lines {
	char text[LINES_MAX][LINE_BYTES];
	size_t count;
};

struct world {
	struct testfs *fs;
	struct prng prng;
	struct kv kv;
	struct meta meta;
	struct versions_question question;
	struct tree trees[TREES_MAX]; /* The last one is the present. */
	size_t tree_count;
	struct lines got, wanted;
	size_t pages;
};

static struct world world, *const w = &world;
static size_t fates_seen[VERSION_DELETED + 1], not_by_time, thinned;

#define RUN(...) testfs_apply(w->fs, &(struct command){__VA_ARGS__})

static uint64_t draw(uint64_t below)
{
	return prng_below(&w->prng, below);
}

static bool is_dir(const struct node *node)
{
	return inode_is(&node->inode, INODE_TYPE_DIR);
}

static bool is_snapshot(const struct moment *moment)
{
	return moment->name[0] && !moment->end_ns;
}

static void add_line(struct lines *to, int64_t ts_ns, const struct inode *inode,
		     enum version_fate fate, const char *path)
{
	assert_true(to->count < LINES_MAX);
	snprintf(to->text[to->count++], LINE_BYTES,
		 "%s at %jd: inode %ju, version %ju, fate %d", path,
		 (intmax_t)ts_ns, (uintmax_t)inode->ino,
		 (uintmax_t)inode->version, fate);
}

/* --- the model --- */

static struct kv *open_tree(const struct tree *tree, struct past *past)
{
	struct kv *kv;

	assert_int_equal(past_open(past, &w->kv,
				   tree->moment.tag
					   ? pastino_make(tree->moment.tag, 1)
					   : 1,
				   &kv),
			 RFS_ERR_OK);
	return kv;
}

static bool may(struct kv *kv, struct past *past, const struct inode *inode,
		uint32_t wanted)
{
	return !permissions_allow(kv, &w->question.user, inode, wanted) &&
	       !past_access_allow(past, &w->question.user, inode, wanted);
}

/* The node checks the lookups of a user in this way. */
static void judge(struct kv *kv, struct past *past, struct node *node)
{
	const struct command_user *user = &w->question.user;
	const struct node *dir = node->parent;
	const struct inode *inode = &node->inode;

	node->is_reached =
		!dir ||
		(dir->is_searched &&
		 past_access_shows(past, user, &dir->inode,
				   testfs_text(strrchr(node->path, '/') + 1),
				   inode->ino));
	node->is_searched =
		node->is_reached && may(kv, past, inode, PERMISSIONS_SEARCH);
	node->is_listed = node->is_reached && may(kv, past, inode, LIST);
	node->is_read = dir ? node->is_reached : node->is_searched;
	if (!is_dir(node) &&
	    past_access_allow(past, user, inode, PERMISSIONS_READ))
		node->is_read = false;
}

static void read_tree(struct tree *tree)
{
	static const char *const names[] = {"a", "b", "c"};
	struct past past;
	struct kv *kv = open_tree(tree, &past);

	tree->count = 0;
	if (!export_is_at(kv, w->question.root_path, w->question.root))
		return;
	tree->nodes[tree->count++] = (struct node){.parent = NULL};
	assert_false(inode_load(kv, w->question.root, &tree->nodes[0].inode));
	for (size_t i = 0; i < tree->count; i++) {
		struct node *dir = &tree->nodes[i];

		judge(kv, &past, dir);
		for (size_t n = 0; is_dir(dir) && n < 3; n++) {
			struct node node = {.parent = dir};

			if (query_lookup(kv, dir->inode.ino,
					 testfs_text(names[n]), &node.inode))
				continue;
			assert_true(snprintf(node.path, PATH_BYTES, "%s/%s",
					     dir->path, names[n]) < PATH_BYTES);
			assert_true(tree->count < NODES_MAX);
			tree->nodes[tree->count++] = node;
		}
	}
}

static void read_trees(void)
{
	const struct meta_history *history = &w->meta.history;
	struct moment moments[TREES_MAX], moment;
	size_t count = 0;

	for (int64_t ts_ns = INT64_MAX; !moment_up_to(&w->kv, ts_ns, &moment);
	     ts_ns = moment.ts_ns - 1)
		if (is_snapshot(&moment) ||
		    (history->window_ns && moment.ts_ns >= history->since_ns &&
		     moment_is_in(&w->kv, KEY_WINDOW, moment.ts_ns)))
			moments[count++] = moment;
	w->tree_count = count + 1;
	for (size_t i = 0; i <= count; i++) {
		w->trees[i].moment = i < count ? moments[count - 1 - i]
					       : (struct moment){.tag = 0};
		read_tree(&w->trees[i]);
	}
}

static const struct node *find(const struct tree *tree, const char *path)
{
	for (size_t i = 0; i < tree->count; i++)
		if (strcmp(tree->nodes[i].path, path) == 0)
			return &tree->nodes[i];
	return NULL;
}

/* heir: NULL if nothing is in the place of the node. */
static enum version_fate fate_of(const struct node *node,
				 const struct tree *next,
				 const struct inode *heir)
{
	struct inode later = {.nlink = 0};
	struct past past;

	(void)!inode_load(open_tree(next, &past), node->inode.ino, &later);
	if (heir && heir->ino == node->inode.ino)
		return VERSION_CHANGED;
	if (is_dir(node) ? later.nlink > 0 : later.nlink >= node->inode.nlink)
		return VERSION_MOVED;
	return heir && !is_dir(node) && !inode_is(heir, INODE_TYPE_DIR)
		       ? VERSION_REPLACED
		       : VERSION_DELETED;
}

static bool is_same(const struct node *a, const struct node *b)
{
	return b && a->inode.ino == b->inode.ino &&
	       (is_dir(a) || a->inode.version == b->inode.version);
}

/* The trees from first to last show the version. */
static void want_version(const char *path, size_t first, size_t last)
{
	const size_t now = w->tree_count - 1;
	const struct node *node = find(&w->trees[last], path);
	const struct node *heir =
		last < now ? find(&w->trees[last + 1], path) : NULL;
	const size_t newest = last == now && first < now ? now - 1 : last;
	size_t snapshot = first;

	while (snapshot < newest && !is_snapshot(&w->trees[snapshot].moment))
		snapshot++;
	const size_t order[] = {is_dir(node) ? newest : snapshot, snapshot,
				newest, last};

	for (size_t i = 0; i < 4; i++) {
		const struct tree *tree = &w->trees[order[i]];

		if (!find(tree, path)->is_read)
			continue;
		add_line(&w->wanted, tree->moment.ts_ns,
			 &find(tree, path)->inode,
			 last == now ? VERSION_CURRENT
				     : fate_of(node, &w->trees[last + 1],
					       heir ? &heir->inode : NULL),
			 "");
		return;
	}
}

static void want_versions(const char *path)
{
	for (size_t first = 0, last; first < w->tree_count; first = last + 1) {
		const struct node *node = find(&w->trees[first], path);

		for (last = first;
		     node && last + 1 < w->tree_count &&
		     is_same(node, find(&w->trees[last + 1], path));)
			last++;
		if (node)
			want_version(path, first, last);
	}
}

static void want_lost(uint64_t dir, bool deleted_only)
{
	for (size_t i = 0; i + 1 < w->tree_count; i++) {
		const struct tree *tree = &w->trees[i];
		struct past past;
		struct kv *next = open_tree(tree + 1, &past);

		for (size_t n = 1; n < tree->count; n++) {
			const struct node *node = &tree->nodes[n];
			struct inode heir;

			if (node->parent->inode.ino != dir ||
			    !node->parent->is_listed || !node->is_reached)
				continue;
			const bool has_heir = !query_lookup(
				next, dir,
				testfs_text(strrchr(node->path, '/') + 1),
				&heir);
			const enum version_fate fate = fate_of(
				node, tree + 1, has_heir ? &heir : NULL);

			if (deleted_only ? fate == VERSION_DELETED
					 : fate != VERSION_CHANGED)
				add_line(&w->wanted, tree->moment.ts_ns,
					 &node->inode, fate, node->path);
		}
	}
}

static void want_deleted_below(const struct node *dir)
{
	const struct tree *now = &w->trees[w->tree_count - 1];

	want_lost(dir->inode.ino, true);
	for (size_t i = 1; i < now->count; i++)
		if (now->nodes[i].parent == dir && is_dir(&now->nodes[i]) &&
		    now->nodes[i].is_listed)
			want_deleted_below(&now->nodes[i]);
}

/* --- the query --- */

static void check_time(const struct versions_found *found)
{
	const struct timetravel_question question = {
		.at_ns = found->moment->time_ns, .had_entry = true};
	struct timetravel_answer answer;
	const enum rfs_err err =
		timetravel_find(&w->kv, &w->meta, &question, &answer);

	not_by_time += !found->is_found_by_time;
	if (is_snapshot(found->moment))
		return;
	const bool comes_again =
		found->moment->era_ns != w->meta.history.era_ns &&
		found->moment->time_ns >= meta_time_ns(&w->meta);
	const bool finds_it = err ? err == RFS_ERR_BUSY
				  : answer.moment.tag == found->moment->tag;

	assert_int_equal(found->is_found_by_time, finds_it && !comes_again);
}

static bool take(void *ctx, const struct versions_found *found)
{
	struct inode now = {.nlink = 0};
	char path[PATH_BYTES] = "";

	(void)ctx;
	if (found->name.bytes)
		snprintf(path, sizeof(path), "%.*s%.*s",
			 (int)found->dir_path.bytes, found->dir_path.data,
			 (int)found->name.bytes, found->name.data);
	add_line(&w->got, found->moment ? found->moment->ts_ns : 0,
		 &found->inode, found->fate, path);
	fates_seen[found->fate]++;
	(void)!inode_load(&w->kv, found->inode.ino, &now);
	assert_int_equal(found->inode_exists, now.nlink > 0);
	assert_true(found->ended_by_ns >= found->ended_after_ns);
	if (found->moment)
		check_time(found);
	return draw(3) > 0;
}

/* Asks for the versions of the path, or if that is NULL for lost names. */
static enum rfs_err ask(const char *path, uint64_t dir, bool deleted_below)
{
	struct versions_page page = {.position_bytes = 0}, before;
	enum rfs_err err;

	w->got.count = w->pages = 0;
	do {
		before = page;
		w->question.position =
			(struct bytes){before.position, before.position_bytes};
		err = path ? versions_find_of_path(&w->kv, &w->question,
						   testfs_text(path), &page)
			   : versions_find_lost(&w->kv, &w->question, dir,
						deleted_below, &page);
		assert_true(++w->pages < 100000);
	} while (!err && page.position_bytes);
	return err;
}

static int compare_lines(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void expect(const char *path, uint64_t dir, bool deleted_below)
{
	w->question.reads_max = draw(2) ? draw(40) : 100000;
	assert_int_equal(ask(path, dir, deleted_below), RFS_ERR_OK);
	if (!path) {
		qsort(w->got.text, w->got.count, LINE_BYTES, compare_lines);
		qsort(w->wanted.text, w->wanted.count, LINE_BYTES,
		      compare_lines);
	}
	for (size_t i = 0; i < w->got.count || i < w->wanted.count; i++)
		assert_string_equal(i < w->got.count ? w->got.text[i] : "",
				    i < w->wanted.count ? w->wanted.text[i]
							: "");
	w->wanted.count = 0;
}

/* False: there is no such root. */
static bool begin_read(uint32_t uid, const char *root_path)
{
	w->kv = testfs_begin_read(w->fs);
	assert_false(meta_load(&w->kv, &w->meta));
	w->question = (struct versions_question){
		.user = {.uid = uid, .gid = uid},
		.root_path = root_path,
		.reads_max = 100000,
		.take = take,
	};
	return !export_find_root(&w->kv, root_path, &w->question.root);
}

static void compare_all(void)
{
	read_trees();
	const struct tree *now = &w->trees[w->tree_count - 1];

	for (int i = 0; i < 12; i++) {
		const struct tree *tree = &w->trees[draw(w->tree_count)];

		if (tree->count == 0)
			continue;
		const struct node *node = &tree->nodes[draw(tree->count)];

		want_versions(node->path);
		expect(node->path, 0, false);
		if (!is_dir(node) || tree == now)
			continue;
		want_lost(node->inode.ino, false);
		expect(NULL, pastino_make(tree->moment.tag, node->inode.ino),
		       false);
	}
	for (size_t i = 0; i < now->count && i < 4; i++) {
		const struct node *node = &now->nodes[i];

		if (!is_dir(node) || !node->is_listed) {
			assert_int_equal(ask(NULL, node->inode.ino, true),
					 is_dir(node) ? RFS_ERR_ACCESS
						      : RFS_ERR_NOTDIR);
			continue;
		}
		want_deleted_below(node);
		expect(NULL, node->inode.ino, true);
	}
}

/* --- changes --- */

static const char *any_name(void)
{
	return (const char *const[]){"a", "b", "c"}[draw(3)];
}

static uint64_t any_dir(void)
{
	uint64_t dir = INODE_ROOT;
	struct inode found;

	for (uint64_t tries = draw(4); tries > 0; tries--)
		if (!testfs_lookup(w->fs, dir, any_name(), &found) &&
		    inode_is(&found, INODE_TYPE_DIR))
			dir = found.ino;
	return dir;
}

static void change_inode(uint64_t ino)
{
	static const uint32_t modes[] = {0755, 0755, 0700, 0711, 0744};

	switch (draw(6)) {
	case 0:
		RUN(.op = COMMAND_SETATTR, .ino = ino,
		    .set_mask = COMMAND_SET_MODE | COMMAND_SET_UID,
		    .mode = modes[draw(5)], .uid = draw(2) ? USER : 0);
		break;
	case 1:
		testfs_link(w->fs, any_dir(), any_name(), ino);
		break;
	case 2: /* This changes the record, and makes no version. */
		if (draw(2))
			testfs_open(w->fs, ino);
		else
			testfs_release(w->fs, ino);
		break;
	default:
		testfs_truncate(w->fs, ino, draw(1000));
	}
}

static void change_tree(void)
{
	const uint64_t dir = any_dir(), choice = draw(8);
	const char *name = any_name();
	struct inode inode;

	if (testfs_lookup(w->fs, dir, name, &inode))
		RUN(.op = choice < 4 ? COMMAND_MKDIR : COMMAND_CREATE,
		    .ino = dir, .name = testfs_text(name), .mode = 0755,
		    .uid = draw(2) ? USER : 0);
	else if (choice < 3)
		testfs_remove(w->fs,
			      inode_is(&inode, INODE_TYPE_DIR) ? COMMAND_RMDIR
							       : COMMAND_UNLINK,
			      dir, name);
	else if (choice < 5)
		testfs_rename(w->fs, dir, name, any_dir(), any_name(),
			      draw(5) ? 0 : COMMAND_EXCHANGE);
	else
		change_inode(inode.ino);
}

static void set_window(enum command_op op, int64_t window_ns)
{
	assert_false(RUN(.op = op, .length = (uint64_t)window_ns, .offset = S));
}

static void thin_window(void)
{
	int64_t ts_ns = w->fs->ts_ns - (int64_t)draw(20) * S;
	uint8_t item[COMMAND_THINNED_BYTES];
	struct writer to;

	begin_read(0, "/");
	writer_init(&to, item, sizeof(item));
	for (int i = 0; i < 3; i++) {
		ts_ns = moment_after(&w->kv, KEY_WINDOW, ts_ns);
		writer_u64le(&to, (uint64_t)ts_ns);
	}
	testfs_end_read(w->fs);
	assert_false(
		RUN(.op = COMMAND_THIN_WINDOW, .data = {item, sizeof(item)}));
	thinned += w->fs->result.value;
}

static void set_time_back(void)
{
	begin_read(0, "/");
	testfs_end_read(w->fs);
	RUN(.op = COMMAND_SHIFT_TIME, .target = w->meta.epoch,
	    .flags = COMMAND_STEP_BACK,
	    .offset = (uint64_t)(w->meta.filetime.shift_ns - 10 * S));
}

static void change_moments(void)
{
	const uint64_t choice = draw(20);

	if (choice < 7)
		RUN(.op = choice < 5 ? COMMAND_SNAPSHOT
				     : COMMAND_REMOVE_SNAPSHOT,
		    .name = testfs_text(any_name()));
	else if (choice < 10)
		RUN(.op = COMMAND_UNDO_POINT, .lease_ns = 90 * S);
	else if (choice < 11)
		set_window(COMMAND_SET_WINDOW, 0);
	else if (choice < 14)
		set_window(draw(2) ? COMMAND_SET_WINDOW
				   : COMMAND_DEFAULT_WINDOW,
			   draw(3) ? DAY : 15 * S);
	else if (choice < 15)
		RUN(.op = COMMAND_FORGET);
	else if (choice < 16)
		set_time_back();
	else
		thin_window();
}

static void begin(uint64_t seed, enum command_op window)
{
	w->fs = testfs_new();
	w->fs->ts_ns = 1000 * DAY;
	prng_seed(&w->prng, seed);
	RUN(.op = COMMAND_DATE_MOMENTS);
	set_window(window, DAY);
}

static void play(uint64_t seed)
{
	begin(seed, seed % 2 ? COMMAND_SET_WINDOW : COMMAND_DEFAULT_WINDOW);
	for (unsigned int step = 1; step <= STEPS; step++) {
		w->fs->ts_ns += (int64_t)draw(S);
		if (draw(10))
			change_tree();
		else
			change_moments();
		for (int i = 0; step % 40 == 0 && i < 4; i++) {
			if (begin_read(i % 2 ? USER : 0, i / 2 ? "/a" : "/"))
				compare_all();
			testfs_end_read(w->fs);
		}
	}
	testfs_free(w->fs);
}

static void answers_equal_a_walk_through_every_moment(void **state)
{
	const char *one = getenv("RAFTFS_SEED");

	(void)state;
	if (one) {
		play(strtoull(one, NULL, 10));
		return;
	}
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		play(seed);
	for (size_t i = 0; i <= VERSION_DELETED; i++)
		assert_true(fates_seen[i] > 50);
	assert_true(not_by_time > 0);
	assert_true(thinned > 0);
}

/* --- single cases --- */

static uint64_t make(enum command_op op, uint64_t dir, const char *name)
{
	uint64_t ino;

	w->fs->ts_ns += S;
	assert_false(testfs_make(w->fs, op, dir, name, 0755, &ino));
	return ino;
}

static bool take_all(void *ctx, const struct versions_found *found)
{
	*(struct versions_found *)ctx = *found;
	w->got.count++;
	return true;
}

static void work_does_not_grow_with_the_moments_of_other_files(void **state)
{
	struct versions_found found;

	(void)state;
	begin(1, COMMAND_SET_WINDOW);
	const uint64_t dir = make(COMMAND_MKDIR, INODE_ROOT, "d");
	const uint64_t busy = make(COMMAND_CREATE, dir, "busy");

	make(COMMAND_CREATE, dir, "f");
	for (uint64_t i = 0; i < 1000; i++) {
		w->fs->ts_ns += S;
		testfs_truncate(w->fs, busy, i);
		if (i == 500)
			testfs_remove(w->fs, COMMAND_UNLINK, dir, "f");
	}
	for (int i = 0; i < 2; i++) {
		begin_read(USER, "/");
		w->question.take = take_all;
		w->question.ctx = &found;
		assert_false(ask(i ? "/d/f" : NULL, INODE_ROOT, true));
		assert_int_equal(w->got.count, 1);
		assert_int_equal(found.fate, VERSION_DELETED);
		assert_in_range(found.ended_by_ns, 1000 * DAY + 504 * S,
				1000 * DAY + 505 * S);
		assert_in_range(memkv_operations(w->fs->memkv[0]), 1, 150);
		testfs_end_read(w->fs);
	}
	begin_read(0, "/");
	w->question.take = take_all;
	w->question.ctx = &found;
	w->question.reads_max = 500;
	assert_false(ask("/d/busy", 0, false));
	assert_int_equal(w->got.count, 1001);
	assert_true(memkv_operations(w->fs->memkv[0]) < w->pages * 600);
	testfs_end_read(w->fs);
	testfs_free(w->fs);
}

static void a_walk_goes_on_behind_a_directory_that_has_gone(void **state)
{
	struct versions_page page, before = {.position_bytes = 0};

	(void)state;
	begin(1, COMMAND_SET_WINDOW);
	make(COMMAND_MKDIR, INODE_ROOT, "a");
	const uint64_t dir = make(COMMAND_MKDIR, INODE_ROOT, "b");

	make(COMMAND_CREATE, dir, "f");
	w->fs->ts_ns += S;
	testfs_remove(w->fs, COMMAND_UNLINK, dir, "f");
	w->got.count = 0;
	do {
		begin_read(0, "/");
		w->question.reads_max = 0;
		w->question.position =
			(struct bytes){before.position, before.position_bytes};
		assert_false(versions_find_lost(&w->kv, &w->question,
						INODE_ROOT, true, &page));
		testfs_end_read(w->fs);
		if (page.position_bytes > 2 * sizeof(uint64_t))
			testfs_remove(w->fs, COMMAND_RMDIR, INODE_ROOT, "a");
		before = page;
	} while (page.position_bytes);
	assert_int_equal(testfs_remove(w->fs, COMMAND_RMDIR, INODE_ROOT, "a"),
			 RFS_ERR_NOENT);
	assert_int_equal(w->got.count, 1);
	assert_non_null(strstr(w->got.text[0], "/b/f at "));
	testfs_free(w->fs);
}

static bool is_the_second(void *ctx, uint64_t dir)
{
	(void)ctx;
	return dir == INODE_ROOT + 1;
}

static void bad_questions_are_refused(void **state)
{
	static const uint8_t zeros[17];
	char name[INODE_NAME_MAX + 2] = "";
	struct versions_page page;

	(void)state;
	begin(1, COMMAND_SET_WINDOW);
	make(COMMAND_MKDIR, INODE_ROOT, "a");
	memset(name, 'n', sizeof(name) - 1);
	begin_read(0, "/");
	assert_int_equal(ask("/a/../a", 0, false), RFS_ERR_INVALID);
	assert_int_equal(ask("/.", 0, false), RFS_ERR_INVALID);
	assert_int_equal(ask(name, 0, false), RFS_ERR_NAMETOOLONG);
	assert_int_equal(ask(NULL, 99, false), RFS_ERR_NOENT);
	w->question.is_delegated = is_the_second;
	assert_int_equal(ask(NULL, INODE_ROOT, true), RFS_ERR_BUSY);
	for (size_t bytes = 1; bytes <= sizeof(zeros); bytes += 8) {
		w->question.position = (struct bytes){zeros, bytes};
		assert_int_equal(versions_find_of_path(&w->kv, &w->question,
						       testfs_text("/a"),
						       &page),
				 RFS_ERR_INVALID);
		assert_int_equal(versions_find_lost(&w->kv, &w->question,
						    INODE_ROOT, true, &page),
				 RFS_ERR_INVALID);
	}
	testfs_end_read(w->fs);
	testfs_free(w->fs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(answers_equal_a_walk_through_every_moment),
		cmocka_unit_test(
			work_does_not_grow_with_the_moments_of_other_files),
		cmocka_unit_test(
			a_walk_goes_on_behind_a_directory_that_has_gone),
		cmocka_unit_test(bad_questions_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
