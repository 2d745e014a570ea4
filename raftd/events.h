/* Turns what peers, storaged, snapshots, the scrubber and the disk report into
 * events of the raft. In all these callbacks, ctx is the struct loop. */
#ifndef RAFTFS_RAFTD_EVENTS_H
#define RAFTFS_RAFTD_EVENTS_H

#include "raftd/storage.h"
#include "raftd/peers.h"
#include "raftd/disk/scrub.h"
#include "raftd/transfer.h"

extern const struct peers_events events_of_peers;
extern const struct storage_events events_of_storage;
extern const struct transfer_events events_of_transfer;
extern const struct scrub_events events_of_scrub;

/* The disk_persisted callback (disk.h): the log is durable up to this entry. */
void events_persisted(void *ctx, uint64_t index, uint64_t term);

/* The logreads_done callback (logreads.h): entries were read from the disk. */
bool events_recalled(void *ctx, const struct raft_recalled *recalled);

#endif
