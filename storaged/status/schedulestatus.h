/* The schedules in the status: see proto/schedules.h. */
#ifndef RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H
#define RAFTFS_STORAGED_STATUS_SCHEDULESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* The status points to static memory until the next call. A part that cannot
 * be decoded is left out. */
void schedulestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
