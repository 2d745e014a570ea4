/* Gives up this node's state when it contains log entries that the cluster's
 * log does not have (CONSENSUS.md E7a). */
#ifndef RAFTFS_STORAGED_LOG_SET_ASIDE_H
#define RAFTFS_STORAGED_LOG_SET_ASIDE_H

#include "storaged/log/rebuild.h"

/* Moves the packs to storaged/wrong.packs.<time>, and begins to rebuild the
 * state. */
void set_aside_history(struct rebuild *rebuild);

#endif
