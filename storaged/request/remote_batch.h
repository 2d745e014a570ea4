/* Checks the parts of a remote client's batch (core/batch.h), and makes them
 * local (rule X8, STORAGE.md).
 *
 * The state machine confines each part to the directory delegation (hold), and
 * checks the permissions of its user. This module checks what the state machine
 * takes on trust: who that user is, the data, and the time.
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
	bool has_xattrs; /* the delegation has COMMAND_HOLD_XATTRS */
	/* Returns the signature of a receipt. NULL if the delegation lacks
	 * COMMAND_HOLD_STORED. */
	uint64_t (*sign)(const void *ctx, const struct command_piece *piece);
	const void *sign_ctx;

	/* Results. The caller zeroes them. */
	uint64_t held_ino; /* a delegated inode that a part names */
	bool has_left;	   /* a part names a directory outside the export */
};

/* Rewrites `data` in place; `kv` must be fresh. Errors: INVALID if a part is
 * malformed, or of a kind that is not allowed; PERM if the client may not act
 * as the part's user; HOLD_LOST if a part names an inode outside the
 * delegation; NOT_STORED if a part names a chunk without the signature of its
 * receipt. */
RFS_MUST_USE enum rfs_err remote_batch_take(struct remote_batch *batch,
					    struct kv *kv,
					    ProtobufCBinaryData data);

/* List the inodes that a batch accepted by remote_batch_take() makes,
 * directories with their type, in reply->entries. They are valid until the next
 * call. */
void remote_batch_list_new(ProtobufCBinaryData data,
			   DistributedFs__FileReply *reply);

#endif
