/* Connects a remote client to one of the nodes.
 *
 * All nodes are dialled at once, so a dead one costs no time limit. The leader
 * is taken as soon as it welcomes the client, because it answers without asking
 * another node. After any other welcome the rest have a moment to follow.
 * A witness has to fetch all data, so it is taken only if no data node serves.
 * Names are resolved at each call, beside the attempts that are under way.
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
	/* The question. */
	struct tls *tls;
	struct known known;	      /* its members are the endpoints */
	struct belonging_mark mark;   /* no node of another cluster is taken */
	bool avoid[CONFIG_NODES_MAX]; /* taken only if no other answers */
	/* A guest (guest.h) takes only a node that is well, and none to avoid.
	 */
	bool is_guest;
	/* Not NULL: likewise, and only a node that gives the client a better
	 * place than this one. */
	const struct balance_place *here;
	bool leaves_witness; /* likewise, and only a data node */
	int64_t until_raw_ns;
	/* After a node has failed, wait only so long for the silent ones: it
	 * may be back by then, and a session must be renewed. 0: no such limit.
	 */
	int64_t again_ns;
	size_t index; /* the endpoint that wins among equals; then the chosen */
	/* The rights so far, or all 0; then those at the chosen node. Each node
	 * has its own raftfs.conf, so only a majority can change or end them
	 * (J7). */
	struct dial_export export;
	/* The answer. */
	struct link link;		 /* the caller's after OK */
	struct membership_image members; /* as the chosen node tells them */
	/* Nodes of the mark's cluster, or of another, have answered at all. */
	bool has_met_own;
	bool has_met_foreign;
	char reason[DIAL_REASON_MAX]; /* of an error */
};

/* Blocks. CLOSED: no node answers; DENIED, LIMIT: those that answer refuse;
 * NOMEM. */
RFS_MUST_USE enum rfs_err dial_nodes(struct dial *dial);

/* Ask the node on a new link whether it is well, and take its answer with its
 * log index. Neither blocks. BUSY: there is no answer yet. CLOSED: it is not
 * well. OTHER_CLUSTER. */
RFS_MUST_USE enum rfs_err dial_ask_well(struct link *link,
					const struct belonging_mark *mark);
RFS_MUST_USE enum rfs_err dial_take_well(struct link *link, uint64_t *index);

#endif
