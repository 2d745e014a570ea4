/* Recalls of delegations: of directories ("holds", core/session/delegations.h),
 * and of lock tables (core/session/locks.h).
 *
 * A command of another session marks the delegation as recalled when it is
 * applied. A read has no entry, so this module proposes a recall for it (rule
 * H1, MOUNT.md). In both cases the request gets BUSY, and the client's library
 * sends it again. The holder's poll (notify/lockwatch.h) names the delegation
 * until it is returned.
 */
#ifndef RAFTFS_STORAGED_REQUEST_RECALLS_H
#define RAFTFS_STORAGED_REQUEST_RECALLS_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/session/delegations.h"

struct recalls;

struct recalls_deps {
	struct state *state;
	struct submit *submit;
};

/* Returns NULL if out of memory. */
struct recalls *recalls_new(const struct recalls_deps *deps);
/* Call it after submit_stop(). Accepts NULL. */
void recalls_free(struct recalls *recalls);

/* Returns true if another session has a delegation of anything that `ask`
 * names, and makes sure that this delegation is recalled. `kv` must be the
 * present state; the call moves its cursor. */
RFS_MUST_USE bool recalls_in_way(struct recalls *recalls, struct kv *kv,
				 const struct delegations_ask *ask);

/* Returns true if a delegation exists that began at or before `index`. In that
 * case all delegations are recalled. */
RFS_MUST_USE bool recalls_older(struct recalls *recalls, struct kv *kv,
				uint64_t index);

#endif
