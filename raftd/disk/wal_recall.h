/* Reads entries back from a segment, for a peer that lags.
 *
 * A segment also holds entries that a later record has voided. So it is scanned
 * to its end first, and only entries that still count are returned (D11).
 * Damage may hide a record that voids entries, so no entry before damage is
 * returned either.
 *
 * Threads: any, one at a time for one reader. Everything may block.
 */
#ifndef RAFTFS_RAFTD_DISK_WAL_RECALL_H
#define RAFTFS_RAFTD_DISK_WAL_RECALL_H

#include "raftd/disk/backlog.h"

#define WAL_RECALL_ENTRIES 2048u
/* One call of wal_recall_entries() stops after the entry that takes it beyond
 * this many bytes. */
#define WAL_RECALL_BYTES (2u * 1024 * 1024)

/* A reader. It remembers its scan of one segment. */
struct wal_recall;

/* dir is borrowed. Returns NULL if memory is short. */
struct wal_recall *wal_recall_new(const char *dir);
/* recall may be NULL. */
void wal_recall_free(struct wal_recall *recall);

/* Gets the term and stamp of the entry at `place`. Returns NOENT if the entry
 * cannot be read there; any damage is logged. */
RFS_MUST_USE enum rfs_err wal_recall_meta(struct wal_recall *recall,
					  const struct backlog_place *place,
					  struct raft_snapshot_meta *meta);

/* Reads entries from `place` on, and returns their number; 0 if the first
 * cannot be read there. They are valid until the next call. */
uint32_t wal_recall_entries(struct wal_recall *recall,
			    const struct backlog_place *place,
			    const struct raft_entry **entries);

/* Call it after a read at `place` has failed. Returns the index of the next
 * entry that may be readable. */
uint64_t wal_recall_next_readable(const struct wal_recall *recall,
				  const struct backlog_place *place);

#endif
