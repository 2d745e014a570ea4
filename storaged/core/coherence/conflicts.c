/* Computes the conflict set: what the commands in the log that are not yet
 * applied may change. Also tests whether a read depends on anything in that
 * set.
 *
 * Commands and reads are each handled by a switch without a default. So a new
 * command or read that has no rule does not compile.
 */
#include "storaged/core/coherence/conflicts.h"

#include <stdlib.h>

#include "common/clone_list.h"
#include "common/pastino.h"
#include "common/treehash.h"
#include "storaged/core/batch.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/meta.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/orphans.h"
#include "storaged/core/record/deferred.h"

/* The parts of an inode that a command may change. */
enum limbo_aspect {
	TOUCH_STAT = 1u << 0,	/* what getattr shows */
	TOUCH_ACCESS = 1u << 1, /* existence, type, owner, permissions */
	TOUCH_DATA = 1u << 2,	/* a range of bytes, and the size */
	TOUCH_XATTR = 1u << 3,
	TOUCH_NAMES = 1u << 4, /* the listing of a directory */
	TOUCH_ALL = 0x1fu,
};

struct touch {
	uint64_t ino;
	uint32_t aspects;
	uint64_t from, to; /* the range of bytes, for TOUCH_DATA */
};

struct conflicts {
	bool everything; /* true if the commands may change anything at all */
	/* true if the commands may create inodes, with numbers from next_ino on
	 */
	bool makes;
	/* true if the commands may delete inodes that have no name */
	bool ends;
	uint64_t next_ino;
	struct command command; /* the command that is being added */
	struct command batch;	/* the batch that contains `command`, if any */
	uint32_t touch_count;
	uint32_t name_count;
	/* conflicts_end() sorts these by inode number. */
	struct touch touches[CONFLICTS_TOUCHES_MAX];
	/* Hashes of the touched names; conflicts_end() sorts them. */
	uint64_t names[CONFLICTS_TOUCHES_MAX];
};

struct conflicts *conflicts_new(void)
{
	return calloc(1, sizeof(struct conflicts));
}

void conflicts_free(struct conflicts *limbo)
{
	free(limbo);
}

void conflicts_begin(struct conflicts *limbo, struct kv *kv)
{
	struct meta meta;

	limbo->makes = false;
	limbo->ends = orphans_can_reap(kv);
	limbo->ends |= deferred_has(kv, DEFERRED_SESSION);
	limbo->touch_count = limbo->name_count = 0;
	limbo->everything = meta_load(kv, &meta) != RFS_ERR_OK;
	if (!limbo->everything)
		limbo->next_ino = meta.next_ino;
}

/* ---- what commands touch ---------------------------------------------- */

static void touch_bytes(struct conflicts *limbo, uint64_t ino, uint32_t aspects,
			uint64_t from, uint64_t to)
{
	if (limbo->touch_count == CONFLICTS_TOUCHES_MAX) {
		limbo->everything = true;
		return;
	}
	limbo->touches[limbo->touch_count++] = (struct touch){
		.ino = ino,
		.aspects = aspects,
		.from = from,
		.to = to,
	};
}

static void touch(struct conflicts *limbo, uint64_t ino, uint32_t aspects)
{
	touch_bytes(limbo, ino, aspects, 0, UINT64_MAX);
}

/* Looks the name up. Returns false if it does not exist or cannot be read. */
static bool named(struct conflicts *limbo, struct kv *kv, uint64_t dir,
		  struct bytes name, uint64_t *ino)
{
	struct dirent_place place;
	enum rfs_err err = dirent_find(kv, dir, name, &place);

	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		limbo->everything = true;
	if (err != RFS_ERR_OK)
		return false;
	*ino = place.ino;
	return true;
}

/* Adds a name that a command creates, removes or replaces to the set. The inode
 * that has the name now is added with all aspects, because it may lose its last
 * name or get another parent. */
static void touch_name(struct conflicts *limbo, struct kv *kv, uint64_t dir,
		       struct bytes name)
{
	uint64_t ino;

	if (limbo->name_count == CONFLICTS_TOUCHES_MAX) {
		limbo->everything = true;
		return;
	}
	limbo->names[limbo->name_count++] =
		treehash_name(dir, name.data, name.bytes);
	touch(limbo, dir, TOUCH_STAT | TOUCH_NAMES);
	if (named(limbo, kv, dir, name, &ino))
		touch(limbo, ino, TOUCH_ALL);
}

/* Adds a command that creates a name. If the name exists already, the command
 * fails or only opens the file. No read can notice that, so the name is not
 * added to the set. */
static void touch_made(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;
	uint64_t ino;

	limbo->makes = true;
	if (!named(limbo, kv, command->ino, command->name, &ino))
		touch_name(limbo, kv, command->ino, command->name);
}

/* Adds the file's extended attributes to the set if it has file capabilities,
 * because a change of its content removes them. */
static void touch_caps(struct conflicts *limbo, struct kv *kv, uint64_t ino)
{
	struct inode inode;

	if (query_getattr(kv, ino, &inode) == RFS_ERR_OK &&
	    (inode.traits & INODE_HAS_CAPS))
		touch(limbo, ino, TOUCH_XATTR);
}

static void touch_put(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;
	uint32_t aspects = TOUCH_STAT | TOUCH_DATA;
	uint64_t ino;

	touch_made(limbo, kv);
	if (command->set_mask & COMMAND_SET_MODE)
		aspects |= TOUCH_ACCESS;
	if (!named(limbo, kv, command->ino, command->name, &ino))
		return;
	touch(limbo, ino, aspects);
	touch_caps(limbo, kv, ino);
}

/* Adds the bytes [from, to) and the file's size to the set. If the file ends
 * before `from`, the gap becomes zeros and is added too. An earlier command of
 * the set may change the file's size, but that command has itself added the
 * affected bytes. */
static void touch_content(struct conflicts *limbo, struct kv *kv, uint64_t from,
			  uint64_t to)
{
	uint64_t ino = limbo->command.ino;
	struct inode inode;
	enum rfs_err err = query_getattr(kv, ino, &inode);

	if (err == RFS_ERR_OK && inode.size_bytes < from)
		from = inode.size_bytes;
	else if (err != RFS_ERR_OK)
		from = 0; /* The inode is new; limbo->makes covers it. */
	touch_caps(limbo, kv, ino);
	touch_bytes(limbo, ino, TOUCH_STAT | TOUCH_DATA, from, to);
}

static void touch_write(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;
	const struct command_span span = command_span(command);

	if (command->flags & COMMAND_APPEND)
		touch_content(limbo, kv, UINT64_MAX, UINT64_MAX);
	else
		touch_content(limbo, kv, span.from, span.to);
}

static void touch_attributes(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;
	uint32_t aspects = TOUCH_STAT;

	if (command->set_mask &
	    (COMMAND_SET_MODE | COMMAND_SET_UID | COMMAND_SET_GID))
		aspects |= TOUCH_ACCESS;
	touch(limbo, command->ino, aspects);
	if (command->set_mask & COMMAND_SET_SIZE)
		touch_content(limbo, kv, command->size_bytes, UINT64_MAX);
}

/* Adds a RELEASE (a close), which can delete only an inode without a name. If
 * another command of the set removes the last name, that command adds the whole
 * inode. */
static void touch_released(struct conflicts *limbo, struct kv *kv)
{
	struct inode inode;

	if (query_getattr(kv, limbo->command.ino, &inode) == RFS_ERR_OK &&
	    inode.nlink == 0)
		touch(limbo, limbo->command.ino, TOUCH_ALL);
}

static void touch_all_of(struct conflicts *limbo, struct kv *kv);

/* Adds each command of a batch to the set. limbo->makes covers only new inodes
 * with numbers from next_ino on. A batch uses lower numbers, which were
 * reserved earlier, so its new inodes are added one by one. */
static void touch_parts(struct conflicts *limbo, struct kv *kv)
{
	struct batch_part part;
	size_t at = 0;

	limbo->batch = limbo->command;
	while (batch_next(limbo->batch.data, &at, &part)) {
		if (command_decode(part.image.data, part.image.bytes,
				   &limbo->command) != RFS_ERR_OK ||
		    !batch_takes(&limbo->command))
			continue;
		if (part.new_ino)
			touch(limbo, part.new_ino, TOUCH_ALL);
		touch_all_of(limbo, kv);
	}
}

static void touch_clones(struct conflicts *limbo, struct kv *kv)
{
	struct clone_list_item item;
	struct reader r;

	limbo->makes = true;
	reader_init(&r, limbo->command.data.data, limbo->command.data.bytes);
	while (clone_list_next(&r, &item)) {
		if (!clone_list_is_earlier(item.dir))
			touch_name(limbo, kv, item.dir, item.name);
		if (!clone_list_is_earlier(item.source) &&
		    !pastino_is(item.source))
			touch(limbo, item.source, TOUCH_STAT);
	}
}

static void touch_accessed(struct conflicts *limbo)
{
	struct reader r;

	reader_init(&r, limbo->command.data.data, limbo->command.data.bytes);
	while (reader_left(&r) > 0) {
		touch(limbo, reader_u64le(&r), TOUCH_STAT);
		(void)reader_u64le(&r);
		if (command_has_read_times(limbo->command.data))
			(void)reader_u64le(&r);
	}
}

/* Commands that make, remove or move a name. */
static void touch_directory(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;

	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
		touch_made(limbo, kv);
		return;
	case COMMAND_MAKE_UNNAMED:
		limbo->makes = true;
		return;
	case COMMAND_PUT:
		touch_put(limbo, kv);
		return;
	case COMMAND_LINK:
		touch_name(limbo, kv, command->ino, command->name);
		touch(limbo, command->target, TOUCH_STAT);
		return;
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
		touch_name(limbo, kv, command->ino, command->name);
		return;
	case COMMAND_RENAME:
		limbo->makes |= (command->flags & COMMAND_WHITEOUT) != 0;
		touch_name(limbo, kv, command->ino, command->name);
		touch_name(limbo, kv, command->target, command->target_name);
		return;
	default:
		limbo->everything = true;
	}
}

/* Commands that change an inode and no name. */
static void touch_inode(struct conflicts *limbo, struct kv *kv)
{
	const struct command *command = &limbo->command;
	bool moves;

	switch (command->op) {
	case COMMAND_SETATTR:
		touch_attributes(limbo, kv);
		return;
	case COMMAND_WRITE:
	case COMMAND_WRITE_RANGES:
		touch_write(limbo, kv);
		return;
	case COMMAND_WRITE_SET:
		touch_write(limbo, kv);
		touch_attributes(limbo, kv);
		return;
	case COMMAND_FALLOCATE:
		moves = command->flags & (COMMAND_COLLAPSE | COMMAND_INSERT);
		touch_content(limbo, kv, command->offset,
			      moves ? UINT64_MAX
				    : command->offset + command->length);
		return;
	case COMMAND_COPY:
		touch_content(limbo, kv, command->offset,
			      command->offset + command->length);
		return;
	case COMMAND_ACCESSED:
		touch_accessed(limbo);
		return;
	case COMMAND_SETXATTR:
	case COMMAND_REMOVEXATTR:
		touch(limbo, command->ino, TOUCH_STAT | TOUCH_XATTR);
		return;
	case COMMAND_SET_ACL:
		touch(limbo, command->ino,
		      TOUCH_STAT | TOUCH_XATTR | TOUCH_ACCESS);
		return;
	case COMMAND_RELEASE:
		touch_released(limbo, kv);
		return;
	case COMMAND_SET_QUOTA: /* changes the directory's ctime */
		if (!(command->flags & COMMAND_QUOTA_USER))
			touch(limbo, command->target, TOUCH_STAT);
		return;
	default:
		limbo->everything = true;
	}
}

/* The switch has no default, so that the compiler reports a new command. */
static void touch_all_of(struct conflicts *limbo, struct kv *kv)
{
	switch (limbo->command.op) {
	case COMMAND_LOCK:
		if (locks_are_shown(kv, limbo->command.ino))
			touch(limbo, limbo->command.ino, TOUCH_STAT);
		return;
	case COMMAND_NOOP:
	case COMMAND_REAP:
	case COMMAND_OPEN_SESSION:
	case COMMAND_OPEN_KEEPER:
	case COMMAND_RENEW_SESSION:
	case COMMAND_GRANT:
	case COMMAND_EXPIRE_GRANT:
	case COMMAND_SECRET:
	case COMMAND_SHIFT_TIME:
	case COMMAND_STEER_TIME:
	case COMMAND_ADOPT_BOUNDS:
	case COMMAND_OPEN:
	case COMMAND_NOTES:
	case COMMAND_CALL_SESSIONS:
	case COMMAND_OWN:
	case COMMAND_LOCK_BORROW:
	case COMMAND_LOCK_RETURN:
	case COMMAND_LOCK_RESET:
	case COMMAND_LOCK_RECLAIM:
	case COMMAND_LOCK_SHARE:
	case COMMAND_LOCK_PROGRAM:
	case COMMAND_UNLOCK_PROGRAMS:
	case COMMAND_HOLD_UNUSED:
	case COMMAND_RESERVE:
	case COMMAND_HOLD_NUMBERS:
	case COMMAND_HOLD_RECALL:
	case COMMAND_RECALL_TO_READ:
	case COMMAND_HOLD_EMPTY:
	case COMMAND_ADMIT_REMOVALS:
	case COMMAND_AWAIT_HOLDER:
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
	case COMMAND_LEASE_BREAK:
		/* These commands change only sessions, ranges of chunk ids,
		 * open files or locks. The reads that this module checks show
		 * none of those. */
		return;
	case COMMAND_SNAPSHOT:
	case COMMAND_REMOVE_SNAPSHOT:
	case COMMAND_SET_WINDOW:
		/* For the mounts that cache snapshots (V22). */
		touch(limbo, PASTINO_SNAPSHOTS, TOUCH_NAMES);
		return;
	case COMMAND_DATE_MOMENTS:
	case COMMAND_KEEP_QUOTAS:
	case COMMAND_DEFAULT_WINDOW:
	case COMMAND_FORGET:
	case COMMAND_THIN_WINDOW:
	case COMMAND_LIMITED_WINDOW:
	case COMMAND_SHORTEN_WINDOW:
	case COMMAND_PIN_WINDOW:
	case COMMAND_UNDO_POINT:
		/* These commands affect only snapshots and other past states. A
		 * read of a past state waits for all commands anyway. */
		return;
	case COMMAND_INVITE:
	case COMMAND_INVITE_EVICTING:
	case COMMAND_REDEEM:
		return;
	case COMMAND_REVOKE:
		/* A revoked client must get no answer once the REVOKE is
		 * committed, so every read has to wait. */
		limbo->everything = true;
		return;
	case COMMAND_CATALOG:
	case COMMAND_OBJECT:
	case COMMAND_REHASH:
	case COMMAND_COMPACT:
	case COMMAND_RELOCATE:
		return; /* the data moves, but does not change */
	case COMMAND_HOLD:
		/* The holder can then change files without an entry. */
		limbo->everything = true;
		return;
	case COMMAND_HOLD_TURN:
		/* The end of the readers' turn is like a HOLD. */
		limbo->everything |=
			!(limbo->command.flags & COMMAND_HOLD_SHOWS);
		return;
	case COMMAND_HOLD_FILE:
		touch(limbo, limbo->command.ino, TOUCH_ALL);
		return;
	case COMMAND_BATCH:
		touch_parts(limbo, kv);
		return;
	case COMMAND_CLONE:
		touch_clones(limbo, kv);
		return;
	case COMMAND_CLOSE_SESSION:
	case COMMAND_EXPIRE_SESSIONS:
	case COMMAND_END_SESSION:
	case COMMAND_END_OVERDUE:
	case COMMAND_FENCE:
	case COMMAND_KEEP_ALIVE:
	case COMMAND_EXPIRE_KEEPING:
	case COMMAND_EXPIRE_CLAIMING:
	case COMMAND_SETTLE:
		limbo->ends = true;
		return;
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
	case COMMAND_MAKE_UNNAMED:
	case COMMAND_PUT:
	case COMMAND_LINK:
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
	case COMMAND_RENAME:
		touch_directory(limbo, kv);
		return;
	case COMMAND_SETATTR:
	case COMMAND_WRITE:
	case COMMAND_WRITE_SET:
	case COMMAND_WRITE_RANGES:
	case COMMAND_FALLOCATE:
	case COMMAND_COPY:
	case COMMAND_ACCESSED:
	case COMMAND_SETXATTR:
	case COMMAND_REMOVEXATTR:
	case COMMAND_SET_ACL:
	case COMMAND_RELEASE:
	case COMMAND_SET_QUOTA:
		touch_inode(limbo, kv);
		return;
	}
	limbo->everything = true;
}

void conflicts_add(struct conflicts *limbo, struct kv *kv, struct bytes image)
{
	if (command_decode(image.data, image.bytes, &limbo->command) ==
	    RFS_ERR_OK)
		touch_all_of(limbo, kv);
	else
		limbo->everything = true;
}

static int touch_order(const void *a, const void *b)
{
	uint64_t left = ((const struct touch *)a)->ino;
	uint64_t right = ((const struct touch *)b)->ino;

	return (left > right) - (left < right);
}

static int hash_order(const void *a, const void *b)
{
	uint64_t left = *(const uint64_t *)a;
	uint64_t right = *(const uint64_t *)b;

	return (left > right) - (left < right);
}

void conflicts_end(struct conflicts *limbo)
{
	qsort(limbo->touches, limbo->touch_count, sizeof(limbo->touches[0]),
	      touch_order);
	qsort(limbo->names, limbo->name_count, sizeof(limbo->names[0]),
	      hash_order);
}

bool conflicts_each(const struct conflicts *limbo,
		    void (*touched)(void *ctx, uint64_t hash), void *ctx)
{
	if (limbo->everything)
		return false;
	for (uint32_t i = 0; i < limbo->touch_count; i++)
		touched(ctx, treehash_inode(limbo->touches[i].ino));
	for (uint32_t i = 0; i < limbo->name_count; i++)
		touched(ctx, limbo->names[i]);
	return true;
}

/* ---- what answers rest on --------------------------------------------- */

static uint32_t first_touch(const struct conflicts *limbo, uint64_t ino)
{
	uint32_t low = 0, high = limbo->touch_count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (limbo->touches[middle].ino < ino)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_orphan(struct kv *kv, uint64_t ino)
{
	struct inode inode;

	return query_getattr(kv, ino, &inode) == RFS_ERR_OK && inode.nlink == 0;
}

/* Returns true if a command of the set may change one of these aspects of the
 * inode. The byte range [from, to) applies only to TOUCH_DATA. */
static bool bytes_touched(const struct conflicts *limbo, struct kv *kv,
			  uint64_t ino, uint32_t aspects, uint64_t from,
			  uint64_t to)
{
	if (limbo->makes && ino >= limbo->next_ino)
		return true;
	if (limbo->ends && is_orphan(kv, ino))
		return true;
	for (uint32_t i = first_touch(limbo, ino);
	     i < limbo->touch_count && limbo->touches[i].ino == ino; i++) {
		const struct touch *t = &limbo->touches[i];
		uint32_t common = t->aspects & aspects;

		if (common & ~TOUCH_DATA)
			return true;
		if (common && t->from < to && from < t->to)
			return true;
	}
	return false;
}

static bool touched(const struct conflicts *limbo, struct kv *kv, uint64_t ino,
		    uint32_t aspects)
{
	return bytes_touched(limbo, kv, ino, aspects, 0, UINT64_MAX);
}

static bool name_touched(const struct conflicts *limbo, uint64_t dir,
			 struct bytes name)
{
	uint64_t hash = treehash_name(dir, name.data, name.bytes);

	return bsearch(&hash, limbo->names, limbo->name_count, sizeof(hash),
		       hash_order) != NULL;
}

/* Returns true if the commands may change the result of a lookup. A lookup of
 * ".." needs no special case: a directory that may be moved is in the set with
 * all aspects. */
static bool lookup_touched(const struct conflicts *limbo, struct kv *kv,
			   const struct conflicts_query *query)
{
	struct inode found;

	if (touched(limbo, kv, query->ino, TOUCH_ACCESS) ||
	    name_touched(limbo, query->ino, query->name))
		return true;
	enum rfs_err err = query_lookup(kv, query->ino, query->name, &found);

	return err == RFS_ERR_OK && touched(limbo, kv, found.ino, TOUCH_STAT);
}

struct listing {
	const struct conflicts *limbo;
	struct kv *kv;
	uint32_t left;
	bool touched;
};

static bool look_at_listed(void *ctx, const struct query_name *name)
{
	struct listing *listing = ctx;

	listing->touched =
		touched(listing->limbo, listing->kv, name->ino, TOUCH_STAT);
	return !listing->touched && --listing->left > 0;
}

static bool listing_touched(const struct conflicts *limbo, struct kv *kv,
			    const struct conflicts_query *query)
{
	struct listing listing = {
		.limbo = limbo,
		.kv = kv,
		.left = query->count,
	};
	bool end;

	if (touched(limbo, kv, query->ino, TOUCH_NAMES | TOUCH_ACCESS))
		return true;
	if (!query->with_attr || query->count == 0)
		return false;
	/* The listing is affected if a command may change the attributes of a
	 * listed inode. A listing that fails shows no attributes, so it is not
	 * affected. */
	return query_readdir(kv, query->ino, query->cookie, look_at_listed,
			     &listing, &end) == RFS_ERR_OK &&
	       listing.touched;
}

bool conflicts_may_change(const struct conflicts *limbo, struct kv *kv,
			  const struct conflicts_query *query)
{
	uint64_t end = query->offset + query->length;

	if (limbo->everything)
		return true;
	switch (query->look) {
	case CONFLICTS_LOOKUP:
		return lookup_touched(limbo, kv, query);
	case CONFLICTS_GETATTR:
		return touched(limbo, kv, query->ino,
			       TOUCH_STAT | TOUCH_ACCESS);
	case CONFLICTS_READLINK:
		return touched(limbo, kv, query->ino, TOUCH_ACCESS);
	case CONFLICTS_READDIR:
		return listing_touched(limbo, kv, query);
	case CONFLICTS_READ:
		return bytes_touched(limbo, kv, query->ino,
				     TOUCH_DATA | TOUCH_ACCESS, query->offset,
				     end < query->offset ? UINT64_MAX : end);
	case CONFLICTS_GETXATTR:
	case CONFLICTS_LISTXATTR:
		return touched(limbo, kv, query->ino,
			       TOUCH_XATTR | TOUCH_ACCESS);
	}
	return true;
}
