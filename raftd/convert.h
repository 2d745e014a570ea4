/* Raft's messages and entries as protobuf, and back.
 *
 * Messages come from authenticated peers, but are checked like any input: a
 * malformed one is INVALID and never reaches the core.
 */
#ifndef RAFTFS_RAFTD_CONVERT_H
#define RAFTFS_RAFTD_CONVERT_H

#include "common/err.h"
#include "common/config/config.h"
#include "peer.pb-c.h"
#include "raftd/core/raft.h"

/* Room for the protobuf form of one outgoing message. Its pointers borrow from
 * the raft_message that was converted. */
struct convert_out {
	DistributedFs__RaftMessage message;
	DistributedFs__SnapshotMeta snapshot;
	DistributedFs__LogEntry entry[RAFT_ENTRIES_MAX];
	DistributedFs__LogEntry *entries[RAFT_ENTRIES_MAX];
};

/* Converts *m to protobuf, in out->message. m->append.count must be at most
 * RAFT_ENTRIES_MAX. */
void convert_message(const struct raft_message *m, struct convert_out *out);
void convert_entry(const struct raft_entry *entry, DistributedFs__LogEntry *out);
void convert_meta(const struct raft_snapshot_meta *meta,
		  DistributedFs__SnapshotMeta *out);

/* Bytes an entry takes inside a message, at most. */
size_t convert_entry_bytes(const struct raft_entry *entry);

/* Parses a received message. *m borrows from `in` and from `entries`. The
 * caller takes `from` and `to` from the authenticated connection, not from the
 * message. Returns INVALID if the message is malformed. */
RFS_MUST_USE enum rfs_err
convert_parse(const DistributedFs__RaftMessage *in, uint32_t from, uint32_t to,
	      struct raft_entry entries[RAFT_ENTRIES_MAX],
	      struct raft_message *m);
void convert_parse_meta(const DistributedFs__SnapshotMeta *in,
			struct raft_snapshot_meta *meta);

#endif
