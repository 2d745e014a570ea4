/* Gives a caller of the broker (broker.h) the rights that it has on the mount,
 * and no others.
 *
 * The node checks the permissions, for the user and groups that the kernel has
 * named. This file does the rest:
 *
 * - It passes only the operations and fields that read, and that change files.
 * - It keeps the caller below its top directory. A caller names an inode only
 *   with a ticket, which it gets when it reaches that inode by a name.
 * - It shows an earlier tree only if the caller could walk to the top in that
 *   tree, by the top's present path. That is the rule for exports too (X10).
 * - It requires of root the capabilities that the kernel would.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BROKER_BROKER_SCOPE_H
#define RAFTFS_CLIENT_MOUNT_BROKER_BROKER_SCOPE_H

#include "client/lib/session.h"

struct broker_scope {
	struct raftfs *mount_fs; /* the mount's own connection */
	struct raftfs fs;	 /* of open_for_callers(), with the caller */
	uint64_t top;
	bool changes;
	bool is_anonymous;     /* as in struct mount */
	const uint8_t *secret; /* signs the tickets */
	uint64_t epoch;	       /* tickets of another epoch are void */
};

/* Runs or refuses the request, which is untrusted. Returns the packed
 * FileReply, which the caller frees, or NULL if memory is lacking. */
uint8_t *broker_scope_answer(const struct broker_scope *scope,
			     const DistributedFs__FileRequest *asked,
			     size_t *bytes);

#endif
