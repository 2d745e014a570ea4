/* Decides what a user may read in the past states of the tree that the cluster
 * keeps by default. It compares an inode's owner and permissions in the past
 * state with its latest ones. */
#include "storaged/core/snapshot/past_access.h"

#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/query.h"
#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/undo.h"

/* An inode as it is now, or as it was in the last saved state before its
 * deletion. */
struct latest {
	struct inode inode;
	struct kv *kv; /* the transaction that has the inode's ACL */
	struct past past;
};

/* Returns the log time of the key's newest saved old value (undo record), or 0
 * if it has none. A busy file has one for each second of the retention window,
 * so this is a binary search. */
static int64_t last_saved_ns(struct kv *kv, struct bytes key)
{
	int64_t found_ns = undo_after(kv, key, 0), high_ns = INT64_MAX - 1;
	int64_t next_ns;

	while (found_ns && (next_ns = undo_after(kv, key, found_ns)) != 0) {
		const int64_t middle_ns = next_ns + (high_ns - next_ns) / 2;

		found_ns = undo_after(kv, key, middle_ns);
		if (!found_ns) {
			found_ns = next_ns;
			high_ns = middle_ns;
		}
	}
	return found_ns;
}

static bool find_latest(const struct past *past, uint64_t ino,
			struct latest *latest)
{
	struct key key;

	latest->kv = past->present;
	const enum rfs_err err = inode_load(latest->kv, ino, &latest->inode);

	if (err != RFS_ERR_NOENT)
		return err == RFS_ERR_OK;
	const int64_t ts_ns =
		last_saved_ns(past->present, key_number(&key, KEY_INODE, ino));

	/* The inode is deleted, so read it from the past state at ts_ns. The
	 * record that describes that past state may be gone already. So build
	 * the description here instead of loading it. */
	latest->past = *past;
	latest->past.kv.txn = &latest->past;
	latest->past.moment.ts_ns = ts_ns;
	latest->past.moment.next_ino = UINT64_MAX;
	latest->kv = &latest->past.kv;
	return ts_ns &&
	       inode_load(latest->kv, ino, &latest->inode) == RFS_ERR_OK;
}

/* Returns true if the user may now search this directory and all above it. */
static bool reaches(const struct past *past, const struct command_user *who,
		    uint64_t ino)
{
	struct latest dir;

	for (uint32_t level = 0; level < EXPORT_LEVELS_MAX; level++) {
		if (!find_latest(past, ino, &dir) ||
		    permissions_allow(dir.kv, who, &dir.inode,
				      PERMISSIONS_SEARCH))
			return false;
		if (ino == INODE_ROOT)
			return true;
		ino = dir.inode.parent;
	}
	return false;
}

bool past_access_limits(const struct past *past, const struct command_user *who)
{
	return who->uid != 0 && past->is_private;
}

bool past_access_owns(struct past *past, const struct command_user *who,
		      const struct inode *then)
{
	struct latest now;

	if (!past_access_limits(past, who))
		return true;
	return then->uid == who->uid && find_latest(past, then->ino, &now) &&
	       now.inode.uid == who->uid;
}

enum rfs_err past_access_allow(struct past *past,
			       const struct command_user *who,
			       const struct inode *then, uint32_t wanted)
{
	struct latest now;

	if (past_access_owns(past, who, then))
		return RFS_ERR_OK;
	if (!inode_is(then, INODE_TYPE_DIR) ||
	    !find_latest(past, then->ino, &now) ||
	    permissions_allow(now.kv, who, &now.inode, wanted))
		return RFS_ERR_ACCESS;
	/* A directory that was removed but is still open does not count as
	 * moved. */
	const bool has_moved =
		now.inode.nlink > 0 && now.inode.parent != then->parent;

	return has_moved && !reaches(past, who, now.inode.parent)
		       ? RFS_ERR_ACCESS
		       : RFS_ERR_OK;
}

/* Returns true for devices, pipes and sockets. In a past state of the tree,
 * only their owners may see them. The reason is that the kernel opens such a
 * file without asking the mount, and would check only its old mode. */
static bool is_special(const struct inode *inode)
{
	return !inode_is(inode, INODE_TYPE_REGULAR) &&
	       !inode_is(inode, INODE_TYPE_DIR) &&
	       !inode_is(inode, INODE_TYPE_SYMLINK);
}

bool past_access_shows(struct past *past, const struct command_user *who,
		       const struct inode *dir, struct bytes name, uint64_t ino)
{
	struct inode then, now;

	if (!past_access_limits(past, who))
		return true;
	if (inode_load(&past->kv, ino, &then) != RFS_ERR_OK)
		return false;
	if (is_special(&then))
		return past_access_owns(past, who, &then);
	if (past_access_owns(past, who, dir))
		return true;
	if (query_lookup(past->present, dir->ino, name, &now) == RFS_ERR_OK &&
	    now.ino == ino)
		return true;
	if (inode_is(&then, INODE_TYPE_DIR) && then.uid != who->uid &&
	    permissions_allow(&past->kv, who, &then, PERMISSIONS_SEARCH))
		return false;
	return past_access_allow(past, who, &then, PERMISSIONS_SEARCH) ==
	       RFS_ERR_OK;
}

/* If the tree has not changed since the newest moment, the window will make no
 * other moment that shows it. The client needs that one to bring back the first
 * file that it deletes. */
uint64_t past_access_admission(struct kv *present)
{
	struct moment newest;
	struct meta meta;

	if (meta_load(present, &meta) != RFS_ERR_OK)
		return UINT64_MAX;
	if (meta.history.window_ns && !meta.history.due_ns &&
	    moment_up_to(present, INT64_MAX, &newest) == RFS_ERR_OK)
		return newest.index;
	return meta.applied_index;
}

bool past_access_precedes(const struct past *past, uint64_t admitted_index)
{
	return past->is_private && past->moment.index < admitted_index;
}
