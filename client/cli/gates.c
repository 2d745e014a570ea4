/* Reads gates from the cluster, and words the results of their check. */
#include "client/cli/gates.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/pastino.h"
#include "storaged/core/auth/acl.h"

#define HOLLOW_DEPTH_MAX 64u

struct gates_item {
	struct gates_item *next;
	struct reach_gate gate;
	uint8_t acl[];
};

void gates_init(struct gates *gates, struct raftfs *fs, struct raftfs_who who)
{
	struct dial_export export;

	*gates = (struct gates){.caller_uid = who.uid};
	if (session_is_remote(fs) && session_export(fs, &export) &&
	    (export.squashes_all || (who.uid == 0 && !export.trusts_root)))
		gates->caller_uid = export.anon_uid;
}

void gates_free(struct gates *gates)
{
	for (struct gates_item *item; (item = gates->items) != NULL;) {
		gates->items = item->next;
		free(item);
	}
}

struct reach_gate *gates_add(struct gates *gates, const struct reach_gate *gate)
{
	struct gates_item *item = malloc(sizeof(*item) + gate->acl_bytes);

	CHECK(item != NULL);
	item->gate = *gate;
	item->gate.acl = item->acl;
	if (gate->acl_bytes > 0)
		memcpy(item->acl, gate->acl, gate->acl_bytes);
	item->next = atomic_exchange(&gates->items, item);
	return &item->gate;
}

enum rfs_err gates_read(struct gates *gates, const struct handle *file,
			const struct reach_gate *above,
			struct reach_gate **gate)
{
	uint8_t acl[ACL_IMAGE_MAX_BYTES];
	struct reach_gate read = {
		.above = above,
		.uid = file->attr.uid,
		.gid = file->attr.gid,
		.mode = file->attr.mode,
		.acl = acl,
	};
	const enum rfs_err err =
		S_ISLNK(read.mode)
			? RFS_ERR_NODATA
			: file->ops->getxattr(file, ACL_ACCESS_NAME, acl,
					      sizeof(acl), &read.acl_bytes);

	if (err != RFS_ERR_OK && err != RFS_ERR_NODATA)
		return err;
	*gate = gates_add(gates, &read);
	return RFS_ERR_OK;
}

/* Goes to the parent. NOENT: the directory is the root of its tree. */
static enum rfs_err climb(struct handle *dir)
{
	struct handle parent;

	if (pastino_own(dir->attr.ino) == RAFTFS_ROOT_INO)
		return RFS_ERR_NOENT;
	const enum rfs_err err =
		dir->ops->open(dir, "..", NULL, HANDLE_LOOK, &parent);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_STALE : err;
	if (parent.attr.ino == dir->attr.ino)
		return RFS_ERR_NOENT;
	*dir = parent;
	return RFS_ERR_OK;
}

enum rfs_err gates_read_way(struct gates *gates, const struct place *place,
			    const struct reach_gate **way)
{
	const bool has_dir = handle_is_open(&place->dir);
	struct handle dir = has_dir ? place->dir : place->file;
	const struct reach_gate *first = NULL, **end = &first;
	enum rfs_err err = has_dir ? dir.ops->refresh(&dir) : climb(&dir);

	if (has_dir && err != RFS_ERR_OK)
		return err;
	for (; err == RFS_ERR_OK; err = climb(&dir)) {
		struct reach_gate *gate;

		err = gates_read(gates, &dir, NULL, &gate);
		if (err != RFS_ERR_OK)
			return err;
		*end = gate;
		end = &gate->above;
	}
	if (err != RFS_ERR_NOENT)
		return err;
	*way = first;
	return RFS_ERR_OK;
}

enum rfs_err gates_find_lost(struct gates *gates, const struct handle *file,
			     const struct reach_gate *then,
			     const struct reach_gate *now,
			     const struct reach_gate **lost)
{
	struct reach_move move = {then, now, NULL, gates->caller_uid};
	struct reach_gate *gate = NULL;
	const enum rfs_err err = reach_find_lost(&move) != NULL
					 ? gates_read(gates, file, NULL, &gate)
					 : RFS_ERR_OK;

	move.file = gate;
	if (err == RFS_ERR_OK)
		*lost = gate != NULL ? reach_find_lost(&move) : NULL;
	return err;
}

bool gates_may_change(const struct gates *gates, const struct raftfs_attr *attr)
{
	return gates->caller_uid == 0 || gates->caller_uid == attr->uid;
}

/* The size of a directory is the number of its names, and each subdirectory
 * adds a link to the usual two. */
static bool is_hollow(struct raftfs *fs, const struct raftfs_attr *dir,
		      unsigned int depth)
{
	struct listing names;

	if (!S_ISDIR(dir->mode) || dir->size == 0)
		return S_ISDIR(dir->mode);
	if (dir->size + 2 > dir->nlink || depth == HOLLOW_DEPTH_MAX ||
	    listing_read(fs, dir->ino, &names) != RFS_ERR_OK)
		return false;
	size_t i = 0;

	while (i < names.count &&
	       is_hollow(fs, &names.entries[i].attr, depth + 1))
		i++;
	const bool has_no_file = i == names.count;

	listing_free(&names);
	return has_no_file;
}

bool gates_is_hollow(const struct handle *dir)
{
	return is_hollow(dir->fs, &dir->attr, 0);
}

static const char *mention_acl(const struct reach_gate *gate)
{
	return gate->acl_bytes > 0 ? " with an ACL" : "";
}

static size_t drop_last_name(const char *path, size_t bytes)
{
	while (bytes > 0 && path[--bytes] != '/')
		continue;
	return bytes;
}

/* The first `bytes` of the path lead to the directory of `then`. */
static enum rfs_err refuse(const char *path, size_t bytes,
			   const struct reach_gate *then,
			   const struct reach_gate *lost, const char *advice)
{
	for (; then != lost; then = then->above)
		bytes = drop_last_name(path, bytes);
	return handle_refuse(
		RFS_ERR_PERM,
		"not restored: users could reach it who could not enter /%.*s, "
		"which had owner %" PRIu32 ":%" PRIu32 " and mode %04o%s; "
		"protect its directory as well, or %s",
		(int)bytes, path, lost->uid, lost->gid, lost->mode & ALLPERMS,
		mention_acl(lost), advice);
}

enum rfs_err gates_refuse(const char *dir, const struct reach_gate *then,
			  const struct reach_gate *lost, const char *advice)
{
	dir += strspn(dir, "/");
	return refuse(dir, strlen(dir), then, lost, advice);
}

enum rfs_err gates_refuse_name(const char *path, const struct reach_gate *then,
			       const struct reach_gate *lost,
			       const char *advice)
{
	path += strspn(path, "/");
	return refuse(path, drop_last_name(path, strlen(path)), then, lost,
		      advice);
}

void gates_say_kept(const char *path, const struct raftfs_attr *now,
		    const struct reach_gate *saved)
{
	flockfile(stderr);
	fputs("raftfs: ", stderr);
	quote_print(stderr, path);
	fprintf(stderr,
		": is left with mode %04o, because the saved permissions would "
		"open it wider: owner %" PRIu32 ":%" PRIu32
		" and mode %04o%s\n",
		now->mode & ALLPERMS, saved->uid, saved->gid,
		saved->mode & ALLPERMS, mention_acl(saved));
	funlockfile(stderr);
}
