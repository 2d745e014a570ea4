/* Reads a range of an object through this node's objectd, or through a peer's.
 *
 * The next way is tried when one fails or falls silent, and the first data that
 * arrives is used. A node that cannot use the object store asks its peers
 * first. A peer never passes a request on.
 *
 * An error says something about the object only if it comes from a node that
 * has found the cluster's identity in the object store (STORAGE.md O8, O9).
 */
#ifndef RAFTFS_STORAGED_BUCKET_STORE_ROUTE_H
#define RAFTFS_STORAGED_BUCKET_STORE_ROUTE_H

#include "storaged/bucket/store_probe.h"
#include "storaged/peer/cluster.h"

struct store_route;

/* Returns NULL if out of memory. Both arguments are borrowed. */
struct store_route *store_route_new(const struct objects_deps *deps,
				    struct cluster *cluster);
/* Call it after bucket_stop() and cluster_stop_asking(). It accepts NULL. */
void store_route_free(struct store_route *route);

/* Like bucket_get(). The error CLOSED means that no node that answers can use
 * the object store. */
void store_route_get(struct store_route *route, const char *name,
		     uint64_t offset, uint32_t bytes, bucket_done *done,
		     void *ctx);
/* Call it inside done(). Returns a message with the reason of the error. */
const char *store_route_reason(const struct store_route *route);

/* Answers a peer's cluster_get_object(). `done` may be called from inside. */
void store_route_serve(struct store_route *route, const char *name,
		       uint64_t offset, uint32_t bytes, cluster_get_done *done,
		       void *ctx);

/* Returns true if the object store has answered through a peer in the last few
 * seconds. */
bool store_route_has_peer(const struct store_route *route);
/* Returns this node's own error from a recent read that then succeeded through
 * a peer, or "". */
const char *store_route_fault(const struct store_route *route);

#endif
