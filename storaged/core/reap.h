/* Every entry does a little of the work that earlier ones left (deferred.h). */
#ifndef RAFTFS_STORAGED_CORE_REAP_H
#define RAFTFS_STORAGED_CORE_REAP_H

#include "storaged/core/apply.h"

/* idle: the entry has no command of its own, so it does more. */
void reap_some(struct apply *a, bool idle);

#endif
