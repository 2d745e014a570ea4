/* The meta record of the state: the applied index, the next numbers to assign,
 * and totals. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_META_H
#define RAFTFS_STORAGED_CORE_RECORD_META_H

#include <stdint.h>

#include "common/err.h"
#include "common/filetime.h"
#include "storaged/core/record/kv.h"

/* Snapshots and the window: history.h. */
struct meta_history {
	uint64_t last_tag;     /* 0: there never was a moment */
	uint64_t moment_count; /* also ended ones with undo records */
	uint64_t snapshot_count;
	uint64_t kept_bytes; /* of chunks that only moments need */
	int64_t window_ns;   /* 0: there is no window */
	int64_t step_ns;
	int64_t since_ns; /* stamp at which the window was turned on */
	int64_t due_ns;	  /* stamp of its next moment; 0: nothing has changed */
	int64_t era_ns;	  /* the present era: moment.h */
	int64_t due_time_ns; /* except in era 0: cluster time of that moment */
	/* Moments up to this stamp are, or were, in the default window.
	 * INT64_MAX: the window is the default window. 0: there never was one.
	 */
	int64_t default_until_ns;
	uint64_t
		record_bytes; /* of the default window's undo records: undo.h */
};

struct meta {
	uint64_t applied_index; /* 0: an empty state */
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	struct filetime filetime; /* as of ts_ns */
	uint64_t next_ino;	  /* inode and map numbers; never reused */
	uint64_t next_chunk;	  /* for grants; never reused */
	uint64_t inode_count;
	uint64_t chunk_count;
	uint64_t chunk_bytes;
	uint64_t session_count;
	uint64_t trash_count;
	/* Of the ids handed out, those that were before the last change of the
	 * members: none of them can be named for the first time (F1). */
	uint64_t stale_below;
	uint64_t quota_count;
	uint64_t
		hold_count; /* also ended ones, until nothing is left of them */
	uint64_t traits;    /* that inodes may have (inode.h) */
	struct meta_history history;
	bool keeps_quotas; /* moments keep their limits: snapshot/undo.h */
	bool has_catalog;  /* an object store is in use: objects/catalog.h */
	bool bounded;	   /* the rules of bounds.h apply */
	/* Quotas count the inodes below this number by those rules. */
	uint64_t recounted_below;
};

/* An empty state gives zeros. VERSION: a newer format; CORRUPT; the engine's
 * own. */
RFS_MUST_USE enum rfs_err meta_load(struct kv *kv, struct meta *meta);
void meta_save(struct kv *kv, const struct meta *meta);

/* The record as it is stored; a view until the next use of kv. */
RFS_MUST_USE enum rfs_err meta_image(struct kv *kv, struct bytes *image);
/* VERSION, CORRUPT. */
RFS_MUST_USE enum rfs_err meta_decode(struct bytes value, struct meta *meta);

/* Cluster time of the last entry. */
static inline int64_t meta_time_ns(const struct meta *meta)
{
	return filetime_at(meta->filetime, meta->ts_ns, meta->ts_ns);
}

#endif
