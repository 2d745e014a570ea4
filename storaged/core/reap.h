/* Every entry does a little of the work that earlier ones left (deferred.h). */
#ifndef RAFTFS_STORAGED_CORE_REAP_H
#define RAFTFS_STORAGED_CORE_REAP_H

#include "storaged/core/apply.h"

/* Does one step of the work that earlier entries have left. `idle` is true if
 * this entry has no other work; the step is then larger. */
void reap_some(struct apply *a, bool idle);

#endif
