/* A small simulator for unit tests of the clock core: nodes, raw clocks and
 * network delays, without I/O.
 *
 * The simulator defines true time. Each node's raw clock runs at its own rate,
 * within half of max_rate_ppb of the true rate, and may wander. The true
 * cluster time is the leader's raw clock plus an offset. Between any two
 * events, every published clock is compared with it.
 */
#ifndef RAFTFS_TESTS_UNIT_TIMESYNCD_MESH_H
#define RAFTFS_TESTS_UNIT_TIMESYNCD_MESH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "timesyncd/core/carrier.h"
#include "timesyncd/core/timesync.h"

#define MESH_NODES_MAX	 9
#define MESH_CARRIED_MAX 256
#define MESH_PACKETS_MAX 512

struct mesh;

struct mesh_node {
	struct mesh *mesh;
	struct timesync *timesync;
	struct timesync_effects last;
	double raw_ns; /* the raw clock at mesh.now_ns */
	double rate;   /* raw seconds per true second */
	uint64_t boot;
	bool up;
	bool lies; /* serves a clock moved by lie_ns */
	int64_t deadline_true_ns;
	/* The last published reading, to check that the clock never steps
	 * back. */
	uint64_t seen_epoch;
	uint32_t seen_disruptions;
	int64_t seen_ns;
	uint64_t requests;
	/* Chooses the leader; used only if mesh.ruled is set. */
	struct carrier carrier;
	/* How far the host's wall clock can be trusted to tell the date. With
	 * EVIDENCE_ABSENT the node does not vote on the date. */
	enum evidence_worth worth;
	int64_t ahead_ns; /* the host's clock minus mesh_date_ns() */
	int64_t saved_ns;
	bool has_utc;
};

/* One epoch (one leader's time scale) among nodes that run without Raft. Its
 * time is the raw clock of node `index` plus offset_ns. */
struct mesh_carried {
	uint64_t epoch;
	uint32_t index;
	int64_t offset_ns;
	/* By how much the time jumped when this epoch began. */
	int64_t step_ns;
};

enum mesh_packet_kind { MESH_FREE, MESH_REQUEST, MESH_REPLY, MESH_TIMEOUT };

struct mesh_packet {
	enum mesh_packet_kind kind;
	int64_t due_ns;
	uint32_t from, to; /* indexes into mesh.nodes */
	uint64_t number;
	struct timesync_exchange exchange;
	/* In a request: true if its sender has no usable time. */
	bool unsynced;
	bool has_ballot;
	struct meshdate_ballot ballot;
	/* In a reply: the number of the previous reply, and when that one
	 * left. */
	uint64_t previous_number;
	int64_t previous_t3_ns;
	/* Used only in a reply. The reply's sender has earlier asked the
	 * receiver for the time, and reports that exchange here. told.peer is 0
	 * if there is no report. */
	struct timesync_exchange told;
};

/* A server's record of one reply. The server learns only afterwards when the
 * reply really left, and reports that time in its next reply. */
struct mesh_told {
	uint64_t number;
	int64_t departed_ns; /* by the server's raw clock */
	struct timesync_exchange exchange; /* as the asking node saw it */
};

struct mesh {
	struct prng prng;
	/* The configuration of each node, except for ids and seed. */
	struct timesync_config config;
	struct mesh_node nodes[MESH_NODES_MAX];
	uint32_t count;
	int64_t now_ns;
	struct mesh_packet packets[MESH_PACKETS_MAX];
	uint32_t packets_used; /* slots from this index on are free */
	uint64_t next_number;
	/* The number of the request under way, as [asker][server]. */
	uint64_t pending[MESH_NODES_MAX][MESH_NODES_MAX];
	/* broken links, as [from][to] */
	bool cut[MESH_NODES_MAX][MESH_NODES_MAX];
	int64_t delay_ns, jitter_ns, asymmetry_ns;
	/* An attacker's extra delay for packets from the node at index 0 to the
	 * node at index 1. */
	int64_t attack_ns;
	/* The longest delay between a reply's departure timestamp (T3) and its
	 * real departure. Each reply's delay lies between half of this time and
	 * all of it. */
	int64_t seal_ns;
	/* The last reply that each server sent, as [server][asker]. */
	struct mesh_told answered[MESH_NODES_MAX][MESH_NODES_MAX];
	/* The last reply that each node received, as [asker][server]. */
	struct mesh_told learnt[MESH_NODES_MAX][MESH_NODES_MAX];
	/* Completed exchanges that the asker has still to report to the server,
	 * as [asker][server]. */
	struct timesync_exchange asked[MESH_NODES_MAX][MESH_NODES_MAX];
	uint64_t refined, served;
	/* The round-trip time that the kernel reports for TCP; 0 if it reports
	 * none. With tcp_is_random, each report is a random value. */
	int64_t tcp_rtt_ns;
	bool tcp_is_random;
	double loss;
	int64_t lie_ns;
	/* If set, a lying node's error has the opposite sign in its answers to
	 * nodes with an odd index. */
	bool two_faced;
	/* Called with each line that a core reports, and its node id. May be
	 * NULL. */
	void (*told)(void *ctx, uint32_t id, const char *text);
	void *told_ctx;
	double wander_ppb; /* rates change by up to this, each second */
	/* The true cluster time: the raw clock of `leader` plus
	 * epoch_offset_ns. */
	uint64_t epoch;
	uint32_t leader; /* index into `nodes` */
	int64_t epoch_offset_ns;
	/* If set, there are no Raft elections. The nodes choose by themselves
	 * whose clock defines the time (core/carrier.h). */
	bool ruled;
	struct mesh_carried carried[MESH_CARRIED_MAX];
	uint32_t carried_count;
	int64_t look_ns; /* the next time at which carrier_step() runs */
	/* Results. */
	uint64_t checks, violations, steps_back;
	/* Set it if the test expects wrong error bounds, so that they are not
	 * printed. */
	bool quiet;
	int64_t worst_error_ns;
};

/* Makes `count` nodes, none of them running, on a LAN with a delay of 100 us
 * and a jitter of 20 us. */
void mesh_init(struct mesh *mesh, uint32_t count, uint64_t seed);
void mesh_fini(struct mesh *mesh);

void mesh_start(struct mesh *mesh, uint32_t index);
void mesh_stop(struct mesh *mesh, uint32_t index);
void mesh_start_all(struct mesh *mesh);

/* Gives the node another list of nodes. Bit i of the mask stands for index i,
 * and the node's own bit is included. */
void mesh_list(struct mesh *mesh, uint32_t index, uint32_t mask);

/* Begins the next epoch under a new leader, whose clock continues the true
 * cluster time without a jump. */
void mesh_elect(struct mesh *mesh, uint32_t leader);
/* Tells the nodes that nobody leads any more. The last leader's clock still
 * defines the time. */
void mesh_depose(struct mesh *mesh);

/* The node's raw clock jumps by by_ns. If `told` is set, its core gets a
 * disruption event. */
void mesh_jump(struct mesh *mesh, uint32_t index, int64_t by_ns, bool told);

/* Cuts or restores the node's links to all other nodes, in both directions. */
void mesh_isolate(struct mesh *mesh, uint32_t index, bool cut);

void mesh_run(struct mesh *mesh, int64_t for_ns);

const struct timesync_clock *mesh_clock(const struct mesh *mesh,
					uint32_t index);
/* Returns true if the node is SYNCED to the present leader's time, and its
 * clock is usable now. */
bool mesh_is_synced(const struct mesh *mesh, uint32_t index);
/* Returns the node's error bound now; INT64_MAX if its clock is not usable. */
int64_t mesh_bound_ns(const struct mesh *mesh, uint32_t index);
/* The true date now. */
int64_t mesh_date_ns(const struct mesh *mesh);
/* Returns the node's estimate minus the true time. */
int64_t mesh_error_ns(const struct mesh *mesh, uint32_t index);

#endif
