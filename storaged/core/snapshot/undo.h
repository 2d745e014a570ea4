/* Undo records: the old values of records, from which past states of the tree
 * ("moments") are read (rule V1).
 *
 * The first change of a record after a moment saves the old value, or the fact
 * that there was none. It is stored under the record's key and the moment's
 * time. So a moment shows the first undo record at or after its own time. If
 * there is no such undo record, it shows the present record. A saved extent
 * keeps its chunk from being freed (V2).
 *
 * The record of a directory quota changes with each write, so it is saved only
 * when it is erased. A moment shows the quota's limits, but not its usage (V8).
 *
 * meta_history.record_bytes is the total size of the undo records of the
 * default retention window. These records are marked. A record loses the mark
 * when a moment with a name takes it over.
 *
 * Every function that takes a transaction moves its cursor.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_UNDO_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_UNDO_H

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/snapshot/moment.h"

/* A transaction that saves old values as it writes. Commands use it like any
 * other kv. */
struct undo_writer {
	struct kv kv;
	struct kv *below;
	bool keeps_quotas;
	/* Points to a counter of the saved bytes, which each save increases. It
	 * is NULL unless the cluster keeps past states for its default period
	 * (history_is_default()). */
	uint64_t *record_bytes;
	bool tree_changed;
	bool knows_newest;
	/* The newest past state, for which old values are saved; all zero if
	 * there is none. */
	struct moment newest;
	uint8_t image[1 + INODE_XATTR_VALUE_MAX];
};

/* Sets up writer->kv as a wrapper of `below`; write through it from now on. The
 * newest past state is looked up at the first change of the tree. No newer
 * state may be added after that. */
void undo_begin(struct undo_writer *writer, struct kv *below,
		bool keeps_quotas);

/* Returns true for the keys that get undo records: inodes, names, extents,
 * symbolic links, extended attributes and directory quotas. */
bool undo_covers(struct bytes key);

/* Returns true if the key alone shows that its record was made after the
 * moment, so that it needs no undo record. undo_covers() must be true for the
 * key. */
bool undo_is_newer(struct bytes key, const struct moment *moment);

/* Gets the value that the key had in the past state `moment`. undo_covers()
 * must be true for the key. Returns NOENT if the key did not exist then. */
RFS_MUST_USE enum rfs_err undo_get(struct kv *kv, const struct moment *moment,
				   struct bytes key, struct bytes *value);

/* Returns the log time of the key's first saved old value after ts_ns, or 0 if
 * there is none. */
int64_t undo_after(struct kv *kv, struct bytes key, int64_t ts_ns);

/* Finds the first key at or after `from` that has a saved old value, from any
 * time. */
RFS_MUST_USE enum rfs_err undo_seek(struct kv *kv, struct bytes from,
				    struct bytes *key);

/* An undo record. `key` and `value` point into kv, like results of
 * kv_seek(). */
struct undo_record {
	struct bytes key;
	int64_t ts_ns;
	bool has_value; /* false if the key had no record at that time */
	struct bytes value;
};

/* Finds the first undo record at or after this key and log time, ordered by key
 * and then by time. It may belong to a later key. Returns NOENT if there is
 * none. */
RFS_MUST_USE enum rfs_err undo_seek_record(struct kv *kv, struct bytes key,
					   int64_t ts_ns,
					   struct undo_record *record);
/* Gets the next undo record. The cursor must not have moved since the previous
 * one. */
RFS_MUST_USE enum rfs_err undo_next_record(struct kv *kv,
					   struct undo_record *record);

/* Finds the lowest key at or after `from` that has an undo record at or after
 * the log time ts_ns. It takes two seeks for each past state since ts_ns, and
 * returns FULL if there are more than moments_max of them. */
RFS_MUST_USE enum rfs_err undo_seek_since(struct kv *kv, struct bytes from,
					  int64_t ts_ns, uint64_t moments_max,
					  struct bytes *key);

/* Finds the lowest key at or after `from` that has an undo record with exactly
 * the log time ts_ns. */
RFS_MUST_USE enum rfs_err undo_seek_at(struct kv *kv, struct bytes from,
				       int64_t ts_ns, struct bytes *key);

/* The undo record of an extent. */
struct undo_extent {
	uint64_t map;
	/* extent.chunk is 0 if no extent ended at this offset at that time. */
	struct chunkmap_extent extent;
	int64_t ts_ns;
};

/* Finds the first undo record of an extent at or after saved->map, .extent.end
 * and .ts_ns, compared in that order. It may belong to a later map. */
RFS_MUST_USE enum rfs_err undo_seek_extent(struct kv *kv,
					   struct undo_extent *saved);

/* For compaction: overwrites an undo record that named old_chunk with *saved,
 * and moves its reference to the new chunk. */
void undo_replace_extent(struct apply *a, const struct undo_extent *saved,
			 uint64_t old_chunk);

/* Removes the undo records of the past state at ts_ns, which is no longer kept.
 * A record moves to the next older state if that state needs it. Otherwise the
 * record is deleted. Each record takes 1 from *budget. Returns true if no
 * record is left. */
bool undo_hand_down(struct apply *a, int64_t ts_ns, uint32_t *budget);

#endif
