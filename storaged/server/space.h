/* How much room is left: on this node's disk, and in quotas. */
#ifndef RAFTFS_STORAGED_SERVER_SPACE_H
#define RAFTFS_STORAGED_SERVER_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/command.h"
#include "storaged/runtime.h"
#include "storaged/server/request.h"

struct space_deps {
	const struct runtime *rt;
	struct state *state;
	struct chunks *chunks;
	const bool *disk_full;
};

uint64_t space_total_bytes(const struct space_deps *deps);

/* The bytes that this node's disk can take before it counts as full. */
uint64_t space_free_bytes(const struct space_deps *deps);

/* Is there room now for the data that a FALLOCATE is made for? It reserves
 * nothing, so this is asked once, before the command, of a fresh state.
 * DQUOT; NOSPC. Other commands, and other errors: OK. */
RFS_MUST_USE enum rfs_err space_for(const struct space_deps *deps,
				    const struct command *command);

/* Answer OP_ROOM at once, from the state that this node has. */
void space_answer(const struct space_deps *deps, struct request *request);

#endif
