/* Creates or replaces one file in one of three ways, and sets its attributes.
 */
#include "client/tree/put_file.h"

#include <stdlib.h>

#include "client/tree/content.h"
#include "client/tree/draft.h"
#include "client/tree/interrupt.h"
#include "client/tree/place.h"

#define SET_ID	  ((uint32_t)(S_ISUID | S_ISGID))
#define SET_OWNER (RAFTFS_SET_UID | RAFTFS_SET_GID)

/* --- attributes --- */

/* A directory keeps a set-gid bit that it has, for example from its parent. */
uint32_t put_file_mode(const struct raftfs_attr *from,
		       const struct raftfs_attr *copy)
{
	const uint32_t mode = from->mode & 07777;

	if (copy->uid == from->uid && copy->gid == from->gid)
		return mode;
	if (!S_ISDIR(from->mode))
		return mode & ~SET_ID;
	return (mode & ~SET_ID) |
	       ((copy->gid == from->gid ? mode : copy->mode) & S_ISGID);
}

enum rfs_err put_file_attributes(struct handle *copy,
				 const struct raftfs_attr *from,
				 bool copies_times)
{
	struct raftfs_attr want = *from;
	uint32_t set = 0;

	want.mode = put_file_mode(from, &copy->attr);
	if (!S_ISLNK(from->mode) && want.mode != (copy->attr.mode & 07777))
		set |= RAFTFS_SET_MODE;
	if (copies_times &&
	    (S_ISDIR(from->mode) || copy->attr.mtime_ns != from->mtime_ns ||
	     copy->attr.atime_ns != from->atime_ns))
		set |= RAFTFS_SET_ATIME | RAFTFS_SET_MTIME;
	return set != 0 ? copy->ops->set(copy, &want, set) : RFS_ERR_OK;
}

static bool has_old_file(const struct put_file_order *order)
{
	return handle_is_open(order->old) && S_ISREG(order->old->attr.mode);
}

static struct raftfs_attr wanted(const struct put_file_order *order)
{
	if (!order->from->is_stream)
		return order->from->attr;
	return (struct raftfs_attr){
		.mode = S_IFREG |
			(has_old_file(order) ? order->old->attr.mode & 0777
					     : 0666 & ~order->umask)};
}

static bool is_dated(const struct put_file_order *order)
{
	return order->copies_times && !order->from->is_stream;
}

/* Another user's file keeps its mode, as with cp(1). */
static enum rfs_err set_attributes(const struct put_file_order *order,
				   struct handle *file)
{
	const struct raftfs_attr want = wanted(order);
	enum rfs_err err = put_file_attributes(file, &want, is_dated(order));

	return err == RFS_ERR_PERM && file->attr.uid != file->who.uid
		       ? RFS_ERR_OK
		       : err;
}

/* The set-id bits come later, when the owner is known. */
static struct raftfs_new as_source(const struct put_file_order *order)
{
	const struct raftfs_attr want = wanted(order);

	return (struct raftfs_new){
		.who = order->dir->who,
		.mode = want.mode & ~SET_ID,
		.rdev = want.rdev,
		.dated = is_dated(order),
		.atime_ns = want.atime_ns,
		.mtime_ns = want.mtime_ns,
	};
}

/* --- links, FIFOs, sockets and devices --- */

/* Root's copy of a user's link stays the user's where that is possible.
 * Otherwise later commands would follow it (place.h). */
static enum rfs_err finish_special(const struct put_file_order *order,
				   struct handle *file)
{
	const struct raftfs_attr *from = &order->from->attr;

	if (S_ISLNK(from->mode) && file->who.uid == 0 && from->uid != 0)
		(void)file->ops->set(file, from, RAFTFS_SET_UID);
	return set_attributes(order, file);
}

static enum rfs_err store_special(struct put_file_order *order)
{
	const struct handle *from = order->from, *dir = order->dir;
	const struct raftfs_new as = as_source(order);
	struct draft draft = {.dir = dir};
	enum rfs_err err = RFS_ERR_OK;
	char *target = NULL;

	if (S_ISLNK(as.mode))
		err = from->ops->readlink(from, &target);
	order->source_failed = err != RFS_ERR_OK;
	/* These are complete when they are made; a free name needs no draft. */
	if (err == RFS_ERR_OK)
		err = handle_is_open(order->old)
			      ? draft_begin(&draft, dir, &as, target)
			      : dir->ops->make(dir, order->name, &as, target,
					       &draft.file);
	if (err == RFS_ERR_OK)
		err = finish_special(order, &draft.file);
	if (err == RFS_ERR_OK && handle_is_open(order->old))
		err = draft_publish(&draft, order->name, true);
	draft_end(&draft);
	free(target);
	return err;
}

/* --- put --- */

static enum rfs_err put_whole(const struct put_file_order *order,
			      const uint8_t *data, size_t bytes)
{
	const struct handle *dir = order->dir;
	struct raftfs_new as = as_source(order);
	struct raftfs_attr attr;

	as.mode &= 07777;
	enum rfs_err err = raftfs_put(dir->fs, dir->attr.ino, order->name, data,
				      bytes, &as, &attr);

	/* Only the owner of a file may set its times. */
	if (err == RFS_ERR_PERM && as.dated) {
		as.dated = false;
		err = raftfs_put(dir->fs, dir->attr.ino, order->name, data,
				 bytes, &as, &attr);
	}
	if (err != RFS_ERR_OK)
		return handle_error_of_cluster(err);
	struct handle file = handle_of_inode(dir->fs, dir->who, &attr);

	*order->done_bytes += bytes;
	return set_attributes(order, &file);
}

/* --- overwrite --- */

enum rfs_err put_file_overwrite(const struct handle *from, struct handle *to)
{
	const struct raftfs_attr plain = {.mode = to->attr.mode & ~SET_ID};

	if (!interrupt_delay_begin(INTERRUPT_TO_FINISH))
		return RFS_ERR_BUSY;
	enum rfs_err err = to->ops->reserve(to, from);

	/* The writes of other users remove these bits by themselves. */
	if (err == RFS_ERR_OK && (to->attr.mode & SET_ID) && to->who.uid == 0)
		err = to->ops->set(to, &plain, RAFTFS_SET_MODE);
	if (err == RFS_ERR_OK)
		err = content_copy_file(from, to, false);
	if (err == RFS_ERR_OK)
		err = to->ops->flush(to);
	if (err == RFS_ERR_OK)
		err = to->ops->refresh(to);
	interrupt_delay_end(INTERRUPT_TO_FINISH);
	return err;
}

static enum rfs_err overwrite_old(const struct put_file_order *order,
				  struct handle *complete)
{
	const struct handle *dir = order->dir;
	struct handle old = {.ops = NULL};
	enum rfs_err err = complete->ops->refresh(complete);

	if (err == RFS_ERR_OK)
		err = dir->ops->open(dir, order->name, NULL, HANDLE_WRITE,
				     &old);
	if (err == RFS_ERR_OK && !handle_is_same(&old, order->old))
		err = handle_refuse(RFS_ERR_STALE,
				    "it was replaced meanwhile; try again");
	if (err == RFS_ERR_OK)
		err = put_file_overwrite(complete, &old);
	if (err == RFS_ERR_OK)
		err = set_attributes(order, &old);
	handle_close(&old);
	return err;
}

/* Unless fs.protected_hardlinks is set, anybody can give any file another name.
 * The cluster always has that rule. */
static bool may_overwrite(const struct put_file_order *order)
{
	const struct handle *dir = order->dir, *old = order->old;

	return has_old_file(order) &&
	       (old->attr.nlink == 1 || dir->fs != NULL ||
		place_is_private(dir, dir->who.uid) ||
		place_is_private(dir, old->attr.uid));
}

static bool is_denied(enum rfs_err err)
{
	return err == RFS_ERR_ACCESS || err == RFS_ERR_PERM ||
	       err == RFS_ERR_ROFS;
}

/* --- rename --- */

static enum rfs_err inherit(const struct handle *old, struct handle *file)
{
	enum rfs_err err = RFS_ERR_OK;

	if (file->attr.uid != old->attr.uid || file->attr.gid != old->attr.gid)
		err = file->ops->set(file, &old->attr, SET_OWNER);
	return err == RFS_ERR_OK ? handle_match_xattrs(old, file, false) : err;
}

/* A name that another user may have made for an unrelated file is replaced, and
 * the copy takes nothing from that file. */
static enum rfs_err finish_draft(const struct put_file_order *order,
				 struct draft *draft)
{
	const bool stands_for_old = may_overwrite(order);

	if (stands_for_old &&
	    (draft->dir != order->dir || order->old->attr.nlink > 1))
		return overwrite_old(order, &draft->file);
	enum rfs_err err = draft->file.ops->refresh(&draft->file);

	if (err == RFS_ERR_OK && stands_for_old)
		err = inherit(order->old, &draft->file);
	if (err == RFS_ERR_OK)
		err = set_attributes(order, &draft->file);
	if (err == RFS_ERR_OK)
		err = draft_publish(draft, order->name, true);
	/* INVALID: the owner has no number in this user namespace. */
	if (stands_for_old && (is_denied(err) || err == RFS_ERR_INVALID ||
			       err == RFS_ERR_NOTSUP || err == RFS_ERR_NOENT))
		err = overwrite_old(order, &draft->file);
	return err;
}

/* A file may be writable while its directory is not. */
static enum rfs_err begin_elsewhere(struct draft *draft, struct place *tmp,
				    const struct raftfs_new *as)
{
	const char *path = secure_getenv("TMPDIR");
	enum rfs_err err = place_open(NULL, path != NULL ? path : "/var/tmp",
				      PLACE_FOLLOW, tmp);

	if (err == RFS_ERR_OK && handle_is_open(&tmp->file) &&
	    draft_begin(draft, &tmp->file, as, NULL) == RFS_ERR_OK)
		return RFS_ERR_OK;
	return handle_refuse(
		RFS_ERR_ACCESS,
		"cannot make a file in its directory or in TMPDIR");
}

static enum rfs_err store_by_draft(const struct put_file_order *order,
				   struct content *content)
{
	const struct raftfs_new as = {.who = order->dir->who,
				      .mode = S_IFREG | S_IRUSR | S_IWUSR};
	struct place tmp = {.wants_dir = false};
	struct draft draft;
	enum rfs_err err =
		has_old_file(order)
			? order->dir->ops->may_write(order->dir, order->name,
						     order->old)
			: RFS_ERR_OK;

	if (err != RFS_ERR_OK)
		return err;
	err = draft_begin(&draft, order->dir, &as, NULL);
	if (is_denied(err) && may_overwrite(order))
		err = begin_elsewhere(&draft, &tmp, &as);
	if (err == RFS_ERR_OK)
		err = content_copy_to(content, &draft.file, true);
	if (err == RFS_ERR_OK)
		err = finish_draft(order, &draft);
	draft_end(&draft);
	place_close(&tmp);
	if (err == RFS_ERR_DQUOT && has_old_file(order))
		handle_refuse(err, "disk quota exceeded (the old file stays "
				   "until the new one is complete; remove it "
				   "first to make room)");
	return err;
}

/* --- choosing --- */

enum rfs_err put_file_check_sticky(const struct handle *dir,
				   const struct handle *old)
{
	if (dir->fs != NULL || !(dir->attr.mode & S_ISVTX) ||
	    !(dir->attr.mode & S_IWOTH) || old->attr.uid == dir->who.uid ||
	    old->attr.uid == dir->attr.uid)
		return RFS_ERR_OK;
	return handle_refuse(RFS_ERR_ACCESS,
			     "it belongs to another user, in a directory that "
			     "all may write to; remove it first");
}

static enum rfs_err store_regular(struct put_file_order *order)
{
	const bool has_old = has_old_file(order);
	const uint8_t *data = NULL;
	struct content content;
	size_t bytes = 0;
	enum rfs_err err =
		has_old ? put_file_check_sticky(order->dir, order->old)
			: RFS_ERR_OK;

	content_begin(&content, order->from, order->done_bytes);
	if (err == RFS_ERR_OK && order->dir->fs != NULL &&
	    (has_old || !handle_is_open(order->old)))
		err = content_peek(&content, !has_old, &data, &bytes);
	if (err == RFS_ERR_OK)
		err = data != NULL ? put_whole(order, data, bytes)
				   : store_by_draft(order, &content);
	if (err != RFS_ERR_OK)
		*order->done_bytes -= content.counted_bytes;
	order->source_failed = content.has_failed;
	content_end(&content);
	return err;
}

enum rfs_err put_file_check(const struct put_file_order *order)
{
	const uint32_t old =
		handle_is_open(order->old) ? order->old->attr.mode : 0;

	if (S_ISDIR(old))
		return RFS_ERR_ISDIR;
	if ((S_ISCHR(old) || S_ISBLK(old)) &&
	    ((old ^ order->from->attr.mode) & S_IFMT) != 0)
		return handle_refuse(RFS_ERR_EXIST, "a device has this name");
	return RFS_ERR_OK;
}

enum rfs_err put_file_run(struct put_file_order *order)
{
	const enum rfs_err err = put_file_check(order);

	if (err != RFS_ERR_OK)
		return err;
	if (order->from->is_stream || S_ISREG(order->from->attr.mode))
		return store_regular(order);
	return store_special(order);
}
