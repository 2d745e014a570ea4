/* struct meta, the one record of the replicated state that describes the state
 * as a whole. It has the applied log index, the next numbers to assign, and
 * totals. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_META_H
#define RAFTFS_STORAGED_CORE_RECORD_META_H

#include <stdint.h>

#include "common/err.h"
#include "common/filetime.h"
#include "storaged/core/record/kv.h"

/* Counters and settings of the "moments", the past states of the file tree that
 * the cluster keeps (history.h). A moment is a snapshot, an undo point, or a
 * step of the window, the recent period whose states are kept. */
struct meta_history {
	/* The tag of the latest moment; 0 if there never was a moment. A tag is
	 * the number that identifies a moment inside inode numbers. */
	uint64_t last_tag;
	/* The number of moments, including ended ones whose saved old values
	 * (undo records) are not deleted yet. */
	uint64_t moment_count;
	uint64_t snapshot_count;
	uint64_t kept_bytes; /* bytes of chunks that only moments need */
	/* How long past states of the tree are kept (the retention window); 0
	 * if there is no such window. */
	int64_t window_ns;
	int64_t step_ns;
	/* Log time at which the retention window was turned on. */
	int64_t since_ns;
	/* Log time at which the retention window next saves a state of the
	 * tree; 0 if no file has changed since the last saved state. */
	int64_t due_ns;
	/* Log time at which the present era began. A new era begins when
	 * cluster time is set back (moment.h). */
	int64_t era_ns;
	/* Cluster time at which the retention window next saves a state of the
	 * tree. Not used while era_ns is 0. */
	int64_t due_time_ns;
	/* The log time at which the default retention period was replaced. A
	 * cluster keeps past states for that default period until the
	 * administrator sets another one. The value is INT64_MAX while the
	 * default is in use, and 0 if it never was. */
	int64_t default_until_ns;
	/* The size of the old record values that are saved for past states
	 * while the default retention period applies (undo.h). */
	uint64_t record_bytes;
	/* The most file data that the default window may keep; 0 if the
	 * administrator has set no limit. */
	uint64_t limit_bytes;
	/* The range of log times that covers all pins (pins.h). Both are 0 if
	 * there is no pin. */
	int64_t pinned_from_ns, pinned_until_ns;
	/* The last time that the default window has lost its oldest part. All
	 * zero if that has not happened since the window was set. */
	struct meta_shortening {
		int64_t time_ns; /* cluster time */
		uint32_t cause;	 /* enum give_way_cause */
		uint32_t node;	 /* the node whose disk was short, or 0 */
	} shortened;
};

struct meta {
	uint64_t applied_index; /* 0 for an empty state */
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	/* Converts log time to the time that users see; valid at ts_ns. */
	struct filetime filetime;
	/* The next number to give to an inode or to a map of extents. Numbers
	 * are never reused. */
	uint64_t next_ino;
	/* The first chunk id that no node has been given yet. Nodes get ids in
	 * ranges. Ids are never reused. */
	uint64_t next_chunk;
	uint64_t inode_count;
	uint64_t chunk_count;
	uint64_t chunk_bytes;
	uint64_t session_count;
	uint64_t trash_count;
	/* The lowest chunk id that was handed out after the members last
	 * changed. A log entry must not introduce a chunk with a lower id,
	 * because that chunk may not be on a majority of the present members
	 * (F1). */
	uint64_t stale_below;
	uint64_t quota_count;
	/* The number of delegations and leases, including ended ones
	 * that still have records. */
	uint64_t hold_count;
	/* The union of all flags that were ever set in inode.traits of an
	 * inode, such as INODE_HAS_ACL. */
	uint64_t traits;
	struct meta_history history;
	/* True if a change of a quota's limits saves the old limits for
	 * snapshots and other past states (snapshot/undo.h). */
	bool keeps_quotas;
	bool has_catalog; /* an object store is in use: objects/catalog.h */
	/* True once the cluster uses the rules of bounds.h, which limit the
	 * work of one log entry. */
	bool bounded;
	/* For inodes below this number, quotas also count extended attributes
	 * and symlink targets. The other inodes still have to be recounted
	 * (bounds.h). */
	uint64_t recounted_below;
};

/* Loads struct meta from its record; an empty state gives all zeros. Returns
 * VERSION for a newer format, CORRUPT, or the error of the key-value engine. */
RFS_MUST_USE enum rfs_err meta_load(struct kv *kv, struct meta *meta);
void meta_save(struct kv *kv, const struct meta *meta);

/* Sets *image to the stored encoding of struct meta. The bytes belong to kv,
 * and are valid until its next use. */
RFS_MUST_USE enum rfs_err meta_image(struct kv *kv, struct bytes *image);
/* Decodes a stored struct meta. Returns VERSION for a newer format, or CORRUPT.
 */
RFS_MUST_USE enum rfs_err meta_decode(struct bytes value, struct meta *meta);

/* Returns the cluster time, as users see it, of the last applied log entry. */
static inline int64_t meta_time_ns(const struct meta *meta)
{
	return filetime_at(meta->filetime, meta->ts_ns, meta->ts_ns);
}

#endif
