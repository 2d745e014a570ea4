/* Connects a remote client to one of the nodes.
 *
 * All nodes are dialled at once, so a dead node causes no delay. The leader is
 * taken as soon as it welcomes the client, because it answers without asking
 * another node. After a welcome from another node, the remaining nodes get a
 * short time to answer. A witness keeps little file data and has to fetch it,
 * so it is taken only if no data node serves. Host names are resolved at each
 * call, while other attempts are already under way.
 */
#ifndef RAFTFS_CLIENT_LIB_DIAL_H
#define RAFTFS_CLIENT_LIB_DIAL_H

#include "client/lib/core/balance.h"
#include "client/lib/core/belonging.h"
#include "client/lib/known.h"
#include "client/lib/link.h"

#define DIAL_REASON_MAX 160

/* The rights that the node gives this client. */
struct dial_export {
	struct config_allow allow;
	bool squashes_all;
	bool trusts_root;
	uint32_t anon_uid;
	uint32_t anon_gid;
};

struct dial {
	/* Inputs, set by the caller. */
	struct tls *tls;
	struct known known; /* the nodes to dial */
	/* Identifies the client's cluster; no node of another cluster is taken.
	 */
	struct belonging_mark mark;
	/* For each node: if true, it is taken only if no other node answers. */
	bool avoid[CONFIG_NODES_MAX];
	/* True for a client that fails over from the node on its own host
	 * (guest.h). It takes only a node that is healthy and is not in
	 * `avoid`. */
	bool is_guest;
	/* If not NULL, the load and distance of the present node
	 * (core/balance.h). The dial then takes only a node that is better, is
	 * healthy and is not in `avoid`. */
	const struct balance_place *here;
	/* If true, the dial takes only a data node (no witness) that is healthy
	 * and is not in `avoid`. */
	bool leaves_witness;
	int64_t until_raw_ns;
	/* A shorter time limit that begins when the connection to any one node
	 * fails; 0 for none. The other nodes get only this long to answer. The
	 * caller can then soon dial again, and the failed node may be back by
	 * then. This helps the client to renew its session in time. */
	int64_t again_ns;
	/* In: the index of the node to prefer among equally good ones. Out: the
	 * index of the chosen node. */
	size_t index;
	/* In: the client's access rights so far, or all 0. Out: its rights at
	 * the chosen node. Each node takes the rights from its own raftfs.conf,
	 * so nodes may disagree. The rights change or end only if a majority of
	 * the nodes says so (J7). */
	struct dial_export export;
	/* The remaining fields are results. */
	/* the connection; after OK, the caller owns it */
	struct link link;
	/* The cluster's members, as the chosen node lists them. */
	struct membership_image members;
	/* Whether any node of the client's own cluster has answered, and
	 * whether any node of another cluster has. */
	bool has_met_own;
	bool has_met_foreign;
	char reason[DIAL_REASON_MAX]; /* the text of an error */
};

/* Connects to the best node that answers, and blocks meanwhile. Returns CLOSED
 * if no node answers, DENIED or LIMIT if the nodes that answer refuse the
 * client, or NOMEM. */
RFS_MUST_USE enum rfs_err dial_nodes(struct dial *dial);

/* Returns the member at dial->index; after a dial, that is the chosen node. */
static inline const struct config_node *dial_chosen(const struct dial *dial)
{
	return &known_members(&dial->known)->nodes[dial->index];
}

/* dial_ask_well() asks the node on a new link whether it is healthy.
 * dial_take_well() receives the answer, and sets *index to the node's log
 * index. Neither blocks. Errors: BUSY if there is no answer yet, CLOSED if the
 * node is not healthy, and OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err dial_ask_well(struct link *link,
					const struct belonging_mark *mark);
RFS_MUST_USE enum rfs_err dial_take_well(struct link *link, uint64_t *index);

#endif
