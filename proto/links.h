/* Connects the daemons of one kind, such as all raftds, across the nodes. A
 * link is the pair of connections with one peer: one that this node dials, and
 * one that it accepts. The dialled connection has these states:
 *
 *	waiting -> dialling -> greeting -> ready
 *	   ^------ closed or refused: again after 50 ms, 100 ms .. 1 s
 *
 * If the peer has a host name, the name is looked up again after each failure.
 * The next attempt goes to the name's next address (common/config/names.h).
 *
 * A node sends its own messages over the connection that it dialled. Over the
 * accepted one it only answers. The first frame on each connection is a hello,
 * which decides who the peer is and whether it may stay. Before its hello, an
 * accepted connection may send 4 KiB and last 3 s. TLS accepts any key, so that
 * a refused node can be told the reason. Both connections must lead to the same
 * process (proto/seat.h).
 *
 * A ready link may dial lanes: extra connections for bulk data. Other frames
 * then do not wait behind bulk data in any queue or socket (CONSENSUS.md E16).
 * A lane has no hello. It is accepted by its key, if that peer has an accepted
 * connection that has sent a hello. A lane's frames reach the same callbacks. A
 * link and its lanes end together.
 *
 * The daemon that uses this module (the owner) says which nodes are peers, with
 * links_set(). It writes and checks the hellos, and takes all later frames. All
 * calls and callbacks are on the loop's thread.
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
	/* When the refusals began, and whether the log has warned of them. */
	int64_t refused_raw_ns;
	bool is_refusal_warned;
	enum rfs_err failed;  /* how the last attempt to dial ended */
	int64_t ready_raw_ns; /* when `ready` last changed */
	bool on_fallback;     /* `out` goes to the fallback address */
	/* True once the peer has answered at node.address. Its second
	 * (fallback) address is then no longer dialled. */
	bool proven;
	/* The address at which the peer says that it listens
	 * (link_learn_place()). told.id is 0 if the peer has not said it. */
	struct config_node told;
	/* The numeric addresses that are being dialled: [0] for node.address,
	 * which may be a host name, and [1] for the peer's fallback address. */
	char picked[2][NAMES_ADDRESS_BYTES];
	/* Why the link to a host name is down, for the status; or "". */
	char why_down[128];
	/* Extra dialled connections for bulk data; NULL if not in use. */
	struct conn *lanes[LINK_LANES_MAX];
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
	/* Which process of the peer has connected; set by link_judge_hello().
	 */
	struct seat_claim claim;
	/* The total size of the requests on this connection that are not
	 * answered yet (inbound_hold()). */
	size_t held_bytes;
	unsigned int holds;
	ev_timer patience;
	struct inbound *prev, *next;
};

struct links_kind {
	const char *name; /* for log lines: "peer" gives "peer n2: connected" */
	/* Size of the owner's struct, which begins with struct link. */
	size_t link_bytes;
	/* offsetof() the port to use, within struct config_node */
	size_t port_at;
	size_t queue_bytes; /* limit of the send queue of one connection */

	/* Called for a new link. The owner's part after struct link is zeroed.
	 * May be NULL. */
	void (*added)(struct link *link);
	/* Called when the link has been taken out of the list of peers, just
	 * before it is freed. May be NULL. */
	void (*removed)(struct link *link);

	/* Called when the dialled connection link->out has opened. The callback
	 * must send the hello, the first frame. */
	void (*greet)(struct link *link);
	/* Called for a frame on link->out. While the link is not ready, the
	 * frame is the answer to the hello: call link_accepted() or
	 * link_refused(). */
	void (*answer)(struct link *link, const struct frame *frame);
	/* Called when the peer has closed a connection. If `dialled`, it was
	 * the one that this node dialled, and the link was ready. Otherwise it
	 * was the accepted one. */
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

/* Sets the list of peers, with effect from the next loop iteration. `nodes` is
 * copied, and this node itself is ignored in it. A link is closed if its node
 * is missing, or has another name, address, port or key. Links that wait to
 * dial again do so at once. */
void links_set(struct links *links, const struct config_node *nodes,
	       uint32_t count);

/* Gives nodes a second address, for the case that the address from links_set()
 * is out of date. `nodes` is copied. A link dials both addresses in turn, until
 * the peer has answered at the first. This node also listens at its own second
 * address, if it can bind that address and no peer has it. Keys still identify
 * the nodes. Call this at most once, while the process is still allowed to call
 * bind(2). */
void links_set_fallbacks(struct links *links,
			 const struct config_members *nodes);

/* Returns this node's description for its hello messages. If the node listens
 * at its second address (links_set_fallbacks()), the description has that
 * address. */
const struct config_node *links_own_place(const struct links *links);

/* Records `place`, the address at which the peer listens according to its
 * hello.
 *
 * Set both_moved if the peer has reached this node at this node's fallback
 * address. Both nodes have then moved, and `place` becomes the fallback address
 * at which the peer is dialled. Without both_moved, a peer at a new address
 * could be a cloned machine. `place` is then only shown in the status.
 */
void link_learn_place(struct link *link, const struct config_node *place,
		      bool both_moved);

/* Closes all connections and dials again, because the hellos have changed. No
 * link counts as lost. */
void links_greet_again(struct links *links);

/* Stops or resumes reading frames from the peers that have completed their
 * hello. */
void links_pause(struct links *links, bool is_paused);

/* Returns the random number that identifies this run of the process. Send it in
 * each hello, and in each answer to a hello. */
uint64_t links_incarnation(const struct links *links);

/* links_at() returns the i-th link, or NULL after the last. links_find()
 * returns the link to a node id, or NULL if that node is no peer. */
struct link *links_at(const struct links *links, uint32_t i);
struct link *links_find(const struct links *links, uint32_t node);

/* A link is *full* (congested) if the peer's host answers, but packets queue in
 * the network. One TCP connection may then lose its packets for many seconds,
 * while others use all the bandwidth. So a connection of a full link may be
 * silent for LINK_FULL_SILENCE_MS before it counts as broken. */
#define LINK_FULL_SILENCE_MS 60000
bool link_is_full(const struct link *link);

/* Returns true if the link is ready and not congested, but its packets do not
 * arrive. link_status() then gives a reason in the field `why`. */
bool link_loses_packets(const struct link *link);

/* Returns true if the peer is sending bulk data on a connection that the peer
 * has dialled. That is so if a large frame has partly arrived, or if requests
 * with data still wait for their answers (inbound_hold()). */
bool link_is_pushing(const struct link *link);

struct link_report {
	DistributedFs__LinkStatus status;
	const char *clones[SEAT_RIVALS_MAX];
};

/* Fills *report with the link's state, for `raftfs status`. The pointers in
 * *report are valid until the loop handles its next event. */
void link_status(const struct link *link, struct link_report *report);

/* Decides whether the process that sent a hello on `in` may speak for the peer;
 * only one process at a time may. The connection must have proved the peer's
 * key. Unless the result is GRANTED, refuse the hello with the text `why`. Do
 * not call link_note_refusal() in that case, because the link to the real peer
 * works. */
enum seat_verdict link_judge_hello(struct link *link, struct inbound *in,
				   uint64_t incarnation,
				   char why[LINK_REFUSED_MAX]);

/* Call when the peer has accepted the hello. Returns false, and closes
 * link->out, if another process of that node is connected. */
RFS_MUST_USE bool link_accepted(struct link *link, uint64_t incarnation);
/* Call when the peer has refused the hello. The link dials again after
 * again_sec seconds. If again_sec is 0, it waits as long as after any other
 * failure. */
void link_refused(struct link *link, const char *code, const char *why,
		  double again_sec);
/* Closes the connection that the peer has dialled, and its lanes. */
void link_close_accepted(const struct link *link);

/* Dials `count` extra connections to the peer (lanes), so that bulk data does
 * not delay other frames. Call it after link_accepted(). */
void link_open_lanes(struct link *link, uint32_t count);
/* Returns the extra connection for bulk data with the index `lane`, or
 * link->out if there is none. The link must be ready. Frames may be sent on the
 * result at once. */
struct conn *link_lane(const struct link *link, uint32_t lane);

/* Records why a hello between the two nodes was refused, for the status; ""
 * clears the reason. A new reason is also logged. */
void link_note_refusal(struct link *link, const char *code, const char *why);

/* Treats the link as lost. Call it when the peer is silent on link->out. */
void link_break(struct link *link);

/* inbound_hold() keeps `in` valid until inbound_release(), so that a request
 * can be answered after the callback has returned. Meanwhile `bytes`, the size
 * of the request, is counted in in->held_bytes. */
void inbound_hold(struct inbound *in, size_t bytes);
void inbound_release(struct inbound *in, size_t bytes);

/* Sends a message on an accepted connection, with the results of conn_send().
 * Returns CLOSED if the connection is gone. */
RFS_MUST_USE enum rfs_err inbound_send(struct inbound *in, enum frame_type type,
				       const ProtobufCMessage *message);
/* Like inbound_send(), but with conn_send_lazily(). */
RFS_MUST_USE enum rfs_err inbound_send_lazily(struct inbound *in,
					      enum frame_type type,
					      const ProtobufCMessage *message);

#endif
