/* Communication with the raftd of the other nodes. Raft's messages, snapshots,
 * pings and questions to the leader use the TLS connections of proto/links.h.
 * Probes, and the notice that a peer's raftd has died, use UDP.
 *
 * A message that cannot be sent now is dropped, and Raft treats it as lost.
 * roster.h lists the peers, and greeting.h checks the hello with which each
 * connection begins. A removed node is told so, and dials again after 30 s.
 *
 * A broken connection is reported by the callback lost(). That hints that the
 * peer may be dead, long before a timeout would.
 *
 * Pings measure the round trip to the peer's raftd process, on which the
 * election timeouts depend. The kernel's TCP round-trip time (linkrtt.h) is
 * known as soon as the connection is up, and is reported with every tenth ping.
 */
#ifndef RAFTFS_RAFTD_PEERS_H
#define RAFTFS_RAFTD_PEERS_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "forward.pb-c.h"
#include "peer.pb-c.h"
#include "relay.pb-c.h"
#include "proto/frame.h"
#include "proto/links.h"
#include "raftd/core/link_map.h"
#include "raftd/core/raft.h"
#include "raftd/roster.h"

struct peers;
struct peers_question;

/* Called on the loop; arguments are borrowed. */
struct peers_events {
	void (*message)(void *ctx, const struct raft_message *message);
	void (*lost)(void *ctx, uint32_t node);
	/* The raftd of `node` has died while it was the leader of term_led
	 * (RAFT_EV_DEATH). */
	void (*death)(void *ctx, uint32_t node, uint64_t term_led);
	void (*rtt)(void *ctx, uint32_t node, enum raft_rtt_from from,
		    int64_t rtt_ns);
	/* A part of a snapshot that a peer sends. */
	void (*chunk)(void *ctx, uint32_t node,
		      const DistributedFs__SnapshotChunk *chunk);
	/* A peer tells how much of our snapshot it holds. */
	void (*ack)(void *ctx, uint32_t node,
		    const DistributedFs__SnapshotAck *ack);
	/* A peer has sent its encoded list of members. Pass it to
	 * roster_show(). */
	void (*members)(void *ctx, uint32_t node, const void *image,
			size_t bytes);
	/* A peer says that we are no member as of this log entry. */
	void (*removed)(void *ctx, uint32_t node, uint64_t index);
	/* A peer reports that this node was a voter before. This node does not
	 * remember that, so it must have lost its log. */
	void (*forgotten)(void *ctx, uint32_t node);
	/* A peer forwards a question for the leader. The callback must call
	 * peers_answer() before it returns. */
	void (*control)(void *ctx, struct peers_question *question,
			const DistributedFs__PeerControl *control);
	void (*control_done)(void *ctx, uint32_t node,
			     const DistributedFs__PeerControlDone *done);
	/* The storaged of `node` has sent a message to this node's storaged, by
	 * way of the two raftds. Pass it to relay_in(). */
	void (*relay)(void *ctx, uint32_t node, DistributedFs__Relay *relay);
};

/* Listens on this node's raft_port and begins to dial. config, roster and key
 * are borrowed for the result's life. Returns NULL if it cannot listen or
 * memory is short (logged). */
struct peers *peers_new(struct ev_loop *ev, const struct config *config,
			const struct roster *roster, const struct node_key *key,
			uint64_t incarnation, const struct peers_events *events,
			void *ctx);

/* Call it when the list of peers (the roster) has changed. The connections are
 * updated before the loop sleeps. `alone` says that this node was removed from
 * the cluster and needs no connections. */
void peers_refresh(struct peers *peers, bool alone);

/* Gives the links to the peers a second address to try: the one in raftfs.conf
 * (links_set_fallbacks()). So nodes still find each other when a majority has
 * left the addresses that the Raft log records. `fd` has that configuration,
 * from the supervisor (HANDOUT_WRITTEN), and is borrowed. */
void peers_take_fallbacks(struct peers *peers, int fd);

/* Closes all links and dials again, because this node's hello has changed. */
void peers_greet_again(struct peers *peers);

/* Sends a copy of this encoded membership to all peers, now and whenever a link
 * becomes ready. If bytes is 0, none is sent. */
void peers_show(struct peers *peers, const void *image, uint32_t bytes);

void peers_send(struct peers *peers, const struct raft_message *message);

/* Sends a snapshot chunk or an acknowledgement. Returns CLOSED if the node is
 * not connected, and FULL if its queue is full. */
RFS_MUST_USE enum rfs_err peers_send_frame(struct peers *peers, uint32_t node,
					   enum frame_type type,
					   const ProtobufCMessage *message);

/* Answers a question that a peer has forwarded. Call it inside the callback
 * peers_events.control. */
void peers_answer(struct peers_question *question,
		  const DistributedFs__PeerControlDone *done);

/* Measures the quality of the links to the peers; call it four times a second.
 * Returns RAFT_UNFIT_LINK if they are too bad for this node to lead,
 * RAFT_LINKS_GOOD if they are good, and otherwise 0. */
uint32_t peers_probe(struct peers *peers,
		     const struct raft_membership *membership,
		     uint64_t commit_index);
struct link_verdict peers_link_verdict(const struct peers *peers, uint32_t node);

/* Returns the links to the peers, for collecting and showing their status. */
const struct links *peers_links(const struct peers *peers);

/* Call it when this node stops leading. It drops long queues of log entries
 * that still wait to be sent, because they would delay the entries of the next
 * term. */
void peers_drop_entries(struct peers *peers);

/* Returns a running count of the bytes that TCP has delivered to the node. Only
 * bytes that are delivered while further entries wait in the queue are counted.
 * The link is fully used at those times, so the count's growth between two
 * calls shows the link's rate. */
uint64_t peers_carried_bytes(struct peers *peers, uint32_t node);

/* peers_prompt_conn() returns the connection to use for urgent frames, on which
 * they do not wait behind log entries. The link must be ready. */
struct link;
struct conn *peers_prompt_conn(struct link *link);

/* Tells whether `node` is connected. Sets *refused to the reason why the
 * connection's hello was refused, or to "". The text is valid until the loop
 * handles its next event. */
void peers_get_status(const struct peers *peers, uint32_t node,
		      bool *connected, const char **refused);
/* Returns the REFUSALS_CODE_* of the refused hello. */
const char *peers_refused_code(const struct peers *peers, uint32_t node);

/* Returns the node's recent disk notice (proto/disk_notice.h), or NULL. It is
 * valid until the next event. */
DistributedFs__SupervisorStatus *peers_disk_notice(const struct peers *peers,
						   uint32_t node);

/* peers_release() returns the version that the node last reported. It returns
 * "" if that is not known. The text is valid until the next event. */
#define PEERS_RELEASE_MAX 24
const char *peers_release(const struct peers *peers, uint32_t node);

uint64_t peers_bad_messages(const struct peers *peers);
/* Returns the number of Raft messages given to peers_send(), including those
 * dropped for lack of a connection. */
uint64_t peers_messages_sent(const struct peers *peers);

/* From peers_pause() to peers_resume(), frames of peers stay unread. */
void peers_pause(struct peers *peers);
void peers_resume(struct peers *peers);

/* Tries once more to send the queued frames, and frees everything. `peers` may
 * be NULL. */
void peers_free(struct peers *peers);

#endif
