/* Questions to the other nodes' storaged, over the links of proto/links.h.
 * serve_peers.h answers their questions to this node.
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
	/* Called when a further peer has connected, and can be asked. */
	void (*connected)(void *ctx);
	/* Frames from peers, as in struct links_kind. */
	bool (*take_client)(void *ctx, struct conn *conn,
			    const struct frame *frame);
	struct link *(*hello)(void *ctx, struct inbound *in,
			      const struct frame *frame);
	void (*asked)(void *ctx, struct inbound *in, const struct frame *frame);
};

/* Listens on this node's storage port and begins to dial the nodes of the
 * configuration. Returns NULL if it cannot listen or is out of memory
 * (logged). */
struct cluster *cluster_new(const struct cluster_deps *deps,
			    const struct cluster_events *events, void *ctx);
/* Open and later questions end with CLOSED. This function and cluster_free()
 * accept NULL. */
void cluster_stop_asking(struct cluster *cluster);
void cluster_free(struct cluster *cluster);

/* Replace *deps.members. Before the loop sleeps, new members are dialled, and
 * links to nodes that left or changed are closed; questions to them end with
 * CLOSED. */
void cluster_set_members(struct cluster *cluster,
			 const struct members *members);

/* The cluster's version (log/version.h), as far as this node has applied the
 * log. The result may be out of date, so pass a read barrier before you decide
 * anything because the version is too low. */
uint32_t cluster_version(const struct cluster *cluster);

/* Returns the newest command format that this peer can apply, or 0 if the peer
 * is not connected. */
uint32_t cluster_peer_format(const struct cluster *cluster, uint32_t node);

/* May questions be sent to that node now? */
bool cluster_is_connected(const struct cluster *cluster, uint32_t node);

/* The results of these two are valid until the next event. Both return NULL if
 * the node is not connected. */
struct put_lane *cluster_puts(const struct cluster *cluster, uint32_t node);
const struct flow_window *cluster_gets(const struct cluster *cluster,
				       uint32_t node);

/* For reports and the status. */
const struct links *cluster_links(const struct cluster *cluster);
/* As reports_ask. */
enum rfs_err cluster_ask_status(struct link *link,
				const DistributedFs__PeerControl *question);

/* Writes a text that names the nodes whose storage ports do not answer, such as
 * "n2 (10.0.0.2 port 7102)". The text is "" if all answer. */
void cluster_tell_silent(const struct cluster *cluster, char *text,
			 size_t size);

/* Returns the connected peers, with a bit for each place in the list of
 * members. */
uint32_t cluster_connected(const struct cluster *cluster);

/* The functions below return OK if the question was sent. The callback is then
 * called once, from the loop, with CLOSED if no answer came. If a function
 * returns CLOSED or FULL, nothing was sent and the callback is not called. */

/* Has the raftd of `node` append a command, like raftd_link_propose().
 * `numbered` says that the command has a seq; an OK may then come some
 * milliseconds late. */
typedef void cluster_forwarded(void *ctx, enum rfs_err err, uint64_t index,
			       uint64_t term);
RFS_MUST_USE enum rfs_err
cluster_forward(struct cluster *cluster, uint32_t node, struct bytes command,
		bool numbered, cluster_forwarded *proposed, void *ctx);

/* cluster_get() asks `node` for a chunk. `data` is not verified here, and is
 * borrowed for the callback. NOENT means that the node has no copy, and CORRUPT
 * that its copy is damaged. A get is sent at once; its expected bytes count in
 * the flow window. */
typedef void cluster_get_done(void *ctx, enum rfs_err err, const void *data,
			      size_t bytes);
RFS_MUST_USE enum rfs_err cluster_get(struct cluster *cluster, uint32_t node,
				      uint64_t chunk, uint32_t bytes,
				      cluster_get_done *done, void *ctx);

/* Like cluster_get(), for the raw image of the node's copy (disk/rawcopy.h),
 * even if the copy is damaged. */
RFS_MUST_USE enum rfs_err cluster_get_image(struct cluster *cluster,
					    uint32_t node, uint64_t chunk,
					    uint32_t bytes,
					    cluster_get_done *done, void *ctx);

/* Like cluster_get(), for a range of an object, which `node` reads from the
 * object store. After an error, `data` is the object store's reason. An error
 * without a reason means that the object store was not asked. */
RFS_MUST_USE enum rfs_err cluster_get_object(struct cluster *cluster,
					     uint32_t node, const char *name,
					     uint64_t offset, uint32_t bytes,
					     cluster_get_done *done, void *ctx);

/* Like cluster_get(), for a question of bucket/evidence.h. It takes no room in
 * the window, and has no time limit. */
RFS_MUST_USE enum rfs_err
cluster_get_evidence(struct cluster *cluster, uint32_t node, struct bytes asked,
		     cluster_get_done *done, void *ctx);

/* Like cluster_get_evidence(), for a question of data/read_back.h. */
RFS_MUST_USE enum rfs_err
cluster_get_read_back(struct cluster *cluster, uint32_t node,
		      struct bytes asked, cluster_get_done *done, void *ctx);

/* cluster_report() asks `node` for its status. `status` is borrowed for the
 * callback, and is NULL if no status came. */
typedef void cluster_report_done(void *ctx,
				 const DistributedFs__StorageStatus *status);
RFS_MUST_USE enum rfs_err cluster_report(struct cluster *cluster, uint32_t node,
					 cluster_report_done *done, void *ctx);
/* Like cluster_report(), with a request that says what else the status must
 * contain. */
RFS_MUST_USE enum rfs_err
cluster_ask_report(struct cluster *cluster, uint32_t node,
		   const DistributedFs__ControlRequest *request,
		   cluster_report_done *done, void *ctx);

/* Like cluster_report(), for a status that has only the digests of the node's
 * state. */
RFS_MUST_USE enum rfs_err cluster_ask_digests(struct cluster *cluster,
					      uint32_t node,
					      cluster_report_done *done,
					      void *ctx);

/* cluster_sync() runs staging_sync() on a peer. If the connection is lost,
 * `durable` is 0. */
#define CLUSTER_SYNC_MAX 64u
struct command_piece;
typedef void cluster_synced(void *ctx, uint64_t durable);
RFS_MUST_USE enum rfs_err cluster_sync(struct cluster *cluster, uint32_t node,
				       const struct command_piece *pieces,
				       uint32_t count, cluster_synced *done,
				       void *ctx);

#endif
