/* Every entry does a little of the work that earlier ones left (deferred.h). */
#ifndef RAFTFS_STORAGED_CORE_REAP_H
#define RAFTFS_STORAGED_CORE_REAP_H

#include "storaged/core/apply.h"

/* `idle` is true if the entry has no other work; it then does a larger
 * share. */
void reap_some(struct apply *a, bool idle);

#endif
