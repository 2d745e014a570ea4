/* Reads the present and the lost names of each directory, and merges them. */
#include "client/cli/files/undelete_tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tree/handle.h"
#include "common/check.h"
#include "common/pastino.h"
#include "common/volume_layout.h"

#define DEPTH_MAX 2048u /* Each level takes room on the stack. */

/* One file that has or had a name. `version` owns its strings. */
struct sighting {
	struct version version; /* fate VERSION_CURRENT: it has the name now */
	/* The data of a deleted volume. It is taken from one moment, because
	 * its driver may still be removing it from the trash. */
	bool is_frozen;
};

struct sightings {
	struct sighting *list;
	size_t count, room;
};

static char *copy_text(const char *text)
{
	char *copy = strdup(text != NULL ? text : "");

	CHECK(copy != NULL);
	return copy;
}

/* --- sightings --- */

static void add_sighting(struct sightings *all, struct version version,
			 bool is_frozen)
{
	if (all->count == all->room) {
		all->room = 2 * all->room + 16;
		all->list =
			reallocarray(all->list, all->room, sizeof(*all->list));
		CHECK(all->list != NULL);
	}
	version.name = copy_text(version.name);
	version.at = copy_text(version.at);
	if (version.dir_path != NULL)
		version.dir_path = copy_text(version.dir_path);
	all->list[all->count++] = (struct sighting){version, is_frozen};
}

static void free_sightings(struct sightings *all)
{
	for (size_t i = 0; i < all->count; i++) {
		free(all->list[i].version.name);
		free(all->list[i].version.at);
		free(all->list[i].version.dir_path);
	}
	free(all->list);
}

/* Each name of the directory becomes a sighting like `model`. */
static enum rfs_err add_listing(struct raftfs *fs, uint64_t dir,
				struct sighting model, struct sightings *all)
{
	struct listing names;
	const enum rfs_err err = listing_read(fs, dir, &names);

	if (err != RFS_ERR_OK)
		return err;
	if (model.version.dir_path != NULL)
		CHECK(asprintf(&model.version.dir_path, "%s/%s",
			       model.version.dir_path, model.version.name) > 0);
	for (size_t i = 0; i < names.count; i++) {
		model.version.name = names.entries[i].name;
		model.version.attr = names.entries[i].attr;
		add_sighting(all, model.version, model.is_frozen);
	}
	free(model.version.dir_path);
	listing_free(&names);
	return RFS_ERR_OK;
}

static enum rfs_err add_losses(struct raftfs *fs, uint64_t dir,
			       struct sightings *all)
{
	struct version_list lost;
	const enum rfs_err err = versions_lost_by(fs, dir, &lost);

	if (err != RFS_ERR_OK)
		return err;
	for (size_t i = 0; i < lost.count; i++)
		add_sighting(all, lost.versions[i], false);
	versions_free(&lost);
	return RFS_ERR_OK;
}

/* A directory on the way needs only the permission to search. */
static enum rfs_err add_lookup(struct raftfs *fs, uint64_t dir, char *name,
			       struct sightings *all)
{
	struct version version = {.name = name};
	const enum rfs_err err = raftfs_lookup(fs, dir, name, &version.attr);

	if (err == RFS_ERR_OK)
		add_sighting(all, version, false);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static const char *const journal_suffixes[] = {"-journal", "-wal", NULL};

/* Also looks for SQLite's journals, which come back with their database. */
static enum rfs_err add_lookups(struct raftfs *fs, uint64_t dir, char *name,
				struct sightings *all)
{
	enum rfs_err err = add_lookup(fs, dir, name, all);
	char journal[RAFTFS_NAME_MAX + 1];

	for (const char *const *suffix = journal_suffixes;
	     *suffix != NULL && err == RFS_ERR_OK; suffix++)
		if (snprintf(journal, sizeof(journal), "%s%s", name, *suffix) <=
		    (int)RAFTFS_NAME_MAX)
			err = add_lookup(fs, dir, journal, all);
	return err;
}

/* The present comes before the losses, because reading it makes fast mounts
 * send their changes. wanted: NULL, or the only name that matters. */
static enum rfs_err add_names_of(struct raftfs *fs, const struct sighting *dir,
				 char *wanted, struct sightings *all)
{
	const uint64_t ino = dir->version.attr.ino;
	const bool is_present = dir->version.fate == VERSION_CURRENT;
	enum rfs_err err = RFS_ERR_OK;

	if (dir->is_frozen)
		return add_listing(fs, ino, *dir, all);
	if (is_present)
		err = wanted != NULL ? add_lookups(fs, ino, wanted, all)
				     : add_listing(fs, ino, *dir, all);
	if (err != RFS_ERR_OK)
		return err;
	err = add_losses(fs, ino, all);
	return err == RFS_ERR_ACCESS && wanted != NULL ? RFS_ERR_OK : err;
}

/* By name; then the present file, then the latest loss. */
static int by_name_and_age(const void *a, const void *b)
{
	const struct version *left = &((const struct sighting *)a)->version;
	const struct version *right = &((const struct sighting *)b)->version;
	const int order = strcmp(left->name, right->name);

	if (order != 0)
		return order;
	if (left->fate == VERSION_CURRENT || right->fate == VERSION_CURRENT)
		return (right->fate == VERSION_CURRENT) -
		       (left->fate == VERSION_CURRENT);
	return (left->stamp_ns < right->stamp_ns) -
	       (left->stamp_ns > right->stamp_ns);
}

/* --- volumes --- */

static bool is_of_root(const struct raftfs_attr *attr, mode_t type)
{
	return (attr->mode & S_IFMT) == type && attr->uid == 0;
}

static bool has_name_of_root(struct raftfs *fs, const struct undelete_name *dir,
			     const struct sightings *all, const char *name,
			     mode_t type)
{
	struct raftfs_attr attr;

	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->list[i].version.name, name) == 0 &&
		    is_of_root(&all->list[i].version.attr, type))
			return true;
	return !dir->is_inside && dir->now.ino != 0 &&
	       raftfs_lookup(fs, dir->now.ino, name, &attr) == RFS_ERR_OK &&
	       is_of_root(&attr, type);
}

static void recognize_volumes(struct raftfs *fs, struct undelete_name *dir,
			      const struct sightings *all)
{
	const bool is_in_pool = dir->parent != NULL && dir->parent->is_pool;

	dir->is_pool = (is_in_pool && strcmp(dir->name, POOL_SNAPSHOTS) == 0) ||
		       has_name_of_root(fs, dir, all, POOL_WORK, S_IFDIR);
	dir->is_volume = is_in_pool &&
			 has_name_of_root(fs, dir, all, POOL_RECORD, S_IFREG);
}

/* The names in these directories say what drivers are doing now. */
static bool is_state_of_driver(const struct undelete_name *dir)
{
	if (dir->parent->is_volume)
		return strcmp(dir->name, POOL_CLAIMS) == 0;
	return dir->parent->is_pool && (strcmp(dir->name, POOL_WORK) == 0 ||
					strcmp(dir->name, POOL_TRASH) == 0);
}

static void freeze_discarded_data(struct sightings *all)
{
	for (size_t i = 0; i < all->count; i++) {
		struct sighting *one = &all->list[i];

		if (one->version.fate != VERSION_MOVED ||
		    strcmp(one->version.name, POOL_DATA) != 0)
			continue;
		one->version.fate = VERSION_DELETED;
		one->version.inode_exists = false;
		one->is_frozen = true;
	}
}

/* --- names --- */

/* An undelete gives a file its size and its mtime, to the nanosecond. */
static bool is_copy(const struct raftfs_attr *now,
		    const struct raftfs_attr *then)
{
	return now->ino != 0 && ((now->mode ^ then->mode) & S_IFMT) == 0 &&
	       now->size == then->size && now->mtime_ns == then->mtime_ns;
}

bool undelete_tree_is_back(const struct undelete_name *name)
{
	if (S_ISDIR(name->then.attr.mode))
		return S_ISDIR(name->now.mode) && !name->is_foreign;
	return is_copy(&name->now, &name->then.attr);
}

/* A file that came back within one step of the window seems to be replaced. */
static bool was_deleted(const struct undelete_name *name,
			const struct version *version)
{
	return version->fate == VERSION_DELETED ||
	       (version->fate == VERSION_REPLACED &&
		is_copy(&name->now, &version->attr));
}

static struct undelete_name *add_name(struct undelete_tree *tree,
				      struct undelete_name *parent,
				      const struct sighting *list, size_t count)
{
	struct undelete_name *name = calloc(1, sizeof(*name));

	CHECK(name != NULL);
	name->parent = parent;
	name->name = copy_text(list[0].version.name);
	for (size_t i = 0; i < count && name->then.attr.ino == 0; i++) {
		const struct version *version = &list[i].version;

		name->was_moved |= version->fate == VERSION_MOVED;
		if (version->fate == VERSION_CURRENT)
			name->now = version->attr;
		if (!was_deleted(name, version))
			continue;
		name->then = *version;
		name->then.name = NULL;
		name->then.at = copy_text(version->at);
		if (version->dir_path != NULL)
			name->then.dir_path = copy_text(version->dir_path);
	}
	*(tree->last != NULL ? &tree->last->next : &tree->root) = name;
	tree->last = name;
	tree->name_count++;
	return name;
}

/* What an undelete has brought back is no change. */
static void add_change(struct undelete_tree *tree,
		       const struct undelete_name *name,
		       const struct version *version)
{
	const bool exists = version->fate == VERSION_CURRENT;

	if (S_ISDIR(version->attr.mode) ||
	    (exists && undelete_tree_is_back(name)))
		return;
	if (tree->change_count == tree->change_room) {
		tree->change_room = 2 * tree->change_room + 16;
		tree->changes = reallocarray(tree->changes, tree->change_room,
					     sizeof(*tree->changes));
		CHECK(tree->changes != NULL);
	}
	tree->changes[tree->change_count++] = (struct undelete_change){
		.name = name,
		.ino = pastino_own(version->attr.ino),
		.ctime_ns = version->attr.ctime_ns,
		.mtime_ns = version->attr.mtime_ns,
		.stamp_ns = exists ? INT64_MAX : version->stamp_ns,
		.deleted_by_ns = version->fate == VERSION_DELETED
					 ? version->ended_by_ns
					 : 0,
	};
}

/* --- directories --- */

/* A name, and all files that it has led to. */
struct visit {
	struct undelete_name *name;
	const struct sighting *list;
	size_t count;
	const char *rest; /* of the path that was asked for */
	unsigned int depth;
};

static int fail_at(const struct undelete_name *name, enum rfs_err err)
{
	char *path = undelete_tree_path(name);
	const int status = cli_fail_handle(path, err);

	free(path);
	return status;
}

enum rfs_err undelete_tree_refuse_stale(void)
{
	return handle_refuse(RFS_ERR_STALE,
			     "a part of the deletion is no longer kept, or the "
			     "tree has changed meanwhile; repeat this command "
			     "for the rest");
}

static int read_names(struct undelete_tree *tree, const struct visit *dir,
		      char *wanted, struct sightings *all)
{
	for (size_t i = 0; i < dir->count; i++) {
		const struct version *version = &dir->list[i].version;

		if (!S_ISDIR(version->attr.mode) ||
		    (version->fate != VERSION_CURRENT &&
		     version->fate != VERSION_DELETED))
			continue;
		const enum rfs_err err = handle_error_of_cluster(add_names_of(
			tree->cli->fs, &dir->list[i], wanted, all));

		if (err == RFS_ERR_STALE)
			return fail_at(dir->name, undelete_tree_refuse_stale());
		if (err == RFS_ERR_NAMETOOLONG && wanted != NULL)
			return cli_fail(wanted, err);
		if (err == RFS_ERR_ACCESS && dir->name->is_inside &&
		    dir->name != tree->target)
			tree->closed_dir_count++;
		else if (err != RFS_ERR_OK)
			return fail_at(dir->name, err);
	}
	recognize_volumes(tree->cli->fs, dir->name, all);
	if (dir->name->is_volume)
		freeze_discarded_data(all);
	if (all->count > 0)
		qsort(all->list, all->count, sizeof(*all->list),
		      by_name_and_age);
	return CLI_OK;
}

static size_t count_same_name(const struct sightings *all, size_t first)
{
	size_t end = first + 1;

	while (end < all->count && strcmp(all->list[end].version.name,
					  all->list[first].version.name) == 0)
		end++;
	return end - first;
}

static bool is_journal_of_target(const struct undelete_tree *tree,
				 const struct undelete_name *dir,
				 const struct version *version)
{
	const struct undelete_name *target = tree->target;

	if (target == NULL || target->parent != dir ||
	    !S_ISREG(target->then.attr.mode) || !S_ISREG(version->attr.mode))
		return false;
	const size_t bytes = strlen(target->name);

	for (const char *const *suffix = journal_suffixes; *suffix != NULL;
	     suffix++)
		if (strncmp(version->name, target->name, bytes) == 0 &&
		    strcmp(version->name + bytes, *suffix) == 0)
			return true;
	return false;
}

static int read_below(struct undelete_tree *tree, const struct visit *dir)
{
	struct undelete_name *name = dir->name;
	const char *rest = dir->rest + (dir->rest[0] == '/');
	const size_t bytes = strcspn(rest, "/");

	name->is_inside = bytes == 0;
	if (name->is_inside && tree->target == NULL)
		tree->target = name;
	for (size_t i = 0; name->is_inside && i < dir->count; i++)
		add_change(tree, name, &dir->list[i].version);
	if (pastino_is(name->now.ino))
		return fail_at(name,
			       handle_refuse(RFS_ERR_ROFS,
					     "this is the past; write the path "
					     "that the file had in the tree"));
	if (!name->is_inside && name->now.ino != 0 && !S_ISDIR(name->now.mode))
		return fail_at(
			name,
			handle_refuse(
				RFS_ERR_NOTDIR, "%s",
				S_ISLNK(name->now.mode)
					? "a symbolic link; write the path "
					  "that it leads to"
					: "not a directory; if one had this "
					  "name, rename the file first"));
	if (!S_ISDIR(name->now.ino != 0 ? name->now.mode
					: name->then.attr.mode) ||
	    (name->is_inside && name->parent != NULL &&
	     is_state_of_driver(name)))
		return CLI_OK;
	if (dir->depth > DEPTH_MAX)
		return fail_at(tree->target != NULL ? tree->target : name,
			       handle_refuse(RFS_ERR_RANGE,
					     "the tree is over %u levels deep; "
					     "use \"raftfs snapshot restore\"",
					     DEPTH_MAX));
	char *wanted = name->is_inside ? NULL : strndup(rest, bytes);
	struct sightings all = {.count = 0};

	CHECK(name->is_inside || wanted != NULL);
	int status = read_names(tree, dir, wanted, &all);

	name->children = calloc(all.count + 1, sizeof(struct undelete_name *));
	CHECK(name->children != NULL);
	for (size_t i = 0, count; i < all.count && status == CLI_OK;
	     i += count) {
		const struct sighting *list = &all.list[i];

		count = count_same_name(&all, i);
		if (wanted != NULL && strcmp(list->version.name, wanted) != 0 &&
		    !is_journal_of_target(tree, name, &list->version))
			continue;
		const struct visit child = {add_name(tree, name, list, count),
					    list, count, rest + bytes,
					    dir->depth + 1};

		name->children[name->child_count++] = child.name;
		status = read_below(tree, &child);
	}
	free_sightings(&all);
	free(wanted);
	return status;
}

int undelete_tree_read(struct undelete_tree *tree, struct cli *cli,
		       const char *path)
{
	struct sighting root = {.is_frozen = false};
	const enum rfs_err err =
		raftfs_walk(cli->fs, "/", true, &root.version.attr);

	*tree = (struct undelete_tree){.cli = cli};
	gates_init(&tree->gates, cli->fs, cli->who);
	if (err != RFS_ERR_OK)
		return cli_fail(path, err);
	return read_below(tree, &(struct visit){add_name(tree, NULL, &root, 1),
						&root, 1, path, 0});
}

void undelete_tree_free(struct undelete_tree *tree)
{
	gates_free(&tree->gates);
	free(tree->changes);
	for (struct undelete_name *name; (name = tree->root) != NULL;) {
		tree->root = name->next;
		free(name->children);
		free(name->then.at);
		free(name->then.dir_path);
		free(name->name);
		free(name);
	}
}

static int by_name(const void *text, const void *child)
{
	return strcmp(text, (*(struct undelete_name *const *)child)->name);
}

struct undelete_name *undelete_tree_find(const struct undelete_name *dir,
					 const char *name)
{
	if (dir->child_count == 0)
		return NULL;
	struct undelete_name **found =
		bsearch(name, dir->children, dir->child_count,
			sizeof(struct undelete_name *), by_name);

	return found != NULL ? *found : NULL;
}

char *undelete_tree_path(const struct undelete_name *name)
{
	char *path = copy_text(name->parent != NULL ? "" : "/");

	for (char *rest; name->parent != NULL; name = name->parent) {
		rest = path;
		CHECK(asprintf(&path, "/%s%s", name->name, rest) > 0);
		free(rest);
	}
	return path;
}

/* --- looking into a moment --- */

/* Follows the path of the name as far as it exists. False: not to its end. */
static bool follow(struct undelete_tree *tree, const struct undelete_name *name,
		   struct raftfs_attr *attr)
{
	if (name->parent == NULL)
		return true;
	if (!follow(tree, name->parent, attr))
		return false;
	struct raftfs_attr found;
	const enum rfs_err err =
		raftfs_lookup(tree->cli->fs, attr->ino, name->name, &found);

	if (err == RFS_ERR_OK)
		*attr = found;
	else if (err != RFS_ERR_NOENT && err != RFS_ERR_NOTDIR &&
		 err != RFS_ERR_ACCESS)
		tree->err = err;
	return err == RFS_ERR_OK;
}

bool undelete_tree_find_beside(struct undelete_tree *tree,
			       const struct undelete_name *other,
			       const struct undelete_name *name,
			       struct raftfs_attr *attr)
{
	struct raftfs *fs = tree->cli->fs;
	struct raftfs_snapshot moment;

	*attr = (struct raftfs_attr){.ino = 0};
	/* No time leads to a moment that cluster time was set back across. */
	if (other->then.at[0] == '\0')
		return false;
	if (tree->err == RFS_ERR_OK)
		tree->err = raftfs_snapshot_find(fs, other->then.at, &moment);
	if (tree->err == RFS_ERR_OK)
		tree->err = raftfs_getattr(fs, moment.root, attr);
	return tree->err == RFS_ERR_OK && follow(tree, name, attr);
}
