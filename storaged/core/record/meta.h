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
	/* The tag of the latest moment; 0 if there never was a moment. */
	uint64_t last_tag;
	/* This includes ended moments that still have undo records. */
	uint64_t moment_count;
	uint64_t snapshot_count;
	uint64_t kept_bytes; /* bytes of chunks that only moments need */
	int64_t window_ns;   /* the window's length; 0 if there is none */
	int64_t step_ns;
	int64_t since_ns; /* stamp at which the window was turned on */
	/* The stamp of the window's next moment; 0 if nothing has changed since
	 * the last one. */
	int64_t due_ns;
	int64_t era_ns; /* the present era: moment.h */
	/* The cluster time of the next moment. Not used in era 0. */
	int64_t due_time_ns;
	/* Moments up to this stamp are, or were, in the default window. It is
	 * INT64_MAX while the window is the default window, and 0 if there
	 * never was a default window. */
	int64_t default_until_ns;
	/* Bytes of the default window's undo records (undo.h). */
	uint64_t record_bytes;
};

struct meta {
	uint64_t applied_index; /* 0 for an empty state */
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	struct filetime filetime; /* as of ts_ns */
	/* The next number for an inode or a map. Numbers are never reused. */
	uint64_t next_ino;
	/* The first chunk id of the next range. Ids are never reused. */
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
	uint64_t traits; /* The traits that any inode may have (inode.h). */
	struct meta_history history;
	/* True if moments keep the limits of quotas (snapshot/undo.h). */
	bool keeps_quotas;
	bool has_catalog; /* an object store is in use: objects/catalog.h */
	bool bounded;	  /* the rules of bounds.h apply */
	/* Quotas count the inodes below this number by the rules of
	 * bounds.h. */
	uint64_t recounted_below;
};

/* An empty state gives zeros. Returns VERSION for a newer format, CORRUPT, or
 * the engine's error. */
RFS_MUST_USE enum rfs_err meta_load(struct kv *kv, struct meta *meta);
void meta_save(struct kv *kv, const struct meta *meta);

/* The record as it is stored; a view until the next use of kv. */
RFS_MUST_USE enum rfs_err meta_image(struct kv *kv, struct bytes *image);
/* Returns VERSION for a newer format, or CORRUPT. */
RFS_MUST_USE enum rfs_err meta_decode(struct bytes value, struct meta *meta);

/* Cluster time of the last entry. */
static inline int64_t meta_time_ns(const struct meta *meta)
{
	return filetime_at(meta->filetime, meta->ts_ns, meta->ts_ns);
}

#endif
