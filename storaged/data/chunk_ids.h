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

/* The next id. BUSY: none here now, more were asked for; come back soon. */
RFS_MUST_USE enum rfs_err chunk_ids_take(struct chunk_ids *ids,
					 uint64_t *chunk);

/* Ask for a supply before the first write needs it. */
void chunk_ids_prepare(struct chunk_ids *ids);

/* Forget the supply (the state says it is not ours any more). */
void chunk_ids_forget(struct chunk_ids *ids);

/* The members have changed, so the state will refuse the ids at hand. The next
 * upload gets new ones, instead of sending its data twice. */
void chunk_ids_outdate(struct chunk_ids *ids);

/* This chunk may stay unnamed. Nodes delete it only when its grant has
 * ended, so that ends early. */
void chunk_ids_waste(struct chunk_ids *ids, uint64_t chunk);

/* Stops using a grant whose time is over, also if nobody writes. */
void chunk_ids_tick(struct chunk_ids *ids);

/* May ids of the grant that starts there still be used here? */
bool chunk_ids_in_use(const struct chunk_ids *ids, uint64_t first);

/* The upload of this chunk goes on: its grant stays in use. */
void chunk_ids_renew(struct chunk_ids *ids, uint64_t chunk);

#endif
