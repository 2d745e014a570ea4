/* Walks trees with a pool of threads, so that many changes share one commit. */
#include "services/volume/tree.h"

#include <linux/limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/volume/reason.h"
#include "common/os/pool.h"
#include "common/table.h"

#define THREADS 16

struct item {
	struct pool_task task;
	struct item *parent;
	struct raftfs_attr attr;
	uint64_t dir;	   /* the name is made or removed in this one */
	uint64_t children; /* `dir` of its children */
	bool has_xattrs;
	atomic_size_t unfinished; /* itself, and its children */
	char name[];
};

struct walk {
	struct raftfs *fs;
	enum rfs_err (*visit)(struct walk *walk, struct item *item);
	enum rfs_err (*leave)(struct walk *walk, const struct item *item);
	const atomic_bool *is_stopped;
	struct pool *pool;
	_Atomic int err;
	char reason[VOLUME_REASON_BYTES];
	pthread_mutex_t links_lock;
	struct table links;
};

/* The copy of a file that has several names. */
struct link {
	struct table_link link;
	uint64_t from, to;
};

static bool is_dot(const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static enum rfs_err each_entry(struct raftfs *fs, uint64_t dir, bool plus,
			       bool (*take)(void *ctx,
					    const struct raftfs_page *page,
					    size_t index),
			       void *ctx)
{
	uint64_t cookie = 0;

	for (bool is_end = false; !is_end;) {
		struct raftfs_page page;
		enum rfs_err err = raftfs_readdir(fs, dir, cookie, plus, &page);

		if (err != RFS_ERR_OK)
			return err;
		for (size_t i = 0; i < page.count && !err; i++) {
			cookie = page.entries[i].cookie;
			if (!is_dot(page.entries[i].name) &&
			    !take(ctx, &page, i))
				err = RFS_ERR_NOMEM;
		}
		is_end = page.end;
		raftfs_page_free(&page);
		if (err != RFS_ERR_OK)
			return err;
	}
	return RFS_ERR_OK;
}

static bool add_name(void *ctx, const struct raftfs_page *page, size_t index)
{
	struct tree_names *list = ctx;
	char **names =
		reallocarray(list->names, list->count + 1, sizeof(*names));

	if (names == NULL)
		return false;
	list->names = names;
	names[list->count] = strdup(page->entries[index].name);
	return names[list->count++] != NULL;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

enum rfs_err tree_list(struct raftfs *fs, uint64_t dir, struct tree_names *list)
{
	*list = (struct tree_names){.count = 0};
	const enum rfs_err err =
		dir ? each_entry(fs, dir, false, add_name, list) : RFS_ERR_OK;

	if (err != RFS_ERR_OK) {
		tree_names_free(list);
		return volume_fail_cluster(err, "cannot list a directory");
	}
	if (list->count > 0)
		qsort(list->names, list->count, sizeof(char *), compare_names);
	return RFS_ERR_OK;
}

void tree_names_free(struct tree_names *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->names[i]);
	free(list->names);
	*list = (struct tree_names){.count = 0};
}

enum rfs_err tree_open_dir(struct raftfs *fs, uint64_t parent, const char *name,
			   bool makes, uint32_t mode, uint64_t *ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_lookup(fs, parent, name, &attr);

	if (err == RFS_ERR_NOENT && makes)
		err = raftfs_mkdir(fs, parent, name,
				   &(struct raftfs_new){.mode = mode}, &attr);
	if (err == RFS_ERR_EXIST)
		err = raftfs_lookup(fs, parent, name, &attr);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "directory \"%s\"", name);
	if (!S_ISDIR(attr.mode))
		return volume_fail(RFS_ERR_NOTDIR,
				   "\"%s\" is not a directory; symbolic links "
				   "are not followed",
				   name);
	*ino = attr.ino;
	return RFS_ERR_OK;
}

enum rfs_err tree_open_path(struct raftfs *fs, uint64_t top, const char *path,
			    bool makes, uint64_t *ino)
{
	char copy[PATH_MAX], *rest = NULL;
	enum rfs_err err = RFS_ERR_OK;

	snprintf(copy, sizeof(copy), "%s", path);
	for (const char *name = strtok_r(copy, "/", &rest); name && !err;
	     name = strtok_r(NULL, "/", &rest))
		err = tree_open_dir(fs, top, name, makes, 0755, &top);
	if (err == RFS_ERR_OK)
		*ino = top;
	return err;
}

/* --- the walk: visit(item), all items below it, leave(item) --- */

static struct item *new_item(const char *name, const struct raftfs_attr *attr,
			     uint64_t dir)
{
	struct item *item = calloc(1, sizeof(*item) + strlen(name) + 1);

	if (item == NULL)
		return NULL;
	memcpy(item->name, name, strlen(name) + 1);
	item->attr = *attr;
	item->dir = dir;
	item->unfinished = 1;
	return item;
}

struct descent {
	struct walk *walk;
	struct item *parent;
};

static bool add_child(void *ctx, const struct raftfs_page *page, size_t index)
{
	const struct descent *descent = ctx;
	struct item *item =
		new_item(page->entries[index].name, &page->entries[index].attr,
			 descent->parent->children);

	if (item == NULL)
		return false;
	item->parent = descent->parent;
	item->has_xattrs = raftfs_page_xattr_bytes(page, index) > 0;
	descent->parent->unfinished++;
	pool_add(descent->walk->pool, &item->task);
	return true;
}

static enum rfs_err descend(struct walk *walk, struct item *item)
{
	return each_entry(walk->fs, item->attr.ino, true, add_child,
			  &(struct descent){walk, item});
}

static void note_result(struct walk *walk, const struct item *item,
			enum rfs_err err)
{
	int none = RFS_ERR_OK;

	if (err == RFS_ERR_OK ||
	    !atomic_compare_exchange_strong(&walk->err, &none, (int)err))
		return;
	volume_fail_cluster(err, "at \"%s\"", item->name);
	snprintf(walk->reason, sizeof(walk->reason), "%s", volume_reason());
}

static void run_item(void *ctx, struct pool_task *task)
{
	struct walk *walk = ctx;
	struct item *item = (struct item *)task;

	if (*walk->is_stopped)
		note_result(walk, item, RFS_ERR_CLOSED);
	if (walk->err == RFS_ERR_OK)
		note_result(walk, item, walk->visit(walk, item));
	while (item != NULL && --item->unfinished == 0) {
		struct item *parent = item->parent;

		if (walk->err == RFS_ERR_OK)
			note_result(walk, item, walk->leave(walk, item));
		free(item);
		item = parent;
	}
}

/* Takes `top`, which may be NULL. */
static enum rfs_err run_walk(struct walk *walk, struct item *top)
{
	walk->pool = top != NULL ? pool_new(THREADS, run_item, walk) : NULL;
	if (walk->pool == NULL) {
		free(top);
		return volume_fail(RFS_ERR_NOMEM, "out of memory or threads");
	}
	pool_add(walk->pool, &top->task);
	pool_drain(walk->pool, NULL);
	pool_free(walk->pool);
	if (walk->err != RFS_ERR_OK)
		return volume_fail((enum rfs_err)walk->err, "%s", walk->reason);
	return RFS_ERR_OK;
}

/* --- copying --- */

static enum rfs_err copy_xattrs(struct raftfs *fs, uint64_t from, uint64_t to)
{
	char *names = malloc(XATTR_LIST_MAX + XATTR_SIZE_MAX);
	size_t bytes = 0, got;

	if (names == NULL)
		return RFS_ERR_NOMEM;
	char *value = names + XATTR_LIST_MAX;
	enum rfs_err err =
		raftfs_listxattr(fs, from, names, XATTR_LIST_MAX, &bytes);

	for (size_t at = 0; at < bytes && !err; at += strlen(names + at) + 1) {
		err = raftfs_getxattr(fs, from, names + at, value,
				      XATTR_SIZE_MAX, &got);
		if (err == RFS_ERR_OK)
			err = raftfs_setxattr(fs, TREE_ROOT_USER, to,
					      names + at, value, got, 0);
	}
	free(names);
	return err;
}

static enum rfs_err copy_content(struct raftfs *fs,
				 const struct raftfs_attr *from, uint64_t to)
{
	struct raftfs_copy copy = {.from_ino = from->ino, .ino = to};
	enum rfs_err err = RFS_ERR_OK;

	while (copy.offset < from->size && err == RFS_ERR_OK) {
		uint64_t copied = 0;

		copy.bytes = from->size - copy.offset;
		err = raftfs_copy_range(fs, TREE_ROOT_USER, &copy, &copied);
		if (err == RFS_ERR_OK && copied == 0)
			return RFS_ERR_IO;
		copy.from_offset = copy.offset += copied;
	}
	return err;
}

static enum rfs_err make_file(struct raftfs *fs, const struct item *item,
			      uint64_t *ino)
{
	struct raftfs_new as = {.mode = 0700, .exclusive = true};
	struct raftfs_attr made = {.ino = 0};
	char *target = NULL;
	enum rfs_err err;

	if (S_ISDIR(item->attr.mode)) {
		err = raftfs_mkdir(fs, item->dir, item->name, &as, &made);
	} else if (S_ISREG(item->attr.mode)) {
		err = raftfs_create(fs, item->dir, item->name, &as, &made);
	} else if (S_ISLNK(item->attr.mode)) {
		as.mode = 0777;
		err = raftfs_readlink(fs, item->attr.ino, &target);
		if (err == RFS_ERR_OK)
			err = raftfs_symlink(fs, item->dir, item->name, target,
					     &as, &made);
		free(target);
	} else {
		as.mode |= item->attr.mode & S_IFMT;
		as.rdev = item->attr.rdev;
		err = raftfs_mknod(fs, item->dir, item->name, &as, &made);
	}
	*ino = made.ino;
	return err;
}

/* Leaves item->children 0 if the file has a copy already. */
static enum rfs_err make_or_link(struct walk *walk, struct item *item)
{
	struct raftfs_attr made;
	enum rfs_err err = RFS_ERR_NOMEM;

	pthread_mutex_lock(&walk->links_lock);
	struct link *link = table_find(&walk->links, item->attr.ino);

	if (link != NULL) {
		err = raftfs_link(walk->fs, TREE_ROOT_USER, link->to, item->dir,
				  item->name, &made);
	} else if ((link = calloc(1, sizeof(*link))) != NULL) {
		err = make_file(walk->fs, item, &item->children);
		link->from = item->attr.ino;
		link->to = item->children;
		if (err ||
		    !table_add(&walk->links, link, &link->link, &link->from)) {
			free(link);
			err = err ? err : RFS_ERR_NOMEM;
		}
	}
	pthread_mutex_unlock(&walk->links_lock);
	return err;
}

static enum rfs_err visit_copy(struct walk *walk, struct item *item)
{
	enum rfs_err err = RFS_ERR_OK;

	if (!S_ISDIR(item->attr.mode) && item->attr.nlink > 1)
		err = make_or_link(walk, item);
	else if (item->parent != NULL)
		err = make_file(walk->fs, item, &item->children);
	if (err != RFS_ERR_OK || item->children == 0)
		return err;
	if (S_ISREG(item->attr.mode))
		return copy_content(walk->fs, &item->attr, item->children);
	return S_ISDIR(item->attr.mode) ? descend(walk, item) : RFS_ERR_OK;
}

/* Attributes come last, so that no child inherits a default ACL. A change of
 * the owner would remove file capabilities, so they follow it. */
static enum rfs_err leave_copy(struct walk *walk, const struct item *item)
{
	const uint32_t set = RAFTFS_SET_UID | RAFTFS_SET_GID |
			     RAFTFS_SET_ATIME | RAFTFS_SET_MTIME |
			     (S_ISLNK(item->attr.mode) ? 0 : RAFTFS_SET_MODE);
	struct raftfs_attr now;

	if (item->children == 0)
		return RFS_ERR_OK;
	const enum rfs_err err =
		raftfs_setattr(walk->fs, TREE_ROOT_USER, item->children,
			       &item->attr, set, &now);

	return err || !item->has_xattrs
		       ? err
		       : copy_xattrs(walk->fs, item->attr.ino, item->children);
}

enum rfs_err tree_copy(struct raftfs *fs, uint64_t from, uint64_t to,
		       const atomic_bool *is_stopped)
{
	struct walk walk = {
		.fs = fs,
		.visit = visit_copy,
		.leave = leave_copy,
		.is_stopped = is_stopped,
		.links_lock = PTHREAD_MUTEX_INITIALIZER,
	};
	struct raftfs_attr attr;
	struct link *link;
	enum rfs_err err = raftfs_getattr(fs, from, &attr);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot read the source");
	struct item *top = new_item(".", &attr, 0);

	if (top != NULL) {
		top->children = to;
		top->has_xattrs = true;
	}
	err = run_walk(&walk, top);
	while ((link = table_shift(&walk.links)) != NULL)
		free(link);
	table_fini(&walk.links);
	return err;
}

/* --- removing --- */

static enum rfs_err unless_gone(enum rfs_err err)
{
	return err == RFS_ERR_NOENT || err == RFS_ERR_STALE ? RFS_ERR_OK : err;
}

static enum rfs_err visit_remove(struct walk *walk, struct item *item)
{
	item->children = item->attr.ino;
	return S_ISDIR(item->attr.mode) ? unless_gone(descend(walk, item))
					: RFS_ERR_OK;
}

static enum rfs_err leave_remove(struct walk *walk, const struct item *item)
{
	return unless_gone(
		(S_ISDIR(item->attr.mode) ? raftfs_rmdir : raftfs_unlink)(
			walk->fs, TREE_ROOT_USER, item->dir, item->name));
}

enum rfs_err tree_remove(struct raftfs *fs, uint64_t parent, const char *name,
			 const atomic_bool *is_stopped)
{
	struct walk walk = {
		.fs = fs,
		.visit = visit_remove,
		.leave = leave_remove,
		.is_stopped = is_stopped,
	};
	struct raftfs_attr attr;
	const enum rfs_err err = raftfs_lookup(fs, parent, name, &attr);

	if (err != RFS_ERR_OK)
		return unless_gone(volume_fail_cluster(err, "\"%s\"", name));
	return run_walk(&walk, new_item(name, &attr, parent));
}
