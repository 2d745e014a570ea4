/* Questions to the other nodes' storaged, over the links of proto/links.h.
 * Their questions to this node are serve_peers.h's.
 *
 * The members (members.h) are the peers; they change at run time.
 *
 * Puts (put_lane.h) and gets of chunks each have a lane to each peer. Gets have
 * a window (common/flow_window.h). Both end with CLOSED after a minute without
 * progress.
 */
#ifndef RAFTFS_STORAGED_PEER_CLUSTER_H
#define RAFTFS_STORAGED_PEER_CLUSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "common/flow_window.h"
#include "proto/forward.pb-c.h"
#include "proto/links.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

struct cluster;

struct cluster_deps {
	const struct runtime *rt;
	const struct node_key *key;
	struct state *state;
	struct members *members;
	struct reports *reports;
};

struct cluster_events {
	/* One more peer can be asked from now on. */
	void (*connected)(void *ctx);
	/* Frames from peers, as in struct links_kind. */
	bool (*take_client)(void *ctx, struct conn *conn,
			    const struct frame *frame);
	struct link *(*hello)(void *ctx, struct inbound *in,
			      const struct frame *frame);
	void (*asked)(void *ctx, struct inbound *in, const struct frame *frame);
};

/* Listens on this node's storage port and begins to dial the nodes of the
 * configuration. NULL: cannot listen, out of memory (logged). */
struct cluster *cluster_new(const struct cluster_deps *deps,
			    const struct cluster_events *events, void *ctx);
/* Open questions end with CLOSED, and so do later ones. Both take NULL. */
void cluster_stop_asking(struct cluster *cluster);
void cluster_free(struct cluster *cluster);

/* Replace *deps.members. Before the loop sleeps, new members are dialled, and
 * links to nodes that left or changed are closed; questions to them end with
 * CLOSED. */
void cluster_set_members(struct cluster *cluster,
			 const struct members *members);

/* The cluster's version (log/version.h), as far as this node has applied the
 * log. Pass a read barrier before a lower version decides anything. */
uint32_t cluster_version(const struct cluster *cluster);

/* The newest format that this peer applies. 0: it is not connected. */
uint32_t cluster_peer_format(const struct cluster *cluster, uint32_t node);

/* May questions be sent to that node now? */
bool cluster_is_connected(const struct cluster *cluster, uint32_t node);

/* Both are valid until the next event. NULL: that node is not connected. */
struct put_lane *cluster_puts(const struct cluster *cluster, uint32_t node);
const struct flow_window *cluster_gets(const struct cluster *cluster,
				       uint32_t node);

/* For reports and the status. */
const struct links *cluster_links(const struct cluster *cluster);
/* As reports_ask. */
enum rfs_err cluster_ask_status(struct link *link,
				const DistributedFs__PeerControl *question);

/* For people: which nodes' storage ports do not answer, "n2 (10.0.0.2 port
 * 7102)"; "" when all do. */
void cluster_tell_silent(const struct cluster *cluster, char *text,
			 size_t size);

/* The connected peers, as a set of members.h. */
uint32_t cluster_connected(const struct cluster *cluster);

/* In all of these: OK means the question was sent and the callback will be
 * called, once, from the loop; err CLOSED there: no answer came. CLOSED, FULL:
 * nothing was sent and nothing will be called. */

/* Have that node's raftd append a command; as raftd_link_propose(). numbered:
 * the command has a seq, and an OK may come some milliseconds late. */
typedef void cluster_forwarded(void *ctx, enum rfs_err err, uint64_t index,
			       uint64_t term);
RFS_MUST_USE enum rfs_err
cluster_forward(struct cluster *cluster, uint32_t node, struct bytes command,
		bool numbered, cluster_forwarded *proposed, void *ctx);

/* Have it send a chunk; data is not verified here, and borrowed for the call.
 * NOENT: it has none. CORRUPT: it has a damaged one. A get is sent at once;
 * its expected bytes count in the window. */
typedef void cluster_get_done(void *ctx, enum rfs_err err, const void *data,
			      size_t bytes);
RFS_MUST_USE enum rfs_err cluster_get(struct cluster *cluster, uint32_t node,
				      uint64_t chunk, uint32_t bytes,
				      cluster_get_done *done, void *ctx);

/* The same for the image of its copy (store/rawcopy.h), also a damaged one. */
RFS_MUST_USE enum rfs_err cluster_get_image(struct cluster *cluster,
					    uint32_t node, uint64_t chunk,
					    uint32_t bytes,
					    cluster_get_done *done, void *ctx);

/* The same for a range of an object, which that node reads from the store. With
 * an error, data is the store's reason; without one, the store was not asked.
 */
RFS_MUST_USE enum rfs_err cluster_get_object(struct cluster *cluster,
					     uint32_t node, const char *name,
					     uint64_t offset, uint32_t bytes,
					     cluster_get_done *done, void *ctx);

/* The same for a question of bucket/evidence.h. It takes no room in the window,
 * and has no time limit. */
RFS_MUST_USE enum rfs_err
cluster_get_evidence(struct cluster *cluster, uint32_t node, struct bytes asked,
		     cluster_get_done *done, void *ctx);

/* The same for a question of data/read_back.h. */
RFS_MUST_USE enum rfs_err
cluster_get_read_back(struct cluster *cluster, uint32_t node,
		      struct bytes asked, cluster_get_done *done, void *ctx);

/* Have it send its status, which is borrowed for the call; NULL: none came. */
typedef void cluster_report_done(void *ctx,
				 const DistributedFs__StorageStatus *status);
RFS_MUST_USE enum rfs_err cluster_report(struct cluster *cluster, uint32_t node,
					 cluster_report_done *done, void *ctx);
/* The same, with a request that says what else the status shall have. */
RFS_MUST_USE enum rfs_err
cluster_ask_report(struct cluster *cluster, uint32_t node,
		   const DistributedFs__ControlRequest *request,
		   cluster_report_done *done, void *ctx);

/* The same for a status that has only the digests of its state. */
RFS_MUST_USE enum rfs_err cluster_ask_digests(struct cluster *cluster,
					      uint32_t node,
					      cluster_report_done *done,
					      void *ctx);

/* As staging_sync(), on a peer. A lost connection gives no bits. */
#define CLUSTER_SYNC_MAX 64u
struct command_piece;
typedef void cluster_synced(void *ctx, uint64_t durable);
RFS_MUST_USE enum rfs_err cluster_sync(struct cluster *cluster, uint32_t node,
				       const struct command_piece *pieces,
				       uint32_t count, cluster_synced *done,
				       void *ctx);

#endif
