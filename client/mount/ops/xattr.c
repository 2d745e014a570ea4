/* FUSE operations on extended attributes.
 *
 * The kernel asks for security.capability before every write. What is written
 * costs a program its capabilities, so while written data waits there are none.
 * ACLs have names in "system."; the kernel asks for them, too, and checks them.
 * Other names than those of the spaces that xattr(7) knows are refused, as by
 * local systems.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/ops/changes.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/earlier.h"
#include "client/mount/ops/set_gid.h"
#include "client/mount/base/mountstate.h"
#include "common/os/mounts.h"

#define CAPABILITY "security.capability"
#define COUNTS	   "raftfs.cache"
#define TRUSTED	   "trusted."
#define ACL	   "system.posix_acl_access"
#define ACL_NEW	   "system.posix_acl_default"

static const char *const spaces[] = {"user.", "trusted.", "security."};

static bool is_privilege(const char *name)
{
	return strcmp(name, ACL) == 0 || strcmp(name, ACL_NEW) == 0 ||
	       strcmp(name, CAPABILITY) == 0;
}

static bool is_unsupported(const char *name)
{
	if (is_privilege(name))
		return false;
	for (size_t i = 0; i < sizeof(spaces) / sizeof(spaces[0]); i++)
		if (strncmp(name, spaces[i], strlen(spaces[i])) == 0)
			return false;
	return true;
}

/* Like chmod(2), a new ACL takes the set-gid bit if the caller is not of the
 * file's group. The kernel knows, but libfuse does not pass that on. */
static bool drops_set_gid(fuse_req_t req, uint64_t ino, const char *name)
{
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;

	return mount_who(req).uid != 0 && strcmp(name, ACL) == 0 &&
	       mount_getattr(mount_of(req), &fs, ino, &attr) == RFS_ERR_OK &&
	       (attr.mode & S_ISGID) && !set_gid_is_in_group(req, attr.gid);
}

_Static_assert(COMMAND_ACL_DROP_SGID ==
		       (int)DISTRIBUTED_FS__XATTR_FLAG__XATTR_DROP_SGID,
	       "one flag");

static enum rfs_err prepare_set(struct change *change)
{
	struct command *command = &change->command;

	if (drops_set_gid(change->req, command->ino,
			  changes_string(command->name)))
		command->flags |= COMMAND_ACL_DROP_SGID;
	return RFS_ERR_OK;
}

static enum rfs_err set_at_node(struct change *change, struct raftfs *fs)
{
	struct mount *mount = change->mount;
	const struct command *command = &change->command;
	const char *name = changes_string(command->name);
	enum rfs_err err = RFS_ERR_OK;

	/* Data that arrived later would remove the capability. */
	if (strcmp(name, CAPABILITY) == 0)
		err = files_show(&mount->files, fs, command->ino);
	if (err != RFS_ERR_OK)
		return err;
	return raftfs_setxattr(fs, change->who, command->ino, name,
			       command->data.data, command->data.bytes,
			       command->flags);
}

static enum rfs_err finish_change(struct change *change, enum rfs_err err)
{
	cache_count_change(&change->mount->cache);
	return orphans_look_again(err);
}

static const struct change_kind set_kind = {
	.name = "setxattr",
	.route = CHANGE_ATTRIBUTES,
	.reply = CHANGE_REPLY_EMPTY,
	.prepare = prepare_set,
	.at_node = set_at_node,
	.finish = finish_change,
};

/* Returns true if the name asks the broker for a grant, and answers it then. */
static bool answer_grant(fuse_req_t req, uint64_t ino, const char *name,
			 bool changes)
{
	const int eno =
		broker_grant(&mount_of(req)->broker,
			     &mount_request(req)->caller, ino, name, changes);

	if (eno != 0)
		fuse_reply_err(req, eno);
	return eno != 0;
}

void xattr_set(fuse_req_t req, fuse_ino_t ino, const char *name,
	       const char *value, size_t bytes, int flags)
{
	struct change change = {
		.kind = &set_kind,
		.command = {.op = is_privilege(name) ? COMMAND_SET_ACL
						     : COMMAND_SETXATTR,
			    .ino = ino,
			    .name = bytes_of_text(name),
			    .data = {(const uint8_t *)value, bytes},
			    .flags = (uint32_t)flags},
	};

	if (answer_grant(req, ino, name, true))
		return;
	if (is_unsupported(name))
		fuse_reply_err(req, EOPNOTSUPP);
	else
		changes_serve(req, &change);
}

static void answer_text(fuse_req_t req, const char *text, size_t length,
			size_t bytes)
{
	if (bytes == 0)
		fuse_reply_xattr(req, length);
	else if (bytes < length)
		fuse_reply_err(req, ERANGE);
	else
		fuse_reply_buf(req, text, length);
}

/* What the cache has done, as a value of the mount's top directory. */
static void answer_counts(fuse_req_t req, size_t bytes)
{
	struct cache_counts counts = cache_count(&mount_of(req)->cache);
	struct leases_counts leased = leases_count(&mount_of(req)->leases);
	char text[256];
	int length = snprintf(
		text, sizeof(text),
		"hits=%" PRIu64 " misses=%" PRIu64 " bytes=%zu bytes_max=%zu"
		" inodes=%zu leased_blocks=%zu lent_names=%zu\n",
		counts.hits, counts.misses, counts.bytes, counts.bytes_max,
		inodes_total(&mount_of(req)->inodes), leased.blocks,
		leased.names);

	answer_text(req, text, (size_t)length, bytes);
}

static void answer_root(fuse_req_t req, size_t bytes)
{
	char path[PATH_MAX];

	subdir_path(mount_of(req)->fs, path, sizeof(path));
	answer_text(req, path, strlen(path), bytes);
}

static bool is_removed_dir(struct mount *mount, uint64_t ino)
{
	struct raftfs_attr attr;

	return orphans_is_removed_dir(&mount->orphans, ino, &attr);
}

void xattr_get(fuse_req_t req, fuse_ino_t node_id, const char *name,
	       size_t bytes)
{
	const uint64_t ino = dentries_ino(node_id);
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	char *value = NULL;
	enum rfs_err err;
	size_t got;

	if (ino == subdir_root() && strcmp(name, COUNTS) == 0) {
		answer_counts(req, bytes);
		return;
	}
	if (strcmp(name, MOUNTS_ROOT_XATTR) == 0) {
		answer_root(req, bytes);
		return;
	}
	if (strcmp(name, MOUNTS_SOURCE_XATTR) == 0) {
		answer_text(req, mountstate->head.source,
			    strlen(mountstate->head.source), bytes);
		return;
	}
	if (answer_grant(req, ino, name, false))
		return;
	if (is_unsupported(name)) {
		fuse_reply_err(req, EOPNOTSUPP);
		return;
	}
	if (strcmp(name, CAPABILITY) == 0 && bytes == 0) {
		files_announce(&mount->files, ino, fs.asker.thread);
		page_cache_announce(&mount->pages, fs.asker.thread, ino,
				    overlay_is_right(&mount->overlay, ino));
	}
	if (strcmp(name, CAPABILITY) == 0 &&
	    files_has_dirty(&mount->files, ino)) {
		fuse_reply_err(req, ENODATA);
		return;
	}
	if (bytes > 0 && (value = malloc(bytes)) == NULL) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	if (!deleg_getxattr(&mount->deleg, &fs, ino, name, value, bytes, &got,
			    &err)) {
		prefetch_values(&mount->prefetch, &fs, PREFETCH_XATTRS, ino,
				name);
		err = cache_getxattr(&mount->cache, &fs, ino, name, value,
				     bytes, &got);
	}
	if (err == RFS_ERR_NOENT && is_removed_dir(mount, ino))
		err = RFS_ERR_NODATA;
	if (err == RFS_ERR_OK && earlier_hides_xattr(ino, name, bytes, got))
		err = RFS_ERR_NODATA;
	if (err != RFS_ERR_OK)
		mount_reply(req, "getxattr", ino, orphans_look_again(err));
	else if (bytes == 0)
		fuse_reply_xattr(req, got);
	else
		fuse_reply_buf(req, value, got);
	free(value);
}

/* Names of root's attributes are for root alone; the kernel leaves that to the
 * file system. Returns the bytes that are left. */
static size_t without_trusted(char *names, size_t bytes)
{
	size_t kept = 0;

	for (size_t at = 0; at < bytes;) {
		size_t one = strlen(names + at) + 1;

		if (strncmp(names + at, TRUSTED, strlen(TRUSTED)) != 0) {
			memmove(names + kept, names + at, one);
			kept += one;
		}
		at += one;
	}
	return kept;
}

void xattr_list(fuse_req_t req, fuse_ino_t ino, size_t bytes)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	char *names = malloc(XATTR_LIST_MAX);
	size_t got = 0;
	enum rfs_err err;

	if (names == NULL) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	if (!deleg_listxattr(&mount->deleg, ino, names, XATTR_LIST_MAX, &got,
			     &err)) {
		prefetch_values(&mount->prefetch, &fs, PREFETCH_XATTR_LISTS,
				ino, NULL);
		err = cache_listxattr(&mount->cache, &fs, ino, names,
				      XATTR_LIST_MAX, &got);
	}
	if (err == RFS_ERR_NOENT && is_removed_dir(mount_of(req), ino)) {
		err = RFS_ERR_OK;
		got = 0;
	}
	if (err == RFS_ERR_OK && mount_who(req).uid != 0)
		got = without_trusted(names, got);
	if (err == RFS_ERR_OK && bytes > 0 && got > bytes)
		err = RFS_ERR_RANGE;
	if (err != RFS_ERR_OK)
		mount_reply(req, "listxattr", ino, orphans_look_again(err));
	else if (bytes == 0)
		fuse_reply_xattr(req, got);
	else
		fuse_reply_buf(req, names, got);
	free(names);
}

static enum rfs_err remove_at_node(struct change *change, struct raftfs *fs)
{
	return raftfs_removexattr(fs, change->who, change->command.ino,
				  changes_string(change->command.name));
}

static const struct change_kind remove_kind = {
	.name = "removexattr",
	.route = CHANGE_ATTRIBUTES,
	.reply = CHANGE_REPLY_EMPTY,
	.at_node = remove_at_node,
	.finish = finish_change,
};

void xattr_remove(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	struct change change = {
		.kind = &remove_kind,
		.command = {.op = COMMAND_REMOVEXATTR,
			    .ino = ino,
			    .name = bytes_of_text(name)},
	};

	if (is_privilege(name)) {
		change.command.op = COMMAND_SET_ACL;
		change.command.flags = COMMAND_ACL_REMOVE;
	}

	if (is_unsupported(name))
		fuse_reply_err(req, EOPNOTSUPP);
	else
		changes_serve(req, &change);
}
