/* Does for delegated changes what storaged/request/remote.c does for requests.
 */
#include "client/mount/delegation/deleg_user.h"

#include <stdlib.h>

#include "client/lib/asker.h"
#include "client/mount/core/deleg_core_ops.h"
#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/op_table.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* False: every caller counts as root. A reload of the nodes may change this. */
static bool find_users(struct raftfs *fs, struct export_users *users)
{
	if (!session_is_remote(fs))
		return false;
	pthread_mutex_lock(&fs->shared->channel.lock);
	*users = (struct export_users){
		.squashes_root = !fs->shared->channel.export.trusts_root,
		.squashes_others = fs->shared->channel.export.squashes_all,
		.anon_uid = fs->shared->channel.export.anon_uid,
		.anon_gid = fs->shared->channel.export.anon_gid,
	};
	pthread_mutex_unlock(&fs->shared->channel.lock);
	return users->squashes_root || !fs->shared->kernel_checked;
}

/* To learn the groups costs a file in /proc. *groups is for free(); NULL: they
 * are not wanted. */
static struct command_user caller(const struct export_users *users,
				  struct raftfs *fs, uint8_t **groups)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = groups != NULL && !users->squashes_others ? OP(LOOKUP)
							       : OP(GETATTR);
	asker_name(&fs->asker, &request);
	if (groups != NULL)
		*groups = request.caller_groups.data;
	return export_user(users, request.caller_uid, request.caller_gid,
			   request.caller_groups.data,
			   request.caller_groups.len);
}

/* --- changes --- */

static bool owns(struct deleg_tree *tree, const struct command_user *user,
		 uint64_t ino)
{
	struct raftfs_attr attr;

	deleg_tree_getattr(tree, ino, &attr);
	return user->uid == 0 || attr.uid == user->uid;
}

static bool is_away(struct deleg_tree *tree, uint64_t ino)
{
	uint64_t change;

	return deleg_tree_place(tree, ino, &change) == DELEG_TREE_AWAY &&
	       !deleg_tree_is_adopted(tree, ino);
}

/* Of a file that is away and not adopted, the copy knows the owner for certain,
 * but neither mode nor ACL. Only root can change the owner, and then the
 * delegation ends.
 */
static void leave_to_cluster(struct deleg_core *core,
			     const struct command *command)
{
	struct deleg_tree *tree = core->tree;

	if (command->op == COMMAND_LINK && is_away(tree, command->target) &&
	    !owns(tree, &command->user, command->target))
		deleg_core_begin_end(core);
	if (command->op == COMMAND_SETATTR && is_away(tree, command->ino) &&
	    command->user.uid == 0 && command->set_mask & COMMAND_SET_UID)
		deleg_core_begin_end(core);
}

/* The node would refuse the whole batch (X8). An old file may have lost its
 * permissions after it was opened. */
static void check_open(struct deleg_tree *tree,
		       const struct export_users *users, uint64_t ino)
{
	struct kv *kv = deleg_tree_records(tree);
	struct inode file;

	if (deleg_tree_is_adopted(tree, ino) &&
	    inode_load(kv, ino, &file) == RFS_ERR_OK &&
	    !export_could_open(kv, users, &file, PERMISSIONS_WRITE))
		deleg_tree_send_away(tree, ino);
}

/* Permissions count when a file is opened; the owner may have it open. */
static bool writes_to_open_file(struct deleg_tree *tree,
				const struct command *command)
{
	return command->user.uid != 0 &&
	       (deleg_core_is_write(command) ||
		(command->op == COMMAND_SETATTR &&
		 (command->set_mask & COMMAND_SET_SIZE) &&
		 owns(tree, &command->user, command->ino)));
}

const struct command *deleg_user_command(struct deleg_state *deleg,
					 struct raftfs *fs,
					 const struct command *asked,
					 struct deleg_user *room)
{
	struct command *command = &room->command;
	struct export_users users;

	room->groups = NULL;
	if (deleg->core.state != DELEG_CORE_ACTIVE || !find_users(fs, &users))
		return asked;
	*command = *asked;
	command->user = caller(
		&users, fs, asked->op == COMMAND_WRITE ? NULL : &room->groups);
	command->user.writes = writes_to_open_file(deleg->core.tree, command);
	if (op_has(asked->op, OP_MAKES_NAMED)) {
		command->uid = export_uid(&users, asked->uid);
		command->gid = export_gid(&users, asked->gid);
	}
	if (command->user.writes)
		check_open(deleg->core.tree, &users, command->ino);
	leave_to_cluster(&deleg->core, command);
	return command;
}

/* --- reads --- */

static bool depends_on_groups(const struct inode *inode, uint32_t uid,
			      uint32_t wanted)
{
	return uid != inode->uid &&
	       ((inode->traits & INODE_HAS_ACL) ||
		((inode->mode ^ inode->mode >> 3) & wanted));
}

bool deleg_user_may(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    uint32_t wanted)
{
	struct kv *kv = deleg_tree_records(deleg->core.tree);
	struct export_users users;
	struct inode inode;
	uint8_t *groups = NULL;

	if (!find_users(fs, &users))
		return true;
	if (inode_load(kv, ino, &inode) != RFS_ERR_OK)
		return false;
	struct command_user user = caller(&users, fs, NULL);

	if (depends_on_groups(&inode, user.uid, wanted))
		user = caller(&users, fs, &groups);
	const enum rfs_err err = permissions_allow(kv, &user, &inode, wanted);

	free(groups);
	return err == RFS_ERR_OK;
}
