/* Connects a remote client to one of the nodes.
 *
 * All nodes are dialled at once, so a dead one costs no time limit. The leader
 * is taken as soon as it welcomes the client, because it answers without asking
 * another node. After a welcome from another node, the remaining nodes get a
 * short time to answer. A witness has to fetch all data, so it is taken only if
 * no data node serves. Names are resolved at each call, in parallel with the
 * attempts that are under way.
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
	struct known known;	    /* its members are the endpoints */
	struct belonging_mark mark; /* no node of another cluster is taken */
	/* these are taken only if no other answers */
	bool avoid[CONFIG_NODES_MAX];
	/* A guest (guest.h) takes only a node that is well and is not in
	 * `avoid`. */
	bool is_guest;
	/* If not NULL, the same holds as for a guest, and the node must also
	 * offer a better place than this one (core/balance.h). */
	const struct balance_place *here;
	/* The same as for a guest, and only a data node is taken. */
	bool leaves_witness;
	int64_t until_raw_ns;
	/* After one node has failed, wait only this long for the silent nodes,
	 * because the failed node may be back by then and a session must be
	 * renewed. 0 for no such limit. */
	int64_t again_ns;
	/* In: the endpoint that wins among equals. Out: the chosen endpoint. */
	size_t index;
	/* In: the client's rights so far, or all 0. Out: its rights at the
	 * chosen node. Each node has its own raftfs.conf, so only a majority
	 * can change or end the rights (J7). */
	struct dial_export export;
	/* Results. */
	struct link link;		 /* after OK, the caller owns it */
	struct membership_image members; /* as the chosen node tells them */
	/* Whether any node of the mark's cluster, and any node of another
	 * cluster, has answered. */
	bool has_met_own;
	bool has_met_foreign;
	char reason[DIAL_REASON_MAX]; /* the text of an error */
};

/* Blocks. Returns CLOSED if no node answers, DENIED or LIMIT if the nodes that
 * answer refuse the client, or NOMEM. */
RFS_MUST_USE enum rfs_err dial_nodes(struct dial *dial);

/* Returns the member at dial->index; after a dial, that is the chosen node. */
static inline const struct config_node *dial_chosen(const struct dial *dial)
{
	return &known_members(&dial->known)->nodes[dial->index];
}

/* dial_ask_well() asks the node on a new link whether it is well.
 * dial_take_well() takes the answer and the node's log index. Neither blocks.
 * Errors: BUSY if there is no answer yet, CLOSED if the node is not well, and
 * OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err dial_ask_well(struct link *link,
					const struct belonging_mark *mark);
RFS_MUST_USE enum rfs_err dial_take_well(struct link *link, uint64_t *index);

#endif
