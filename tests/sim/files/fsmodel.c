/* A change works on a copy of the tree, which is dropped if the change fails.
 */
#include "tests/sim/files/fsmodel.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/pastino.h"

struct change {
	const struct fs_tree *before;
	struct fs_tree *tree; /* has room for one more inode */
	const struct fs_op *op;
	uint64_t number;
	uint64_t copied;
	uint64_t subject; /* whose attributes the answer has; 0: none */
};

static struct fs_tree *allocate(uint32_t inodes)
{
	struct fs_tree *tree =
		calloc(1, sizeof(*tree) + inodes * sizeof(struct fs_inode));

	CHECK(tree);
	return tree;
}

const struct fs_tree *fsmodel_empty(void)
{
	struct fs_tree *tree = allocate(1);

	tree->count = 1;
	tree->inodes[0] =
		(struct fs_inode){.ino = FS_ROOT, .is_dir = true, .nlink = 1};
	return tree;
}

const struct fs_inode *fsmodel_find(const struct fs_tree *tree, uint64_t ino)
{
	for (uint32_t i = 0; i < tree->count; i++)
		if (tree->inodes[i].ino == ino && tree->inodes[i].nlink > 0)
			return &tree->inodes[i];
	return NULL;
}

static enum rfs_err check_kind(const struct fs_inode *inode, bool wants_dir)
{
	if (!inode)
		return RFS_ERR_NOENT;
	if (inode->is_dir == wants_dir)
		return RFS_ERR_OK;
	return wants_dir ? RFS_ERR_NOTDIR : RFS_ERR_ISDIR;
}

static struct fs_answer attributes(const struct fs_inode *inode,
				   uint64_t moment_bits)
{
	if (!inode)
		return (struct fs_answer){.err = RFS_ERR_NOENT};
	return (struct fs_answer){.ino = inode->ino | moment_bits,
				  .is_dir = inode->is_dir,
				  .nlink = inode->is_dir ? 0 : inode->nlink,
				  .size_bytes = inode->content.bytes};
}

/* The tree that an inode number belongs to. NULL: its snapshot is gone. */
static const struct fs_tree *tree_of(const struct fs_tree *present,
				     uint64_t ino)
{
	if (!pastino_is(ino))
		return present;
	for (uint32_t i = 0; i < FS_SNAPSHOTS; i++)
		if (present->snapshots[i].tree &&
		    present->snapshots[i].tag == pastino_tag(ino))
			return present->snapshots[i].tree;
	return NULL;
}

/* --- content --- */

static struct bytes part_of(struct bytes content, uint64_t offset,
			    uint64_t length)
{
	if (offset >= content.bytes)
		return (struct bytes){0};
	const uint64_t left = content.bytes - offset;

	return (struct bytes){content.data + offset,
			      left < length ? left : length};
}

/* Cut or extend the file with zeros, then put data at offset. */
static void rewrite(struct fs_inode *file, uint64_t size_bytes, uint64_t offset,
		    struct bytes data)
{
	const struct bytes old = file->content;
	uint8_t *content = calloc(1, size_bytes + 1);

	CHECK(content);
	if (old.bytes > 0)
		memcpy(content, old.data,
		       old.bytes < size_bytes ? old.bytes : size_bytes);
	if (data.bytes > 0)
		memcpy(content + offset, data.data, data.bytes);
	file->content.data = content;
	file->content.bytes = size_bytes;
}

static struct fs_inode *edit(struct change *c, uint64_t ino)
{
	return (struct fs_inode *)fsmodel_find(c->tree, ino);
}

static void write_at(struct fs_inode *file, uint64_t offset, struct bytes data)
{
	const uint64_t size = file->content.bytes, end = offset + data.bytes;

	if (data.bytes > 0)
		rewrite(file, end > size ? end : size, offset, data);
}

static void punch(struct fs_inode *file, const struct fs_op *op)
{
	const size_t bytes =
		part_of(file->content, op->offset, op->length).bytes;
	uint8_t *zeros = calloc(1, bytes + 1);

	CHECK(zeros);
	write_at(file, op->offset, (struct bytes){zeros, bytes});
	free(zeros);
}

/* As copy_file_range(2): it may copy less than it could, but not nothing. */
static enum rfs_err copy(struct change *c, struct fs_inode *file)
{
	const struct fs_op *op = c->op;
	const struct fs_tree *tree = tree_of(c->before, op->other);
	const struct fs_inode *source =
		tree ? fsmodel_find(tree, pastino_own(op->other)) : NULL;

	if (!source || source->is_dir)
		return check_kind(source, false);
	struct bytes data =
		part_of(source->content, op->other_offset, op->length);

	if (op->other == op->ino &&
	    op->other_offset < op->offset + data.bytes &&
	    op->offset < op->other_offset + data.bytes)
		return RFS_ERR_INVALID;
	if (c->number > 0 && c->number < data.bytes)
		data.bytes = c->number;
	write_at(file, op->offset, data);
	c->copied = data.bytes;
	return RFS_ERR_OK;
}

static enum rfs_err change_content(struct change *c)
{
	const struct fs_op *op = c->op;
	struct fs_inode *file = edit(c, op->ino);
	enum rfs_err err = check_kind(file, false);

	if (err)
		return err;
	c->subject = op->ino;
	if (op->kind == FS_COPY)
		return copy(c, file);
	if (op->kind == FS_TRUNCATE)
		rewrite(file, op->length, 0, (struct bytes){0});
	else if (op->kind == FS_PUNCH)
		punch(file, op);
	else
		write_at(file,
			 op->flags & FS_APPEND ? file->content.bytes
					       : op->offset,
			 op->data);
	return RFS_ERR_OK;
}

/* --- names --- */

static enum rfs_err make(struct change *c, uint64_t *name)
{
	const struct fs_op *op = c->op;
	struct fs_inode *inode = edit(c, *name);

	if (inode && (op->kind == FS_MKDIR || op->kind == FS_CLONE ||
		      op->flags & FS_EXCLUSIVE))
		return RFS_ERR_EXIST;
	if (inode && inode->is_dir)
		return RFS_ERR_ISDIR;
	if (!inode) {
		inode = &c->tree->inodes[c->tree->count++];
		*inode = (struct fs_inode){.ino = c->number,
					   .is_dir = op->kind == FS_MKDIR,
					   .nlink = 1};
		*name = c->number;
	}
	if (op->kind == FS_PUT)
		inode->content = op->data;
	c->subject = *name;
	return RFS_ERR_OK;
}

static enum rfs_err add_link(struct change *c, uint64_t *name)
{
	struct fs_inode *file = edit(c, c->op->other);

	if (!file)
		return RFS_ERR_NOENT;
	if (file->is_dir)
		return RFS_ERR_PERM;
	if (*name)
		return RFS_ERR_EXIST;
	file->nlink++;
	c->subject = *name = file->ino;
	return RFS_ERR_OK;
}

static enum rfs_err remove_name(struct change *c, uint64_t *name, bool of_dir)
{
	struct fs_inode *inode = edit(c, *name);
	enum rfs_err err = check_kind(inode, of_dir);

	if (err)
		return err;
	for (uint32_t i = 0; i < FS_NAMES; i++)
		if (inode->names[i])
			return RFS_ERR_NOTEMPTY;
	inode->nlink--;
	*name = 0;
	return RFS_ERR_OK;
}

static uint64_t parent_of(const struct fs_tree *tree, uint64_t dir)
{
	for (uint32_t i = 0; i < tree->count; i++)
		for (uint32_t name = 0; name < FS_NAMES; name++)
			if (tree->inodes[i].names[name] == dir)
				return tree->inodes[i].ino;
	return 0;
}

static bool is_within(const struct fs_tree *tree, uint64_t dir, uint64_t top)
{
	while (dir != 0 && dir != top)
		dir = parent_of(tree, dir);
	return dir != 0;
}

static enum rfs_err move(struct change *c, uint64_t *from)
{
	const struct fs_op *op = c->op;
	const bool exchanges = op->flags & FS_EXCHANGE;
	struct fs_inode *dir = edit(c, op->other);
	enum rfs_err err = check_kind(dir, true);

	if (err)
		return err;
	uint64_t *to = &dir->names[op->other_name];
	const uint64_t moved = *from;

	if (!moved || (exchanges && !*to))
		return RFS_ERR_NOENT;
	if (*to && op->flags & FS_EXCLUSIVE)
		return RFS_ERR_EXIST;
	if (is_within(c->tree, op->other, moved) ||
	    (exchanges && is_within(c->tree, op->ino, *to)))
		return RFS_ERR_INVALID;
	if (*to == moved)
		return RFS_ERR_OK;
	if (*to && !exchanges)
		err = remove_name(c, to, edit(c, moved)->is_dir);
	*from = *to;
	*to = moved;
	return err;
}

static enum rfs_err change_name(struct change *c)
{
	struct fs_inode *dir = edit(c, c->op->ino);
	enum rfs_err err = check_kind(dir, true);

	if (err)
		return err;
	uint64_t *name = &dir->names[c->op->name];

	switch (c->op->kind) {
	case FS_LINK:
		return add_link(c, name);
	case FS_UNLINK:
	case FS_RMDIR:
		return remove_name(c, name, c->op->kind == FS_RMDIR);
	case FS_RENAME:
		return move(c, name);
	default:
		return make(c, name);
	}
}

static enum rfs_err clone_file(struct change *c)
{
	const struct fs_tree *tree = tree_of(c->before, c->op->other);
	const struct fs_inode *source =
		tree ? fsmodel_find(tree, pastino_own(c->op->other)) : NULL;
	const enum rfs_err err = source ? change_name(c) : RFS_ERR_NOENT;

	if (!err)
		c->tree->inodes[c->tree->count - 1].content = source->content;
	c->subject = 0;
	return err;
}

/* --- changes --- */

static enum rfs_err change_snapshot(struct change *c)
{
	struct fs_snapshot *snapshot = &c->tree->snapshots[c->op->name];
	const bool makes = c->op->kind == FS_SNAPSHOT;

	if (makes == (snapshot->tree != NULL))
		return makes ? RFS_ERR_EXIST : RFS_ERR_NOENT;
	*snapshot = makes ? (struct fs_snapshot){c->before, c->number}
			  : (struct fs_snapshot){0};
	return RFS_ERR_OK;
}

const struct fs_tree *fsmodel_change(const struct fs_tree *tree,
				     const struct fs_op *op, uint64_t number,
				     struct fs_answer *answer)
{
	struct change c = {tree, allocate(tree->count + 1), op, number, 0, 0};
	enum rfs_err err;

	CHECK(!fsmodel_is_read(op->kind));
	memcpy(c.tree->snapshots, tree->snapshots, sizeof(tree->snapshots));
	for (uint32_t i = 0; i < tree->count; i++)
		if (tree->inodes[i].nlink > 0)
			c.tree->inodes[c.tree->count++] = tree->inodes[i];
	if (op->kind == FS_SNAPSHOT || op->kind == FS_REMOVE_SNAPSHOT)
		err = change_snapshot(&c);
	else if (op->kind == FS_UNDO_POINT || op->kind == FS_SET_WINDOW ||
		 op->kind == FS_DEFAULT_WINDOW)
		err = RFS_ERR_OK; /* it must leave no trace (V10) */
	else if (op->kind == FS_CLONE)
		err = clone_file(&c);
	else if (fsmodel_changes_content(op->kind))
		err = change_content(&c);
	else
		err = change_name(&c);
	*answer = (struct fs_answer){.err = err};
	if (err) {
		free(c.tree);
		return tree;
	}
	if (c.subject)
		*answer = attributes(fsmodel_find(c.tree, c.subject), 0);
	answer->copied = c.copied;
	return c.tree;
}

/* --- reads --- */

static struct fs_answer read_tree(const struct fs_tree *tree,
				  const struct fs_op *op)
{
	const uint64_t own = pastino_own(op->ino), moment_bits = op->ino ^ own;
	const struct fs_inode *inode = fsmodel_find(tree, own);

	if (op->kind == FS_GETATTR)
		return attributes(inode, moment_bits);
	struct fs_answer answer = {
		.err = check_kind(inode, op->kind != FS_READ)};

	if (answer.err)
		return answer;
	if (op->kind == FS_LOOKUP)
		return attributes(fsmodel_find(tree, inode->names[op->name]),
				  moment_bits);
	answer.data = part_of(inode->content, op->offset, op->length);
	for (uint32_t i = 0; i < FS_NAMES; i++)
		if (inode->names[i])
			answer.names[i] = inode->names[i] | moment_bits;
	return answer;
}

struct fs_answer fsmodel_read(const struct fs_tree *tree,
			      const struct fs_op *op)
{
	CHECK(fsmodel_is_read(op->kind));
	if (op->kind == FS_FIND_SNAPSHOT) {
		const struct fs_snapshot *snapshot = &tree->snapshots[op->name];

		return attributes(snapshot->tree ? snapshot->tree->inodes
						 : NULL,
				  pastino_make(snapshot->tag, 0));
	}
	tree = tree_of(tree, op->ino);
	return tree ? read_tree(tree, op)
		    : (struct fs_answer){.err = RFS_ERR_STALE};
}

bool fsmodel_same(const struct fs_answer *a, const struct fs_answer *b)
{
	return a->err == b->err && a->ino == b->ino && a->is_dir == b->is_dir &&
	       a->nlink == b->nlink && a->size_bytes == b->size_bytes &&
	       a->copied == b->copied &&
	       memcmp(a->names, b->names, sizeof(a->names)) == 0 &&
	       a->data.bytes == b->data.bytes &&
	       (a->data.bytes == 0 ||
		memcmp(a->data.data, b->data.data, a->data.bytes) == 0);
}
