/* Sends requests ("questions") to the storaged of the other nodes, over the
 * links of proto/links.h. serve_peers.h answers their requests to this node.
 *
 * The peers are the cluster's members (members.h), which change at run time.
 *
 * Each peer has one extra connection for chunks that are sent to it (puts,
 * put_lane.h), and one for chunks that are fetched from it (gets). A
 * flow-control window limits the gets in flight (common/flow_window.h). Puts
 * and gets end with CLOSED after a minute without progress.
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
	/* Handlers for incoming frames, as in struct links_kind. take_client()
	 * sees the first frame of a connection, and takes the connection if the
	 * sender is not a node. Otherwise hello() gets that frame, and
	 * identifies the peer. asked() gets each later request of the peer. */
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
/* Ends the open requests to peers with CLOSED; later requests also fail with
 * CLOSED. This function and cluster_free() accept NULL. */
void cluster_stop_asking(struct cluster *cluster);
void cluster_free(struct cluster *cluster);

/* Replaces the member list in *deps.members. Before the event loop sleeps
 * again, new members are dialled, and links to nodes that left or changed are
 * closed. Requests on those links end with CLOSED. */
void cluster_set_members(struct cluster *cluster,
			 const struct members *members);

/* Returns the cluster's version, the newest format of log commands that nodes
 * may propose (log/version.h). The result reflects only the entries that this
 * node has applied, so it may be too low. Before refusing a request because of
 * a low version, wait until the state is up to date (the read barrier). */
uint32_t cluster_version(const struct cluster *cluster);

/* Returns the newest command format that this peer can apply, or 0 if the peer
 * is not connected. */
uint32_t cluster_peer_format(const struct cluster *cluster, uint32_t node);

/* Both nodes log this reason for a refusal. */
#define CLUSTER_TOO_OLD                                                        \
	"the older of the two nodes does not know the cluster's version: "     \
	"upgrade it; see UPGRADES in raftfs(7)"

/* Returns true if this process of a peer does not know the cluster's version.
 * A hello names no release, so only the peer's answer to our own hello tells.
 */
bool cluster_is_too_old(const struct link *link, uint64_t incarnation);

/* Returns true if `node` is connected, so that requests can be sent to it. */
bool cluster_is_connected(const struct cluster *cluster, uint32_t node);

/* cluster_puts() returns the connection on which chunks are sent to `node`.
 * cluster_gets() returns the flow-control window for chunks that are fetched
 * from it. Both return NULL if the node is not connected. The results are valid
 * until the event loop handles its next event. */
struct put_lane *cluster_puts(const struct cluster *cluster, uint32_t node);
const struct flow_window *cluster_gets(const struct cluster *cluster,
				       uint32_t node);

/* Returns the links to all peers, for status reports. */
const struct links *cluster_links(const struct cluster *cluster);
/* Sends a status request over link->out, which must be ready. It is the
 * callback of type reports_ask. */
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

/* cluster_forward() asks the raftd of `node` to append a command to the log, as
 * raftd_link_propose() does locally. Set `numbered` if the command carries a
 * client's sequence number. For such a command, `node` may delay the answer OK
 * by some milliseconds. */
typedef void cluster_forwarded(void *ctx, enum rfs_err err, uint64_t index,
			       uint64_t term);
RFS_MUST_USE enum rfs_err
cluster_forward(struct cluster *cluster, uint32_t node, struct bytes command,
		bool numbered, cluster_forwarded *proposed, void *ctx);

/* cluster_get() asks `node` for a chunk of `bytes` bytes. done() gets the data,
 * which is not verified here and is borrowed for the call. NOENT means that the
 * node has no copy, and CORRUPT that its copy is damaged. The request is always
 * sent at once; `bytes` counts as in flight in the window of cluster_gets(). */
typedef void cluster_get_done(void *ctx, enum rfs_err err, const void *data,
			      size_t bytes);
RFS_MUST_USE enum rfs_err cluster_get(struct cluster *cluster, uint32_t node,
				      uint64_t chunk, uint32_t bytes,
				      cluster_get_done *done, void *ctx);

/* Like cluster_get(), but fetches the chunk in its on-disk form, with head and
 * checksums (disk/rawcopy.h), even if the node's copy is damaged. */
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

/* Like cluster_get(), but asks `node` to confirm that it has just read chunks
 * back from the object store with the right hash. `asked` is the encoded
 * request (bucket/evidence.h). The call does not count in the flow-control
 * window, and has no time limit. */
RFS_MUST_USE enum rfs_err
cluster_get_evidence(struct cluster *cluster, uint32_t node, struct bytes asked,
		     cluster_get_done *done, void *ctx);

/* Like cluster_get_evidence(), but `node` confirms that it has just read the
 * chunks from its own disk (data/read_back.h). */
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

/* cluster_sync() asks `node` to make up to CLUSTER_SYNC_MAX chunks durable that
 * it has written without a sync (staging_sync()). Bit i of `durable` is set if
 * pieces[i] is durable there. If the connection is lost, `durable` is 0. */
#define CLUSTER_SYNC_MAX 64u
struct command_piece;
typedef void cluster_synced(void *ctx, uint64_t durable);
RFS_MUST_USE enum rfs_err cluster_sync(struct cluster *cluster, uint32_t node,
				       const struct command_piece *pieces,
				       uint32_t count, cluster_synced *done,
				       void *ctx);

#endif
