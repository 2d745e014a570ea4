/* Adds the mutes in this node's state to its status. A mute is an
 * administrator's order not to report a fault (proto/mute.h). */
#ifndef RAFTFS_STORAGED_STATUS_MUTESTATUS_H
#define RAFTFS_STORAGED_STATUS_MUTESTATUS_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"

/* Reads the mutes from the extended attributes of the root directory into
 * *status. They are valid until the next call. An attribute that does not have
 * the format of a mute is ignored. */
void mutestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status);

#endif
