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

/* One Raft message under way. Its entries are given as facts (facts.h). */
struct flight {
	struct raft_message message;
	uint32_t from, to; /* node indexes */
	uint32_t generation;
	/* The receiving raftd's incarnation when the message was sent. */
	uint32_t incarnation;
	bool doubled;
	const struct fact *facts[];
};

/* A snapshot body at the end of its stream. */
struct snapshot_body {
	struct raft_snapshot_meta meta;
	uint32_t from, to;
	uint32_t generation;
	uint32_t incarnation; /* of the sending raftd */
	size_t bytes;
	uint8_t image[];
};

/* A clock request or its reply. */
struct packet {
	uint32_t from, to; /* indexes of sender and receiver */
	uint64_t number;   /* the number of the request */
	int64_t t1_ns, t2_ns, t3_ns;
	struct timesync_clock server_clock;
	/* set if there is an external reference */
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
		/* Until then, a thin link is busy with entries. */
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
	int64_t rough_until_ns; /* delays and losses are worse until then */
	int64_t wild_until_ns;	/* streams behave like datagrams until then */
};

void network_init(struct world *world);

/* Draw the time that one message takes between two nodes. */
int64_t network_delay(struct world *world, uint32_t from, uint32_t to);

/* Send a message from a core's effects. The message is copied. */
void network_send_raft(struct world *world, uint32_t from, uint32_t to,
		       const struct raft_message *message,
		       const struct fact *const *facts);

/* Call it when a message is due. Returns false if the message is dropped or
 * held instead; the caller then no longer owns the payload. */
bool network_arrives(struct world *world, struct event *event);

/* Stream a snapshot; arrives as EVENT_STORAGE_SNAPSHOT. */
void network_send_snapshot(struct world *world, uint32_t from, uint32_t to,
			   const struct raft_snapshot_meta *meta,
			   struct bytes image);

/* A datagram leaves; payload passes to the network. */
void network_send_packet(struct world *world, enum event_kind kind,
			 struct packet *packet);

/* The stream from -> to breaks: what is in flight is lost, or arrives late. */
void network_reset(struct world *world, uint32_t from, uint32_t to);

/* Cut links for a while; false when too many partitions are active. */
bool network_cut(struct world *world,
		 const bool cut[SIM_NODES_MAX][SIM_NODES_MAX],
		 int64_t duration_ns);
void network_heal(struct world *world, uint32_t partition);
void network_heal_all(struct world *world);

#endif
