/* Sets and checks quotas, and counts the files that existed before a quota. */
#include "storaged/core/tree/quota.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/record/overdraft.h"
#include "storaged/core/record/shown.h"

/* The most extents that one log entry examines to find the overwritten part of
 * a write. */
#define COVERED_MAX 8192u

/* The progress of adding one directory's existing files to a quota: the quota's
 * number, and the readdir cookie of the last counted name. */
struct walk {
	uint64_t quota;
	uint64_t cookie;
};

static bool has_names(const struct inode *inode)
{
	return inode_is(inode, INODE_TYPE_DIR) && inode->size_bytes > 0;
}

/* Load the quota that is set on this directory itself. Returns NOENT if there
 * is none. */
static enum rfs_err own_quota(struct kv *kv, const struct inode *dir,
			      struct quota_usage *ledger)
{
	enum rfs_err err = quota_usage_of(kv, dir, ledger);

	return !err && ledger->ino != dir->ino ? RFS_ERR_NOENT : err;
}

/* ---- counting -------------------------------------------------------- */

static void walk_read(struct bytes value, struct walk *walk)
{
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	walk->quota = reader_u64le(&r);
	walk->cookie = reader_u64le(&r);
}

static void walk_save(struct apply *a, uint64_t ino, const struct walk *walk)
{
	uint8_t image[16];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, walk->quota);
	writer_u64le(&w, walk->cookie);
	deferred_put(a->kv, &a->meta, DEFERRED_DIR, ino,
		     (struct bytes){image, sizeof(image)});
}

/* Change the number of directories that this quota still has to count. */
static void add_uncounted(struct kv *kv, uint64_t quota, int64_t change)
{
	struct quota_usage ledger;

	if (quota_usage_load(kv, QUOTA_USAGE_DIR, quota, &ledger) != RFS_ERR_OK)
		return;
	ledger.uncounted += (uint64_t)change;
	quota_usage_save(kv, &ledger);
}

/* Schedules the files in this directory to be added to its quota's usage by
 * later log entries. */
static void count_later(struct apply *a, const struct inode *dir)
{
	struct walk walk;
	struct bytes value;

	if (deferred_get(a->kv, DEFERRED_DIR, dir->ino, &value) == RFS_ERR_OK) {
		walk_read(value, &walk);
		add_uncounted(a->kv, walk.quota, -1);
	}
	walk = (struct walk){.quota = dir->quota};
	add_uncounted(a->kv, walk.quota, 1);
	walk_save(a, dir->ino, &walk);
}

static void count_inode(struct apply *a, uint64_t ino, uint64_t quota)
{
	struct inode inode;
	struct quota_usage own;

	if (apply_load(a, ino, &inode) != RFS_ERR_OK || inode.quota == quota ||
	    own_quota(a->kv, &inode, &own) == RFS_ERR_OK)
		return;
	inode.quota = quota;
	apply_store(a, &inode);
	if (has_names(&inode))
		count_later(a, &inode);
}

/* Count the directory's next name. Returns false if there are no more names. */
static bool count_name(struct apply *a, uint64_t dir, struct walk *walk)
{
	struct dirent_place place;
	struct bytes found, value, name;
	struct key key;

	if (kv_seek(a->kv, key_pair(&key, KEY_COOKIE, dir, walk->cookie + 1),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_COOKIE, dir, &walk->cookie) ||
	    dirent_decode(a->kv, value, &place, &name) != RFS_ERR_OK)
		return false;
	count_inode(a, place.ino, walk->quota);
	return true;
}

void quota_count_dir(struct apply *a, uint64_t ino, struct bytes value,
		     uint32_t limit)
{
	struct walk walk;
	struct inode dir;

	walk_read(value, &walk);
	if (inode_load(a->kv, ino, &dir) == RFS_ERR_OK &&
	    quota_usage_number(a->kv, &dir) == walk.quota) {
		while (limit > 0 && count_name(a, ino, &walk))
			limit--;
		if (limit == 0) {
			walk_save(a, ino, &walk);
			return;
		}
	}
	deferred_del(a->kv, &a->meta, DEFERRED_DIR, ino);
	add_uncounted(a->kv, walk.quota, -1);
}

void quota_count_user(struct apply *a, uint64_t uid, uint32_t limit)
{
	struct quota_usage ledger;
	struct inode inode;
	struct key key;
	struct bytes found, value;
	enum rfs_err err =
		quota_usage_load(a->kv, QUOTA_USAGE_USER, uid, &ledger);

	if (err)
		return;
	err = kv_seek(a->kv, key_number(&key, KEY_INODE, ledger.uncounted),
		      &found, &value);
	while (!err && limit-- > 0 &&
	       key_is_number(found, KEY_INODE, &ledger.uncounted)) {
		if (inode_load(a->kv, ledger.uncounted, &inode) != RFS_ERR_OK)
			return;
		if (inode.uid == uid)
			quota_usage_add(a, &ledger, &inode);
		ledger.uncounted++;
		err = kv_next(a->kv, &found, &value);
	}
	if (err || !key_is_number(found, KEY_INODE, &inode.ino)) {
		ledger.uncounted = UINT64_MAX;
		deferred_del(a->kv, &a->meta, DEFERRED_USER, uid);
	}
	quota_usage_save(a->kv, &ledger);
}

void quota_begin_recount(struct apply *a)
{
	if (a->meta.quota_count == 0)
		a->meta.recounted_below = UINT64_MAX;
	else
		deferred_put(a->kv, &a->meta, DEFERRED_RECOUNT, 0,
			     (struct bytes){0});
}

void quota_recount(struct apply *a, uint32_t limit)
{
	uint64_t *next = &a->meta.recounted_below;
	struct bytes found, value;
	struct inode inode;
	struct key key;

	while (kv_seek(a->kv, key_number(&key, KEY_INODE, *next), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_INODE, next)) {
		if (limit-- == 0 || apply_load(a, *next, &inode) != RFS_ERR_OK)
			return;
		quota_usage_book_recount(a, &inode);
		++*next;
	}
	*next = UINT64_MAX;
	deferred_del(a->kv, &a->meta, DEFERRED_RECOUNT, 0);
}

/* ---- setting --------------------------------------------------------- */

static void set_limits(struct apply *a, struct quota_usage *ledger)
{
	const struct quota_usage old = *ledger;

	if (!(a->command->flags & COMMAND_QUOTA_KEEP_BYTES))
		ledger->bytes_max = command_limits(a->command).bytes_max;
	if (!(a->command->flags & COMMAND_QUOTA_KEEP_FILES))
		ledger->files_max = command_limits(a->command).files_max;
	if (ledger->bytes_max != old.bytes_max ||
	    ledger->files_max != old.files_max)
		overdraft_forget(a->kv, ledger);
	quota_usage_save(a->kv, ledger);
}

static void end_quota(struct apply *a, const struct quota_usage *ledger)
{
	overdraft_forget(a->kv, ledger);
	quota_usage_erase(a->kv, ledger);
	a->meta.quota_count--;
}

/* Returns true if the quota has no limit left after this command. `old` is the
 * quota before the command, or NULL if there was none. */
static bool clears(const struct command *command, const struct quota_usage *old)
{
	const struct command_limits limits = command_limits(command);
	const bool keeps_bytes = command->flags & COMMAND_QUOTA_KEEP_BYTES;
	const bool keeps_files = command->flags & COMMAND_QUOTA_KEEP_FILES;

	if (command->flags & COMMAND_QUOTA_CLEAR)
		return true;
	if (!keeps_bytes && !keeps_files)
		return false;
	return (keeps_bytes ? !old || !old->bytes_max : !limits.bytes_max) &&
	       (keeps_files ? !old || !old->files_max : !limits.files_max);
}

static enum rfs_err set_user(struct apply *a)
{
	struct quota_usage ledger;
	struct bytes value;
	enum rfs_err err = quota_usage_load(a->kv, QUOTA_USAGE_USER,
					    a->command->target, &ledger);

	if (a->command->target == 0 || a->command->target > UINT32_MAX)
		return RFS_ERR_INVALID;
	if (err && err != RFS_ERR_NOENT)
		return err;
	if (clears(a->command, err ? NULL : &ledger)) {
		if (err)
			return RFS_ERR_NODATA;
		end_quota(a, &ledger);
		if (deferred_get(a->kv, DEFERRED_USER, ledger.number, &value) ==
		    RFS_ERR_OK)
			deferred_del(a->kv, &a->meta, DEFERRED_USER,
				     ledger.number);
		return RFS_ERR_OK;
	}
	if (err) {
		ledger = (struct quota_usage){.kind = QUOTA_USAGE_USER,
					      .number = a->command->target};
		a->meta.quota_count++;
		deferred_put(a->kv, &a->meta, DEFERRED_USER, ledger.number,
			     (struct bytes){0});
	}
	set_limits(a, &ledger);
	return RFS_ERR_OK;
}

/* Makes the directory count for this quota. Later log entries do the same for
 * everything below it. */
static void assign(struct apply *a, struct inode *dir, uint64_t quota)
{
	dir->quota = quota;
	apply_save(a, dir);
	if (quota && has_names(dir))
		count_later(a, dir);
}

static enum rfs_err clear_dir(struct apply *a, struct inode *dir,
			      const struct quota_usage *ledger)
{
	struct inode parent;
	enum rfs_err err = apply_load(a, dir->parent, &parent);

	if (err)
		return err;
	end_quota(a, ledger);
	assign(a, dir, quota_usage_number(a->kv, &parent));
	return RFS_ERR_OK;
}

static enum rfs_err set_dir(struct apply *a)
{
	struct quota_usage ledger;
	struct inode dir;
	enum rfs_err err = inode_load(a->kv, a->command->target, &dir);

	if (err)
		return err;
	if (!inode_is(&dir, INODE_TYPE_DIR))
		return RFS_ERR_NOTDIR;
	if (dir.nlink == 0)
		return RFS_ERR_NOENT;
	err = own_quota(a->kv, &dir, &ledger);
	if (err && err != RFS_ERR_NOENT)
		return err;
	if (clears(a->command, err ? NULL : &ledger))
		return err ? RFS_ERR_NODATA : clear_dir(a, &dir, &ledger);
	if (!err) {
		/* Erase the record before changing it. Snapshots keep a quota's
		 * old limits only when its record is erased (undo.h). */
		quota_usage_erase(a->kv, &ledger);
		set_limits(a, &ledger);
		return RFS_ERR_OK;
	}
	ledger = (struct quota_usage){
		.kind = QUOTA_USAGE_DIR, .number = a->index, .ino = dir.ino};
	a->meta.quota_count++;
	set_limits(a, &ledger);
	assign(a, &dir, ledger.number);
	return RFS_ERR_OK;
}

enum rfs_err quota_set(struct apply *a)
{
	return a->command->flags & COMMAND_QUOTA_USER ? set_user(a)
						      : set_dir(a);
}

/* ---- asking ---------------------------------------------------------- */

static enum rfs_err room_for(struct apply *a, uint64_t quota, uint64_t uid,
			     uint64_t files, uint64_t bytes)
{
	if (a->is_prepaid)
		return RFS_ERR_OK;
	const enum rfs_err err =
		quota_usage_room(a->kv, QUOTA_USAGE_DIR, quota, files, bytes);

	return err ? err
		   : quota_usage_room(a->kv, QUOTA_USAGE_USER, uid, files,
				      bytes);
}

/* Returns OK if the quota has room, or may have room after a wait. A mount with
 * a directory delegation may have freed room that the log does not show yet. So
 * the command first waits for all delegations that have reserved room here;
 * *awaited then gets the quota's number. */
static enum rfs_err may_get_room(struct apply *a, enum quota_usage_kind kind,
				 uint64_t number, uint64_t files,
				 uint64_t bytes, uint64_t *awaited)
{
	if (quota_usage_room(a->kv, kind, number, files, bytes) ==
		    RFS_ERR_DQUOT &&
	    quota_usage_has_holds(a->kv, kind, number)) {
		*awaited = number;
		return RFS_ERR_OK;
	}
	return quota_usage_room_soon(a->kv, kind, number, files, bytes,
				     a->ts_ns);
}

/* Checks that the files and bytes fit into the directory quota and the user's
 * quota. Returns OK, DQUOT, or HELD if the command must wait for room.
 *
 * The state machine itself decides when that wait has lasted too long, by the
 * timestamps of log entries. The refusal is therefore recorded as the command's
 * result, and a repetition of the command cannot succeed later.
 */
static enum rfs_err ask_strictly(struct apply *a, uint64_t quota, uint64_t uid,
				 uint64_t files, uint64_t bytes)
{
	enum rfs_err err = room_for(a, quota, uid, files, bytes);

	if (err != RFS_ERR_DQUOT)
		return err;
	err = may_get_room(a, QUOTA_USAGE_DIR, quota, files, bytes,
			   &a->awaited_quota);
	if (!err)
		err = may_get_room(a, QUOTA_USAGE_USER, uid, files, bytes,
				   &a->awaited_uid);
	return err ? err : apply_wait(a, MACHINE_WAIT_ROOM);
}

/* Checks that the files and bytes fit into both quotas. A change that a mount
 * has already reported as done to a program may exceed them (overdraft.h). */
static enum rfs_err ask(struct apply *a, uint64_t quota, uint64_t uid,
			uint64_t files, uint64_t bytes)
{
	if (overdraft_take(a, QUOTA_USAGE_DIR, quota, files, bytes) &&
	    overdraft_take(a, QUOTA_USAGE_USER, uid, files, bytes))
		return RFS_ERR_OK;
	return ask_strictly(a, quota, uid, files, bytes);
}

/* Returns the bytes of the ACLs that a new inode inherits. */
static uint64_t inherited_bytes(struct apply *a, const struct inode *parent)
{
	return a->meta.bounded && a->command->op != COMMAND_RENAME
		       ? acl_inherited_bytes(a->kv, parent, a->command->op)
		       : 0;
}

enum rfs_err quota_may_make(struct apply *a, const struct inode *parent)
{
	if (a->meta.quota_count == 0)
		return RFS_ERR_OK;
	return ask(a, parent->quota, a->command->uid, 1,
		   command_content_bytes(a->command) +
			   (a->is_clone ? 0 : inherited_bytes(a, parent)));
}

enum rfs_err quota_may_grow(struct apply *a, const struct inode *inode,
			    uint64_t bytes)
{
	if (a->meta.quota_count == 0)
		return RFS_ERR_OK;
	return ask(a, inode->quota, inode->uid, 0, bytes);
}

enum rfs_err quota_may_replace(struct apply *a, const struct inode *inode)
{
	uint64_t bytes = command_content_bytes(a->command);

	if (bytes <= inode->allocated_bytes)
		return RFS_ERR_OK;
	return quota_may_grow(a, inode, bytes - inode->allocated_bytes);
}

/* Returns a lower bound for the data in [from, to), by assuming that all holes
 * of the file lie in that range. */
static uint64_t surely_covered(const struct inode *inode, uint64_t from,
			       uint64_t to)
{
	const uint64_t end = to < inode->size_bytes ? to : inode->size_bytes;
	const uint64_t hole_bytes = inode->size_bytes - inode->allocated_bytes;

	return !inode->remap.to && from + hole_bytes < end
		       ? end - from - hole_bytes
		       : 0;
}

/* Bytes of [from, to) that hold data already. The result may be too low for a
 * sparse file with more than COVERED_MAX extents in the range. */
static uint64_t covered(struct apply *a, const struct inode *inode,
			uint64_t from, uint64_t to)
{
	struct chunkmap_extent extent = {.start = 0};
	uint64_t bytes = 0, count = 0;
	enum rfs_err err = shown_seek(a->kv, inode, from, &extent);

	while (!err && extent.start < to) {
		if (a->meta.bounded && count++ == COVERED_MAX) {
			const uint64_t sure = surely_covered(inode, from, to);

			return sure > bytes ? sure : bytes;
		}
		bytes += (extent.end < to ? extent.end : to) -
			 (extent.start > from ? extent.start : from);
		err = shown_next(a->kv, inode, &extent);
	}
	return bytes;
}

enum rfs_err quota_may_add(struct apply *a, const struct inode *inode,
			   uint64_t offset, uint64_t length,
			   uint64_t data_bytes)
{
	enum rfs_err err;
	uint64_t old;

	if (a->meta.quota_count == 0)
		return RFS_ERR_OK;
	err = room_for(a, inode->quota, inode->uid, 0, data_bytes);
	if (err != RFS_ERR_DQUOT)
		return err;
	/* Data that replaces other data needs no room. */
	old = covered(a, inode, offset, offset + length);
	return quota_may_grow(a, inode,
			      data_bytes > old ? data_bytes - old : 0);
}

enum rfs_err quota_may_write(struct apply *a, const struct inode *inode,
			     uint64_t offset)
{
	const uint64_t bytes = command_content_bytes(a->command);

	return quota_may_add(a, inode, offset, bytes, bytes);
}

enum rfs_err quota_may_own(struct apply *a, const struct inode *inode)
{
	const struct command *command = a->command;

	if (a->meta.quota_count == 0 ||
	    !(command->set_mask & COMMAND_SET_UID) ||
	    command->uid == inode->uid)
		return RFS_ERR_OK;
	const uint64_t bytes = quota_usage_bytes(&a->meta, inode);

	/* Check the new owner's quota. A change may exceed a quota only if a
	 * mount has already reported it as done. For a change of owner, that
	 * happens only under a directory delegation (a->hold). In a WRITE_SET
	 * without a delegation, only the data was reported as done. */
	return a->hold != 0 ? ask(a, 0, command->uid, 1, bytes)
			    : ask_strictly(a, 0, command->uid, 1, bytes);
}

static bool exceeds_by(uint64_t used, uint64_t limit, uint64_t excess)
{
	return limit != 0 && used > limit && used - limit > excess;
}

static bool is_far_beyond(struct kv *kv, uint64_t quota)
{
	struct quota_usage ledger;

	if (quota_usage_load(kv, QUOTA_USAGE_DIR, quota, &ledger) != RFS_ERR_OK)
		return true;
	return exceeds_by(ledger.bytes, ledger.bytes_max,
			  OVERDRAFT_BYTES_MAX) ||
	       exceeds_by(ledger.files, ledger.files_max, OVERDRAFT_FILES_MAX);
}

/* Returns true if a subtree, or a file with several hard links, may be moved or
 * linked into another quota. Normally that is forbidden. The exception is a
 * change that a mount has made under a directory delegation, and sends after
 * the cluster has broken that delegation.
 *
 * An untrusted ("metered") sender must pass two more checks. First, one of the
 * two quotas must be newer than the delegation, because a mount makes no such
 * change across quotas that it knows. The numbers of quotas and delegations are
 * log indexes, so they show which is newer. Second, neither quota may be far
 * beyond its limit. Otherwise the sender could add subtrees of unknown size to
 * a quota without end.
 */
static bool may_cross(struct apply *a, const struct inode *inode,
		      const struct inode *parent)
{
	const uint64_t from = quota_usage_number(a->kv, inode);
	const uint64_t to = quota_usage_number(a->kv, parent);

	if (!a->overdraft.is_allowed || !a->overdraft.is_metered)
		return a->overdraft.is_allowed;
	if (from <= a->hold && to <= a->hold)
		return false;
	return from == 0 || to == 0 ||
	       !(is_far_beyond(a->kv, from) || is_far_beyond(a->kv, to));
}

/* Returns true if the inode and `parent` count for the same quota. Also returns
 * true while the parent's quota is still being counted, because it may come to
 * include the inode anyway. */
static bool same_side(struct apply *a, const struct inode *inode,
		      const struct inode *parent)
{
	struct quota_usage ledger;

	return a->meta.quota_count == 0 ||
	       quota_usage_number(a->kv, inode) ==
		       quota_usage_number(a->kv, parent) ||
	       (quota_usage_of(a->kv, parent, &ledger) == RFS_ERR_OK &&
		quota_usage_is_counting(&ledger));
}

enum rfs_err quota_may_link(struct apply *a, const struct inode *inode,
			    const struct inode *parent)
{
	return same_side(a, inode, parent) || may_cross(a, inode, parent)
		       ? RFS_ERR_OK
		       : RFS_ERR_XDEV;
}

enum rfs_err quota_may_move(struct apply *a, const struct inode *inode,
			    const struct inode *parent)
{
	struct quota_usage own;

	if (same_side(a, inode, parent) ||
	    (inode_is(inode, INODE_TYPE_DIR) &&
	     own_quota(a->kv, inode, &own) == RFS_ERR_OK))
		return RFS_ERR_OK;
	if ((has_names(inode) ||
	     (!inode_is(inode, INODE_TYPE_DIR) && inode->nlink > 1)) &&
	    !may_cross(a, inode, parent))
		return RFS_ERR_XDEV;
	/* The target quota may be over its limit, because it had to accept
	 * writes that a mount had already reported as done. Refuse to move a
	 * regular file into such a quota. Even an empty file may have unsent
	 * data in a mount, which the quota would have to accept too. A user
	 * could otherwise bring in data without end. */
	if (inode_is(inode, INODE_TYPE_REGULAR) && !a->overdraft.is_allowed &&
	    overdraft_is_open(a->kv, parent->quota))
		return RFS_ERR_DQUOT;
	return ask(a, parent->quota, 0, 1, quota_usage_bytes(&a->meta, inode));
}

/* --- maintaining inode.quota --- */

uint64_t quota_inherit(struct apply *a, const struct inode *parent)
{
	return a->meta.quota_count ? quota_usage_number(a->kv, parent) : 0;
}

void quota_move(struct apply *a, struct inode *inode,
		const struct inode *parent)
{
	struct quota_usage own;
	uint64_t quota;

	if (a->meta.quota_count == 0 ||
	    (inode_is(inode, INODE_TYPE_DIR) &&
	     own_quota(a->kv, inode, &own) == RFS_ERR_OK))
		return;
	quota = quota_usage_number(a->kv, parent);
	if (quota == quota_usage_number(a->kv, inode))
		return;
	inode->quota = quota;
	/* Recount the subtree for its new quota. A subtree can also move to a
	 * place without a quota (quota is 0). That happens only in a change
	 * that a mount sends after its delegation was broken. */
	if ((quota || a->overdraft.is_allowed) && has_names(inode))
		count_later(a, inode);
}

void quota_end(struct apply *a, uint64_t ino)
{
	struct quota_usage own;
	struct inode inode;

	if (a->meta.quota_count == 0 ||
	    inode_load(a->kv, ino, &inode) != RFS_ERR_OK)
		return;
	quota_usage_book_end(a, ino);
	if (own_quota(a->kv, &inode, &own) == RFS_ERR_OK)
		end_quota(a, &own);
}
