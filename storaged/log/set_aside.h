/* Gives up a state whose history the cluster has dropped (E7). */
#ifndef RAFTFS_STORAGED_LOG_SET_ASIDE_H
#define RAFTFS_STORAGED_LOG_SET_ASIDE_H

#include "storaged/log/rebuild.h"

/* Moves the packs to storaged/wrong.packs.<time>, and begins a rebuild. */
void set_aside_history(struct rebuild *rebuild);

#endif
