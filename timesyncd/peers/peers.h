/* The other nodes' timesyncd, over one UDP socket: asking, answering, and who
 * may do either (proto/timepacket.h, timesyncd/net/auth.h).
 *
 * Strangers, forged and repeated packets are counted and met with silence. A
 * peer's boot id is learnt from a WELCOME to a nonce of ours, so an old packet
 * can neither pass for a new boot nor reset a replay window.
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
	/* The same for UTC (core/layers.h). NULL: there is no reference. */
	const struct timesync_clock *(*utc)(void *ctx);
	/* The nodes that this node hears, for the answer (core/carrier.h). */
	uint32_t (*hears)(void *ctx);
	/* A request of this node is being answered. May be NULL. */
	void (*asked_by)(void *ctx, uint32_t peer, bool unsynced);
	/* Whether the next request carries a warning, and the arrival of one
	 * (core/polling.h). May be NULL. */
	bool (*warns)(void *ctx);
	void (*warned_by)(void *ctx, uint32_t peer);
	/* In a mesh, the ballot for the next request, and the arrival of a
	 * request with one or with NULL (core/meshdate.h). May be NULL. */
	const struct meshdate_ballot *(*ballot)(void *ctx);
	void (*voted)(void *ctx, uint32_t peer,
		      const struct meshdate_ballot *ballot, int64_t raw_ns);
	/* An exchange is complete; borrowed for the call. */
	void (*replied)(void *ctx, const struct timesync_exchange *exchange);
	/* The exchange before, with a later T3: that of the kernel, which came
	 * with the answer that is reported next. May be NULL. */
	void (*refined)(void *ctx, const struct timesync_exchange *exchange);
	/* Whether the next request to this peer asks for a follow-up. May be
	 * NULL: never. */
	bool (*wants_follow_up)(void *ctx, uint32_t peer);
	/* The exchange just reported, with the kernel's T3 from a follow-up. At
	 * most one of this and `refined` comes for an exchange. */
	void (*followed_up)(void *ctx,
			    const struct timesync_exchange *exchange);
	/* The promise to tell, and the answer to peers_ask_shift(). May be NULL
	 * where nobody asks. */
	const struct shiftline_promise *(*promise)(void *ctx);
	void (*promised)(void *ctx, const struct shiftline_promise *promise);
	/* An exchange that the peer began and we served: T1 and T4 are its,
	 * before the answer that it told it with is reported. May be NULL. */
	void (*served)(void *ctx, const struct timesync_exchange *exchange);
	/* No answer to peers_ask() within the timeout. */
	void (*timed_out)(void *ctx, uint32_t peer);
};

struct peers_counters {
	uint64_t packets_in, packets_out;
	uint64_t refused_mac;	 /* the MAC does not fit */
	uint64_t refused_replay; /* seen before, or an answer nobody awaits */
	uint64_t refused_rate;
	uint64_t refused_other; /* strangers, nonsense, other versions */
};

/* Binds the node's time_port. NULL: logged. config and key are borrowed for
 * the call only. */
struct peers *peers_open(struct ev_loop *loop, const struct config *config,
			 const struct node_key *key,
			 const struct peers_host *host);
void peers_close(struct peers *peers);

/* Another list of nodes: who is still in it keeps its boot id and a request
 * under way, who is not is a stranger from now on, and of its request under way
 * nothing more is heard. This node's own address stays as it was bound. Errors,
 * logged, with nothing changed: INVALID, NOMEM. */
RFS_MUST_USE enum rfs_err peers_configure(struct peers *peers,
					  const struct config *config,
					  const struct node_key *key);

/* Begin one exchange; exactly one of replied and timed_out follows. */
void peers_ask(struct peers *peers, uint32_t peer, int64_t timeout_ns);

/* The UTC that came with the exchange that is being reported for this peer.
 * NULL: the answer had one clock only, or the peer is no node. */
const struct timesync_clock *peers_utc_of(struct peers *peers, uint32_t peer);

/* Nothing is sent to a peer that has not answered yet. There is no timeout. */
void peers_ask_shift(struct peers *peers, uint32_t peer);

/* Without a pledger, questions for a pledge get no answer (pledging.h). */
struct peers_pledger {
	void *ctx;
	/* Returns the size of the body; 0: there is no answer. */
	uint16_t (*tell)(void *ctx, int64_t t2_ns, uint8_t *body);
	void (*hear)(void *ctx, uint32_t peer, int64_t t1_ns, int64_t t4_ns,
		     struct bytes body);
};
void peers_set_pledger(struct peers *peers,
		       const struct peers_pledger *pledger);

/* Asks all nodes. Answers to earlier questions no longer count. */
void peers_ask_pledges(struct peers *peers);

/* A second protocol on the same socket, with the same stamps (tiers.h). */
struct peers_guest {
	void *ctx;
	/* False: the datagram is not the guest's. */
	bool (*arrived)(void *ctx, const struct udp_datagram *datagram,
			int64_t raw_ns);
	/* Any datagram that was sent stamped; it had not left before raw_ns. */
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
