/* Reads a tree depth first, with a list of levels instead of recursion. */
#include "client/cli/files/tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct level {
	struct level *above;
	char *path;
	struct tree_name name;
	struct listing listing;
	size_t next; /* in the listing */
	max_align_t of_caller[];
};

struct tree {
	struct cli *cli;
	const char *top;
	const struct tree_visitor *visitor;
	void *ctx;
	struct level *level; /* the deepest */
	int status;
};

char *tree_join(const char *dir, const char *name)
{
	const size_t length = strlen(dir);
	const char *slash = length > 0 && dir[length - 1] == '/' ? "" : "/";
	char *path;

	return asprintf(&path, "%s%s%s", dir, slash, name) < 0 ? NULL : path;
}

enum rfs_err tree_reach_again(struct raftfs *fs, const char *top,
			      const char *path)
{
	const char *rest = path + strlen(top);
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_walk(fs, top, true, &attr);

	while (err == RFS_ERR_OK && *(rest += strspn(rest, "/")) != '\0') {
		const int length = (int)strcspn(rest, "/");

		snprintf(name, sizeof(name), "%.*s", length, rest);
		rest += length;
		err = raftfs_lookup(fs, attr.ino, name, &attr);
	}
	return err;
}

static void fail(struct tree *tree, const char *path, enum rfs_err err)
{
	tree->status = cli_worst(tree->status, cli_fail(path, err));
}

static void read_names(struct tree *tree, struct level *level)
{
	struct raftfs *fs = tree->cli->fs;
	const uint64_t ino = level->name.attr->ino;
	enum rfs_err err = listing_read(fs, ino, &level->listing);

	if (err == RFS_ERR_STALE) {
		err = tree_reach_again(fs, tree->top, level->path);
		if (err == RFS_ERR_OK)
			err = listing_read(fs, ino, &level->listing);
	}
	if (err != RFS_ERR_OK)
		fail(tree, level->path, err);
	else if (tree->visitor->listed != NULL)
		tree->visitor->listed(tree->ctx, &level->name, &level->listing);
}

static void drop_level(struct tree *tree)
{
	struct level *level = tree->level;

	tree->level = level->above;
	listing_free(&level->listing);
	free(level->path);
	free(level);
}

static void enter(struct tree *tree, const struct listing_entry *entry)
{
	struct level *above = tree->level;
	struct level *level =
		calloc(1, sizeof(*level) + tree->visitor->level_bytes);
	char *path = above != NULL ? tree_join(above->path, entry->name)
				   : strdup(entry->name);

	if (level == NULL || path == NULL) {
		fail(tree, entry->name, RFS_ERR_NOMEM);
		free(level);
		free(path);
		return;
	}
	level->above = above;
	level->path = path;
	level->name = (struct tree_name){
		.path = path,
		.attr = &entry->attr,
		.depth = above != NULL ? above->name.depth + 1 : 0,
		.level = level->of_caller,
		.level_above = above != NULL ? above->of_caller : NULL,
	};
	tree->level = level;
	if (tree->visitor->visit(tree->ctx, &level->name))
		read_names(tree, level);
	else
		drop_level(tree);
}

int tree_read(struct cli *cli, const struct listing_entry *top,
	      const struct tree_visitor *visitor, void *ctx)
{
	struct tree tree = {
		.cli = cli, .top = top->name, .visitor = visitor, .ctx = ctx};

	enter(&tree, top);
	while (tree.level != NULL) {
		struct level *level = tree.level;

		if (ferror(stdout)) {
			drop_level(&tree);
		} else if (level->next < level->listing.count) {
			enter(&tree, &level->listing.entries[level->next++]);
		} else {
			if (visitor->leave != NULL)
				visitor->leave(ctx, &level->name);
			drop_level(&tree);
		}
	}
	return cli_worst(tree.status, ferror(stdout) ? CLI_FAILED : CLI_OK);
}
