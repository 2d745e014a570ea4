/* The object store, as the nodes report it. Pure. */
#ifndef RAFTFS_HEALTH_STORE_H
#define RAFTFS_HEALTH_STORE_H

#include "health/collect.h"

#define STORE_TEXT_MAX 128

/* NULL: the node did not answer, or knows nothing of a store. */
const DistributedFs__ObjectsStatus *store_of(const struct collect_node *node);

/* The report of the node with the newest state, or NULL as above. */
const DistributedFs__ObjectsStatus *
store_newest(const struct collect_nodes *nodes);

/* Some storaged has answered, so NULL from store_newest() means "off". */
bool store_is_known(const struct collect_nodes *nodes);

/* `store` may be NULL, which counts as "off". */
bool store_mode_is(const DistributedFs__ObjectsStatus *store, const char *mode);

/* Some node has failed to use the store, and no node reaches it. */
bool store_fails_everywhere(const struct collect_nodes *nodes);

/* The most that one node has cached. */
uint64_t store_cached_bytes(const struct collect_nodes *nodes);

/* "1.5 GiB stored, 200 MiB cached, 0 B waiting" into text, returned. */
const char *store_text(uint64_t stored_bytes, uint64_t cached_bytes,
		       uint64_t waiting_bytes, char text[STORE_TEXT_MAX]);

/* How far the bucket lags as a copy, into text, returned:
 * "a recovery gives the state of 5 min ago". The store must be on. */
const char *store_lag_text(const struct collect_nodes *nodes,
			   char text[STORE_TEXT_MAX]);

#endif
