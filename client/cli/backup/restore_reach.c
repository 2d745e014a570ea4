/* Compares the directories above a path in the backup with those above its
 * place in the cluster. */
#include "client/cli/backup/restore_reach.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "storaged/core/auth/acl.h"

#define ADVICE "give --into a new directory"

/* The result borrows the entry's ACL. */
static struct reach_gate gate_of(const struct manifest_entry *entry,
				 const struct reach_gate *above)
{
	const struct manifest_xattr *acl =
		restore_tree_find_xattr(entry, ACL_ACCESS_NAME);

	return (struct reach_gate){
		.above = above,
		.uid = entry->attr.uid,
		.gid = entry->attr.gid,
		.mode = entry->attr.mode,
		.acl = acl != NULL ? (uint8_t *)acl->value : NULL,
		.acl_bytes = acl != NULL ? acl->bytes : 0,
	};
}

static const struct reach_gate *saved_way(struct gates *gates,
					  struct restore_node *dir)
{
	if (dir != NULL && dir->saved_way == NULL) {
		const struct reach_gate gate =
			gate_of(dir->entry, saved_way(gates, dir->parent));

		dir->saved_way = gates_add(gates, &gate);
	}
	return dir != NULL ? dir->saved_way : NULL;
}

/* A symbolic link may have led the place away from the node's parent. */
static enum rfs_err read_way_to(const struct restore_move *move,
				const struct place *place,
				const struct reach_gate **way)
{
	const struct restore_node *parent = move->node->parent;

	if (move->is_base || !handle_is_open(&place->dir) ||
	    place->dir.attr.ino != parent->ino)
		return gates_read_way(move->gates, place, way);
	*way = parent->present_way;
	return RFS_ERR_OK;
}

static void warn_if_owner_stays_out(const struct restore_move *move,
				    const struct reach_gate *way)
{
	const char *into = move->part->order->into;

	if (!move->is_base || into == NULL || move->part->moved->uid == 0)
		return;
	for (; way != NULL; way = way->above)
		if (way->uid != move->part->moved->uid &&
		    (way->mode & (S_IXGRP | S_IXOTH)) == 0) {
			backup_say("restore", into,
				   "the owner of what is restored cannot enter "
				   "it; move that to a directory of the owner");
			return;
		}
}

enum rfs_err restore_reach_share(const struct restore_move *move,
				 const struct place *place)
{
	const struct reach_gate *above;
	struct reach_gate *gate;
	enum rfs_err err = read_way_to(move, place, &above);

	if (err == RFS_ERR_OK)
		err = gates_read(move->gates, &place->file, above, &gate);
	if (err != RFS_ERR_OK)
		return err;
	move->node->present_way = gate;
	warn_if_owner_stays_out(move, gate);
	return RFS_ERR_OK;
}

enum rfs_err restore_reach_file(const struct restore_move *move)
{
	const struct restore_node *node = move->node;
	const struct reach_gate file =
		gate_of((node->entry->again ? node->first : node)->entry, NULL);
	const struct reach_move check = {saved_way(move->gates, node->parent),
					 node->parent->present_way, &file,
					 move->gates->caller_uid};
	const struct reach_gate *lost = reach_find_lost(&check);

	return lost != NULL ? gates_refuse_name(node->entry->path, check.then,
						lost, ADVICE)
			    : RFS_ERR_OK;
}

/* --- a directory that the restore fills --- */

static void drop_acl(struct manifest_entry *dir)
{
	struct manifest_xattr *acl =
		restore_tree_find_xattr(dir, ACL_ACCESS_NAME);

	if (acl == NULL)
		return;
	free(acl->name);
	free(acl->value);
	*acl = dir->xattrs[--dir->xattr_count];
}

static void set_gate(struct manifest_entry *dir, const struct reach_gate *gate)
{
	dir->attr.uid = gate->uid;
	dir->attr.gid = gate->gid;
	dir->attr.mode = gate->mode;
	drop_acl(dir);
	if (gate->acl_bytes == 0)
		return;
	const struct manifest_xattr acl = {.name = strdup(ACL_ACCESS_NAME),
					   .value = malloc(gate->acl_bytes),
					   .bytes = gate->acl_bytes};

	dir->xattrs = reallocarray(dir->xattrs, dir->xattr_count + 1,
				   sizeof(*dir->xattrs));
	CHECK(acl.name != NULL && acl.value != NULL && dir->xattrs != NULL);
	memcpy(acl.value, gate->acl, acl.bytes);
	dir->xattrs[dir->xattr_count++] = acl;
}

/* The gate of what goes into the directory. Only a private single file is known
 * well enough to count. */
static struct reach_gate content_of(const struct restore_move *move,
				    bool is_into)
{
	const struct restore_path *moved = move->part->moved;

	if (!is_into)
		return (struct reach_gate){.uid = move->node->entry->attr.uid,
					   .mode = ACCESSPERMS};
	const bool is_private = !moved->is_dir && (moved->mode & 077) == 0;

	return (struct reach_gate){.uid = moved->uid,
				   .mode = is_private ? S_IRWXU : ACCESSPERMS};
}

static void say_narrowed(const char *path, const struct reach_gate *gate,
			 const struct restore_node *guard,
			 const struct reach_gate *lost)
{
	char *text;

	while (guard->saved_way != lost)
		guard = guard->parent;
	CHECK(asprintf(&text,
		       "gets owner %u and mode %04o, because /%s kept other "
		       "users out",
		       gate->uid, gate->mode & ALLPERMS,
		       guard->parent != NULL ? guard->entry->path : "") > 0);
	backup_say("restore", path, text);
	free(text);
}

static void say_renewed(const char *path, const struct reach_gate *gate,
			const struct reach_gate *present)
{
	char *text;

	if (present->uid == gate->uid && present->mode == gate->mode)
		return;
	CHECK(asprintf(&text,
		       "gets the saved owner %u and mode %04o, in the place of "
		       "%u and %04o",
		       gate->uid, gate->mode & ALLPERMS, present->uid,
		       present->mode & ALLPERMS) > 0);
	backup_say("restore", path, text);
	free(text);
}

enum rfs_err restore_reach_top(const struct restore_move *move,
			       const struct place *place, const char *path,
			       bool is_unfinished, struct manifest_entry *entry)
{
	struct gates *gates = move->gates;
	const bool is_into = move->is_base && move->part->order->into != NULL;
	const struct reach_gate content = content_of(move, is_into);
	const struct reach_gate *saved = saved_way(gates, move->node);
	struct reach_gate gate = *saved, *present = NULL;
	enum rfs_err err = read_way_to(move, place, &gate.above);

	if (err == RFS_ERR_OK && handle_is_open(&place->file) && !is_unfinished)
		err = gates_read(gates, &place->file, gate.above, &present);
	if (err != RFS_ERR_OK)
		return err;
	if (is_into && present != NULL &&
	    (present->mode & ~gate.mode & S_ISVTX))
		return handle_refuse(RFS_ERR_EXIST,
				     "many users share this directory, and it "
				     "would get the saved owner and mode; give "
				     "--into a new directory in it");
	const bool is_fixed =
		present != NULL && !gates_may_change(gates, &place->file.attr);
	const bool is_kept =
		present != NULL && !is_fixed &&
		reach_is_wider(saved, present, REACH_LOOK, gates->caller_uid);

	if (is_fixed || is_kept)
		gate = *present;
	const struct reach_move check = {saved, &gate, &content,
					 gates->caller_uid};
	const struct reach_gate *lost = reach_find_lost(&check);

	if (lost != NULL && (!is_into || is_fixed))
		return gates_refuse(entry->path, saved, lost, ADVICE);
	if (lost != NULL) {
		if (gates->caller_uid == 0)
			gate.uid = content.uid;
		reach_narrow(&check, &gate);
		set_gate(entry, &gate);
		say_narrowed(path, &gate, move->node, lost);
	} else if (is_kept) {
		set_gate(entry, &gate);
		gates_say_kept(path, &place->file.attr, saved);
	} else if (present != NULL && !is_fixed) {
		say_renewed(path, &gate, present);
	}
	warn_if_owner_stays_out(move, gate.above);
	return RFS_ERR_OK;
}
