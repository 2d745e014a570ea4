/* Keeps the delegated tree as records of storaged/core, plus five kinds of
 * records that only the mount has. */
#include "client/mount/core/deleg_tree.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/deleg_room.h"
#include "client/mount/core/memtable.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/query.h"
#include "storaged/core/local_apply.h"
#include "storaged/core/session/hold_terms.h"
#include "storaged/core/tree/xattr.h"

/* These kinds of keys are in the range that storaged/core leaves to its caller
 * (KV_HOST_PREFIX). */
/* Key of an inode whose content is in the cluster, and not in this tree. The
 * value is the number of the inode's last change. */
#define KEY_AWAY ((enum key_kind)0xf1)
/* Maps a chunk to its inode and its data. */
#define KEY_DATA    ((enum key_kind)0xf2)
#define KEY_ADOPTED ((enum key_kind)0xf3) /* inode -> struct adopted */
/* Marks an inode that was overwritten or truncated in the mount's copy. */
#define KEY_CUT ((enum key_kind)0xf4)
/* Marks a file that has joined the delegation without its directory. */
#define KEY_LOOSE ((enum key_kind)0xf5)

#define SEAMS_MAX 4u
#define GONE_MAX  4096u
#define ANY	  ((struct bytes){(const uint8_t *)"?", 1})

struct deleg_tree {
	struct memtable *table;
	struct kv kv;
	struct freed freed;
	struct deleg_room room;
	uint64_t changes;
	size_t data_bytes;
	size_t gone; /* counts the KEY_AWAY records of removed inodes */
	/* Starts at 1, and rises whenever a name is removed outside the
	 * delegation. The link counts of files that had several names may then
	 * be wrong. */
	uint64_t link_era;
	uint64_t adoption_count;
};

struct adopted {
	uint64_t number;
	/* The file's version when it was adopted, that is, when its attributes
	 * were copied from the cluster into this tree. Pages that the kernel
	 * has cached from earlier versions are out of date. */
	uint64_t version;
	/* The value of deleg_tree.link_era when the attributes were copied; 0
	 * if the file had only one name and was not loose. Once
	 * deleg_tree.link_era is higher, the copied link count may be wrong, so
	 * the attributes are no longer used. */
	uint64_t link_era;
	/* The smallest size that the file has had since its attributes were
	 * copied from the cluster. Below this offset, a range without data in
	 * this tree is not a hole: the cluster has its content. */
	uint64_t old_bytes;
	/* The allocated bytes below and above the offset old_bytes. The inode's
	 * record counts only the extents in the copy. */
	uint64_t old_allocated_bytes;
	uint64_t new_allocated_bytes;
	/* An upper bound for the bytes that the cluster counts for the file,
	 * including overwritten or truncated extents that it has not freed yet.
	 */
	uint64_t peak_bytes;
	/* How much more may be written under the delegation. Further data goes
	 * to the write cache. */
	uint64_t writable_bytes;
	uint32_t seam_count;
	/* True for a large file that is being written. The tree has the file's
	 * extents, but not their data. */
	bool is_streamed;
};

struct deleg_tree *deleg_tree_new(uint64_t changes)
{
	struct deleg_tree *tree = calloc(1, sizeof(*tree));

	if (tree == NULL)
		return NULL;
	tree->table = memtable_new();
	if (tree->table == NULL) {
		free(tree);
		return NULL;
	}
	tree->kv = memtable_open(tree->table);
	tree->room.kv = &tree->kv;
	tree->changes = changes;
	tree->link_era = 1;
	return tree;
}

void deleg_tree_free(struct deleg_tree *tree)
{
	if (tree == NULL)
		return;
	memtable_free(tree->table);
	free(tree->freed.chunks);
	free(tree);
}

size_t deleg_tree_bytes(const struct deleg_tree *tree)
{
	return memtable_bytes(tree->table);
}

struct kv *deleg_tree_records(struct deleg_tree *tree)
{
	return &tree->kv;
}

bool deleg_tree_is_broken(const struct deleg_tree *tree)
{
	return tree->kv.failed != RFS_ERR_OK;
}

/* --- inodes whose content only the cluster has (AWAY) --- */

static void erase(struct deleg_tree *tree, enum key_kind kind, uint64_t ino)
{
	struct bytes value;
	struct key key;

	if (kv_get(&tree->kv, key_number(&key, kind, ino), &value) ==
	    RFS_ERR_OK)
		kv_del(&tree->kv, key_number(&key, kind, ino));
}

static bool away_since(struct deleg_tree *tree, uint64_t ino, uint64_t *change)
{
	struct bytes value;
	struct reader r;
	struct key key;

	if (kv_get(&tree->kv, key_number(&key, KEY_AWAY, ino), &value) !=
	    RFS_ERR_OK)
		return false;
	reader_init(&r, value.data, value.bytes);
	*change = reader_u64le(&r);
	return true;
}

static void put_away(struct deleg_tree *tree, uint64_t ino, uint64_t change)
{
	uint8_t image[8];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, change);
	kv_put(&tree->kv, key_number(&key, KEY_AWAY, ino),
	       (struct bytes){image, sizeof(image)});
}

void deleg_tree_send_away(struct deleg_tree *tree, uint64_t ino)
{
	erase(tree, KEY_ADOPTED, ino);
	put_away(tree, ino, tree->changes);
}

static bool exists(struct deleg_tree *tree, uint64_t ino)
{
	struct inode inode;

	return inode_load(&tree->kv, ino, &inode) == RFS_ERR_OK;
}

enum deleg_tree_place deleg_tree_place(struct deleg_tree *tree, uint64_t ino,
				       uint64_t *change)
{
	*change = 0;
	if (away_since(tree, ino, change))
		return DELEG_TREE_AWAY;
	return exists(tree, ino) ? DELEG_TREE_HERE : DELEG_TREE_OUTSIDE;
}

uint64_t deleg_tree_last_change(struct deleg_tree *tree, uint64_t ino)
{
	struct inode inode;
	uint64_t change;

	if (away_since(tree, ino, &change))
		return change;
	return inode_load(&tree->kv, ino, &inode) == RFS_ERR_OK ? inode.version
								: 0;
}

/* Records a change of the inode. A removed file is marked as AWAY (only the
 * cluster has its content). A program that still has the file open then uses it
 * in the cluster. */
static void note_changed(struct deleg_tree *tree, uint64_t ino)
{
	uint64_t since;
	bool away = away_since(tree, ino, &since);
	bool gone = !exists(tree, ino);

	if (away || gone)
		put_away(tree, ino, tree->changes);
	if (away && gone)
		erase(tree, KEY_ADOPTED, ino);
	tree->gone += gone;
}

void deleg_tree_settled(struct deleg_tree *tree)
{
	uint64_t ino = 0;
	uint64_t since;
	struct bytes found, value;
	struct key key;

	if (tree->gone < GONE_MAX)
		return;
	while (kv_seek(&tree->kv, key_number(&key, KEY_AWAY, ino + 1), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_AWAY, &ino))
		if (away_since(tree, ino, &since) && !exists(tree, ino))
			kv_del(&tree->kv, key_number(&key, KEY_AWAY, ino));
	tree->gone = 0;
}

/* --- data --- */

static void drop_data(struct deleg_tree *tree, uint64_t chunk)
{
	struct bytes value;
	struct key key;

	if (kv_get(&tree->kv, key_number(&key, KEY_DATA, chunk), &value) !=
	    RFS_ERR_OK)
		return;
	tree->data_bytes -= value.bytes;
	kv_del(&tree->kv, key_number(&key, KEY_DATA, chunk));
}

/* Drops the oldest file data from the tree until the rest fits into
 * DELEG_TREE_DATA_BYTES_MAX. The files of the dropped data become AWAY: they
 * are read from the cluster. */
static void make_room(struct deleg_tree *tree)
{
	struct bytes found, value;
	struct reader r;
	struct key key;
	uint64_t chunk;

	while (tree->data_bytes > DELEG_TREE_DATA_BYTES_MAX &&
	       kv_seek(&tree->kv, key_number(&key, KEY_DATA, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_DATA, &chunk)) {
		reader_init(&r, value.data, value.bytes);
		deleg_tree_send_away(tree, reader_u64le(&r));
		drop_data(tree, chunk);
	}
}

static void keep_data(struct deleg_tree *tree, uint64_t ino,
		      const struct machine_chunk *stored)
{
	const size_t bytes = 8 + stored->data.bytes;
	uint8_t *image = malloc(bytes);
	struct writer w;
	struct key key;

	if (image == NULL) {
		tree->kv.failed = RFS_ERR_NOMEM;
		return;
	}
	writer_init(&w, image, bytes);
	writer_u64le(&w, ino);
	writer_put(&w, stored->data.data, stored->data.bytes);
	kv_put(&tree->kv, key_number(&key, KEY_DATA, stored->chunk),
	       (struct bytes){image, bytes});
	free(image);
	tree->data_bytes += bytes;
	make_room(tree);
}

/* Removes the file's extents from the tree, because the cluster may have
 * changed the file since they were written. */
static void drop_extents(struct deleg_tree *tree, struct inode *inode)
{
	const struct command empty = {.op = COMMAND_SETATTR,
				      .ino = inode->ino,
				      .set_mask = COMMAND_SET_SIZE};
	const struct rehearsal rehearsal = {.command = &empty,
					    .index = tree->changes};
	struct machine_result result;
	struct machine_effects effects;

	if (inode->allocated_bytes == 0 ||
	    local_apply(&tree->kv, &rehearsal, &tree->freed, &result,
			&effects) != RFS_ERR_OK)
		return;
	for (size_t i = 0; i < effects.freed_count; i++)
		drop_data(tree, effects.freed[i]);
	if (result.err == RFS_ERR_OK)
		*inode = result.attr;
	else
		kv_corrupt(&tree->kv);
}

static bool count_extent(void *ctx, const struct query_extent *extent)
{
	uint64_t *bytes = ctx;

	if (extent->chunk != 0)
		*bytes += extent->length;
	return true;
}

/* --- adopting --- */

static void save_adopted(struct deleg_tree *tree, uint64_t ino,
			 const struct adopted *adopted)
{
	struct key key;

	kv_put(&tree->kv, key_number(&key, KEY_ADOPTED, ino),
	       (struct bytes){(const uint8_t *)adopted, sizeof(*adopted)});
}

bool deleg_tree_is_loose(struct deleg_tree *tree, uint64_t ino)
{
	struct bytes value;
	struct key key;

	return kv_get(&tree->kv, key_number(&key, KEY_LOOSE, ino), &value) ==
	       RFS_ERR_OK;
}

void deleg_tree_adopt(struct deleg_tree *tree, const struct raftfs_attr *attr,
		      struct bytes terms)
{
	const struct adopted adopted = {
		.number = ++tree->adoption_count,
		.version = attr->version,
		.link_era =
			attr->nlink > 1 || deleg_tree_is_loose(tree, attr->ino)
				? tree->link_era
				: 0,
		.old_bytes = attr->size,
		.old_allocated_bytes = MIN(attr->blocks * 512, attr->size),
		.peak_bytes = attr->blocks * 512,
		.writable_bytes = (uint64_t)DELEG_TREE_FILE_BYTES_MAX,
	};
	struct inode inode;

	if (attr->nlink == 0 ||
	    inode_load(&tree->kv, attr->ino, &inode) != RFS_ERR_OK)
		return;
	drop_extents(tree, &inode);
	xattr_erase_all(&(struct apply){.kv = &tree->kv}, &inode);
	inode.traits = inode.xattr_bytes = 0;
	(void)hold_terms_adopt(&tree->kv, terms, &inode);
	inode.nlink = attr->nlink;
	inode.size_bytes = attr->size;
	inode.mode = attr->mode;
	inode.uid = attr->uid;
	inode.gid = attr->gid;
	inode.rdev = attr->rdev;
	inode.atime_ns = attr->atime_ns;
	inode.mtime_ns = attr->mtime_ns;
	inode.ctime_ns = attr->ctime_ns;
	inode_save(&tree->kv, &inode);
	save_adopted(tree, attr->ino, &adopted);
}

static bool find_adopted(struct deleg_tree *tree, uint64_t ino,
			 struct adopted *adopted)
{
	struct bytes value;
	struct key key;

	if (kv_get(&tree->kv, key_number(&key, KEY_ADOPTED, ino), &value) !=
	    RFS_ERR_OK)
		return false;
	memcpy(adopted, value.data, sizeof(*adopted));
	return adopted->link_era == 0 || adopted->link_era == tree->link_era;
}

uint64_t deleg_tree_adoption(struct deleg_tree *tree, uint64_t ino)
{
	struct adopted adopted;

	return find_adopted(tree, ino, &adopted) ? adopted.number : 0;
}

bool deleg_tree_is_adopted(struct deleg_tree *tree, uint64_t ino)
{
	return deleg_tree_adoption(tree, ino) != 0;
}

bool deleg_tree_has_changed(struct deleg_tree *tree, uint64_t ino)
{
	struct inode inode;
	uint64_t change;
	const bool is_there = inode_load(&tree->kv, ino, &inode) == RFS_ERR_OK;

	if (!away_since(tree, ino, &change))
		return is_there && !inode_is(&inode, INODE_TYPE_DIR);
	return change > 0 && (!is_there || deleg_tree_is_adopted(tree, ino));
}

void deleg_tree_disown_linked(struct deleg_tree *tree)
{
	tree->link_era++;
}

/* To "adopt" a file is to copy its attributes from the cluster into the tree. A
 * link, rename or unlink adopts the file too. Programs often look at a file
 * after giving it a new name, and at its remaining names after removing one. */
uint64_t deleg_tree_to_adopt(struct deleg_tree *tree,
			     const struct command *command)
{
	struct dirent_place place = {.ino = command->ino};
	struct inode inode;
	uint64_t change;

	if (command->op == COMMAND_LINK)
		place.ino = command->target;
	if (op_has(command->op, OP_REMOVES_NAME) &&
	    dirent_find(&tree->kv, command->ino, command->name, &place))
		return 0;
	if (!away_since(tree, place.ino, &change) ||
	    deleg_tree_is_adopted(tree, place.ino) ||
	    inode_load(&tree->kv, place.ino, &inode) != RFS_ERR_OK)
		return 0;
	return command->op != COMMAND_UNLINK || inode.nlink > 1 ? place.ino : 0;
}

/* Returns the offset from which the command replaces data; UINT64_MAX if it
 * changes no content. */
static uint64_t cut_offset(const struct command *command)
{
	if (command->op == COMMAND_WRITE)
		return command->offset;
	return command->set_mask & COMMAND_SET_SIZE ? command->size_bytes
						    : UINT64_MAX;
}

static bool empties(const struct command *command)
{
	return command->op == COMMAND_SETATTR && cut_offset(command) == 0;
}

/* Returns true if the tree has the file's attributes from the cluster (the file
 * is "adopted"), and can make this change. The tree cannot overwrite or cut the
 * old content of a sparse file. It does not know where the holes are, so it
 * could not compute st_blocks afterwards. */
static bool can_change_adopted(struct deleg_tree *tree,
			       const struct command *command)
{
	struct adopted adopted;

	if (!find_adopted(tree, command->ino, &adopted))
		return false;
	if (command->op == COMMAND_WRITE &&
	    command->data.bytes > adopted.writable_bytes)
		return false;
	return adopted.old_allocated_bytes == adopted.old_bytes ||
	       cut_offset(command) >= adopted.old_bytes || empties(command);
}

/* Returns how many bytes of new data the command overwrites or truncates. New
 * data is data that was written under the delegation, at or after the offset
 * adopted.old_bytes. Returns 0 if the file has no struct adopted. */
static uint64_t new_bytes_under(struct deleg_tree *tree,
				const struct command *command)
{
	const uint64_t end = command->op == COMMAND_WRITE
				     ? command->offset + command->data.bytes
				     : INODE_SIZE_MAX;
	struct adopted adopted;
	uint64_t bytes = 0;

	if (cut_offset(command) >= end ||
	    !find_adopted(tree, command->ino, &adopted))
		return 0;
	const uint64_t from = MAX(cut_offset(command), adopted.old_bytes);

	if (from < end)
		(void)!query_map(&tree->kv, command->ino, from, end - from,
				 count_extent, &bytes);
	return bytes;
}

/* Updates the record of an adopted inode after a change. Does nothing for other
 * inodes. */
static void follow_adopted(struct deleg_tree *tree,
			   const struct command *command,
			   const struct inode *inode, uint64_t replaced_bytes)
{
	struct adopted adopted;

	if (cut_offset(command) == UINT64_MAX ||
	    !find_adopted(tree, inode->ino, &adopted))
		return;
	if (empties(command) && adopted.link_era == 0) {
		erase(tree, KEY_ADOPTED, inode->ino);
		erase(tree, KEY_AWAY, inode->ino);
		return;
	}
	adopted.peak_bytes += command->data.bytes;
	adopted.writable_bytes -= command->data.bytes;
	adopted.new_allocated_bytes -= replaced_bytes;
	adopted.new_allocated_bytes += new_bytes_under(tree, command);
	adopted.old_bytes = MIN(adopted.old_bytes, inode->size_bytes);
	adopted.old_allocated_bytes =
		MIN(adopted.old_allocated_bytes, adopted.old_bytes);
	save_adopted(tree, inode->ino, &adopted);
}

/* --- loading --- */

static struct inode inode_of(const struct raftfs_attr *attr)
{
	return (struct inode){
		.ino = attr->ino,
		.mode = attr->mode,
		.nlink = attr->nlink,
		.uid = attr->uid,
		.gid = attr->gid,
		.rdev = attr->rdev,
		.atime_ns = attr->atime_ns,
		.mtime_ns = attr->mtime_ns,
		.ctime_ns = attr->ctime_ns,
		/* In the mount's tree, the version is the number of the inode's
		 * last change. */
		.version = 0,
		/* A placeholder. deleg_tree_judge() refuses moves that need the
		 * true parent. */
		.parent = INODE_ROOT,
		.map = attr->ino,
	};
}

void deleg_tree_add_dir(struct deleg_tree *tree, const struct raftfs_attr *dir,
			struct bytes terms)
{
	struct inode inode = inode_of(dir);

	tree->room.has_user_quotas |=
		hold_terms_adopt(&tree->kv, terms, &inode);
	tree->room.has_dir_quotas |= inode.quota != 0;
	inode_save(&tree->kv, &inode);
}

/* Adds a file from a listing to the tree. The tree may have the file already,
 * through a name in another delegated directory. */
static void add_file(struct deleg_tree *tree, const struct inode *inode)
{
	struct key key;

	if (exists(tree, inode->ino))
		return;
	inode_save(&tree->kv, inode);
	if (inode_is(inode, INODE_TYPE_SYMLINK))
		kv_put(&tree->kv, key_number(&key, KEY_SYMLINK, inode->ino),
		       ANY);
	put_away(tree, inode->ino, 0);
}

void deleg_tree_add_loose(struct deleg_tree *tree,
			  const struct raftfs_attr *attr, struct bytes terms)
{
	struct inode inode = inode_of(attr);
	struct key key;

	tree->room.has_user_quotas |=
		hold_terms_adopt(&tree->kv, terms, &inode);
	tree->room.has_dir_quotas |= inode.quota != 0;
	add_file(tree, &inode);
	kv_put(&tree->kv, key_number(&key, KEY_LOOSE, attr->ino), ANY);
	deleg_tree_adopt(tree, attr, terms);
}

void deleg_tree_add_name(struct deleg_tree *tree, uint64_t dir,
			 const struct raftfs_entry *entry)
{
	struct machine_effects effects = {.name_count = 0};
	struct apply a = {
		.kv = &tree->kv,
		.index = ++tree->changes,
		.effects = &effects,
	};
	struct inode inode = inode_of(&entry->attr);
	struct inode parent;

	inode.ino = inode.map = entry->ino;
	inode.mode = entry->attr.mode != 0 ? entry->attr.mode : entry->mode;
	dirent_add(&a, dir,
		   (struct bytes){(const uint8_t *)entry->name,
				  strlen(entry->name)},
		   &inode);
	if (inode_load(&tree->kv, dir, &parent) != RFS_ERR_OK)
		return;
	inode.quota = parent.quota;
	if (!inode_is(&inode, INODE_TYPE_DIR))
		add_file(tree, &inode);
	parent.size_bytes++;
	inode_save(&tree->kv, &parent);
}

/* --- judging --- */

/* Returns the inode of the name if it is a directory that is not delegated;
 * otherwise 0. */
static uint64_t unheld_dir(struct deleg_tree *tree, uint64_t dir,
			   struct bytes name)
{
	struct dirent_place place;

	if (dirent_find(&tree->kv, dir, name, &place) != RFS_ERR_OK ||
	    place.type != INODE_TYPE_DIR || exists(tree, place.ino))
		return 0;
	return place.ino;
}

static bool has_subdirectories(struct deleg_tree *tree, uint64_t dir,
			       struct bytes name)
{
	struct dirent_place place;
	struct inode inode;

	return dirent_find(&tree->kv, dir, name, &place) == RFS_ERR_OK &&
	       place.type == INODE_TYPE_DIR &&
	       inode_load(&tree->kv, place.ino, &inode) == RFS_ERR_OK &&
	       inode.nlink > 2;
}

/* Returns true if the rename may move a directory below itself. The tree does
 * not know the ancestors of a delegated directory, so it cannot exclude that
 * for a directory with subdirectories. */
static bool may_loop(struct deleg_tree *tree, const struct command *command)
{
	return command->ino != command->target &&
	       (has_subdirectories(tree, command->ino, command->name) ||
		has_subdirectories(tree, command->target,
				   command->target_name));
}

static uint64_t quota_of(struct deleg_tree *tree, uint64_t ino)
{
	struct inode inode;

	return inode_load(&tree->kv, ino, &inode) == RFS_ERR_OK ? inode.quota
								: 0;
}

/* Returns true for a link or rename into another directory quota. Only the
 * cluster can decide about such a change. */
static bool crosses_border(struct deleg_tree *tree,
			   const struct command *command)
{
	return tree->room.has_dir_quotas &&
	       (command->op == COMMAND_LINK || command->op == COMMAND_RENAME) &&
	       quota_of(tree, command->ino) != quota_of(tree, command->target);
}

/* Judges a change of names. Its one or two parent directories must be
 * delegated, and so must a directory that it moves, removes or replaces. */
static enum deleg_tree_verdict judge_names(struct deleg_tree *tree,
					   const struct command *command,
					   uint64_t *dir)
{
	const bool renames = command->op == COMMAND_RENAME;
	const bool from = exists(tree, command->ino);
	const bool to = renames ? exists(tree, command->target) : from;

	if (!from && !to)
		return DELEG_TREE_LEAVE;
	*dir = !from ? command->ino : !to ? command->target : 0;
	if (*dir == 0 && op_has(command->op, OP_REMOVES_NAME))
		*dir = unheld_dir(tree, command->ino, command->name);
	if (*dir == 0 && renames)
		*dir = unheld_dir(tree, command->target, command->target_name);
	if (*dir != 0)
		return DELEG_TREE_WANTS;
	if (crosses_border(tree, command))
		return DELEG_TREE_CANNOT;
	return renames && may_loop(tree, command) ? DELEG_TREE_CANNOT
						  : DELEG_TREE_DO;
}

/* Returns true if the file may have no name left, because its link count in the
 * tree may include a name that was removed outside the delegation. */
static bool may_be_nameless(struct deleg_tree *tree, uint64_t ino)
{
	uint64_t change;

	return tree->link_era > 1 && away_since(tree, ino, &change) &&
	       !deleg_tree_is_adopted(tree, ino);
}

static bool can_change_inode(struct deleg_tree *tree,
			     const struct command *command)
{
	const uint32_t size_max = DELEG_TREE_FILE_BYTES_MAX;
	uint64_t change;

	if (deleg_tree_place(tree, command->ino, &change) != DELEG_TREE_HERE)
		return can_change_adopted(tree, command);
	return command->op != COMMAND_WRITE ||
	       (command->offset <= size_max &&
		command->data.bytes <= size_max - command->offset);
}

enum deleg_tree_verdict deleg_tree_judge(struct deleg_tree *tree,
					 const struct command *command,
					 uint64_t *dir)
{
	*dir = 0;
	if (op_class(command->op) != OP_CLASS_NAME)
		return can_change_inode(tree, command) ? DELEG_TREE_DO
						       : DELEG_TREE_LEAVE;
	if (command->flags & COMMAND_WHITEOUT &&
	    command->op == COMMAND_RENAME &&
	    (exists(tree, command->ino) || exists(tree, command->target)))
		return DELEG_TREE_CANNOT;
	if (command->op == COMMAND_LINK &&
	    exists(tree, command->ino) != exists(tree, command->target)) {
		*dir = exists(tree, command->ino) ? command->target
						  : command->ino;
		return DELEG_TREE_WANTS;
	}
	if (command->op == COMMAND_LINK &&
	    may_be_nameless(tree, command->target))
		return DELEG_TREE_CANNOT;
	return judge_names(tree, command, dir);
}

/* --- quotas --- */

/* Returns an upper bound for the file's bytes that the cluster counts in
 * quotas, but that this tree does not show. A chown charges them to the new
 * owner. There are two kinds. The tree lacks the extents that a file had before
 * the delegation. And the cluster may count overwritten or truncated extents
 * for a while (struct inode_remap). */
static uint64_t unseen_bytes(struct deleg_tree *tree, uint64_t ino)
{
	struct adopted adopted;
	struct bytes value;
	struct key key;

	if (find_adopted(tree, ino, &adopted))
		return adopted.peak_bytes;
	return kv_get(&tree->kv, key_number(&key, KEY_CUT, ino), &value) ==
			       RFS_ERR_OK
		       ? (uint64_t)DELEG_TREE_FILE_BYTES_MAX
		       : 0;
}

/* Call before a change. If the change overwrites or truncates the file, records
 * that for unseen_bytes(). */
static void note_cut(struct deleg_tree *tree, const struct command *command)
{
	struct inode inode;
	struct key key;

	if (tree->room.has_user_quotas &&
	    inode_load(&tree->kv, command->ino, &inode) == RFS_ERR_OK &&
	    cut_offset(command) < inode.size_bytes)
		kv_put(&tree->kv, key_number(&key, KEY_CUT, inode.ino), ANY);
}

static struct reservation_price price_of(struct deleg_tree *tree,
					 const struct command *command)
{
	struct deleg_room_change change = {.command = command};

	if (tree->room.has_user_quotas && command->op == COMMAND_SETATTR)
		change.unseen_bytes = unseen_bytes(tree, command->ino);
	return deleg_room_price(&tree->room, &change);
}

bool deleg_tree_lacks_room(struct deleg_tree *tree,
			   const struct command *command,
			   struct reservation *lack)
{
	const struct reservation_price price = price_of(tree, command);

	return deleg_room_lacks(&tree->room, &price, lack);
}

void deleg_tree_add_room(struct deleg_tree *tree,
			 const struct reservation *lack, uint64_t value)
{
	deleg_room_add(&tree->room, lack, value);
}

/* Gives a new inode the quota of its directory. local_apply() does not do that,
 * because the mount's tree has no records of quotas. */
static void inherit_quota(struct deleg_tree *tree, uint64_t dir,
			  struct inode *inode)
{
	inode->quota = quota_of(tree, dir);
	inode_save(&tree->kv, inode);
}

/* --- large files --- */

bool deleg_tree_is_streamed(struct deleg_tree *tree, uint64_t ino)
{
	struct adopted adopted;

	return find_adopted(tree, ino, &adopted) && adopted.is_streamed;
}

void deleg_tree_stream(struct deleg_tree *tree, const struct command *write,
		       bool is_seam)
{
	struct adopted adopted;
	struct inode inode;
	uint64_t change;

	if (away_since(tree, write->ino, &change)) {
		if (!find_adopted(tree, write->ino, &adopted) ||
		    !adopted.is_streamed)
			return;
	} else {
		if (can_change_inode(tree, write) ||
		    inode_load(&tree->kv, write->ino, &inode) != RFS_ERR_OK)
			return;
		adopted = (struct adopted){
			.number = ++tree->adoption_count,
			.new_allocated_bytes = inode.allocated_bytes,
			.peak_bytes = inode.allocated_bytes +
				      unseen_bytes(tree, write->ino),
			.is_streamed = true,
		};
		put_away(tree, write->ino, tree->changes);
	}
	adopted.seam_count += is_seam;
	adopted.writable_bytes =
		adopted.seam_count <= SEAMS_MAX ? write->data.bytes : 0;
	save_adopted(tree, write->ino, &adopted);
}

/* --- changing --- */

static void attr_of(struct deleg_tree *tree, const struct inode *inode,
		    struct raftfs_attr *attr)
{
	struct adopted data;

	/* attr->version must be a log index. inode->version cannot be used,
	 * because this tree numbers its changes locally. A file whose
	 * attributes were copied from the cluster reports the version in its
	 * struct adopted. Any other inode reports version 0. */
	if (!find_adopted(tree, inode->ino, &data))
		data = (struct adopted){.new_allocated_bytes =
						inode->allocated_bytes};
	*attr = (struct raftfs_attr){
		.ino = inode->ino,
		.mode = inode->mode,
		.nlink = inode->nlink,
		.uid = inode->uid,
		.gid = inode->gid,
		.rdev = inode->rdev,
		.size = inode->size_bytes,
		.blocks = (data.old_allocated_bytes + data.new_allocated_bytes +
			   511) /
			  512,
		.atime_ns = inode->atime_ns,
		.mtime_ns = inode->mtime_ns,
		.ctime_ns = inode->ctime_ns,
		.version = data.version,
	};
}

enum rfs_err deleg_tree_do(struct deleg_tree *tree,
			   const struct deleg_tree_change *what,
			   struct raftfs_attr *attr, uint64_t *change)
{
	const struct rehearsal rehearsal = {
		.command = what->command,
		.index = tree->changes + 1,
		.ts_ns = what->ts_ns,
		.new_ino = what->new_ino,
	};
	const struct reservation_price price = price_of(tree, what->command);
	struct machine_result result;
	struct machine_effects effects;
	const uint64_t replaced_bytes = new_bytes_under(tree, what->command);

	note_cut(tree, what->command);
	enum rfs_err err = local_apply(&tree->kv, &rehearsal, &tree->freed,
				       &result, &effects);

	if (err != RFS_ERR_OK || result.err != RFS_ERR_OK)
		return err != RFS_ERR_OK ? err : result.err;
	*change = ++tree->changes;
	deleg_room_pay(&tree->room, &price);
	if (what->new_ino != 0 && !result.existed && tree->room.has_dir_quotas)
		inherit_quota(tree, what->command->ino, &result.attr);
	for (size_t i = 0; i < effects.changed_count; i++) {
		note_changed(tree, effects.changed[i]);
		if (what->changed != NULL)
			what->changed(what->ctx, effects.changed[i]);
	}
	for (size_t i = 0; i < effects.freed_count; i++)
		drop_data(tree, effects.freed[i]);
	follow_adopted(tree, what->command, &result.attr, replaced_bytes);
	if (effects.has_stored &&
	    !deleg_tree_is_streamed(tree, what->command->ino))
		keep_data(tree, what->command->ino, &effects.stored);
	if (attr != NULL)
		attr_of(tree, &result.attr, attr);
	return tree->kv.failed;
}

/* --- looking --- */

enum rfs_err deleg_tree_lookup(struct deleg_tree *tree, uint64_t dir,
			       const char *name, uint64_t *ino)
{
	const struct bytes view = bytes_of_text(name);
	struct dirent_place place;
	enum rfs_err err = view.bytes > INODE_NAME_MAX
				   ? RFS_ERR_NAMETOOLONG
				   : dirent_find(&tree->kv, dir, view, &place);

	if (err == RFS_ERR_OK)
		*ino = place.ino;
	return err;
}

void deleg_tree_getattr(struct deleg_tree *tree, uint64_t ino,
			struct raftfs_attr *attr)
{
	struct inode inode = {.ino = ino};

	(void)!inode_load(&tree->kv, ino, &inode);
	attr_of(tree, &inode, attr);
}

enum rfs_err deleg_tree_readlink(struct deleg_tree *tree, uint64_t ino,
				 char **target)
{
	struct bytes value;
	enum rfs_err err = query_readlink(&tree->kv, ino, &value);

	if (err != RFS_ERR_OK)
		return err;
	*target = calloc(1, value.bytes + 1);
	if (*target == NULL)
		return RFS_ERR_NOMEM;
	memcpy(*target, value.data, value.bytes);
	return RFS_ERR_OK;
}

struct reading {
	struct deleg_tree *tree;
	uint8_t *to;
	/* Up to this length, `to` already holds the cluster's old content. */
	uint64_t old_bytes;
	size_t got;
};

static bool read_extent(void *ctx, const struct query_extent *extent)
{
	struct reading *reading = ctx;
	const size_t end = reading->got + extent->length;
	const size_t zeros_at = MIN(MAX(reading->got, reading->old_bytes), end);
	struct bytes value;
	struct key key;

	if (extent->chunk == 0)
		memset(reading->to + zeros_at, 0, end - zeros_at);
	else if (kv_get(&reading->tree->kv,
			key_number(&key, KEY_DATA, extent->chunk),
			&value) == RFS_ERR_OK)
		memcpy(reading->to + reading->got,
		       value.data + 8 + extent->chunk_offset, extent->length);
	else
		kv_corrupt(&reading->tree->kv);
	reading->got = end;
	return true;
}

enum rfs_err deleg_tree_read(struct deleg_tree *tree, uint64_t ino,
			     uint64_t offset, void *data, size_t bytes,
			     size_t *got)
{
	struct reading reading = {.tree = tree, .to = data};
	struct adopted adopted;

	if (find_adopted(tree, ino, &adopted) && offset < adopted.old_bytes)
		reading.old_bytes = adopted.old_bytes - offset;
	enum rfs_err err =
		query_map(&tree->kv, ino, offset, bytes, read_extent, &reading);

	if (err == RFS_ERR_OK)
		err = tree->kv.failed;
	*got = reading.got;
	return err;
}

/* Checks that found_bytes fit into a buffer of `bytes`, and sets *got. As in
 * getxattr(2), a buffer of 0 bytes asks only for the length. */
static enum rfs_err fit(size_t found_bytes, size_t bytes, size_t *got)
{
	if (bytes > 0 && found_bytes > bytes)
		return RFS_ERR_RANGE;
	*got = found_bytes;
	return RFS_ERR_OK;
}

enum rfs_err deleg_tree_getxattr(struct deleg_tree *tree, uint64_t ino,
				 const char *name, void *value, size_t bytes,
				 size_t *got)
{
	struct bytes found;
	enum rfs_err err =
		query_getxattr(&tree->kv, ino, bytes_of_text(name), &found);

	if (err == RFS_ERR_OK)
		err = fit(found.bytes, bytes, got);
	if (err == RFS_ERR_OK && bytes > 0)
		memcpy(value, found.data, found.bytes);
	return err;
}

struct xattr_names {
	char *names;
	size_t room_bytes;
	size_t bytes; /* the length of all names, even if they do not fit */
};

static bool list_xattr(void *ctx, struct bytes name)
{
	struct xattr_names *list = ctx;

	if (list->bytes + name.bytes < list->room_bytes) {
		memcpy(list->names + list->bytes, name.data, name.bytes);
		list->names[list->bytes + name.bytes] = '\0';
	}
	list->bytes += name.bytes + 1;
	return true;
}

enum rfs_err deleg_tree_listxattr(struct deleg_tree *tree, uint64_t ino,
				  char *names, size_t bytes, size_t *got)
{
	struct xattr_names list = {.room_bytes = bytes};

	list.names = names;
	const enum rfs_err err =
		query_listxattr(&tree->kv, ino, list_xattr, &list);

	return err == RFS_ERR_OK ? fit(list.bytes, bytes, got) : err;
}

struct listing {
	void (*each)(void *ctx, const struct raftfs_entry *entry);
	void *ctx;
};

static bool list_name(void *ctx, const struct query_name *found)
{
	const struct listing *listing = ctx;
	char name[INODE_NAME_MAX + 1];
	const struct raftfs_entry entry = {
		.ino = found->ino, .mode = found->mode, .name = name};

	memcpy(name, found->name.data, found->name.bytes);
	name[found->name.bytes] = '\0';
	listing->each(listing->ctx, &entry);
	return true;
}

enum rfs_err deleg_tree_list(struct deleg_tree *tree, uint64_t dir,
			     void (*each)(void *ctx,
					  const struct raftfs_entry *entry),
			     void *ctx)
{
	struct listing listing = {.each = each, .ctx = ctx};
	bool end;

	return query_readdir(&tree->kv, dir, 0, list_name, &listing, &end);
}
