/* The other nodes' timesyncd, over one UDP socket: asking, answering, and who
 * may do either (proto/timepacket.h, timesyncd/net/auth.h).
 *
 * Packets of strangers, and forged or repeated packets, are counted and not
 * answered. A peer's boot id is learnt from a WELCOME to a nonce of ours, so an
 * old packet can neither pass for a new boot nor reset a replay window.
 *
 * A node whose answer shows that its release is too old counts as silent, and
 * gets no answers.
 */
#ifndef RAFTFS_TIMESYNCD_PEERS_PEERS_H
#define RAFTFS_TIMESYNCD_PEERS_PEERS_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/os/keys.h"
#include "common/shiftline.h"
#include "timesyncd/core/meshdate.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/net/udp.h"

struct peers;

/* Functions that the loop provides. All are called on the loop's thread. */
struct peers_host {
	void *ctx;
	/* The clock to tell others; borrowed until the next call. */
	const struct timesync_clock *(*clock)(void *ctx);
	/* Returns the UTC clock to tell others (core/layers.h); NULL if there
	 * is no reference. */
	const struct timesync_clock *(*utc)(void *ctx);
	/* Returns the bits that each answer carries about which nodes this node
	 * hears (core/carrier.h), and about its wall clock (core/standing.h).
	 */
	uint32_t (*hears)(void *ctx);
	/* Called when a request of `peer` is being answered. May be NULL. */
	void (*asked_by)(void *ctx, uint32_t peer, bool unsynced);
	/* warns() says whether the next request must warn that our bound for
	 * UTC was wrong. warned_by() reports that a peer has sent such a
	 * warning (core/polling.h). Both may be NULL. */
	bool (*warns)(void *ctx);
	void (*warned_by)(void *ctx, uint32_t peer);
	/* Each request says for how many seconds a program counts as a reader
	 * of the bound (core/polling.h). reader_s() gives our number, and
	 * read_for() reports that of an arriving request. Both may be NULL. */
	uint32_t (*reader_s)(void *ctx);
	void (*read_for)(void *ctx, uint32_t for_s);
	/* Standalone nodes send a vote on the date, a ballot, in each request
	 * (core/meshdate.h). ballot() gives our vote. voted() reports each
	 * arriving request, with its vote or NULL. Both may be NULL. */
	const struct meshdate_ballot *(*ballot)(void *ctx);
	void (*voted)(void *ctx, uint32_t peer,
		      const struct meshdate_ballot *ballot, int64_t raw_ns);
	/* Reports a complete exchange, which is borrowed for the call. */
	void (*replied)(void *ctx, const struct timesync_exchange *exchange);
	/* Reports the previous exchange again, with a more exact time T3 at
	 * which the peer's answer left. The peer learns that time from its
	 * kernel only after sending, and so passes it in its next answer. That
	 * next exchange is reported after this call. May be NULL. */
	void (*refined)(void *ctx, const struct timesync_exchange *exchange);
	/* Returns true if the next request to this peer asks for a follow-up
	 * packet, which has the exact departure time of the answer. If this is
	 * NULL, no request does. */
	bool (*wants_follow_up)(void *ctx, uint32_t peer);
	/* Reports the last exchange again, with the exact T3 from a follow-up
	 * packet. For one exchange, either this or refined() is called, but not
	 * both. */
	void (*followed_up)(void *ctx,
			    const struct timesync_exchange *exchange);
	/* A shift guarantee gives the offset from the cluster's internal time
	 * to the time that users read. guarantee() returns the one to send to
	 * peers. learn() takes a peer's answer to peers_ask_shift(). Both may
	 * be NULL if shift guarantees are not used. */
	const struct shiftline_guarantee *(*guarantee)(void *ctx);
	void (*learn)(void *ctx, const struct shiftline_guarantee *guarantee);
	/* Reports an exchange in which the peer asked and this node answered.
	 * T1 (request sent) and T4 (answer received) are on the peer's clock.
	 * The peer has sent these two times in its answer to a request of ours.
	 * That second exchange is reported after this call. May be NULL. */
	void (*served)(void *ctx, const struct timesync_exchange *exchange);
	/* No answer to peers_ask() within the timeout. */
	void (*timed_out)(void *ctx, uint32_t peer);
};

struct peers_counters {
	uint64_t packets_in, packets_out;
	uint64_t refused_mac; /* the MAC is wrong */
	/* a repeated packet, or an unexpected answer */
	uint64_t refused_replay;
	uint64_t refused_rate;
	/* strangers, malformed packets, other versions */
	uint64_t refused_other;
};

/* Binds the node's time_port. On failure, logs the reason and returns NULL.
 * config and key are borrowed for the call only. */
struct peers *peers_open(struct ev_loop *loop, const struct config *config,
			 const struct node_key *key,
			 const struct peers_host *host);
void peers_close(struct peers *peers);

/* Switches to another list of nodes. A node that stays keeps its boot id and
 * any request under way. Packets of a node that leaves are refused from now on,
 * and a request to it that is under way gets no callback. This node's own
 * address stays as it was bound. After an error (INVALID or NOMEM, logged),
 * nothing has changed. */
RFS_MUST_USE enum rfs_err peers_configure(struct peers *peers,
					  const struct config *config,
					  const struct node_key *key);

/* Begin one exchange; exactly one of replied and timed_out follows. */
void peers_ask(struct peers *peers, uint32_t peer, int64_t timeout_ns);

/* Call it from a callback that reports an exchange with this peer. Returns the
 * UTC clock in the peer's answer. Returns NULL if the answer had only one
 * clock, or if the peer is not a node. */
const struct timesync_clock *peers_utc_of(struct peers *peers, uint32_t peer);

/* Asks a peer for the offset from the cluster's internal time to the time that
 * users read (its "shift guarantee"). The answer goes to the callback learn();
 * there is no timeout. Nothing is sent while the peer's boot id is unknown, as
 * before its first answer. */
void peers_ask_shift(struct peers *peers, uint32_t peer);

/* The callbacks that exchange pledges: the limits that each node announces for
 * its clock (pledging.h). Until they are set, questions for a pledge get no
 * answer. */
struct peers_pledger {
	void *ctx;
	/* Answers a peer's question for a pledge, which arrived at t2_ns.
	 * Writes the answer to `body` and returns its size. Returns 0 to send
	 * no answer. */
	uint16_t (*tell)(void *ctx, int64_t t2_ns, uint8_t *body);
	void (*hear)(void *ctx, uint32_t peer, int64_t t1_ns, int64_t t4_ns,
		     struct bytes body);
};
void peers_set_pledger(struct peers *peers,
		       const struct peers_pledger *pledger);

/* Asks all nodes for the limits that they announce for their clocks
 * (core/pledge.h). Answers to earlier questions are ignored from now on. */
void peers_ask_pledges(struct peers *peers);

/* The callbacks of a second protocol that shares the socket and its kernel
 * timestamps. The followers' protocol (tiers.h) uses them. */
struct peers_guest {
	void *ctx;
	/* Returns false if the datagram does not belong to the guest's
	 * protocol. */
	bool (*arrived)(void *ctx, const struct udp_datagram *datagram,
			int64_t raw_ns);
	/* Called when the kernel reports the departure timestamp of a datagram
	 * that this socket has sent. raw_ns is the earliest raw time at which
	 * the datagram can have left. */
	void (*departed)(void *ctx, const struct udp_datagram *datagram,
			 int64_t raw_ns);
};
void peers_share(struct peers *peers, const struct peers_guest *guest);
void peers_send_packet(struct peers *peers, const uint8_t *packet, size_t bytes,
		       const struct sockaddr_storage *to, socklen_t to_bytes,
		       bool stamped);

const struct peers_counters *peers_counters(const struct peers *peers);

/* True while the kernel's arrival stamps are used. */
bool peers_kernel_stamps(const struct peers *peers);

#endif
