/* Reads the credentials of a connection, and checks permissions and the owners
 * of sessions. */
#include "storaged/auth/access.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"
#include "storaged/core/query.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/session/expired.h"
#include "storaged/core/session/profiles.h"
#include "storaged/core/snapshot/past_access.h"

#define GROUPS_SYSTEM_MAX 65536u /* NGROUPS_MAX */

/* The kernel keeps them in ascending order. */
static void take_groups(struct command_user *who, const gid_t *groups,
			size_t count)
{
	struct writer w;

	if (count > COMMAND_GROUPS_MAX)
		count = COMMAND_GROUPS_MAX;
	if (count == 0)
		return;
	const size_t bytes = count * sizeof(uint32_t);
	uint8_t *image = malloc(bytes);

	CHECK(image != NULL);
	writer_init(&w, image, bytes);
	for (size_t i = 0; i < count; i++)
		writer_u32le(&w, groups[i]);
	who->groups = (struct bytes){image, writer_bytes(&w)};
}

static enum rfs_err read_groups(int fd, struct command_user *who)
{
	socklen_t bytes = GROUPS_SYSTEM_MAX * sizeof(gid_t);
	gid_t *groups = malloc(bytes);
	enum rfs_err err = RFS_ERR_DENIED;

	CHECK(groups != NULL);
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &bytes) == 0) {
		take_groups(who, groups, bytes / sizeof(gid_t));
		err = RFS_ERR_OK;
	}
	free(groups);
	return err;
}

enum rfs_err access_identify(int fd, struct command_user *who)
{
	struct ucred credentials;
	socklen_t bytes = sizeof(credentials);

	*who = (struct command_user){.uid = 0};
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &credentials, &bytes) != 0)
		return RFS_ERR_DENIED;
	/* The user that runs the daemon can read its files anyway: a cluster
	 * that was started without root belongs to that user. */
	if (credentials.uid == 0 || credentials.uid == geteuid())
		return RFS_ERR_OK;
	who->uid = credentials.uid;
	who->gid = credentials.gid;
	return read_groups(fd, who);
}

void access_forget(struct command_user *who)
{
	free((void *)who->groups.data);
	who->groups = (struct bytes){0};
}

bool access_is_operator(const struct command_user *who)
{
	const gid_t own = getegid();
	struct reader r;

	reader_init(&r, who->groups.data, who->groups.bytes);
	while (reader_left(&r) >= sizeof(uint32_t))
		if (reader_u32le(&r) == own)
			return true;
	return who->gid == own;
}

/* --- looking --- */

static enum rfs_err need(struct kv *kv, const struct command_user *who,
			 const DistributedFs__FileRequest *request,
			 uint32_t wanted)
{
	struct inode inode;
	enum rfs_err err = query_getattr(kv, request->ino, &inode);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	if (request->op != DISTRIBUTED_FS__FILE_OP__OP_GETXATTR)
		return permissions_allow(kv, who, &inode, wanted);
	return permissions_get_xattr(
		kv, who, &inode,
		(struct bytes){request->name.data, request->name.len});
}

enum rfs_err access_read(struct kv *kv, const struct command_user *who,
			 const DistributedFs__FileRequest *request)
{
	if (who->uid == 0)
		return RFS_ERR_OK;
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_LOOKUP:
		return need(kv, who, request, PERMISSIONS_SEARCH);
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		return request->wanted
			       ? need(kv, who, request, request->wanted & 07)
			       : RFS_ERR_OK;
	case DISTRIBUTED_FS__FILE_OP__OP_READDIR:
	case DISTRIBUTED_FS__FILE_OP__OP_READ:
	case DISTRIBUTED_FS__FILE_OP__OP_MAP:
	case DISTRIBUTED_FS__FILE_OP__OP_GETXATTR:
		return need(kv, who, request, PERMISSIONS_READ);
	default:
		return RFS_ERR_OK;
	}
}

/* --- looking at private moments --- */

struct command_user access_reader(const struct command_user *who,
				  const DistributedFs__FileRequest *request)
{
	if (who->uid != 0)
		return *who;
	return (struct command_user){
		.uid = request->caller_uid,
		.gid = request->caller_gid,
		.groups = {request->caller_groups.data,
			   request->caller_groups.len},
	};
}

bool access_is_acl(struct bytes name)
{
	static const char start[] = "system.posix_acl_";

	return name.bytes >= strlen(start) &&
	       memcmp(name.data, start, strlen(start)) == 0;
}

static enum rfs_err look_up_past(struct past *past,
				 const struct command_user *who,
				 const struct inode *dir, struct bytes name)
{
	struct inode found;

	if (past_access_allow(past, who, dir, PERMISSIONS_SEARCH))
		return RFS_ERR_ACCESS;
	if (query_lookup(&past->kv, dir->ino, name, &found) != RFS_ERR_OK ||
	    found.ino == dir->ino || found.ino == dir->parent)
		return RFS_ERR_OK;
	return past_access_shows(past, who, dir, name, found.ino)
		       ? RFS_ERR_OK
		       : RFS_ERR_ACCESS;
}

enum rfs_err access_read_past(struct past *past, const struct command_user *who,
			      const DistributedFs__FileRequest *request)
{
	const struct bytes name = {request->name.data, request->name.len};
	struct inode then;

	if (!past_access_limits(past, who))
		return RFS_ERR_OK;
	const enum rfs_err err = query_getattr(&past->kv, request->ino, &then);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_LOOKUP:
		return look_up_past(past, who, &then, name);
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		return request->wanted ? past_access_allow(past, who, &then,
							   request->wanted & 07)
				       : RFS_ERR_OK;
	case DISTRIBUTED_FS__FILE_OP__OP_READDIR:
	case DISTRIBUTED_FS__FILE_OP__OP_READ:
	case DISTRIBUTED_FS__FILE_OP__OP_MAP:
		return past_access_allow(past, who, &then, PERMISSIONS_READ);
	case DISTRIBUTED_FS__FILE_OP__OP_GETXATTR:
		return access_is_acl(name) || past_access_owns(past, who, &then)
			       ? RFS_ERR_OK
			       : RFS_ERR_NODATA;
	default:
		return RFS_ERR_OK;
	}
}

/* --- changing --- */

void access_label(const struct command_user *who,
		  char label[ACCESS_LABEL_BYTES])
{
	snprintf(label, ACCESS_LABEL_BYTES, "uid %" PRIu32, who->uid);
}

/* A session has one owner for as long as it lives. */
enum rfs_err access_owns_session(struct kv *kv, const char *label,
				 uint64_t session)
{
	struct query_session found;
	enum rfs_err err = query_session(kv, session, &found);

	if (err == RFS_ERR_NO_SESSION && profiles_is_fenced(kv, session))
		return RFS_ERR_NOT_OWNER;
	if (err != RFS_ERR_OK)
		return err;
	return bytes_is_text(found.label, label) ? RFS_ERR_OK : RFS_ERR_DENIED;
}

enum rfs_err access_may_name_session(struct kv *kv, const char *label,
				     uint64_t session)
{
	const enum rfs_err err = access_owns_session(kv, label, session);
	struct expired expired;

	if (err == RFS_ERR_NO_SESSION && expired_find(kv, session, &expired) &&
	    bytes_is_text(expired.label, label))
		return RFS_ERR_OK;
	return err;
}

enum rfs_err access_change(struct kv *kv, const struct command_user *who,
			   const char *label, const struct command *command)
{
	if (who->uid == 0 || command_opens_session(command->op))
		return RFS_ERR_OK;
	enum rfs_err err = access_may_name_session(kv, label, command->session);

	return err == RFS_ERR_OK && command_has_seq(command->op)
		       ? machine_foresee(kv, command)
		       : err;
}

bool access_type_fits(struct kv *kv, const struct command *command)
{
	struct inode inode;

	return command->op != COMMAND_SETXATTR ||
	       query_getattr(kv, command->ino, &inode) != RFS_ERR_OK ||
	       permissions_type_takes_xattr(inode.mode, command->name);
}
