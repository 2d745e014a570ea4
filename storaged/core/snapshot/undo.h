/* Undo records: what a record of the tree was before it changed (rule V1).
 *
 * The first change of a record after a moment saves the old value, or that
 * there was none, under the record's key and the moment's time. So a moment
 * shows the first undo record at or after its own time, or the present record
 * if there is no such undo record. A saved extent keeps its chunk from being
 * freed (V2).
 *
 * The record of a directory quota changes with each write, so it is saved only
 * when it is erased. A moment shows the quota's limits, but not its usage (V8).
 *
 * meta_history.record_bytes is the total size of the undo records of the
 * default window. Such a record has a mark, which it loses when a moment with a
 * name takes it over.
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
	/* the total to update; NULL without a default window */
	uint64_t *record_bytes;
	bool tree_changed;
	bool knows_newest;
	struct moment newest; /* all zero if there is no moment */
	uint8_t image[1 + INODE_XATTR_VALUE_MAX];
};

/* Write through writer->kv from now on. The newest moment is looked up at the
 * first change of the tree, and must stay the newest from then on. */
void undo_begin(struct undo_writer *writer, struct kv *below,
		bool keeps_quotas);

/* Returns true for the keys that get undo records: inodes, names, extents,
 * symbolic links, extended attributes and directory quotas. */
bool undo_covers(struct bytes key);

/* Returns true if the key alone shows that its record was made after the
 * moment, so that it needs no undo record. undo_covers() must be true for the
 * key. */
bool undo_is_newer(struct bytes key, const struct moment *moment);

/* Gets the value that a covered key had at the moment. Returns NOENT if it had
 * no record. */
RFS_MUST_USE enum rfs_err undo_get(struct kv *kv, const struct moment *moment,
				   struct bytes key, struct bytes *value);

/* Returns the stamp of the key's first undo record after ts_ns, or 0 if there
 * is none. */
int64_t undo_after(struct kv *kv, struct bytes key, int64_t ts_ns);

/* The first key at or after `from` that has an undo record of any moment. */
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

/* Finds the first undo record at or after this key and stamp, ordered by key
 * and then by stamp. It may belong to a later key. Returns NOENT if there is
 * none. */
RFS_MUST_USE enum rfs_err undo_seek_record(struct kv *kv, struct bytes key,
					   int64_t ts_ns,
					   struct undo_record *record);
/* Gets the next undo record. The cursor must not have moved since the previous
 * one. */
RFS_MUST_USE enum rfs_err undo_next_record(struct kv *kv,
					   struct undo_record *record);

/* Finds the lowest key at or after `from` that has an undo record at or after
 * ts_ns. It takes two seeks for each moment since ts_ns, and returns FULL if
 * there are more than moments_max such moments. */
RFS_MUST_USE enum rfs_err undo_seek_since(struct kv *kv, struct bytes from,
					  int64_t ts_ns, uint64_t moments_max,
					  struct bytes *key);

/* Finds the lowest key at or after `from` that has an undo record with exactly
 * this stamp. */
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

/* Passes the undo records of the ended moment at ts_ns to the previous moment,
 * or removes those that the previous moment does not need. Each record takes 1
 * from *budget. Returns true if no record is left. */
bool undo_hand_down(struct apply *a, int64_t ts_ns, uint32_t *budget);

#endif
