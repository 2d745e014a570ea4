/* Records the stage of a restore on its target directory, and restricts access
 * to that directory meanwhile. */
#include "client/cli/backup/restore_target.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/tree/place.h"
#include "storaged/core/auth/acl.h"

#define MARK_BYTES (RAFTFS_CLUSTER_MAX + 128)

/* --- the mark --- */

/* No other user can forge root's mark. */
static const char *mark_name(const struct handle *dir)
{
	return dir->who.uid == 0 ? "trusted.raftfs.restore"
				 : "user.raftfs.restore";
}

static const char *mark_of(const struct restore_target *target,
			   enum restore_stage stage, char text[MARK_BYTES])
{
	static const char *const words[] = {
		[RESTORE_FILLING] = "filling",
		[RESTORE_WHOLE] = "whole",
		[RESTORE_PARTIAL] = "partial",
	};
	const struct manifest_head *head = target->head;

	snprintf(text, MARK_BYTES, "%s %" PRIu64 " %" PRId64 " %s",
		 words[stage], head->index, head->ts_ns, head->cluster);
	if (target->only_ino != 0)
		snprintf(strchr(text, '\0'), MARK_BYTES - strlen(text),
			 " only %" PRIu64, target->only_ino);
	if (target->paths_key != 0)
		snprintf(strchr(text, '\0'), MARK_BYTES - strlen(text),
			 " for %016" PRIx64, target->paths_key);
	return text;
}

static enum rfs_err set_mark(const struct restore_target *target,
			     enum restore_stage stage)
{
	const struct handle *dir = &target->dir;
	char text[MARK_BYTES];

	mark_of(target, stage, text);
	return dir->ops->setxattr(dir, mark_name(dir), text, strlen(text));
}

static enum rfs_err remove_xattr(const struct handle *dir, const char *name)
{
	const enum rfs_err err = dir->ops->setxattr(dir, name, NULL, 0);

	return err == RFS_ERR_NODATA ? RFS_ERR_OK : err;
}

static enum rfs_err refuse_filled(void)
{
	return handle_refuse(RFS_ERR_NOTEMPTY,
			     "not empty: restore into a new cluster, "
			     "or with --into DIR into a new directory; "
			     "--missing adds the files that are missing");
}

/* The stage of a directory that is not empty. */
static enum rfs_err read_mark(struct restore_target *target)
{
	const struct handle *dir = &target->dir;
	char is[MARK_BYTES] = "", want[MARK_BYTES];
	size_t bytes;
	enum rfs_err err = dir->ops->getxattr(dir, mark_name(dir), is,
					      sizeof(is) - 1, &bytes);

	if (err == RFS_ERR_NODATA || err == RFS_ERR_RANGE)
		return refuse_filled();
	if (err != RFS_ERR_OK)
		return err;
	for (int stage = RESTORE_FILLING; stage <= RESTORE_PARTIAL; stage++)
		if (strcmp(is, mark_of(target, stage, want)) == 0)
			target->found = stage;
	if (target->found == RESTORE_EMPTY)
		return handle_refuse(
			RFS_ERR_NOTEMPTY,
			"not empty: it holds an unfinished "
			"restore of another backup or of other paths; "
			"continue with the same --only, and the same files or "
			"--at; or empty it");
	if (target->found == RESTORE_FILLING &&
	    (dir->attr.uid != dir->who.uid || (dir->attr.mode & 077) != 0))
		return handle_refuse(RFS_ERR_PERM,
				     "other users can enter this unfinished "
				     "restore; empty it, or if they changed "
				     "nothing, make it yours with mode 0700");
	target->is_marked = true;
	return RFS_ERR_OK;
}

/* --- the directory --- */

enum rfs_err restore_target_disinherit(const struct handle *file)
{
	return remove_xattr(file, ACL_ACCESS_NAME);
}

enum rfs_err restore_target_make_private(struct handle *dir)
{
	const struct raftfs_attr want = {.mode = 0700, .uid = dir->who.uid};
	enum rfs_err err =
		dir->ops->set(dir, &want, RAFTFS_SET_UID | RAFTFS_SET_MODE);

	if (err == RFS_ERR_OK)
		err = remove_xattr(dir, ACL_ACCESS_NAME);
	return err != RFS_ERR_OK ? err : remove_xattr(dir, ACL_DEFAULT_NAME);
}

/* The size of a directory of the cluster is the number of its names. */
static bool is_empty(const struct handle *dir)
{
	return dir->attr.size == 0;
}

static enum rfs_err begin(struct restore_target *target)
{
	enum rfs_err err = restore_target_make_private(&target->dir);

	/* Until now, another user could add a name. */
	if (err == RFS_ERR_OK && !is_empty(&target->dir))
		return RFS_ERR_NOTEMPTY;
	if (err == RFS_ERR_OK)
		err = set_mark(target, RESTORE_FILLING);
	target->is_marked = err == RFS_ERR_OK;
	/* A user who is not the owner, or a remote root that is squashed. */
	return err == RFS_ERR_PERM || err == RFS_ERR_ACCESS ? RFS_ERR_OK : err;
}

static int status_of(const struct restore_target *target, enum rfs_err err)
{
	return err == RFS_ERR_OK ? CLI_OK : cli_fail_handle(target->path, err);
}

/* The time shows whose work the directory is until it has its mark. */
int restore_target_make(struct restore_target *target,
			const struct handle *parent, const char *name)
{
	const struct raftfs_new as = {
		.who = parent->who,
		.mode = S_IFDIR | 0700,
		.dated = true,
		.atime_ns = target->head->ts_ns,
		.mtime_ns = target->head->ts_ns,
	};

	return status_of(target, parent->ops->make(parent, name, &as, NULL,
						   &target->dir));
}

bool restore_target_is_unfinished(const struct restore_target *target)
{
	const struct handle *dir = &target->dir;
	const bool is_own = dir->attr.uid == dir->who.uid;
	size_t bytes;

	if (is_own && is_empty(dir) && (dir->attr.mode & 077) == 0 &&
	    dir->attr.mtime_ns == target->head->ts_ns)
		return true;
	return (is_own || dir->who.uid == 0) &&
	       dir->ops->getxattr(dir, mark_name(dir), NULL, 0, &bytes) ==
		       RFS_ERR_OK;
}

int restore_target_check(struct restore_target *target)
{
	target->found = RESTORE_EMPTY;
	return is_empty(&target->dir) ? CLI_OK
				      : status_of(target, read_mark(target));
}

int restore_target_enter(struct restore_target *target)
{
	const int status = restore_target_check(target);

	return status == CLI_OK && target->found == RESTORE_EMPTY
		       ? status_of(target, begin(target))
		       : status;
}

int restore_target_probe(struct cli *cli, const char *path)
{
	const int status = cli_open(cli);
	struct place place;
	const struct handle *dir = &place.file;
	char mark[MARK_BYTES];
	size_t bytes;

	if (status != CLI_OK ||
	    place_open(cli->fs, path, PLACE_FOLLOW, &place) != RFS_ERR_OK ||
	    !handle_is_open(dir) || is_empty(dir) ||
	    dir->ops->getxattr(dir, mark_name(dir), mark, sizeof(mark),
			       &bytes) != RFS_ERR_NODATA)
		return status;
	return cli_fail_handle(path, refuse_filled());
}

int restore_target_filled(const struct restore_target *target, bool is_whole)
{
	if (!target->is_marked)
		return CLI_OK;
	return status_of(target, set_mark(target, is_whole ? RESTORE_WHOLE
							   : RESTORE_PARTIAL));
}

int restore_target_end(const struct restore_target *target)
{
	if (!target->is_marked)
		return CLI_OK;
	return status_of(target,
			 remove_xattr(&target->dir, mark_name(&target->dir)));
}
