/* Gives up this node's state when it contains log entries that the cluster's
 * log does not have (CONSENSUS.md E7a). */
#ifndef RAFTFS_STORAGED_LOG_SET_ASIDE_H
#define RAFTFS_STORAGED_LOG_SET_ASIDE_H

#include "storaged/log/rebuild.h"

/* Moves the pack files, which hold the small chunks, to
 * storaged/wrong.packs.<time>. Then begins to rebuild the state
 * (rebuild_begin()). */
void set_aside_history(struct rebuild *rebuild);

#endif
