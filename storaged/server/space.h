/* How much room is left: on this node's disk, and in quotas. */
#ifndef RAFTFS_STORAGED_SERVER_SPACE_H
#define RAFTFS_STORAGED_SERVER_SPACE_H

#include <stdint.h>

#include "common/err.h"
#include "storaged/core/command.h"
#include "storaged/server/request.h"
#include "storaged/storaged.h"

/* The bytes that this node's disk can take before it counts as full. */
uint64_t space_free_bytes(const struct storaged *s);

/* Is there room now for the data that a FALLOCATE is made for? It reserves
 * nothing, so this is asked once, before the command, of a fresh state.
 * DQUOT; NOSPC. Other commands, and other errors: OK. */
RFS_MUST_USE enum rfs_err space_for(const struct storaged *s,
				    const struct command *command);

/* Answer OP_ROOM at once, from the state that this node has. */
void space_answer(struct request *request);

#endif
