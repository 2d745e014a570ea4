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
 * the peer is and whether it may stay. Until then an accepted connection may
 * send 4 KiB, lasts 3 s, and TLS has proved some key: so a node that is refused
 * is told the reason. Both connections lead to one process: proto/seat.h.
 *
 * A ready link may dial lanes: more connections, to keep bulk data apart. Other
 * frames then wait behind it in no queue and no socket (CONSENSUS.md E16). A
 * lane is accepted by its key while that peer's hello stands. Its frames reach
 * the same callbacks. A link and its lanes end together.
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
#define LINKS_INBOUND_MAX                                                      \
	64u /* accepted connections, peers' and strangers'                     \
	     */
#define LINK_REFUSED_MAX 256
#define LINK_LANES_MAX	 2u

struct links;

/* One peer. The owner's own struct begins with it: links_kind.link_bytes. To be
 * read only. */
struct link {
	struct links *links;
	void *ctx; /* of links_new() */
	struct config_node node;
	struct conn *out;		/* dialled; NULL: waits to dial again */
	bool ready;			/* the peer accepted our hello */
	struct inbound *in;		/* accepted; NULL: none */
	char refused[LINK_REFUSED_MAX]; /* why the hello failed, or "" */
	const char *refused_code;	/* with it: REFUSALS_CODE_*, static */
	enum rfs_err failed;		/* how the last attempt to dial ended */
	int64_t ready_raw_ns;		/* when `ready` last changed */
	bool on_fallback;		/* `out` goes to the fallback address */
	bool proven;			/* it was ready at node.address once */
	struct config_node told;	/* link_learn_place(); id 0: none */
	/* The address in use for node.address, and for the fallback. */
	char picked[2][NAMES_ADDRESS_BYTES];
	char why_down[128]; /* for the status of a name, or "" */
	struct conn *lanes[LINK_LANES_MAX]; /* dialled; NULL: not in use */
	struct seat seat;
	double redial_sec;
	bool was_full; /* link_is_full() at the last look */
	ev_timer redial;
	uint64_t sent_bytes; /* on connections that have ended */
	uint64_t received_bytes;
};

/* An accepted connection. */
struct inbound {
	struct links *links;
	void *ctx;
	struct link *link; /* NULL: no hello yet, or the connection is closed */
	struct conn *conn; /* NULL: closed */
	struct seat_claim claim; /* after link_judge_hello() */
	size_t held_bytes;	 /* of inbound_hold() */
	unsigned int holds;
	ev_timer patience;
	struct inbound *prev, *next;
};

struct links_kind {
	const char *name; /* for log lines: "peer" gives "peer n2: connected" */
	size_t link_bytes;  /* of the struct that begins with struct link */
	size_t port_at;	    /* offset of the port in struct config_node */
	size_t queue_bytes; /* that may wait to be sent on one connection */

	/* A new link, zeros behind struct link. May be NULL. */
	void (*added)(struct link *link);
	/* It is not in links_at() any more and is freed next. May be NULL. */
	void (*removed)(struct link *link);

	/* link->out is open: send the hello. */
	void (*greet)(struct link *link);
	/* A frame on link->out. While the link is not ready it answers the
	 * hello: call link_accepted() or link_refused(). */
	void (*answer)(struct link *link, const struct frame *frame);
	/* The peer closed a connection: the dialled one, which was ready, or
	 * the accepted one. */
	void (*lost)(struct link *link, bool dialled);

	/* The first frame on an accepted connection. Answer it, and return its
	 * peer, if link_judge_hello() agrees; NULL: close the connection. */
	struct link *(*hello)(struct inbound *in, const struct frame *frame);
	/* Asked before `hello`. True: it is no node, and the owner has taken
	 * the connection (conn_hand_over()). May be NULL. */
	bool (*take_client)(void *ctx, struct conn *conn,
			    const struct frame *frame);
	/* A later one, from in->link. */
	void (*frame)(struct inbound *in, const struct frame *frame);
};

/* Listen at the address of node `self`. kind is borrowed for its life. The
 * incarnation is random, and not 0. NULL: cannot listen, out of memory
 * (logged). */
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
 * peer has it. Keys identify the nodes as ever. Call it once at most, while the
 * process may still bind. */
void links_set_fallbacks(struct links *links,
			 const struct config_members *nodes);

/* This node as its hellos describe it: at its second address, if it listens
 * there. */
const struct config_node *links_own_place(const struct links *links);

/* The peer's hello says where it listens. If it has reached this node at a
 * second address, both have moved, and `place` becomes its second address.
 * Otherwise it could be a clone, so only the status tells of it. */
void link_learn_place(struct link *link, const struct config_node *place,
		      bool both_moved);

/* Close all connections and dial anew: the next hellos say something else. No
 * link counts as lost. */
void links_greet_again(struct links *links);

/* While paused, the frames of greeted peers' connections stay unread. */
void links_pause(struct links *links, bool is_paused);

/* For the hellos of this process, and for its answers to them. */
uint64_t links_incarnation(const struct links *links);

/* The i-th link, NULL after the last; by the id of its node, NULL: no peer. */
struct link *links_at(const struct links *links, uint32_t i);
struct link *links_find(const struct links *links, uint32_t node);

/* The peer's host answers, but packets queue on their way. One connection may
 * then lose its packets for many seconds while others use the whole rate. So a
 * connection of a full link may be silent for LINK_FULL_SILENCE_MS. */
#define LINK_FULL_SILENCE_MS 60000
bool link_is_full(const struct link *link);

/* It is ready and not full, but its packets do not arrive. Its status then has
 * a `why`. */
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

/* A hello on `in` has the peer's key. Unless it is GRANTED, refuse it with
 * `why`, and note no refusal: the peer's own link is sound. */
enum seat_verdict link_judge_hello(struct link *link, struct inbound *in,
				   uint64_t incarnation,
				   char why[LINK_REFUSED_MAX]);

/* The peer accepted the hello. False: another process of that node is
 * connected, so link->out is closed. */
RFS_MUST_USE bool link_accepted(struct link *link, uint64_t incarnation);
/* The peer refused it. again_sec: dial again after that time at first; 0: as
 * after any failure. */
void link_refused(struct link *link, const char *code, const char *why,
		  double again_sec);

/* After link_accepted(). */
void link_open_lanes(struct link *link, uint32_t count);
/* Of a ready link; it takes frames at once. Without that lane: link->out. */
struct conn *link_lane(const struct link *link, uint32_t lane);

/* Keep the reason for the status, "" for none; it is logged when it is new. */
void link_note_refusal(struct link *link, const char *code, const char *why);

/* The peer is silent on link->out: take the link for lost. */
void link_break(struct link *link);

/* An answer takes longer than the callback: `in` stays valid until it is
 * released. bytes count in in->held_bytes meanwhile. */
void inbound_hold(struct inbound *in, size_t bytes);
void inbound_release(struct inbound *in, size_t bytes);

/* As conn_send(). CLOSED: the connection is gone. */
RFS_MUST_USE enum rfs_err inbound_send(struct inbound *in, enum frame_type type,
				       const ProtobufCMessage *message);
/* As conn_send_lazily(), otherwise the same. */
RFS_MUST_USE enum rfs_err inbound_send_lazily(struct inbound *in,
					      enum frame_type type,
					      const ProtobufCMessage *message);

#endif
