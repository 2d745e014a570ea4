/* Reads the mutes of faults (proto/mute.h) from this node's state, and adds
 * them to the status. */
#ifndef RAFTFS_STORAGED_STATUS_MUTESTATUS_H
#define RAFTFS_STORAGED_STATUS_MUTESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* The mutes in *status are valid until the next call. An attribute that does
 * not have the format of a mute is ignored. */
void mutestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
