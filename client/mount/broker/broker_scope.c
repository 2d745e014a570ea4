/* Checks the requests of the broker's callers, and rewrites the answers. */
#include "client/mount/broker/broker_scope.h"

#include <linux/capability.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/base/caller.h"
#include "common/pastino.h"
#include "common/undo_point.h"
#include "proto/file_op.h"

#define OP(name)  DISTRIBUTED_FS__FILE_OP__OP_##name
#define CAP(name) (UINT64_C(1) << CAP_##name)
#define ANY_FLAGS UINT32_MAX

#define LEVELS_MAX 2048u /* below the top, as in an export */

/* One request of a caller. */
struct errand {
	const struct broker_scope *scope;
	struct raftfs fs;
	struct bytes path; /* of the top, as the caller claims it */
	/* The request to the node. After an error, it has the reason. */
	struct call call;
	char name[WIRE_NOTE_MAX_BYTES]; /* the whole path of VERSIONS */
	DistributedFs__FileAttr attr;
};

static enum rfs_err refuse(struct errand *errand, enum rfs_err err,
			   const char *reason)
{
	snprintf(errand->call.reason, sizeof(errand->call.reason), "%s",
		 reason);
	return err;
}

/* Returns true if the caller may not see all that the mount's client sees. */
static bool is_confined(const struct errand *errand)
{
	return errand->scope->top != RAFTFS_ROOT_INO;
}

/* --- what may pass --- */

/* Returns false if the op may not pass. *flags gets those that it may have. */
static bool find_op(DistributedFs__FileOp op, uint32_t *flags)
{
	*flags = 0;
	switch (op) {
	case OP(LOOKUP):
	case OP(GETATTR):
	case OP(READLINK):
	case OP(READDIR):
	case OP(READ):
	case OP(MAP):
	case OP(GETXATTR):
	case OP(LISTXATTR):
	case OP(STATFS):
	case OP(SYNC_POINT):
	case OP(QUOTAS):
	case OP(SNAPSHOTS):
	case OP(UNDO_POINTS):
	case OP(FIND_MOMENT):
	case OP(VERSIONS):
	case OP(LOST_NAMES):
	case OP(SETXATTR):
	case OP(FALLOCATE):
	case OP(PIN_WINDOW):
		*flags = ANY_FLAGS;
		return true;
	case OP(CREATE):
	case OP(MAKE_UNNAMED):
		*flags = DISTRIBUTED_FS__FILE_FLAG__FLAG_EXCLUSIVE;
		return true;
	case OP(RENAME):
		*flags = RENAME_NOREPLACE | RENAME_EXCHANGE;
		return true;
	case OP(MKDIR):
	case OP(MKNOD):
	case OP(SYMLINK):
	case OP(LINK):
	case OP(UNLINK):
	case OP(RMDIR):
	case OP(SETATTR):
	case OP(REMOVEXATTR):
	case OP(WRITE):
	case OP(COPY):
	case OP(RELEASE):
	case OP(UNDO_POINT):
		return true;
	default:
		return false;
	}
}

/* The session, the user and all that a mount says of itself are left out. */
static void copy_fields(struct errand *errand,
			const DistributedFs__FileRequest *asked)
{
	DistributedFs__FileRequest *request = &errand->call.request;

	request->ino = asked->ino;
	request->ticket = asked->ticket;
	request->writer_ticket = asked->writer_ticket;
	request->name = asked->name;
	request->target_ino = asked->target_ino;
	request->target_ticket = asked->target_ticket;
	request->target_name = asked->target_name;
	request->offset = asked->offset;
	request->source_offset = asked->source_offset;
	request->length = asked->length;
	request->cookie = asked->cookie;
	request->count = asked->count;
	request->flags = asked->flags;
	request->mode = asked->mode;
	request->masked = asked->masked;
	request->uid = asked->uid;
	request->gid = asked->gid;
	request->rdev = asked->rdev;
	request->attr_mask = asked->attr_mask;
	request->data = asked->data;
	request->wanted = asked->wanted;
	request->at_ns = asked->at_ns;
	request->at_relative = asked->at_relative;
	request->after_stamp_ns = asked->after_stamp_ns;
	if (asked->attr == NULL)
		return;
	errand->attr = *asked->attr;
	errand->attr.base.n_unknown_fields = 0;
	request->attr = &errand->attr;
}

static bool begins_with(ProtobufCBinaryData text, struct bytes start)
{
	return text.len >= start.bytes &&
	       (start.bytes == 0 ||
		memcmp(text.data, start.data, start.bytes) == 0);
}

static bool is_named(const DistributedFs__FileRequest *asked, const char *name)
{
	return bytes_is_text((struct bytes){asked->name.data, asked->name.len},
			     name);
}

/* The node allows root everything. The kernel would allow only this. */
static uint64_t needed_by_root(const DistributedFs__FileRequest *asked)
{
	const bool sets_xattr =
		asked->op == OP(SETXATTR) || asked->op == OP(REMOVEXATTR);
	uint64_t needed =
		CAP(CHOWN) | CAP(DAC_OVERRIDE) | CAP(FOWNER) | CAP(FSETID);

	if (S_ISCHR(asked->mode) || S_ISBLK(asked->mode))
		needed |= CAP(MKNOD);
	if ((sets_xattr || asked->op == OP(GETXATTR)) &&
	    begins_with(asked->name, bytes_of_text("trusted.")))
		needed |= CAP(SYS_ADMIN);
	if (sets_xattr && begins_with(asked->name, bytes_of_text("security.")))
		needed |= is_named(asked, "security.capability")
				  ? CAP(SETFCAP)
				  : CAP(SYS_ADMIN);
	return needed;
}

static bool has_stopped(struct raftfs *mount_fs)
{
	struct channel *channel = &mount_fs->shared->channel;

	pthread_mutex_lock(&channel->lock);
	const bool is_stopped = channel->inflight.stop_reason != NULL;

	pthread_mutex_unlock(&channel->lock);
	return is_stopped || owner_is_stopped(&mount_fs->shared->owner);
}

static enum rfs_err check_caller(struct errand *errand,
				 const DistributedFs__FileRequest *asked)
{
	const struct broker_scope *scope = errand->scope;
	const struct asker *caller = &errand->fs.asker;

	if (has_stopped(scope->mount_fs))
		return refuse(errand, RFS_ERR_NOT_OWNER,
			      "the mount has stopped; see raftfs status");
	/* A node lets only root name another user. */
	if (!session_is_remote(scope->mount_fs) && geteuid() != 0)
		return refuse(errand, RFS_ERR_NOTSUP,
			      "on a node, only root's mounts act for others");
	if (pastino_is(scope->top))
		return refuse(errand, RFS_ERR_NOTSUP,
			      "the mount shows an earlier tree");
	if (caller->uid == 0 && !scope->is_anonymous &&
	    (needed_by_root(asked) & ~caller_capabilities(caller->thread)))
		return refuse(errand, RFS_ERR_PERM,
			      "this root lacks a capability on the mount; run "
			      "the command as the owner of the files");
	return RFS_ERR_OK;
}

static enum rfs_err check_request(struct errand *errand,
				  const DistributedFs__FileRequest *asked)
{
	uint32_t flags;

	if (!find_op(asked->op, &flags) || (asked->flags & ~flags) != 0)
		return refuse(errand, RFS_ERR_PERM,
			      "a mount does not do this: do it on a node");
	if (errand->call.mutation && !errand->scope->changes)
		return RFS_ERR_ROFS;
	if (asked->op == OP(UNDO_POINT) && asked->length > UNDO_POINT_LIFE_NS)
		return RFS_ERR_RANGE;
	if (asked->op == OP(READ) && asked->length > RAFTFS_WINDOW_BYTES)
		return RFS_ERR_RANGE;
	return asked->name.len > wire_name_bytes_max(asked->op) ||
			       asked->target_name.len > RAFTFS_NAME_MAX
		       ? RFS_ERR_NAMETOOLONG
		       : RFS_ERR_OK;
}

/* --- tickets ---
 *
 * A caller's ticket is the node's ticket, XORed with a signature of the mount.
 * So the mount keeps no table, and a wrong ticket is refused by the node. Where
 * the node checks no ticket, its part is 0, and the mount checks that.
 */

static bool is_root(uint64_t ino)
{
	return !pastino_is_fixed(ino) && pastino_own(ino) == RAFTFS_ROOT_INO;
}

static bool is_checked_by_node(const struct errand *errand, uint64_t ino)
{
	return session_is_remote(&errand->fs) && !is_root(ino);
}

static uint64_t sign(const struct errand *errand, uint64_t ino)
{
	const struct broker_scope *scope = errand->scope;
	const uint64_t text[] = {errand->fs.asker.uid, scope->top, scope->epoch,
				 ino};
	uint64_t signature;

	crypto_shorthash((uint8_t *)&signature, (const uint8_t *)text,
			 sizeof(text), scope->secret);
	return signature;
}

static void seal(const struct errand *errand, uint64_t ino, uint64_t *ticket)
{
	*ticket = sign(errand, ino) ^
		  (is_checked_by_node(errand, ino) ? *ticket : 0);
}

static bool unseal(const struct errand *errand, uint64_t ino, uint64_t *ticket)
{
	if (ino == 0 || (is_root(ino) && !is_confined(errand))) {
		*ticket = 0;
		return true;
	}
	*ticket ^= sign(errand, ino);
	return *ticket == 0 || is_checked_by_node(errand, ino);
}

/* --- the top --- */

static enum rfs_err run(struct errand *errand, struct call *call)
{
	asker_name(&errand->fs.asker, &call->request);
	return session_run(&errand->fs, call);
}

/* Replaces *attr by that of a name in it, or with no name by its own. */
static enum rfs_err look_up(struct errand *errand, struct bytes name,
			    DistributedFs__FileAttr *attr)
{
	struct call call;

	if (name.bytes > RAFTFS_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	call_init(&call, name.bytes > 0 ? OP(LOOKUP) : OP(GETATTR));
	call.request.ino = attr->ino;
	call.request.ticket = attr->ticket;
	call.request.name =
		(ProtobufCBinaryData){name.bytes, (uint8_t *)name.data};
	enum rfs_err err = run(errand, &call);

	if (err == RFS_ERR_OK && call.reply->attr == NULL)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK) {
		*attr = *call.reply->attr;
		attr->base.n_unknown_fields = 0;
		attr->base.unknown_fields = NULL;
	} else {
		(void)refuse(errand, err, call.reason);
	}
	call_fini(&call);
	return err;
}

/* Walks to the top in the tree that has the inode `ino`. The caller's path
 * needs no trust, because it must end at the top's inode. Each name must lead
 * down, so that the caller has passed all directories above the top. */
static enum rfs_err find_top(struct errand *errand, uint64_t ino,
			     DistributedFs__FileAttr *top)
{
	const struct bytes path = errand->path;
	enum rfs_err err = RFS_ERR_OK;

	distributed_fs__file_attr__init(top);
	top->ino = pastino_is(ino)
			   ? pastino_make(pastino_tag(ino), RAFTFS_ROOT_INO)
			   : RAFTFS_ROOT_INO;
	if (path.bytes == 0)
		err = look_up(errand, path, top);
	for (size_t at = 0; at < path.bytes && err == RFS_ERR_OK;) {
		const uint8_t *start = path.data + at + 1;
		const uint8_t *end = memchr(start, '/', path.bytes - at - 1);
		const struct bytes name = {start,
					   end != NULL ? (size_t)(end - start)
						       : path.bytes - at - 1};

		if (path.data[at] != '/' || name.bytes == 0 ||
		    bytes_is_text(name, ".") || bytes_is_text(name, "..") ||
		    (at == 0 && bytes_is_text(name, PASTINO_TOP_NAME)))
			return RFS_ERR_INVALID;
		err = look_up(errand, name, top);
		at += 1 + name.bytes;
	}
	if (err == RFS_ERR_NOENT || err == RFS_ERR_NOTDIR ||
	    (err == RFS_ERR_OK && pastino_own(top->ino) != errand->scope->top))
		return refuse(errand, RFS_ERR_NOENT,
			      pastino_is(ino)
				      ? "the mounted directory did not have "
					"its path then"
				      : "the mounted directory has moved, or "
					"its path has a symbolic link");
	return err;
}

/* The node takes the path of VERSIONS from its own root. */
static enum rfs_err complete_path(struct errand *errand)
{
	ProtobufCBinaryData *name = &errand->call.request.name;
	const size_t bytes = errand->path.bytes;

	if (bytes + 1 + name->len > wire_name_bytes_max(OP(VERSIONS)))
		return RFS_ERR_NAMETOOLONG;
	if (bytes > 0)
		memcpy(errand->name, errand->path.data, bytes);
	errand->name[bytes] = '/';
	if (name->len > 0)
		memcpy(errand->name + bytes + 1, name->data, name->len);
	*name = (ProtobufCBinaryData){bytes + 1 + name->len,
				      (uint8_t *)errand->name};
	return RFS_ERR_OK;
}

/* --- answers to a confined caller --- */

/* Makes the directory's path begin at the top. NOENT: it lay elsewhere. */
static enum rfs_err shorten_path(struct errand *errand,
				 ProtobufCBinaryData *path)
{
	const size_t bytes = errand->path.bytes;

	if (path->len == 0)
		return refuse(errand, RFS_ERR_RANGE,
			      "the node cannot find the earlier path of a "
			      "directory: run this on a node");
	if (path->len <= bytes || !begins_with(*path, errand->path) ||
	    path->data[bytes] != '/')
		return RFS_ERR_NOENT;
	path->len -= bytes;
	memmove(path->data, path->data + bytes, path->len);
	return RFS_ERR_OK;
}

/* Drops the versions that did not lie below the top. */
static enum rfs_err confine_versions(struct errand *errand,
				     DistributedFs__FileReply *reply)
{
	uint64_t tree = UINT64_MAX;
	enum rfs_err verdict = RFS_ERR_OK;
	DistributedFs__FileAttr top;

	for (size_t i = reply->n_entries; i-- > 0;) {
		DistributedFs__DirEntry *entry = reply->entries[i];

		if (entry->version == NULL)
			return RFS_ERR_CORRUPT;
		if (entry->ino - pastino_own(entry->ino) != tree)
			verdict = find_top(errand, entry->ino, &top);
		tree = entry->ino - pastino_own(entry->ino);
		enum rfs_err err = verdict;

		if (err == RFS_ERR_OK &&
		    errand->call.request.op == OP(LOST_NAMES))
			err = shorten_path(errand, &entry->version->dir_path);
		if (err == RFS_ERR_OK)
			continue;
		/* STALE: the tree has left the window meanwhile. */
		if (err != RFS_ERR_NOENT && err != RFS_ERR_ACCESS &&
		    err != RFS_ERR_STALE)
			return err;
		protobuf_c_message_free_unpacked(&entry->base, NULL);
		memmove(reply->entries + i, reply->entries + i + 1,
			(--reply->n_entries - i) *
				sizeof(DistributedFs__DirEntry *));
	}
	return RFS_ERR_OK;
}

/* A directory may have left the top since the caller has reached it. */
static enum rfs_err confine_parent(struct errand *errand,
				   const DistributedFs__FileReply *reply)
{
	if (reply->attr == NULL)
		return RFS_ERR_CORRUPT;
	DistributedFs__FileAttr dir = *reply->attr;
	enum rfs_err err = RFS_ERR_OK;

	for (unsigned int level = 0;
	     err == RFS_ERR_OK && pastino_own(dir.ino) != errand->scope->top;
	     level++)
		err = is_root(dir.ino) || level == LEVELS_MAX
			      ? RFS_ERR_ACCESS
			      : look_up(errand, bytes_of_text(".."), &dir);
	return err;
}

static enum rfs_err confine_moment(struct errand *errand,
				   DistributedFs__FileReply *reply)
{
	if (reply->n_snapshots != 1 || reply->attr == NULL)
		return RFS_ERR_CORRUPT;
	const ProtobufCMessage base = reply->attr->base;
	const enum rfs_err err =
		find_top(errand, reply->snapshots[0]->root, reply->attr);

	reply->attr->base = base;
	reply->snapshots[0]->root = reply->attr->ino;
	return err;
}

/* Of the list of all quotas, only the caller's own one stays. */
static void confine_quotas(const struct errand *errand,
			   DistributedFs__FileReply *reply)
{
	size_t kept = 0;

	if (!reply->end && reply->value == 0 && reply->n_quotas > 0)
		reply->value = reply->quotas[reply->n_quotas - 1]->cookie;
	for (size_t i = 0; i < reply->n_quotas; i++) {
		DistributedFs__Quota *quota = reply->quotas[i];

		if (quota->ino == 0 && (session_is_remote(&errand->fs) ||
					quota->uid == errand->fs.asker.uid))
			reply->quotas[kept++] = quota;
		else
			protobuf_c_message_free_unpacked(&quota->base, NULL);
	}
	reply->n_quotas = kept;
}

static enum rfs_err confine(struct errand *errand,
			    DistributedFs__FileReply *reply)
{
	const DistributedFs__FileRequest *request = &errand->call.request;

	switch (request->op) {
	case OP(LOOKUP):
		return is_named(request, "..") ? confine_parent(errand, reply)
					       : RFS_ERR_OK;
	case OP(VERSIONS):
	case OP(LOST_NAMES):
		return confine_versions(errand, reply);
	case OP(FIND_MOMENT):
		return confine_moment(errand, reply);
	case OP(QUOTAS):
		if (request->ino == 0)
			confine_quotas(errand, reply);
		return RFS_ERR_OK;
	default:
		return RFS_ERR_OK;
	}
}

/* --- a request --- */

/* A listing has no attributes if the caller may not search the directory. The
 * entries of QUOTAS name directories above. */
static void give_tickets(const struct errand *errand,
			 DistributedFs__FileReply *reply)
{
	const DistributedFs__FileRequest *request = &errand->call.request;

	if (request->op == OP(QUOTAS))
		while (reply->n_entries > 0)
			protobuf_c_message_free_unpacked(
				&reply->entries[--reply->n_entries]->base,
				NULL);
	if (reply->attr != NULL &&
	    (request->ino != 0 || request->op == OP(FIND_MOMENT)))
		seal(errand, reply->attr->ino, &reply->attr->ticket);
	for (size_t i = 0; i < reply->n_entries; i++) {
		DistributedFs__DirEntry *entry = reply->entries[i];

		if (entry->attr != NULL)
			seal(errand, entry->ino, &entry->ticket);
		else
			entry->ticket = 0;
	}
}

static enum rfs_err pass_on(struct errand *errand,
			    const DistributedFs__FileRequest *asked)
{
	DistributedFs__FileRequest *request = &errand->call.request;
	enum rfs_err err = check_request(errand, asked);

	if (err != RFS_ERR_OK)
		return err;
	copy_fields(errand, asked);
	if (!unseal(errand, request->ino, &request->ticket) ||
	    !unseal(errand, request->target_ino, &request->target_ticket))
		return refuse(errand, RFS_ERR_STALE,
			      "look it up again by its path");
	if (is_confined(errand) && asked->op == OP(LOOKUP) &&
	    is_named(asked, "..") &&
	    pastino_own(asked->ino) == errand->scope->top)
		request->name.len = 1; /* "." */
	if (is_confined(errand) && asked->op == OP(VERSIONS))
		err = complete_path(errand);
	if (err == RFS_ERR_OK)
		err = run(errand, &errand->call);
	if (err == RFS_ERR_OK && is_confined(errand))
		err = confine(errand, errand->call.reply);
	if (err == RFS_ERR_OK)
		give_tickets(errand, errand->call.reply);
	return err;
}

/* A client on a node has all rights of its users. */
static size_t describe_export(struct raftfs *mount_fs, uint8_t *image)
{
	DistributedFs__FileWelcome welcome = DISTRIBUTED_FS__FILE_WELCOME__INIT;
	struct dial_export export = {.allow.writes = true, .trusts_root = true};

	if (session_is_remote(mount_fs))
		(void)!session_export(mount_fs, &export);
	welcome.path = export.allow.path;
	welcome.writes = export.allow.writes;
	welcome.trusts_root = export.trusts_root;
	welcome.squashes_all = export.squashes_all;
	welcome.anon_uid = export.anon_uid;
	welcome.anon_gid = export.anon_gid;
	return distributed_fs__file_welcome__pack(&welcome, image);
}

uint8_t *broker_scope_answer(const struct broker_scope *scope,
			     const DistributedFs__FileRequest *asked,
			     size_t *bytes)
{
	struct errand errand = {.scope = scope,
				.fs = scope->fs,
				.path = {asked->note.data, asked->note.len}};
	DistributedFs__FileReply own = DISTRIBUTED_FS__FILE_REPLY__INIT;
	DistributedFs__FileAttr attr = DISTRIBUTED_FS__FILE_ATTR__INIT;
	uint8_t welcome[2 * sizeof(struct dial_export)];
	const DistributedFs__FileReply *reply = &own;

	call_init(&errand.call, asked->op);
	errand.call.mutation = file_op_class(asked->op) == FILE_OP_CHANGE;
	enum rfs_err err = check_caller(&errand, asked);

	if (err == RFS_ERR_OK && asked->op == OP(NONE)) {
		own.data = (ProtobufCBinaryData){
			describe_export(scope->mount_fs, welcome), welcome};
		attr.uid = errand.fs.asker.uid;
		attr.gid = errand.fs.asker.gid;
	} else if (err == RFS_ERR_OK && asked->op == OP(GETATTR) &&
		   asked->ino == 0) {
		err = find_top(&errand, RAFTFS_ROOT_INO, &attr);
		seal(&errand, attr.ino, &attr.ticket);
	} else if (err == RFS_ERR_OK) {
		err = pass_on(&errand, asked);
		reply = errand.call.reply;
	}
	if (err == RFS_ERR_OK) {
		own.attr = &attr;
	} else {
		own.err = err;
		own.reason = errand.call.reason;
		own.awaits_holder = errand.call.has_given_way;
		reply = &own;
	}
	*bytes = distributed_fs__file_reply__get_packed_size(reply);
	uint8_t *image = malloc(*bytes + 1);

	if (image != NULL)
		distributed_fs__file_reply__pack(reply, image);
	call_fini(&errand.call);
	return image;
}
