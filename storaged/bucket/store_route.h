/* Reads a byte range of an object from the object store. The request goes
 * through this node's objectd (the S3 client daemon), or through a peer's.
 *
 * If one route fails or does not answer, the next is tried. The first data that
 * arrives is used. A node that cannot use the object store asks its peers
 * first. A peer never passes a request on.
 *
 * An error counts against the object only if the reporting node has proven that
 * it uses the cluster's bucket (STORAGE.md O8, O9).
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

/* Reads a range of the object `name`, and passes the data or an error to
 * done(), as bucket_get() does. The error CLOSED means that neither this node
 * nor any reachable peer can use the object store. */
void store_route_get(struct store_route *route, const char *name,
		     uint64_t offset, uint32_t bytes, bucket_done *done,
		     void *ctx);
/* Returns a message that says why the read has failed. Call it only inside the
 * `done` callback of store_route_get(). */
const char *store_route_reason(const struct store_route *route);

/* Reads a range of an object for a peer that has called cluster_get_object().
 * `done` may be called before this function returns. */
void store_route_serve(struct store_route *route, const char *name,
		       uint64_t offset, uint32_t bytes, cluster_get_done *done,
		       void *ctx);

/* Returns true if the object store has answered through a peer in the last few
 * seconds. */
bool store_route_has_peer(const struct store_route *route);
/* If a recent read failed on this node but succeeded through a peer, returns
 * the error text of this node's attempt. Otherwise returns "". */
const char *store_route_fault(const struct store_route *route);

#endif
