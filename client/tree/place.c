/* Resolves paths to handles, and refuses unsafe symbolic links. */
#include "client/tree/place.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"

#define LINKS_MAX 40u

/* --- whom to trust --- */

/* In a user namespace, root's files show another owner: that of "/". */
static bool is_root(const struct handle *side, uint32_t uid)
{
	struct stat root;

	return uid == 0 || (side->fs == NULL && stat("/", &root) == 0 &&
			    root.st_uid == uid);
}

/* Many systems give each user a group of the same name, and umask 002. */
static bool is_own_group(uint32_t uid, uint32_t gid)
{
	char user_text[4096], group_text[4096];
	struct passwd user, *has_user = NULL;
	struct group group, *has_group = NULL;

	getpwuid_r(uid, &user, user_text, sizeof(user_text), &has_user);
	getgrgid_r(gid, &group, group_text, sizeof(group_text), &has_group);
	return has_user != NULL && has_group != NULL && user.pw_gid == gid &&
	       strcmp(user.pw_name, group.gr_name) == 0 &&
	       group.gr_mem[0] == NULL;
}

static bool may_have_acl(const struct handle *dir)
{
	size_t bytes;
	enum rfs_err err = dir->ops->getxattr(dir, "system.posix_acl_access",
					      NULL, 0, &bytes);

	return err != RFS_ERR_NODATA && err != RFS_ERR_NOTSUP;
}

static bool is_owned(const struct handle *file, uint32_t owner)
{
	return file->attr.uid == owner || is_root(file, file->attr.uid);
}

bool place_is_private(const struct handle *dir, uint32_t owner)
{
	if (!is_owned(dir, owner) || (dir->attr.mode & S_IWOTH))
		return false;
	return !(dir->attr.mode & S_IWGRP) ||
	       (is_own_group(dir->attr.uid, dir->attr.gid) &&
		!may_have_acl(dir));
}

/* The owner of the link does not decide alone: whoever may write to the
 * directory can rename links, and can add a name to one. */
static bool may_follow(const struct handle *dir, const struct handle *link)
{
	const uint32_t me = dir->who.uid;

	if (!is_owned(link, me))
		return false;
	return place_is_private(dir, me) ||
	       (is_owned(dir, me) && (dir->attr.mode & S_ISVTX) &&
		link->attr.nlink == 1);
}

/* --- resolving --- */

struct way {
	struct raftfs *fs;
	struct place *place; /* file: where the way has led so far */
	uint64_t root_ino;
	char *text;
	const char *rest; /* in text: still to resolve */
	unsigned int links;
	bool ends_in_link; /* the last name is from a link's target */
};

static enum rfs_err restart(struct way *way, bool is_absolute)
{
	place_close(way->place);
	enum rfs_err err =
		handle_open_start(way->fs, is_absolute, &way->place->file);

	way->root_ino = way->place->file.attr.ino;
	return err;
}

static void forget_name(struct place *place)
{
	handle_close(&place->dir);
	place->name[0] = '\0';
}

static enum rfs_err follow(struct way *way)
{
	struct place *place = way->place;
	struct handle link = place->file;
	char *target = NULL, *text;
	enum rfs_err err;

	CHECK(link.ops != NULL);
	if (!may_follow(&place->dir, &link))
		return handle_refuse(
			RFS_ERR_ACCESS,
			"another user could have made the symbolic "
			"link \"%s\"; name its target instead",
			place->name);
	if (++way->links > LINKS_MAX)
		return RFS_ERR_LOOP;
	if (handle_is_of_proc(&place->dir)) {
		err = handle_open_through(&place->dir, place->name,
					  &place->file);
		if (err == RFS_ERR_OK)
			handle_close(&link);
		forget_name(place);
		return err;
	}
	err = link.ops->readlink(&link, &target);
	if (err == RFS_ERR_OK && asprintf(&text, "%s%s", target, way->rest) < 0)
		err = RFS_ERR_NOMEM;
	free(target);
	if (err != RFS_ERR_OK)
		return err;
	free(way->text);
	way->rest = way->text = text;
	handle_close(&place->file);
	place->file = place->dir;
	place->dir.ops = NULL;
	place->name[0] = '\0';
	return text[0] == '/' ? restart(way, true) : RFS_ERR_OK;
}

/* The file that the way has reached becomes the directory of the next name. */
static enum rfs_err open_name(struct way *way, size_t bytes)
{
	struct place *place = way->place;

	if (bytes > RAFTFS_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (!S_ISDIR(place->file.attr.mode))
		return RFS_ERR_NOTDIR;
	handle_close(&place->dir);
	place->dir = place->file;
	place->file.ops = NULL;
	memcpy(place->name, way->rest, bytes);
	place->name[bytes] = '\0';
	way->rest += bytes;
	const bool is_up = strcmp(place->name, "..") == 0;
	enum rfs_err err;

	/* The root of the cluster's paths may be a snapshot's. */
	if (strcmp(place->name, ".") == 0 ||
	    (is_up && way->fs != NULL && place->dir.attr.ino == way->root_ino))
		err = handle_copy(&place->dir, &place->file);
	else
		err = place->dir.ops->open(&place->dir, place->name, NULL,
					   HANDLE_LOOK, &place->file);
	if (is_up || strcmp(place->name, ".") == 0)
		forget_name(place);
	return err;
}

static enum rfs_err step(struct way *way, enum place_link last)
{
	struct place *place = way->place;
	enum rfs_err err = open_name(way, strcspn(way->rest, "/"));
	const bool is_last = way->rest[strspn(way->rest, "/")] == '\0';

	place->wants_dir = way->rest[0] == '/';
	if (err == RFS_ERR_NOENT && is_last && !way->ends_in_link &&
	    place->name[0] != '\0')
		return RFS_ERR_OK;
	if (err != RFS_ERR_OK || !S_ISLNK(place->file.attr.mode))
		return err;
	if (is_last && (last == PLACE_KEEP ||
			(last == PLACE_FOLLOW_SLASH && !place->wants_dir)))
		return RFS_ERR_OK;
	way->ends_in_link |= is_last;
	return follow(way);
}

enum rfs_err place_open(struct raftfs *fs, const char *path,
			enum place_link last, struct place *place)
{
	struct way way = {.fs = fs, .place = place, .rest = path};

	*place = (struct place){.wants_dir = false};
	/* An unset variable of a script must not mean the whole tree. */
	enum rfs_err err =
		path[0] == '\0' ? RFS_ERR_NOENT : restart(&way, path[0] == '/');

	while (err == RFS_ERR_OK &&
	       *(way.rest += strspn(way.rest, "/")) != '\0')
		err = step(&way, last);
	if (err == RFS_ERR_OK && place->wants_dir &&
	    handle_is_open(&place->file) && !S_ISDIR(place->file.attr.mode))
		err = RFS_ERR_NOTDIR;
	free(way.text);
	if (err != RFS_ERR_OK)
		place_close(place);
	return err;
}

void place_close(struct place *place)
{
	forget_name(place);
	handle_close(&place->file);
}

/* --- directories --- */

bool place_lies_in(const struct handle *dir, const struct handle *top)
{
	struct handle at, above;
	bool found = false;

	if (!handle_is_open(dir) || !handle_may_meet(dir, top) ||
	    handle_copy(dir, &at) != RFS_ERR_OK)
		return false;
	while (!(found = handle_is_same(&at, top)) &&
	       at.ops->open(&at, "..", NULL, HANDLE_LOOK, &above) ==
		       RFS_ERR_OK) {
		const bool is_at_root = handle_is_same(&at, &above);

		handle_close(&at);
		at = above;
		if (is_at_root)
			break;
	}
	handle_close(&at);
	return found;
}

enum rfs_err place_make_dir(const struct handle *parent, const char *name,
			    const struct raftfs_new *as, struct handle *dir,
			    bool *is_new)
{
	struct raftfs_new as_dir = *as;
	struct handle found;

	as_dir.mode = S_IFDIR | (as->mode & 07777);
	enum rfs_err err = parent->ops->make(parent, name, &as_dir, NULL, dir);

	if (is_new != NULL)
		*is_new = err == RFS_ERR_OK;
	if (err != RFS_ERR_EXIST)
		return err;
	err = parent->ops->open(parent, name, NULL, HANDLE_LOOK, &found);
	if (err != RFS_ERR_OK)
		return err;
	if (S_ISDIR(found.attr.mode)) {
		*dir = found;
		return RFS_ERR_OK;
	}
	handle_close(&found);
	return RFS_ERR_NOTDIR;
}

bool place_base_name(const char *path, char *name)
{
	size_t end = strlen(path);

	while (end > 0 && path[end - 1] == '/')
		end--;
	size_t start = end;

	while (start > 0 && path[start - 1] != '/')
		start--;
	if (end == start || end - start > RAFTFS_NAME_MAX)
		return false;
	memcpy(name, path + start, end - start);
	name[end - start] = '\0';
	return strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

enum rfs_err place_find(struct raftfs *fs, const char *from, const char *to,
			uint64_t *parent, char name[RAFTFS_NAME_MAX + 1])
{
	struct place place;
	enum rfs_err err = place_open(fs, to, PLACE_FOLLOW, &place);

	if (handle_is_open(&place.file) && S_ISDIR(place.file.attr.mode)) {
		if (strcmp(from, "-") == 0)
			return RFS_ERR_ISDIR;
		*parent = place.file.attr.ino;
		return place_base_name(from, name) ? RFS_ERR_OK
						   : RFS_ERR_INVALID;
	}
	if (err == RFS_ERR_OK || err == RFS_ERR_NOENT)
		err = place_open(fs, to, PLACE_KEEP, &place);
	if (err != RFS_ERR_OK)
		return err;
	*parent = place.dir.attr.ino;
	memcpy(name, place.name, sizeof(place.name));
	return RFS_ERR_OK;
}

enum rfs_err place_must_be_dir(struct raftfs *fs, const char *path)
{
	struct place place;
	enum rfs_err err = place_open(fs, path, PLACE_FOLLOW, &place);

	if (err == RFS_ERR_OK && !handle_is_open(&place.file))
		err = RFS_ERR_NOENT;
	if (err == RFS_ERR_OK && !S_ISDIR(place.file.attr.mode))
		err = RFS_ERR_NOTDIR;
	place_close(&place);
	return err;
}
