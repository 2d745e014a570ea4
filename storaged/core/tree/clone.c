/* Applies COMMAND_CLONE, which copies a list of files from a snapshot or other
 * past state. Each item runs as an ordinary MKDIR, SYMLINK, MKNOD or LINK. */
#include "storaged/core/tree/clone.h"

#include <string.h>

#include "common/check.h"
#include "common/clone_list.h"
#include "common/pastino.h"
#include "storaged/core/query.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/record/shown.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/core/tree/quota.h"

/* If a source exceeds one of these limits, its copy stays bare: it gets neither
 * content nor extended attributes. */
#define XATTRS_MAX	 64u
#define XATTRS_MAX_BYTES 8192u
/* The search for a source file's extents must skip those that did not exist in
 * the source's snapshot. This is the most that it may skip. */
#define PASSES_MAX 2048u

/* The source of a copy. Its names and values are copied into `room`, because a
 * write to the state invalidates pointers into the state. */
struct original {
	struct inode inode;
	bool is_whole;
	struct chunkmap_range range;
	struct bytes link_target;
	struct bytes names[XATTRS_MAX], values[XATTRS_MAX];
	uint32_t xattr_count;
	size_t used_bytes;
	uint8_t room[XATTRS_MAX_BYTES + INODE_SYMLINK_MAX];
};

static struct bytes keep(struct original *from, struct bytes view)
{
	uint8_t *copy = from->room + from->used_bytes;

	if (view.bytes > sizeof(from->room) - from->used_bytes) {
		from->is_whole = false;
		view.bytes = 0;
	}
	if (view.bytes > 0)
		memcpy(copy, view.data, view.bytes);
	from->used_bytes += view.bytes;
	return (struct bytes){copy, view.bytes};
}

static void read_xattrs(struct kv *kv, struct original *from)
{
	const uint64_t ino = from->inode.ino;
	struct bytes found, name, value;
	struct key key;
	enum rfs_err err =
		kv_seek(kv, key_number(&key, KEY_XATTR, ino), &found, &value);

	while (!err && key_is_named(found, KEY_XATTR, ino, &name)) {
		if (from->xattr_count == XATTRS_MAX) {
			from->is_whole = false;
			return;
		}
		from->names[from->xattr_count] = keep(from, name);
		from->values[from->xattr_count++] = keep(from, value);
		err = kv_next(kv, &found, &value);
	}
}

static void read_extents(struct apply *a, struct past *past,
			 struct original *from)
{
	const uint64_t size_bytes = from->inode.size_bytes;

	past->extent_passes_left = PASSES_MAX;
	shown_gather(&past->kv, &from->inode, 0, size_bytes, &from->range);
	if (past->stop_offset || from->range.length < size_bytes)
		from->is_whole = false;
	a->clone->record_count +=
		from->range.count + PASSES_MAX - past->extent_passes_left;
}

static enum rfs_err read_original(struct apply *a, uint64_t source,
				  struct original *from)
{
	struct inode *inode = &from->inode;
	struct bytes target = {.bytes = 0};
	struct past past;
	struct kv *kv;
	enum rfs_err err = past_open(&past, a->kv, source, &kv);

	if (!err)
		err = inode_load(kv, pastino_own(source), inode);
	if (!err && inode_is(inode, INODE_TYPE_SYMLINK))
		err = query_readlink(kv, inode->ino, &target);
	from->is_whole = !err && inode->xattr_bytes <= XATTRS_MAX_BYTES;
	from->link_target = keep(from, target);
	if (from->is_whole && inode->xattr_bytes > 0)
		read_xattrs(kv, from);
	if (from->is_whole && inode_is(inode, INODE_TYPE_REGULAR) &&
	    inode->size_bytes > 0)
		read_extents(a, &past, from);
	if (kv->failed)
		return a->kv->failed = kv->failed;
	return err == RFS_ERR_STALE ? RFS_ERR_NOENT : err;
}

/* Give the new inode its content and extended attributes. Returns false if a
 * quota has no room. The client then fills the inode with separate commands,
 * which wait or fail. */
static bool fill(struct apply *a, const struct original *from)
{
	struct inode inode = a->result->attr;
	struct key key;

	if (quota_may_grow(a, &inode,
			   from->range.data_bytes + from->inode.xattr_bytes))
		return false;
	if (from->range.length > 0) {
		chunkmap_copy(a, &from->range, &inode, 0);
		inode.size_bytes = from->range.length;
	}
	for (uint32_t i = 0; i < from->xattr_count; i++)
		kv_put(a->kv,
		       key_named(&key, KEY_XATTR, inode.ino, from->names[i]),
		       from->values[i]);
	a->clone->record_count += from->xattr_count;
	inode.xattr_bytes = from->inode.xattr_bytes;
	inode.traits = from->inode.traits & ~(uint64_t)INODE_IS_UNNAMED;
	apply_store(a, &inode);
	return true;
}

static enum rfs_err admit_and_run(struct apply *a)
{
	const enum rfs_err err =
		a->meta.hold_count ? delegations_admit(a) : RFS_ERR_OK;

	return err ? err : a->run(a);
}

static enum rfs_err make_copy(struct apply *a, uint64_t source, bool *is_bare)
{
	struct command *make = a->part_command;
	struct original from = {.is_whole = false};
	const struct inode *inode = &from.inode;
	enum rfs_err err = read_original(a, source, &from);

	if (err)
		return err;
	make->op = inode_is(inode, INODE_TYPE_DIR)	 ? COMMAND_MKDIR
		   : inode_is(inode, INODE_TYPE_SYMLINK) ? COMMAND_SYMLINK
							 : COMMAND_MKNOD;
	make->mode = inode->mode;
	make->uid = inode->uid;
	make->gid = inode->gid;
	make->rdev = inode->rdev;
	make->set_mask = COMMAND_SET_ATIME | COMMAND_SET_MTIME;
	make->atime_ns = inode->atime_ns;
	make->mtime_ns = inode->mtime_ns;
	make->data = from.link_target;
	err = admit_and_run(a);
	make->data = (struct bytes){.bytes = 0};
	if (!err)
		*is_bare = !from.is_whole || !fill(a, &from);
	return err;
}

static uint64_t resolve(const struct apply *a, uint64_t ino)
{
	return clone_list_is_earlier(ino)
		       ? a->clone->first_ino + (ino - CLONE_LIST_EARLIER)
		       : ino;
}

static enum rfs_err run_item(struct apply *a,
			     const struct clone_list_item *item, bool *is_bare)
{
	const struct command *whole = a->command;
	const bool links = !pastino_is(item->source);

	*a->part_command = (struct command){
		.op = COMMAND_LINK,
		.session = whole->session,
		.ino = resolve(a, item->dir),
		.name = item->name,
		.target = links ? resolve(a, item->source) : 0,
	};
	a->command = a->part_command;
	a->is_clone = true;
	const enum rfs_err err =
		links ? admit_and_run(a) : make_copy(a, item->source, is_bare);

	a->is_clone = false;
	a->command = whole;
	a->result->has_attr = false;
	a->result->dir_count = 0;
	if (!err && links)
		a->meta.next_ino++;
	return err;
}

enum rfs_err clone_run(struct apply *a)
{
	const struct bytes data = a->command->data;
	struct clone_list_result result = {.count = a->part};
	struct clone_list_item item;
	struct reader r;

	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	if (a->part == 0)
		*a->clone = (struct clone_progress){a->meta.next_ino, 0};
	result.first_ino = a->clone->first_ino;
	reader_init(&r, data.data + a->part_at, data.bytes - a->part_at);
	const bool has_item = clone_list_next(&r, &item);

	CHECK(has_item);
	/* The result reports the new inodes as a first number and a count. So
	 * stop if the next number would not be consecutive. */
	const enum rfs_err err =
		a->meta.next_ino == result.first_ino + a->part
			? run_item(a, &item, &result.is_last_bare)
			: RFS_ERR_BUSY;

	if (err && a->part == 0)
		return err;
	result.count += !err;
	a->result->wait = MACHINE_WAIT_NONE;
	a->result->value = clone_list_pack(result);
	if (!err && !result.is_last_bare && reader_left(&r) > 0 &&
	    a->clone->record_count < CLONE_RECORDS_MAX) {
		a->effects->next_part = result.count;
		a->effects->next_at = data.bytes - reader_left(&r);
	}
	return RFS_ERR_OK;
}
