/* This node's supply of ids for new chunks. Log entries give each node a range
 * of ids, called a "grant". Each id is used once. */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_IDS_H
#define RAFTFS_STORAGED_DATA_CHUNK_IDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/runtime.h"

struct chunk_ids;

struct chunk_ids_deps {
	const struct runtime *rt;
	struct submit *submit;
};

struct chunk_ids *chunk_ids_new(const struct chunk_ids_deps *deps);
void chunk_ids_free(struct chunk_ids *ids);

/* Takes the next id. Returns BUSY if no id is at hand; more ids were then
 * requested, so try again soon. */
RFS_MUST_USE enum rfs_err chunk_ids_take(struct chunk_ids *ids,
					 uint64_t *chunk);

/* Requests a range of chunk ids from the cluster, before the first write needs
 * one. */
void chunk_ids_prepare(struct chunk_ids *ids);

/* Forgets the unused ids. Call it when the replicated state says that they no
 * longer belong to this node. */
void chunk_ids_forget(struct chunk_ids *ids);

/* Call it when the cluster's members have changed. The cluster then refuses new
 * chunks whose ids were given out before that change. So the next upload gets
 * new ids, instead of failing and sending its data again. */
void chunk_ids_outdate(struct chunk_ids *ids);

/* Reports that no log entry will ever use this chunk. Nodes delete such a chunk
 * only when the range of ids that it came from has ended, so this call ends the
 * range early. */
void chunk_ids_waste(struct chunk_ids *ids, uint64_t chunk);

/* Call it periodically. It gives up the present range of ids once that range
 * has expired, even if nobody writes. */
void chunk_ids_tick(struct chunk_ids *ids);

/* Returns true if this node may still use ids of the range that starts at
 * `first`. */
bool chunk_ids_in_use(const struct chunk_ids *ids, uint64_t first);

/* Reports that the upload of this chunk continues, so that the range of ids
 * that it came from does not expire. */
void chunk_ids_renew(struct chunk_ids *ids, uint64_t chunk);

#endif
