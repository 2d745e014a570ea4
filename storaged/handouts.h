/* Receives the descriptors that the supervisor hands out: those of the shared
 * pages, and of the links to raftd and timesyncd. */
#ifndef RAFTFS_STORAGED_HANDOUTS_H
#define RAFTFS_STORAGED_HANDOUTS_H

#include "proto/supervised.h"
#include "storaged/storaged.h"

/* The `ctx` of these callbacks is the struct storaged. */
extern const struct supervised_events handouts_events;

#endif
