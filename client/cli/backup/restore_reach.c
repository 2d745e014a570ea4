/* Compares the directories above a path in the backup with those above its new
 * place. The members of groups are not known, so each directory that kept users
 * out needs one there that is at least as strict. */
#include "client/cli/backup/restore_reach.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "storaged/core/auth/acl.h"

#define OTHERS_SEARCH (S_IXGRP | S_IXOTH)

/* A directory on the way to a file. */
struct gate {
	struct raftfs_attr attr;
	uint8_t acl[ACL_IMAGE_MAX_BYTES];
	size_t acl_bytes;
};

struct way {
	const struct restore_move *move;
	struct gate *gates; /* from the new place up to the root */
	size_t count;
};

static struct gate saved_gate(const struct manifest_entry *dir)
{
	const struct manifest_xattr *acl =
		restore_tree_find_xattr(dir, ACL_ACCESS_NAME);
	struct gate gate = {.attr = dir->attr};

	if (acl != NULL && acl->bytes <= sizeof(gate.acl)) {
		gate.acl_bytes = acl->bytes;
		memcpy(gate.acl, acl->value, acl->bytes);
	}
	return gate;
}

static struct gate *add_gate(struct way *way)
{
	way->gates =
		reallocarray(way->gates, ++way->count, sizeof(*way->gates));
	CHECK(way->gates != NULL);
	return memset(&way->gates[way->count - 1], 0, sizeof(*way->gates));
}

static enum rfs_err add_present_gates(struct way *way, struct handle dir)
{
	enum rfs_err err = dir.ops->refresh(&dir);

	while (err == RFS_ERR_OK) {
		struct gate *gate = add_gate(way);
		struct handle parent = dir;

		gate->attr = dir.attr;
		err = dir.ops->getxattr(&dir, ACL_ACCESS_NAME, gate->acl,
					sizeof(gate->acl), &gate->acl_bytes);
		if (err == RFS_ERR_OK || err == RFS_ERR_NODATA)
			err = dir.ops->open(&dir, "..", NULL, HANDLE_LOOK,
					    &parent);
		if (err != RFS_ERR_OK || parent.attr.ino == dir.attr.ino)
			break;
		dir = parent;
	}
	return err;
}

static bool admits_all(const struct gate *gate)
{
	bool admits = (gate->attr.mode & OTHERS_SEARCH) == OTHERS_SEARCH;

	/* The permissions of each entry; see acl.h. */
	for (size_t at = 4 + 2; at < gate->acl_bytes; at += 8)
		admits &= (gate->acl[at] & S_IXOTH) != 0;
	return admits;
}

/* The owner of the restored path, and the user who reads the backup, are no
 * strangers to it. */
static bool is_as_strict(const struct restore_move *move,
			 const struct gate *gate, const struct gate *saved)
{
	const uint32_t uid = gate->attr.uid;
	const uint32_t search = gate->attr.mode & OTHERS_SEARCH;

	if (uid != 0 && uid != saved->attr.uid &&
	    uid != move->part->moved->uid && uid != move->caller_uid)
		return false;
	return search == 0 ||
	       (gate->attr.gid == saved->attr.gid &&
		(search & ~saved->attr.mode) == 0 &&
		gate->acl_bytes == saved->acl_bytes &&
		memcmp(gate->acl, saved->acl, gate->acl_bytes) == 0);
}

/* A directory of the backup that has no equal on the way, or NULL. */
static const struct restore_node *find_lost_guard(const struct way *way)
{
	const struct restore_path *moved = way->move->part->moved;

	if (!moved->is_dir && (moved->mode & 077) == 0)
		return NULL;
	for (const struct restore_node *dir = way->move->base; dir != NULL;
	     dir = dir->parent) {
		const struct gate saved = saved_gate(dir->entry);
		bool is_met = admits_all(&saved);

		for (size_t i = 0; !is_met && i < way->count; i++)
			is_met =
				is_as_strict(way->move, &way->gates[i], &saved);
		if (!is_met)
			return dir;
	}
	return NULL;
}

static const char *path_of(const struct restore_node *dir)
{
	return dir->parent != NULL ? dir->entry->path : "";
}

static void remove_acl(struct manifest_entry *dir)
{
	struct manifest_xattr *acl =
		restore_tree_find_xattr(dir, ACL_ACCESS_NAME);

	if (acl == NULL)
		return;
	free(acl->name);
	free(acl->value);
	*acl = dir->xattrs[--dir->xattr_count];
	dir->attr.mode &= ~(uint32_t)S_IRWXG; /* it was the mask */
}

/* The group keeps its rights if that is enough. */
static void narrow(struct way *way, struct manifest_entry *top,
		   struct gate *gate)
{
	const struct restore_move *move = way->move;

	remove_acl(top);
	top->attr.mode &= ~(uint32_t)S_IRWXO;
	*gate = saved_gate(top);
	if (find_lost_guard(way) != NULL)
		top->attr.mode &= ~(uint32_t)S_IRWXG;
	if (move->caller_uid == 0)
		top->attr.uid = move->part->moved->uid;
	*gate = saved_gate(top);
}

static enum rfs_err check_top(struct way *way, const struct handle *present)
{
	const struct restore_move *move = way->move;
	struct manifest_entry *top = move->base_entry;
	const struct raftfs_attr *is = &present->attr, *want = &top->attr;
	struct gate *gate = add_gate(way);
	char *text;

	if (handle_is_open(present) && (is->mode & ~want->mode & S_ISVTX))
		return handle_refuse(RFS_ERR_EXIST,
				     "many users share this directory, and it "
				     "would get the saved owner and mode; give "
				     "--into a new directory in it");
	*gate = saved_gate(top);
	const struct restore_node *guard = find_lost_guard(way);

	if (guard != NULL) {
		narrow(way, top, gate);
		CHECK(asprintf(&text,
			       "gets owner %u and mode %04o, because /%s kept "
			       "other users out",
			       want->uid, want->mode & 07777,
			       path_of(guard)) > 0);
	} else if (handle_is_open(present) &&
		   (is->uid != want->uid || is->mode != want->mode) &&
		   is->size == 0) {
		CHECK(asprintf(&text,
			       "gets the saved owner %u and mode %04o, in the "
			       "place of %u and %04o",
			       want->uid, want->mode & 07777, is->uid,
			       is->mode & 07777) > 0);
	} else {
		return RFS_ERR_OK;
	}
	backup_say("restore", move->part->order->into, text);
	free(text);
	return RFS_ERR_OK;
}

static enum rfs_err check_shared(const struct way *way)
{
	const struct restore_node *guard = find_lost_guard(way);

	if (guard == NULL)
		return RFS_ERR_OK;
	return handle_refuse(RFS_ERR_PERM,
			     "give --into a new directory: users can enter "
			     "this one who could not enter /%s",
			     path_of(guard));
}

static bool keeps_owner_out(const struct way *way)
{
	const uint32_t uid = way->move->part->moved->uid;

	for (size_t i = 0; uid != 0 && i < way->count; i++)
		if (way->gates[i].attr.uid != uid &&
		    (way->gates[i].attr.mode & OTHERS_SEARCH) == 0)
			return true;
	return false;
}

enum rfs_err restore_reach_check(const struct restore_move *move,
				 const struct place *into, bool is_top)
{
	const struct handle *first = is_top ? &into->dir : &into->file;
	struct way way = {.move = move};
	enum rfs_err err = handle_is_open(first)
				   ? add_present_gates(&way, *first)
				   : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = is_top ? check_top(&way, &into->file)
			     : check_shared(&way);
	if (err == RFS_ERR_OK && keeps_owner_out(&way))
		backup_say("restore", move->part->order->into,
			   "the owner of what is restored cannot enter it; "
			   "move that to a directory of the owner");
	free(way.gates);
	return err;
}
