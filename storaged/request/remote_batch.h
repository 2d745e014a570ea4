/* Checks a batch of changes (core/batch.h) that a remote client has made under
 * a directory delegation (rule X8, STORAGE.md). It also rewrites the batch to
 * the form that a local client would send. Each change in a batch is called a
 * "part".
 *
 * The state machine confines each change to the delegated directories, and
 * checks the permissions of the change's user. This module checks what the
 * state machine takes on trust: who that user is, the data, and the time.
 */
#ifndef RAFTFS_STORAGED_REQUEST_REMOTE_BATCH_H
#define RAFTFS_STORAGED_REQUEST_REMOTE_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include "proto/files.pb-c.h"
#include "storaged/core/auth/export.h"

struct remote_batch {
	const struct export_users *users;
	uint64_t root; /* the root inode of the export */
	uint64_t session;
	uint64_t hold;
	/* The batch may change extended attributes (COMMAND_HOLD_XATTRS). */
	bool has_xattrs;
	/* A client may send a chunk of file data ahead of its batch (a
	 * deposit), and gets a signature for it from the node. This callback
	 * computes that signature, so that it can be checked. It is NULL if the
	 * delegation allows no deposits (no COMMAND_HOLD_STORED). */
	uint64_t (*sign)(const void *ctx, const struct command_piece *piece);
	const void *sign_ctx;

	/* The fields below are results of remote_batch_take(). The caller
	 * zeroes them. */
	/* one of the delegated inodes that the batch names */
	uint64_t held_ino;
	/* A change in the batch names a directory outside the client's export.
	 */
	bool has_left;
};

/* Checks each change in the encoded batch `data`, and rewrites it in place.
 * `kv` must be an up-to-date state.
 *
 * Errors: INVALID if a change is malformed, or of a kind that is not allowed;
 * PERM if the client may not act as the change's user; HOLD_LOST if a change
 * names an inode outside the delegation; NOT_STORED if a change names a chunk
 * without the signature that the client got for sending that chunk.
 */
RFS_MUST_USE enum rfs_err remote_batch_take(struct remote_batch *batch,
					    struct kv *kv,
					    ProtobufCBinaryData data);

/* Lists in reply->entries the inodes that the batch `data` creates; directories
 * are marked by their type. remote_batch_take() must have accepted the batch.
 * The entries are valid until the next call. */
void remote_batch_list_new(ProtobufCBinaryData data,
			   DistributedFs__FileReply *reply);

#endif
