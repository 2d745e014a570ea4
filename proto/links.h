/* Links between the daemons of one kind on all nodes: one connection dialled to
 * each peer, one accepted from each.
 *
 *	waiting -> dialling -> greeting -> ready		(dialled)
 *	   ^------ closed or refused: again after 50 ms, 100 ms .. 1 s
 *
 * If the peer has a host name, each failure has it looked up again, and the
 * next attempt goes to its next address (common/config/names.h).
 *
 * A node speaks over the connection that it dialled. Over the accepted one it
 * only answers. A hello is the first frame on each connection; it decides who
 * the peer is and whether it may stay. Before its hello, an accepted connection
 * may send 4 KiB and last 3 s. TLS accepts any key, so that a refused node can
 * be told the reason. Both connections must lead to the same process
 * (proto/seat.h).
 *
 * A ready link may dial lanes: more connections, to keep bulk data apart. Other
 * frames then do not wait behind bulk data in any queue or socket (CONSENSUS.md
 * E16). A lane is accepted by its key while that peer has an accepted
 * connection with a hello. Its frames reach the same callbacks. A link and its
 * lanes end together.
 *
 * The owner says which nodes are peers (links_set()), writes and judges the
 * hellos, and takes all later frames. All calls and callbacks are on the loop.
 */
#ifndef RAFTFS_PROTO_LINKS_H
#define RAFTFS_PROTO_LINKS_H

#include <ev.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/os/keys.h"
#include "common/config/names.h"
#include "proto/conn.h"
#include "proto/control.pb-c.h"
#include "proto/refusals.h"
#include "proto/seat.h"

#define LINKS_MAX 32u
/* The most accepted connections, of peers and of strangers together. */
#define LINKS_INBOUND_MAX 64u
#define LINK_REFUSED_MAX  256
#define LINK_LANES_MAX	  2u

struct links;

/* One peer. The owner's own struct begins with this one; see
 * links_kind.link_bytes. The owner may only read the fields. */
struct link {
	struct links *links;
	void *ctx; /* as given to links_new() */
	struct config_node node;
	/* The dialled connection; NULL while the link waits to dial again. */
	struct conn *out;
	bool ready;			/* the peer accepted our hello */
	struct inbound *in;		/* the accepted connection, or NULL */
	char refused[LINK_REFUSED_MAX]; /* why the hello failed, or "" */
	/* The static REFUSALS_CODE_* for `refused`. */
	const char *refused_code;
	enum rfs_err failed;  /* how the last attempt to dial ended */
	int64_t ready_raw_ns; /* when `ready` last changed */
	bool on_fallback;     /* `out` goes to the fallback address */
	/* The link has been ready at node.address at least once. */
	bool proven;
	/* Where the peer says that it listens (link_learn_place()); id is 0 if
	 * it has not said. */
	struct config_node told;
	/* The address in use for node.address, and for the fallback. */
	char picked[2][NAMES_ADDRESS_BYTES];
	/* Why the link to a host name is down, for the status; or "". */
	char why_down[128];
	struct conn *lanes[LINK_LANES_MAX]; /* dialled; NULL if not in use */
	struct seat seat;
	double redial_sec;
	bool was_full; /* the last result of link_is_full() */
	ev_timer redial;
	uint64_t sent_bytes; /* Traffic of the connections that have ended. */
	uint64_t received_bytes;
};

/* An accepted connection. */
struct inbound {
	struct links *links;
	void *ctx;
	struct link *link; /* NULL before the hello, and after the close */
	struct conn *conn; /* NULL after the close */
	struct seat_claim claim; /* after link_judge_hello() */
	size_t held_bytes;	 /* the sum of the bytes of inbound_hold() */
	unsigned int holds;
	ev_timer patience;
	struct inbound *prev, *next;
};

struct links_kind {
	const char *name; /* for log lines: "peer" gives "peer n2: connected" */
	/* Size of the owner's struct, which begins with struct link. */
	size_t link_bytes;
	size_t port_at;	    /* offset of the port in struct config_node */
	size_t queue_bytes; /* limit of the send queue of one connection */

	/* Called for a new link. The owner's part after struct link is zeroed.
	 * May be NULL. */
	void (*added)(struct link *link);
	/* Called when the link has left links_at(), just before it is freed.
	 * May be NULL. */
	void (*removed)(struct link *link);

	/* link->out is open: send the hello. */
	void (*greet)(struct link *link);
	/* Called for a frame on link->out. While the link is not ready, the
	 * frame is the answer to the hello: call link_accepted() or
	 * link_refused(). */
	void (*answer)(struct link *link, const struct frame *frame);
	/* The peer closed a connection: the dialled one, which was ready, or
	 * the accepted one. */
	void (*lost)(struct link *link, bool dialled);

	/* Called for the first frame on an accepted connection. Answer it, and
	 * return the peer's link if link_judge_hello() agrees. Returning NULL
	 * closes the connection. */
	struct link *(*hello)(struct inbound *in, const struct frame *frame);
	/* Called before hello(). Returns true if the sender is no node, and the
	 * owner has taken the connection with conn_hand_over(). May be NULL. */
	bool (*take_client)(void *ctx, struct conn *conn,
			    const struct frame *frame);
	/* Called for each later frame on an accepted connection; in->link is
	 * the peer. */
	void (*frame)(struct inbound *in, const struct frame *frame);
};

/* Listens at the address of node `self`. `kind` is borrowed until links_free().
 * The incarnation must be random, and not 0. Logs an error and returns NULL if
 * it cannot listen, or if memory is lacking. */
struct links *links_new(struct ev_loop *ev, const struct links_kind *kind,
			const struct config_node *self,
			const struct node_key *key, uint64_t incarnation,
			void *ctx);
void links_free(struct links *links); /* may be NULL */

/* These nodes (copied; `self` among them is ignored) are the peers from the
 * next turn of the loop on. A link whose node is missing, or has another name,
 * address, port or key, is closed. Links that wait to dial do so at once. */
void links_set(struct links *links, const struct config_node *nodes,
	       uint32_t count);

/* Second addresses of nodes (copied), for when the ones of links_set() are out
 * of date. A link dials both in turn, until the peer has answered at the first.
 * This node also listens at its own second address, if it can bind it and no
 * peer has it. Keys still identify the nodes. Call it once at most, while the
 * process may still bind. */
void links_set_fallbacks(struct links *links,
			 const struct config_members *nodes);

/* This node as its hellos describe it: at its second address, if it listens
 * there. */
const struct config_node *links_own_place(const struct links *links);

/* Call when the peer's hello says where it listens. If the peer has reached
 * this node at a second address, both nodes have moved, and `place` becomes the
 * peer's second address. Otherwise the peer could be a clone, so `place` only
 * appears in the status. */
void link_learn_place(struct link *link, const struct config_node *place,
		      bool both_moved);

/* Closes all connections and dials again, because the hellos have changed. No
 * link counts as lost. */
void links_greet_again(struct links *links);

/* While paused, the frames of greeted peers' connections stay unread. */
void links_pause(struct links *links, bool is_paused);

/* For the hellos of this process, and for its answers to them. */
uint64_t links_incarnation(const struct links *links);

/* links_at() returns the i-th link, or NULL after the last. links_find()
 * returns the link to a node id, or NULL if that node is no peer. */
struct link *links_at(const struct links *links, uint32_t i);
struct link *links_find(const struct links *links, uint32_t node);

/* A link is *full* if the peer's host answers, but packets queue on their way.
 * One connection may then lose its packets for many seconds while others use
 * the whole rate. So a connection of a full link may be silent for
 * LINK_FULL_SILENCE_MS. */
#define LINK_FULL_SILENCE_MS 60000
bool link_is_full(const struct link *link);

/* Returns true if the link is ready and not full, but its packets do not
 * arrive. Its status then has a `why`. */
bool link_loses_packets(const struct link *link);

/* The peer is sending bulk data on a connection that it has dialled: a large
 * frame has begun, or bytes are held. */
bool link_is_pushing(const struct link *link);

struct link_report {
	DistributedFs__LinkStatus status;
	const char *clones[SEAT_RIVALS_MAX];
};

/* For the status; what *report points to is valid until the next event. */
void link_status(const struct link *link, struct link_report *report);

/* Judges a hello on `in` that has the peer's key. Unless the verdict is
 * GRANTED, refuse the hello with `why`. Do not call link_note_refusal() then,
 * because the link to the real peer works. */
enum seat_verdict link_judge_hello(struct link *link, struct inbound *in,
				   uint64_t incarnation,
				   char why[LINK_REFUSED_MAX]);

/* Call when the peer has accepted the hello. Returns false, and closes
 * link->out, if another process of that node is connected. */
RFS_MUST_USE bool link_accepted(struct link *link, uint64_t incarnation);
/* Call when the peer has refused the hello. The first new attempt follows after
 * again_sec; with 0, as after any failure. */
void link_refused(struct link *link, const char *code, const char *why,
		  double again_sec);

/* After link_accepted(). */
void link_open_lanes(struct link *link, uint32_t count);
/* Returns a lane of a ready link, or link->out if there is no such lane. The
 * connection takes frames at once. */
struct conn *link_lane(const struct link *link, uint32_t lane);

/* Keep the reason for the status, "" for none; it is logged when it is new. */
void link_note_refusal(struct link *link, const char *code, const char *why);

/* Treats the link as lost. Call it when the peer is silent on link->out. */
void link_break(struct link *link);

/* For an answer that takes longer than the callback: `in` stays valid until
 * inbound_release(). Meanwhile `bytes` count in in->held_bytes. */
void inbound_hold(struct inbound *in, size_t bytes);
void inbound_release(struct inbound *in, size_t bytes);

/* Like conn_send(). Returns CLOSED if the connection is gone. */
RFS_MUST_USE enum rfs_err inbound_send(struct inbound *in, enum frame_type type,
				       const ProtobufCMessage *message);
/* Like inbound_send(), but with conn_send_lazily(). */
RFS_MUST_USE enum rfs_err inbound_send_lazily(struct inbound *in,
					      enum frame_type type,
					      const ProtobufCMessage *message);

#endif
