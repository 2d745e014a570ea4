/* Records the stage of a restore on its target directory, and restricts access
 * to that directory meanwhile. */
#include "client/cli/backup/restore_target.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/restore_tree.h"
#include "client/tree/place.h"
#include "storaged/core/auth/acl.h"

#define MARK_BYTES   (RAFTFS_CLUSTER_MAX + 128)
#define ROOT_MARK    "trusted.raftfs.restore"
#define USER_MARK    "user.raftfs.restore"
#define ADVICE_BYTES (NAME_MAX + 128)

/* --- the mark --- */

/* No other user can forge root's mark. */
static const char *mark_name(const struct handle *dir)
{
	return dir->who.uid == 0 ? ROOT_MARK : USER_MARK;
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

/* The way to choose the backup that a mark names. */
static const char *advice_of(const char *mark,
			     const struct backup_list *backups,
			     char text[ADVICE_BYTES])
{
	struct manifest_head head = {.index = 0};
	char when[BACKUP_WHEN_BYTES], *rest;

	head.index = strtoull(mark + strcspn(mark, " "), &rest, 10);
	head.ts_ns = strtoll(rest, NULL, 10);
	snprintf(text, ADVICE_BYTES, "the backup at %s",
		 backup_when(&head, when));
	for (size_t i = 0; backups != NULL && i < backups->count; i++)
		if (backups->items[i].head.index == head.index &&
		    backups->items[i].head.ts_ns == head.ts_ns)
			snprintf(text, ADVICE_BYTES, "--at %s",
				 backups->items[i].name);
	return text;
}

/* With another mode it has its saved attributes, so it was finished. */
static const struct manifest_xattr *saved_mark(const struct manifest_entry *dir,
					       const char *name)
{
	return S_ISDIR(dir->attr.mode) && (dir->attr.mode & 0777) == 0700
		       ? restore_tree_find_xattr(dir, name)
		       : NULL;
}

bool restore_target_say_saved_unfinished(const struct manifest_entry *dir,
					 const struct backup_list *backups)
{
	const struct manifest_xattr *saved = saved_mark(dir, ROOT_MARK);
	char mark[MARK_BYTES] = "", advice[ADVICE_BYTES];
	char text[2 * ADVICE_BYTES];

	if (saved == NULL)
		saved = saved_mark(dir, USER_MARK);
	if (saved == NULL)
		return false;
	if (saved->bytes > 0 && saved->bytes < sizeof(mark))
		memcpy(mark, saved->value, saved->bytes);
	snprintf(text, sizeof(text),
		 "this backup has only an unfinished restore of it; to get "
		 "all its files, repeat that restore with %s",
		 advice_of(mark, backups, advice));
	backup_say("restore", dir->path, text);
	return true;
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
	char is[MARK_BYTES] = "", want[MARK_BYTES], advice[ADVICE_BYTES];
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
			"repeat that restore with %s, or empty it",
			advice_of(is, target->backups, advice));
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

/* Only root can change an attribute without the permission to write. */
static enum rfs_err remove_read_only_mark(struct handle dir)
{
	enum rfs_err err = dir.ops->refresh(&dir);
	const struct raftfs_attr was = {.mode = dir.attr.mode & 07777};
	const struct raftfs_attr open = {.mode = was.mode | S_IWUSR};

	if (err == RFS_ERR_OK)
		err = dir.ops->set(&dir, &open, RAFTFS_SET_MODE);
	if (err == RFS_ERR_OK)
		err = remove_xattr(&dir, mark_name(&dir));
	return err != RFS_ERR_OK ? err
				 : dir.ops->set(&dir, &was, RAFTFS_SET_MODE);
}

int restore_target_end(const struct restore_target *target,
		       const struct manifest_entry *saved)
{
	const struct handle *dir = &target->dir;

	if (!target->is_marked || saved_mark(saved, mark_name(dir)) != NULL)
		return CLI_OK;
	const enum rfs_err err = remove_xattr(dir, mark_name(dir));

	return status_of(target, err == RFS_ERR_ACCESS
					 ? remove_read_only_mark(*dir)
					 : err);
}
