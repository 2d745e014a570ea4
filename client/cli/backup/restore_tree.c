/* Indexes the names of a manifest in sorted arrays, for binary search. */
#include "client/cli/backup/restore_tree.h"

#include <stdlib.h>
#include <string.h>

typedef int compare(const void *a, const void *b);

static const struct restore_node *node_of(const void *a)
{
	return *(const struct restore_node *const *)a;
}

static int by_path(const void *a, const void *b)
{
	return strcmp(node_of(a)->entry->path, node_of(b)->entry->path);
}

static int by_depth(const void *a, const void *b)
{
	return node_of(a)->depth < node_of(b)->depth
		       ? -1
		       : node_of(a)->depth > node_of(b)->depth;
}

static int by_ino(const void *a, const void *b)
{
	uint64_t left = node_of(a)->entry->attr.ino;
	uint64_t right = node_of(b)->entry->attr.ino;

	return left < right ? -1 : left > right;
}

static int by_content(const void *a, const void *b)
{
	const struct manifest_entry *left = node_of(a)->entry;
	const struct manifest_entry *right = node_of(b)->entry;

	if (left->from != right->from)
		return left->from < right->from ? -1 : 1;
	return left->at < right->at ? -1 : left->at > right->at;
}

static struct restore_node *find(struct restore_node **sorted, size_t count,
				 const struct manifest_entry *entry,
				 compare *order)
{
	const struct restore_node key = {.entry = entry};
	const struct restore_node *const wanted = &key;

	if (count == 0)
		return NULL;
	struct restore_node **found = bsearch(
		&wanted, sorted, count, sizeof(struct restore_node *), order);

	return found != NULL ? *found : NULL;
}

static uint32_t depth_of(const char *path)
{
	uint32_t depth = 1;

	if (strcmp(path, ".") == 0)
		return 0;
	for (; *path != '\0'; path++)
		depth += *path == '/';
	return depth;
}

/* Neighbours mostly have one parent: look at the last one first. */
static enum rfs_err find_parents(const struct restore_tree *frame,
				 struct restore_tree *tree)
{
	struct restore_node *last = &frame->nodes[0];

	for (size_t i = tree == frame ? 1 : 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];
		const char *path = node->entry->path;
		const char *slash = strrchr(path, '/');
		size_t bytes = slash != NULL ? (size_t)(slash - path) : 0;

		node->name = slash != NULL ? slash + 1 : path;
		if (slash == NULL) {
			node->parent = &frame->nodes[0];
			continue;
		}
		if (strncmp(last->entry->path, path, bytes) != 0 ||
		    last->entry->path[bytes] != '\0') {
			struct manifest_entry dir = {
				.path = strndup(path, bytes)};

			if (dir.path == NULL)
				return RFS_ERR_NOMEM;
			last = find(frame->dirs_by_path, frame->dir_count, &dir,
				    by_path);
			free(dir.path);
			if (last == NULL)
				return RFS_ERR_CORRUPT;
		}
		node->parent = last;
	}
	return RFS_ERR_OK;
}

static enum rfs_err find_first_names(struct restore_tree *tree)
{
	struct restore_node **sorted =
		calloc(tree->count, sizeof(struct restore_node *));
	enum rfs_err err = RFS_ERR_OK;
	size_t count = 0;

	if (sorted == NULL)
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < tree->count; i++)
		if (!tree->nodes[i].entry->again &&
		    tree->nodes[i].entry->attr.nlink > 1)
			sorted[count++] = &tree->nodes[i];
	qsort(sorted, count, sizeof(struct restore_node *), by_ino);
	for (size_t i = 0; i < tree->count && err == RFS_ERR_OK; i++) {
		struct restore_node *node = &tree->nodes[i];

		if (!node->entry->again)
			continue;
		node->first = find(sorted, count, node->entry, by_ino);
		if (node->first == NULL)
			err = RFS_ERR_CORRUPT;
	}
	free(sorted);
	return err;
}

enum rfs_err restore_tree_new(const struct manifest *manifest,
			      struct restore_tree *tree)
{
	return restore_tree_new_batch(manifest, tree, tree);
}

enum rfs_err restore_tree_new_batch(const struct manifest *manifest,
				    const struct restore_tree *frame,
				    struct restore_tree *tree)
{
	const size_t pointer = sizeof(struct restore_node *);

	*tree = (struct restore_tree){.count = manifest->count};
	tree->nodes = calloc(tree->count, sizeof(*tree->nodes));
	tree->dirs = calloc(tree->count, pointer);
	tree->dirs_by_path = calloc(tree->count, pointer);
	tree->contents = calloc(tree->count, pointer);
	if (tree->nodes == NULL || tree->dirs == NULL ||
	    tree->dirs_by_path == NULL || tree->contents == NULL)
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];

		node->entry = &manifest->entries[i];
		node->depth = depth_of(node->entry->path);
		if (S_ISDIR(node->entry->attr.mode))
			tree->dirs[tree->dir_count++] = node;
		if (node->entry->from != 0)
			tree->contents[tree->content_count++] = node;
	}
	qsort(tree->dirs, tree->dir_count, pointer, by_path);
	memcpy(tree->dirs_by_path, tree->dirs, tree->dir_count * pointer);
	qsort(tree->contents, tree->content_count, pointer, by_content);
	enum rfs_err err = find_parents(frame, tree);

	if (err == RFS_ERR_OK)
		err = find_first_names(tree);
	qsort(tree->dirs, tree->dir_count, pointer, by_depth);
	return err;
}

void restore_tree_promote(struct manifest *manifest, struct restore_tree *tree,
			  struct restore_node *later)
{
	struct restore_node *first = later->first;
	struct manifest_entry *a = &manifest->entries[first - tree->nodes];
	struct manifest_entry *b = &manifest->entries[later - tree->nodes];
	const struct restore_node old_first = *first;
	char *const old_path = a->path;

	*first = *later;
	first->entry = a;
	first->first = NULL;
	a->path = b->path;
	*later = old_first;
	later->entry = b;
	later->first = first;
	b->path = old_path;
}

bool restore_tree_may_be_planted(const struct restore_node *dir,
				 uint32_t caller_uid)
{
	const struct restore_node *parent = dir->parent;
	const uint32_t uid = dir->present_uid;

	if (uid == dir->entry->attr.uid || uid == 0 || uid == caller_uid)
		return false;
	/* After chown -R, the parent shows the same change. */
	if (parent->present_uid == uid)
		return parent->entry->attr.uid != dir->entry->attr.uid;
	return (parent->present_mode & (S_IWGRP | S_IWOTH)) != 0;
}

struct manifest_xattr *
restore_tree_find_xattr(const struct manifest_entry *entry, const char *name)
{
	for (size_t i = 0; i < entry->xattr_count; i++)
		if (strcmp(entry->xattrs[i].name, name) == 0)
			return &entry->xattrs[i];
	return NULL;
}

void restore_tree_free(struct restore_tree *tree)
{
	free(tree->nodes);
	free(tree->dirs);
	free(tree->dirs_by_path);
	free(tree->contents);
	*tree = (struct restore_tree){.count = 0};
}
