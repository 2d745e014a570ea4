/* Adds the schedules (proto/schedules.h) in this node's state to its status. */
#ifndef RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H
#define RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* The schedules in *status are in static memory, and valid until the next call.
 * A part that cannot be decoded is left out. */
void schedulestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
