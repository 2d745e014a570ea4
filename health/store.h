/* Summarizes what the nodes report about the S3 object store. The functions do
 * no I/O. */
#ifndef RAFTFS_HEALTH_STORE_H
#define RAFTFS_HEALTH_STORE_H

#include "health/collect.h"

#define STORE_TEXT_MAX 128

/* Returns the node's report on the object store. Returns NULL if the node did
 * not answer, or knows of no object store. */
const DistributedFs__ObjectsStatus *store_of(const struct collect_node *node);

/* Returns the report on the object store from the node with the newest state.
 * Returns NULL if no node answered, or if that node knows of no object store.
 */
const DistributedFs__ObjectsStatus *
store_newest(const struct collect_nodes *nodes);

/* Returns true if some storaged has answered. In that case NULL from
 * store_newest() means that the object store is off. */
bool store_is_known(const struct collect_nodes *nodes);

/* Returns true if the object store is in this mode. `store` may be NULL, which
 * counts as the mode "off". */
bool store_mode_is(const DistributedFs__ObjectsStatus *store, const char *mode);

/* Returns true if some node has failed to use the object store, and no node
 * reaches it. */
bool store_fails_everywhere(const struct collect_nodes *nodes);

/* Returns the largest amount of data that one node has cached. */
uint64_t store_cached_bytes(const struct collect_nodes *nodes);

/* Writes a text such as "1.5 GiB stored, 200 MiB cached, 0 B waiting", and
 * returns `text`. */
const char *store_text(uint64_t stored_bytes, uint64_t cached_bytes,
		       uint64_t waiting_bytes, char text[STORE_TEXT_MAX]);

/* Writes how far the copy in the bucket lags behind the cluster, such as "a
 * recovery gives the state of 5 min ago", and returns `text`. The object store
 * must be on. */
const char *store_lag_text(const struct collect_nodes *nodes,
			   char text[STORE_TEXT_MAX]);

#endif
