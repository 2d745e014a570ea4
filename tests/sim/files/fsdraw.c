/* Weights for the kinds, then targets and data. */
#include "tests/sim/files/fsdraw.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/pastino.h"
#include "tests/sim/daemon/port.h"

#define DIRS_ENOUGH 3
/* storaged cuts an upload at multiples of this. */
#define WINDOW_BYTES (64 * KIB)

static const uint32_t weights[FS_KINDS] = {
	[FS_CREATE] = 5,     [FS_PUT] = 24,	[FS_MKDIR] = 3,
	[FS_LINK] = 3,	     [FS_UNLINK] = 7,	[FS_RMDIR] = 2,
	[FS_RENAME] = 14,    [FS_WRITE] = 30,	[FS_TRUNCATE] = 8,
	[FS_PUNCH] = 3,	     [FS_COPY] = 6,	[FS_SNAPSHOT] = 3,
	[FS_LOOKUP] = 20,    [FS_GETATTR] = 10, [FS_REMOVE_SNAPSHOT] = 1,
	[FS_READDIR] = 15,   [FS_READ] = 50,	[FS_FIND_SNAPSHOT] = 3,
	[FS_UNDO_POINT] = 1,
};

static uint32_t below(struct world *world, uint64_t limit)
{
	return (uint32_t)world_between(world, 0, (int64_t)limit - 1);
}

static enum fs_kind draw_kind(struct world *world, enum fs_kind first,
			      enum fs_kind end)
{
	enum fs_kind kind;
	uint32_t total = 0;

	for (kind = first; kind < end; kind++)
		total += weights[kind];
	uint32_t drawn = below(world, total);

	for (kind = first; drawn >= weights[kind]; kind++)
		drawn -= weights[kind];
	return kind;
}

static uint32_t count_dirs(const struct fs_tree *tree)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < tree->count; i++)
		count += tree->inodes[i].is_dir;
	return count;
}

/* Sometimes of the other type, and always if there is none of this type. */
static const struct fs_inode *
draw_inode(struct world *world, const struct fs_tree *tree, bool is_dir)
{
	const uint32_t dirs = count_dirs(tree);
	const uint32_t count = is_dir ? dirs : tree->count - dirs;

	if (count == 0 || world_chance(world, 0.02))
		return &tree->inodes[below(world, tree->count)];
	const struct fs_inode *inode = tree->inodes;

	for (uint32_t skip = below(world, count);; inode++)
		if (inode->is_dir == is_dir && skip-- == 0)
			return inode;
}

/* Of the present or of a snapshot. *ino is its number there. */
static const struct fs_inode *draw_any_time(struct world *world,
					    const struct fs_tree *tree,
					    bool is_dir, uint64_t *ino)
{
	const struct fs_snapshot *snapshot =
		&tree->snapshots[below(world, FS_SNAPSHOTS)];
	const bool is_past = snapshot->tree && world_chance(world, 0.4);
	const struct fs_inode *inode =
		draw_inode(world, is_past ? snapshot->tree : tree, is_dir);

	*ino = is_past ? pastino_make(snapshot->tag, inode->ino) : inode->ino;
	return inode;
}

static struct bytes draw_bytes(struct world *world, size_t bytes)
{
	uint8_t *data = malloc(bytes + sizeof(uint64_t));

	CHECK(data);
	for (size_t at = 0; at < bytes; at += sizeof(uint64_t)) {
		const uint64_t word = prng_next(&world->prng);

		memcpy(data + at, &word, sizeof(word));
	}
	return (struct bytes){data, bytes};
}

static struct bytes draw_data(struct world *world, bool is_large)
{
	const uint64_t limit = port_config(world)->storage.inline_max_bytes;

	return draw_bytes(world, is_large ? limit + 1 + below(world, 2 * KIB)
					  : 1 + below(world, 200));
}

static void draw_place(struct world *world, const struct fs_tree *tree,
		       uint64_t *dir, uint32_t *name)
{
	*dir = draw_inode(world, tree, true)->ino;
	*name = below(world, FS_NAMES);
}

static void draw_content(struct world *world, const struct fs_tree *tree,
			 struct fs_op *op)
{
	const struct fs_inode *file = draw_inode(world, tree, false);
	const uint64_t near = below(world, file->content.bytes + 200);

	op->ino = file->ino;
	if (op->kind == FS_TRUNCATE) {
		op->length = world_chance(world, 0.2) ? 0 : near;
		return;
	}
	if (op->kind == FS_COPY) {
		const struct fs_inode *source =
			draw_any_time(world, tree, false, &op->other);

		op->other_offset = below(world, source->content.bytes + 10);
		if (pastino_is(op->other) && !source->is_dir && near % 2 == 0) {
			op->kind = FS_CLONE;
			draw_place(world, tree, &op->ino, &op->name);
			return;
		}
	}
	if (op->kind != FS_WRITE) {
		op->offset = near;
		op->length = 1 + below(world, 2 * KIB);
		return;
	}
	op->data = draw_data(world, world_chance(world, 0.35));
	if (world_chance(world, 0.3))
		op->flags = FS_APPEND;
	else if (world_chance(world, 0.04))
		op->offset = WINDOW_BYTES - op->data.bytes / 2;
	else
		op->offset = near;
}

struct fs_op fsdraw_change(struct world *world, const struct fs_tree *tree)
{
	static const uint32_t rename_flags[] = {0, 0, FS_EXCLUSIVE,
						FS_EXCHANGE};
	struct fs_op op = {.kind = draw_kind(world, FS_CREATE, FS_LOOKUP)};

	if (op.kind == FS_MKDIR && count_dirs(tree) >= DIRS_ENOUGH)
		op.kind = FS_RMDIR;
	if (op.kind == FS_SNAPSHOT || op.kind == FS_REMOVE_SNAPSHOT)
		op.name = below(world, FS_SNAPSHOTS);
	else if (op.kind == FS_UNDO_POINT)
		op.length = 1 + below(world, NS_PER_SEC);
	else if (fsmodel_changes_content(op.kind))
		draw_content(world, tree, &op);
	else
		draw_place(world, tree, &op.ino, &op.name);
	if ((op.kind == FS_CREATE || op.kind == FS_PUT) &&
	    world_chance(world, 0.15))
		op.flags = FS_EXCLUSIVE;
	if (op.kind == FS_PUT)
		op.data = draw_data(world, world_chance(world, 0.35));
	if (op.kind == FS_LINK)
		op.other = draw_inode(world, tree, false)->ino;
	if (op.kind == FS_RENAME) {
		draw_place(world, tree, &op.other, &op.other_name);
		op.flags = rename_flags[below(world, 4)];
	}
	return op;
}

struct fs_op fsdraw_upload(struct world *world, const struct fs_tree *tree)
{
	struct fs_op op = {.kind = FS_PUT, .data = draw_data(world, true)};

	draw_place(world, tree, &op.ino, &op.name);
	return op;
}

struct fs_op fsdraw_put(struct world *world, const struct fs_tree *tree,
			size_t bytes)
{
	struct fs_op op = {.kind = FS_PUT, .data = draw_bytes(world, bytes)};

	draw_place(world, tree, &op.ino, &op.name);
	return op;
}

struct fs_op fsdraw_read(struct world *world, const struct fs_tree *tree)
{
	struct fs_op op = {.kind = draw_kind(world, FS_LOOKUP, FS_KINDS)};

	if (op.kind == FS_FIND_SNAPSHOT) {
		op.name = below(world, FS_SNAPSHOTS);
		return op;
	}
	const struct fs_inode *inode = draw_any_time(
		world, tree, op.kind == FS_LOOKUP || op.kind == FS_READDIR,
		&op.ino);

	op.name = below(world, FS_NAMES);
	op.length = FSDRAW_WHOLE;
	if (op.kind == FS_READ && world_chance(world, 0.4)) {
		op.offset = below(world, inode->content.bytes + 10);
		op.length = 1 + below(world, 2 * KIB);
	}
	return op;
}

struct fs_op fsdraw_read_after(struct world *world, const struct fs_op *change)
{
	struct fs_op op = {.kind = FS_LOOKUP,
			   .ino = change->ino,
			   .name = change->name,
			   .length = FSDRAW_WHOLE};
	const bool other_way = world_chance(world, 0.3);

	switch (change->kind) {
	case FS_WRITE:
	case FS_TRUNCATE:
	case FS_PUNCH:
	case FS_COPY:
		op.kind = other_way ? FS_GETATTR : FS_READ;
		break;
	case FS_SNAPSHOT:
	case FS_REMOVE_SNAPSHOT:
	case FS_UNDO_POINT:
	case FS_SET_WINDOW:
	case FS_DEFAULT_WINDOW:
		op.kind = FS_FIND_SNAPSHOT;
		break;
	case FS_RENAME:
		if (other_way) {
			op.ino = change->other;
			op.name = change->other_name;
		}
		break;
	default:
		if (other_way && change->kind != FS_PUT)
			op.kind = FS_READDIR;
	}
	return op;
}
