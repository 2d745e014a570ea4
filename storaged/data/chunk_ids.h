/* This node's supply of chunk ids. The log grants ranges of them; each id is
 * used once. */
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

/* Ask for a supply before the first write needs it. */
void chunk_ids_prepare(struct chunk_ids *ids);

/* Forgets the supply. Call it when the state says that these ids no longer
 * belong to this node. */
void chunk_ids_forget(struct chunk_ids *ids);

/* Call it when the members have changed, because the state will then refuse the
 * ids at hand. The next upload gets new ids, instead of sending its data
 * twice. */
void chunk_ids_outdate(struct chunk_ids *ids);

/* Reports that no entry may ever name this chunk. Nodes delete such a chunk
 * only when its grant has ended, so the grant is ended early. */
void chunk_ids_waste(struct chunk_ids *ids, uint64_t chunk);

/* Stops using a grant whose time is over, also if nobody writes. */
void chunk_ids_tick(struct chunk_ids *ids);

/* Returns true if this node may still use ids of the grant that starts at
 * `first`. */
bool chunk_ids_in_use(const struct chunk_ids *ids, uint64_t first);

/* Reports that the upload of this chunk continues, so that its grant stays in
 * use. */
void chunk_ids_renew(struct chunk_ids *ids, uint64_t chunk);

#endif
