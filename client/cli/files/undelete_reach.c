/* Compares the way on which each deleted file lay in its last tree with the way
 * that it will have. */
#include "client/cli/files/undelete_reach.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/files/rollback_reach.h"
#include "common/check.h"

#define ADVICE "use \"raftfs snapshot restore --to NEW TIME PATH\""

static struct handle handle_of(const struct undelete_tree *tree,
			       const struct raftfs_attr *attr)
{
	return handle_of_inode(tree->cli->fs, tree->cli->who, attr);
}

/* After an error the gate is closed, and tree->err stops the undelete. */
static struct reach_gate *read_gate(struct undelete_tree *tree,
				    const struct raftfs_attr *attr,
				    const struct reach_gate *above)
{
	const struct handle file = handle_of(tree, attr);
	struct reach_gate *gate = NULL;

	if (tree->err == RFS_ERR_OK)
		tree->err = gates_read(&tree->gates, &file, above, &gate);
	return gate != NULL ? gate
			    : gates_add(&tree->gates,
					&(struct reach_gate){.above = above});
}

static struct reach_gate *present_way(struct undelete_tree *tree,
				      struct undelete_name *dir)
{
	if (dir != NULL && dir->present_way == NULL)
		dir->present_way = read_gate(tree, &dir->now,
					     present_way(tree, dir->parent));
	return dir != NULL ? dir->present_way : NULL;
}

/* --- directories that were made again --- */

static bool is_made_again(const struct undelete_name *name)
{
	return S_ISDIR(name->now.mode) && S_ISDIR(name->then.attr.mode);
}

static bool is_back(const struct undelete_name *name)
{
	return name->then.attr.ino != 0 && undelete_tree_is_back(name) &&
	       (S_ISDIR(name->now.mode) ||
		name->now.uid == name->then.attr.uid);
}

static bool has_only_restored(const struct undelete_name *dir)
{
	for (size_t i = 0; i < dir->child_count; i++) {
		const struct undelete_name *name = dir->children[i];

		if (name->now.ino != 0 &&
		    !(is_back(name) && has_only_restored(name)))
			return false;
	}
	return dir->is_inside;
}

/* An undelete gives a directory the saved group and mode, whoever runs it. */
static bool has_saved_rights(const struct undelete_name *dir)
{
	return is_made_again(dir) && dir->now.gid == dir->then.attr.gid &&
	       dir->now.mode == dir->then.attr.mode;
}

/* Returns true if the user has brought back something below the directory. The
 * user may have edited that file since. */
static bool has_restored_of(const struct undelete_name *dir, uint32_t uid)
{
	for (size_t i = 0; i < dir->child_count; i++) {
		const struct undelete_name *name = dir->children[i];
		const bool is_edited = has_saved_rights(dir) &&
				       S_ISREG(name->then.attr.mode) &&
				       S_ISREG(name->now.mode) &&
				       name->now.uid == uid;

		if ((is_back(name) || is_edited) &&
		    (name->then.attr.uid == uid || has_restored_of(name, uid)))
			return true;
	}
	return false;
}

static void forget_below(struct undelete_name *dir, int64_t stamp_ns)
{
	for (size_t i = 0; i < dir->child_count; i++) {
		struct undelete_name *name = dir->children[i];

		if (name->then.stamp_ns <= stamp_ns)
			name->then.attr = (struct raftfs_attr){.ino = 0};
		forget_below(name, stamp_ns);
	}
}

/* In a directory such as /tmp, any user could take the name of a deleted
 * directory, and so get its files. */
void undelete_reach_find_foreign(struct undelete_tree *tree)
{
	for (struct undelete_name *at = tree->root; at; at = at->next) {
		const uint32_t uid = at->now.uid;

		if (!is_made_again(at) || uid == at->then.attr.uid ||
		    uid == 0 || uid == tree->gates.caller_uid)
			continue;
		struct reach_gate *made = present_way(tree, at);

		made->trusts_owner = reach_shows_writer(
			made, read_gate(tree, &at->then.attr, NULL));
		at->is_stand_in =
			made->trusts_owner ||
			((has_only_restored(at) || has_saved_rights(at)) &&
			 has_restored_of(at, uid));
		at->is_foreign = !at->is_stand_in;
		if (at->is_foreign)
			forget_below(at, at->then.stamp_ns);
	}
}

/* The present directory has had files of its own, which are to come back. */
static bool has_own_past(const struct undelete_name *dir)
{
	for (size_t i = 0; i < dir->child_count; i++)
		if (dir->children[i]->is_chosen &&
		    dir->children[i]->then.stamp_ns > dir->then.stamp_ns)
			return true;
	return false;
}

/* Sets gets_quota and gets_attributes of a directory that was made again. */
static void renew(struct undelete_tree *tree, struct undelete_name *dir)
{
	const struct handle now = handle_of(tree, &dir->now);
	const uint32_t caller_uid = tree->gates.caller_uid;

	if (dir->is_foreign || !gates_may_change(&tree->gates, &dir->now))
		return;
	if (rollback_is_unfinished(&dir->now) ||
	    (dir->is_stand_in && has_only_restored(dir) &&
	     has_restored_of(dir, dir->now.uid))) {
		dir->gets_quota = dir->gets_attributes = true;
		return;
	}
	/* An earlier undelete has given it that time. */
	const bool is_finished = dir->now.mtime_ns == dir->then.attr.mtime_ns &&
				 !dir->is_stand_in;

	if (is_finished || has_own_past(dir) ||
	    !((dir->is_stand_in && has_restored_of(dir, dir->now.uid)) ||
	      gates_is_hollow(&now)))
		return;
	const struct reach_gate *saved = read_gate(tree, &dir->then.attr, NULL);
	struct reach_gate present = *present_way(tree, dir);

	/* A stand-in was always meant to have the saved owner. */
	if (dir->is_stand_in)
		present.uid = saved->uid;
	dir->gets_quota = true;
	dir->gets_attributes =
		!reach_is_wider(saved, &present, REACH_LOOK, caller_uid);
	if (dir->gets_attributes || tree->err != RFS_ERR_OK)
		return;
	char *path = undelete_tree_path(dir);

	gates_say_kept(path, &dir->now, saved);
	free(path);
}

/* --- the ways in earlier trees --- */

struct earlier_dir {
	const char *at; /* borrowed from a name of the tree */
	char *path;
	struct raftfs_attr attr; /* ino is 0 if it cannot be found */
	const struct reach_gate *way;
};

struct checker {
	struct undelete_tree *tree;
	void *earlier_dirs; /* a tree of tsearch(3) */
	const struct undelete_name *reported_dir;
};

static int by_tree_and_path(const void *a, const void *b)
{
	const struct earlier_dir *left = a, *right = b;
	const int order = strcmp(left->at, right->at);

	return order != 0 ? order : strcmp(left->path, right->path);
}

static void free_earlier_dir(void *dir)
{
	free(((struct earlier_dir *)dir)->path);
	free(dir);
}

static enum rfs_err find_root(struct raftfs *fs, struct earlier_dir *dir)
{
	struct raftfs_snapshot moment;
	const enum rfs_err err = raftfs_snapshot_find(fs, dir->at, &moment);

	return err == RFS_ERR_OK ? raftfs_getattr(fs, moment.root, &dir->attr)
				 : err;
}

/* The directory is the first `bytes` of the path; with 0, the root. */
static const struct earlier_dir *find_earlier(struct checker *c, const char *at,
					      const char *path, size_t bytes)
{
	struct undelete_tree *tree = c->tree;
	struct earlier_dir *dir = calloc(1, sizeof(*dir));

	CHECK(dir != NULL);
	*dir = (struct earlier_dir){.at = at, .path = strndup(path, bytes)};
	CHECK(dir->path != NULL);
	struct earlier_dir **found =
		tsearch(dir, &c->earlier_dirs, by_tree_and_path);

	CHECK(found != NULL);
	if (*found != dir) {
		free_earlier_dir(dir);
		return *found;
	}
	const char *slash = strrchr(dir->path, '/');
	const struct earlier_dir *parent =
		slash != NULL
			? find_earlier(c, at, path, (size_t)(slash - dir->path))
			: NULL;
	enum rfs_err err = tree->err;

	if (err == RFS_ERR_OK && parent == NULL && at[0] != '\0')
		tree->err = find_root(tree->cli->fs, dir);
	if (err == RFS_ERR_OK && parent != NULL && parent->attr.ino != 0)
		err = raftfs_lookup(tree->cli->fs, parent->attr.ino, slash + 1,
				    &dir->attr);
	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT &&
	    err != RFS_ERR_NOTDIR && err != RFS_ERR_ACCESS)
		tree->err = err;
	if (dir->attr.ino != 0)
		dir->way = read_gate(tree, &dir->attr,
				     parent != NULL ? parent->way : NULL);
	return dir;
}

/* --- the check --- */

/* Returns true, with the cause recorded, if the name must stay deleted. */
static bool is_exposed(struct checker *c, const struct undelete_name *name)
{
	struct undelete_tree *tree = c->tree;
	const struct version *then = &name->then;
	const struct handle file = handle_of(tree, &then->attr);
	const struct reach_gate *lost = NULL;
	/* If the node has not found the earlier path, the present one may do.
	 */
	char *path = then->dir_path != NULL ? strdup(then->dir_path)
					    : undelete_tree_path(name->parent);

	CHECK(path != NULL);
	const struct earlier_dir *dir = find_earlier(
		c, then->at, path, strcmp(path, "/") == 0 ? 0 : strlen(path));
	/* An unknown way may have admitted only the file's owner. */
	const struct reach_gate unknown = {
		.uid = then->attr.uid, .gid = then->attr.gid, .mode = S_IRWXU};
	const struct reach_gate *way = dir->way != NULL ? dir->way : &unknown;

	free(path);
	if (tree->err == RFS_ERR_OK)
		tree->err = gates_find_lost(&tree->gates, &file, way,
					    name->parent->way, &lost);
	if (lost == &unknown)
		handle_refuse(RFS_ERR_PERM,
			      "not restored: its earlier directory cannot be "
			      "found, and may have been private; " ADVICE);
	else if (lost != NULL)
		gates_refuse(dir->path, way, lost, ADVICE);
	return lost != NULL;
}

static uint64_t unchoose(struct undelete_name *name)
{
	uint64_t count = name->is_chosen;

	name->is_chosen = false;
	for (size_t i = 0; i < name->child_count; i++)
		count += unchoose(name->children[i]);
	return count;
}

static uint64_t refuse(struct checker *c, struct undelete_name *name)
{
	if (c->reported_dir != name->parent) {
		char *path = undelete_tree_path(name);

		cli_fail_handle(path, RFS_ERR_PERM);
		free(path);
	}
	c->reported_dir = name->parent;
	return unchoose(name);
}

static void find_way(struct undelete_tree *tree, struct undelete_name *dir)
{
	const struct reach_gate *above =
		dir->parent != NULL ? dir->parent->way : NULL;

	if (is_made_again(dir))
		renew(tree, dir);
	if (dir->now.ino == 0 || dir->gets_attributes) {
		dir->way = read_gate(tree, &dir->then.attr, above);
		return;
	}
	struct reach_gate gate = *present_way(tree, dir);

	gate.above = above;
	dir->way = gates_add(&tree->gates, &gate);
}

/* The list has each directory before its names. */
uint64_t undelete_reach_check(struct undelete_tree *tree)
{
	struct checker c = {.tree = tree};
	uint64_t count = 0;

	for (struct undelete_name *at = tree->root;
	     at != NULL && tree->err == RFS_ERR_OK; at = at->next) {
		const bool is_missing = at->now.ino == 0;

		if (!at->is_chosen)
			continue;
		if (is_missing && is_exposed(&c, at))
			count += refuse(&c, at);
		else if (S_ISDIR(is_missing ? at->then.attr.mode
					    : at->now.mode))
			find_way(tree, at);
	}
	tdestroy(c.earlier_dirs, free_earlier_dir);
	return count;
}
