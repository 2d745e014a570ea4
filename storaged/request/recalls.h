/* Recalls of delegations: of holds (core/session/delegations.h), and of lock
 * tables (core/session/locks.h).
 *
 * A command of another session marks the delegation as recalled when it is
 * applied. A read has no entry, so this module proposes one for it (rule H1,
 * MOUNT.md). Either gets BUSY, and the client's library sends it again.
 * The holder's poll (notify/lockwatch.h) names the delegation until it is
 * returned.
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

/* NULL: out of memory. */
struct recalls *recalls_new(const struct recalls_deps *deps);
void recalls_free(struct recalls *recalls); /* after submit; may be NULL */

/* Does another session hold any of this? Then it is being recalled. kv: the
 * state as it is now; its cursor moves. */
RFS_MUST_USE bool recalls_in_way(struct recalls *recalls, struct kv *kv,
				 const struct delegations_ask *ask);

/* Is there a hold that began up to this index? Then all are being recalled. */
RFS_MUST_USE bool recalls_older(struct recalls *recalls, struct kv *kv,
				uint64_t index);

#endif
