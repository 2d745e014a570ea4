/* Nobody looks at what another session holds (core/session/delegations.h), on
 * any node: it is recalled first (rule H1, docs/SAFETY.md). Meanwhile the
 * answer is BUSY, and the client's library asks again.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_RECALLS_H
#define RAFTFS_STORAGED_NOTIFY_RECALLS_H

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
