/* Adds the schedules (proto/schedules.h) in this node's state to its status. */
#ifndef RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H
#define RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* Reads the schedules from the extended attributes of the root directory into
 * *status. They are in static memory, and valid until the next call. An
 * attribute that cannot be decoded is left out. */
void schedulestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
