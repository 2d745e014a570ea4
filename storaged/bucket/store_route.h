/* Reads a range of an object through this node's objectd, or through a peer's.
 *
 * The next way is tried when one fails or falls silent, and the first data that
 * arrives is used. A node that cannot use the store asks its peers first. A
 * peer never passes a request on.
 *
 * An error says something about the object only if it comes from a node that
 * has found the cluster's identity in the store (STORAGE.md O8, O9).
 */
#ifndef RAFTFS_STORAGED_BUCKET_STORE_ROUTE_H
#define RAFTFS_STORAGED_BUCKET_STORE_ROUTE_H

#include "storaged/bucket/store_probe.h"
#include "storaged/peer/cluster.h"

struct store_route;

/* NULL: no memory. Both are borrowed. */
struct store_route *store_route_new(const struct objects_deps *deps,
				    struct cluster *cluster);
/* After bucket_stop() and cluster_stop_asking(). It takes NULL. */
void store_route_free(struct store_route *route);

/* As bucket_get(). CLOSED: no node that answers can use the store. */
void store_route_get(struct store_route *route, const char *name,
		     uint64_t offset, uint32_t bytes, bucket_done *done,
		     void *ctx);
/* Inside `done`: the reason of its error, for people. */
const char *store_route_reason(const struct store_route *route);

/* Answers a peer's cluster_get_object(). `done` may be called from inside. */
void store_route_serve(struct store_route *route, const char *name,
		       uint64_t offset, uint32_t bytes, cluster_get_done *done,
		       void *ctx);

/* True if the store has answered through a peer in the last seconds. */
bool store_route_has_peer(const struct store_route *route);
/* This node's error in a recent read that worked through a peer; or "". */
const char *store_route_fault(const struct store_route *route);

#endif
