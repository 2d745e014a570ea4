/* The mutes of faults (proto/mute.h) in this node's state, for the status. */
#ifndef RAFTFS_STORAGED_STATUS_MUTESTATUS_H
#define RAFTFS_STORAGED_STATUS_MUTESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* The mutes in *status are valid until the next call. Attributes of another
 * form are ignored. */
void mutestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
