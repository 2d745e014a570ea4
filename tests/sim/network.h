/* The network: ordered streams between raftds, datagrams between timesyncds.
 *
 * A stream delivers in order until it is reset; a reset loses what is in
 * flight, or lets it arrive late beside the new stream. A cut link either drops
 * (and resets) or stalls: what was sent arrives, however old, when the link
 * heals. Datagrams are delayed, lost, doubled and overtake each other.
 */
#ifndef RAFTFS_TESTS_SIM_NETWORK_H
#define RAFTFS_TESTS_SIM_NETWORK_H

#include "common/bytes.h"
#include "raftd/core/raft.h"
#include "tests/sim/facts.h"
#include "tests/sim/world.h"
#include "timesyncd/core/timesync.h"

#define NETWORK_PARTITIONS 8

/* One Raft message under way. facts[] points to the shared records of its log
 * entries (facts.h). */
struct flight {
	struct raft_message message;
	uint32_t from, to; /* node indexes */
	uint32_t generation;
	/* Which run of the receiving raftd was current when the message was
	 * sent. */
	uint32_t incarnation;
	bool doubled;
	const struct fact *facts[];
};

/* The content of a snapshot that is under way to another node. */
struct snapshot_body {
	struct raft_snapshot_meta meta;
	uint32_t from, to;
	uint32_t generation;
	uint32_t incarnation; /* which run of the sending raftd has sent it */
	size_t bytes;
	uint8_t image[];
};

/* A clock request or its reply. */
struct packet {
	uint32_t from, to; /* indexes of sender and receiver */
	uint64_t number;   /* the number of the request */
	int64_t t1_ns, t2_ns, t3_ns;
	struct timesync_clock server_clock;
	/* The server's UTC clock; set only if there is an external time
	 * reference. */
	struct timesync_clock server_utc;
	uint64_t server_boot;
};

struct network {
	int64_t delay_ns[SIM_NODES_MAX][SIM_NODES_MAX];
	int blocked[SIM_NODES_MAX][SIM_NODES_MAX];
	/* The rate at which each node's link carries entries; 0 for no
	 * limit. */
	int64_t bytes_per_sec[SIM_NODES_MAX];
	/* True if this sender's messages lose their entries, as in an MTU black
	 * hole. */
	bool drops_entries[SIM_NODES_MAX];
	struct stream {
		uint32_t generation;
		int64_t last_delivery_ns;
		/* The true time until which a link with a limited rate is busy
		 * sending earlier entries. */
		int64_t busy_until_ns;
		int64_t broken_until_ns;
		struct event *held; /* stalled messages, in order */
		uint32_t held_count, held_capacity;
	} streams[SIM_NODES_MAX][SIM_NODES_MAX];
	struct partition {
		bool active;
		bool cut[SIM_NODES_MAX][SIM_NODES_MAX];
	} partitions[NETWORK_PARTITIONS];
	/* True if a cut link stalls streams; false if it drops their
	 * messages. */
	bool stalling;
	/* The true time until which delays and losses are worse than usual. */
	int64_t rough_until_ns;
	/* The true time until which streams lose, double and reorder messages,
	 * like datagrams. */
	int64_t wild_until_ns;
};

void network_init(struct world *world);

/* Draw the time that one message takes between two nodes. */
int64_t network_delay(struct world *world, uint32_t from, uint32_t to);

/* Sends a message that a Raft core has produced. The message is copied. */
void network_send_raft(struct world *world, uint32_t from, uint32_t to,
		       const struct raft_message *message,
		       const struct fact *const *facts);

/* Call it when a message is due. Returns false if the message is dropped or
 * held instead; the caller then no longer owns the payload. */
bool network_arrives(struct world *world, struct event *event);

/* Sends a snapshot. It arrives as EVENT_STORAGE_SNAPSHOT. */
void network_send_snapshot(struct world *world, uint32_t from, uint32_t to,
			   const struct raft_snapshot_meta *meta,
			   struct bytes image);

/* Sends a datagram. The network takes ownership of `packet`. */
void network_send_packet(struct world *world, enum event_kind kind,
			 struct packet *packet);

/* The stream from -> to breaks: what is in flight is lost, or arrives late. */
void network_reset(struct world *world, uint32_t from, uint32_t to);

/* Cuts the links that are marked in cut[from][to], for duration_ns. Returns
 * false if too many partitions are active. */
bool network_cut(struct world *world,
		 const bool cut[SIM_NODES_MAX][SIM_NODES_MAX],
		 int64_t duration_ns);
void network_heal(struct world *world, uint32_t partition);
void network_heal_all(struct world *world);

#endif
