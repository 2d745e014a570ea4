/* Undo records: what a record of the tree was before it changed (rule V1).
 *
 * The first change of a record after a moment saves the old value, or that
 * there was none, under the record's key and the moment's time. So a moment
 * shows the first undo record at or after its own time, and without one the
 * present record. A saved extent keeps its chunk (V2).
 *
 * The record of a directory quota changes with each write, so it is saved only
 * when it is erased. A moment shows its limits, but not its usage (V8).
 *
 * meta_history.record_bytes sums the undo records of the default window. Such a
 * record has a mark, which it loses when a moment with a name takes it over.
 *
 * Every function that takes a transaction moves its cursor.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_UNDO_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_UNDO_H

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/snapshot/moment.h"

/* A transaction that saves old values as it writes. Commands do not know. */
struct undo_writer {
	struct kv kv;
	struct kv *below;
	bool keeps_quotas;
	uint64_t *record_bytes; /* NULL: there is no default window */
	bool tree_changed;
	bool knows_newest;
	struct moment newest; /* all zero: there is none */
	uint8_t image[1 + INODE_XATTR_VALUE_MAX];
};

/* Write through writer->kv from now on. The newest moment is looked up at the
 * first change of the tree, and must stay the newest from then on. */
void undo_begin(struct undo_writer *writer, struct kv *below,
		bool keeps_quotas);

/* Inodes, names, extents, symbolic links, extended attributes and directory
 * quotas. */
bool undo_covers(struct bytes key);

/* Does such a key alone show that its record was made after the moment? Then it
 * needs no undo record. */
bool undo_is_newer(struct bytes key, const struct moment *moment);

/* The value of such a key at the moment. NOENT: it had none. */
RFS_MUST_USE enum rfs_err undo_get(struct kv *kv, const struct moment *moment,
				   struct bytes key, struct bytes *value);

/* The time of the key's first undo record after ts_ns; 0: none. */
int64_t undo_after(struct kv *kv, struct bytes key, int64_t ts_ns);

/* The first key at or after `from` that has an undo record of any moment. */
RFS_MUST_USE enum rfs_err undo_seek(struct kv *kv, struct bytes from,
				    struct bytes *key);

/* An undo record. Its views are those of kv_seek(). */
struct undo_record {
	struct bytes key;
	int64_t ts_ns;
	bool has_value; /* False: the key had no record then. */
	struct bytes value;
};

/* The first one at or after this key and time, in that order. It may be of a
 * later key. NOENT: there is none. */
RFS_MUST_USE enum rfs_err undo_seek_record(struct kv *kv, struct bytes key,
					   int64_t ts_ns,
					   struct undo_record *record);
/* The following one. The cursor must not have moved since. */
RFS_MUST_USE enum rfs_err undo_next_record(struct kv *kv,
					   struct undo_record *record);

/* The lowest key from `from` on that has an undo record at or after ts_ns.
 * It takes two seeks for each moment since then. FULL: there are more than
 * moments_max of them. */
RFS_MUST_USE enum rfs_err undo_seek_since(struct kv *kv, struct bytes from,
					  int64_t ts_ns, uint64_t moments_max,
					  struct bytes *key);

/* The lowest key from `from` on that has an undo record of exactly this time.
 */
RFS_MUST_USE enum rfs_err undo_seek_at(struct kv *kv, struct bytes from,
				       int64_t ts_ns, struct bytes *key);

/* The undo record of an extent. */
struct undo_extent {
	uint64_t map;
	struct chunkmap_extent extent; /* chunk 0: none ended there */
	int64_t ts_ns;
};

/* Find the first one at or after saved->map, .extent.end and .ts_ns, in that
 * order. It may be of a later map. */
RFS_MUST_USE enum rfs_err undo_seek_extent(struct kv *kv,
					   struct undo_extent *saved);

/* For compaction: the record named old_chunk, and gets this value instead. */
void undo_replace_extent(struct apply *a, const struct undo_extent *saved,
			 uint64_t old_chunk);

/* The moment of this time has ended. Give its undo records to the moment before
 * it, or remove them if that one does not need them. Each takes one from
 * *budget. True: none is left. */
bool undo_hand_down(struct apply *a, int64_t ts_ns, uint32_t *budget);

#endif
