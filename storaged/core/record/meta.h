/* The meta record of the state: the applied index, the next numbers to assign,
 * and totals. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_META_H
#define RAFTFS_STORAGED_CORE_RECORD_META_H

#include <stdint.h>

#include "common/err.h"
#include "common/filetime.h"
#include "storaged/core/record/kv.h"

/*
 * Counters and settings of the "moments", the past states of the file tree that
 * the cluster keeps (history.h). A moment is a snapshot, an undo point, or a
 * step of the window, the recent period whose states are kept.
 */
struct meta_history {
	/*
	 * The tag of the latest moment; 0 if there never was a moment. A tag is
	 * the number that identifies a moment inside inode numbers.
	 */
	uint64_t last_tag;
	/*
	 * The number of moments, including ended ones whose saved old values
	 * (undo records) are not deleted yet.
	 */
	uint64_t moment_count;
	uint64_t snapshot_count;
	uint64_t kept_bytes; /* bytes of chunks that only moments need */
	int64_t window_ns;   /* the window's length; 0 if there is none */
	int64_t step_ns;
	int64_t since_ns; /* Log time at which the window was turned on. */
	/*
	 * Log time of the window's next moment; 0 if no file has changed since
	 * the previous moment.
	 */
	int64_t due_ns;
	/*
	 * Log time at which the present era began. A new era begins when
	 * cluster time is set back (moment.h).
	 */
	int64_t era_ns;
	/*
	 * The cluster time of the window's next moment. Not used while era_ns
	 * is 0.
	 */
	int64_t due_time_ns;
	/*
	 * A cluster keeps past states for a default period (the default window)
	 * until the administrator sets another period. This is the log time at
	 * which that default ended; INT64_MAX while it is in use, and 0 if it
	 * never was.
	 */
	int64_t default_until_ns;
	/*
	 * Bytes of the old record values that are saved for the past states of
	 * that default period (undo.h).
	 */
	uint64_t record_bytes;
};

struct meta {
	uint64_t applied_index; /* 0 for an empty state */
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	/* Converts log time to the time that users see; valid at ts_ns. */
	struct filetime filetime;
	/*
	 * The next number to give to an inode or to a map of extents. Numbers
	 * are never reused.
	 */
	uint64_t next_ino;
	/*
	 * The first chunk id that no node has been given yet. Nodes get ids in
	 * ranges. Ids are never reused.
	 */
	uint64_t next_chunk;
	uint64_t inode_count;
	uint64_t chunk_count;
	uint64_t chunk_bytes;
	uint64_t session_count;
	uint64_t trash_count;
	/* Chunk ids below this were handed out before the members last changed.
	 * No entry may name such an id for the first time, because its chunk
	 * may not be on a majority of the present members (F1). */
	uint64_t stale_below;
	uint64_t quota_count;
	/* The number of delegations and leases, including ended ones
	 * that still have records. */
	uint64_t hold_count;
	/*
	 * The flags that inode.traits of any inode may have, such as
	 * INODE_HAS_ACL.
	 */
	uint64_t traits;
	struct meta_history history;
	/*
	 * True if a change of a quota's limits saves the old limits for
	 * snapshots and other past states (snapshot/undo.h).
	 */
	bool keeps_quotas;
	bool has_catalog; /* an object store is in use: objects/catalog.h */
	/*
	 * True once the cluster uses the rules of bounds.h, which limit the
	 * work of one log entry.
	 */
	bool bounded;
	/*
	 * For inodes below this number, quotas also count extended attributes
	 * and symlink targets. The other inodes still have to be recounted
	 * (bounds.h).
	 */
	uint64_t recounted_below;
};

/*
 * Loads struct meta from its record; an empty state gives all zeros. Returns
 * VERSION for a newer format, CORRUPT, or the error of the key-value engine.
 */
RFS_MUST_USE enum rfs_err meta_load(struct kv *kv, struct meta *meta);
void meta_save(struct kv *kv, const struct meta *meta);

/*
 * Sets *image to the stored encoding of struct meta. The bytes belong to kv,
 * and are valid until its next use.
 */
RFS_MUST_USE enum rfs_err meta_image(struct kv *kv, struct bytes *image);
/*
 * Decodes a stored struct meta. Returns VERSION for a newer format, or CORRUPT.
 */
RFS_MUST_USE enum rfs_err meta_decode(struct bytes value, struct meta *meta);

/* Returns the cluster time, as users see it, of the last applied log entry. */
static inline int64_t meta_time_ns(const struct meta *meta)
{
	return filetime_at(meta->filetime, meta->ts_ns, meta->ts_ns);
}

#endif
