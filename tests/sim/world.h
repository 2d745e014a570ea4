/* One simulated world: one seed, one clock of true time, one event queue.
 *
 * Everything that happens is an event in the queue; equal instants are served
 * in the order they were posted. All chance comes from world->prng, so a seed
 * replays exactly; world->digest sums up the run to prove it.
 *
 * A violated invariant ends the process (one process per seed): see
 * world_violate(). Nothing here is freed at the end for the same reason.
 *
 *	clients -> storage (storaged) <-> raft host (raftd) <-> network
 *	                \-- pages --/          |
 *	            clock host (timesyncd)    disks
 *
 * Files: world (queue, story), clocks, network, disks, facts (entries and
 * what was committed), coverage (which rules were exercised), node (processes,
 * crash, restart), raft_host, clock_host, pages, storage + replica (a thin host
 * around storaged/core), registers (its commands and queries),
 * changes (members come and go), founders (that lose their disk),
 * clients, history (linearizability), checks and timeline (invariants),
 * record (trace for
 * tests/sim/replay), narrate (messages in the story), faults, cuts, rot, schedules
 * (what goes wrong), run (one seed), batch (a set of them), main. In daemon/,
 * the real storaged takes the place of storage.c.
 */
#ifndef RAFTFS_TESTS_SIM_WORLD_H
#define RAFTFS_TESTS_SIM_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/prng.h"
#include "common/units.h"
#include "raftd/core/raft.h"
#include "tests/sim/coverage.h"

/* the most machines, including removed and lost ones */
#define SIM_NODES_MAX 14

enum sim_scenario {
	SCENARIO_MIXED = 0,  /* every kind of fault, a random choice per seed */
	SCENARIO_CALM,	     /* no faults */
	SCENARIO_IDLE,	     /* no faults, and clients ask only rarely */
	SCENARIO_CRASHES,    /* crashes, reboots, slow disks */
	SCENARIO_PARTITIONS, /* network only */
	SCENARIO_CLOCKS,     /* pauses, disruptions, clock packets lost */
	/* Rot, misdirected writes, full and failing disks, and crashes. */
	SCENARIO_DISKS,
	SCENARIO_CHANGES,    /* nodes come and go, amid crashes and cuts */
	SCENARIO_HOSTILE,    /* streams that lose, double and reorder */
	/* One clock's rate is off by more than rho; the log must stay
	 * correct. */
	SCENARIO_BEYOND_RHO,
	SCENARIO_FIGURE_8,   /* scripted: see schedules.h */
	SCENARIO_FORGET,     /* scripted: see schedules.h */
	/* Founders start late, lose their disks, and crash. */
	SCENARIO_FOUNDERS,
	SCENARIO_TIMELINE,   /* a quiet log; clock daemons and nodes restart */
	SCENARIO_LINKS,	     /* see bad_links.h */
	/* Clocks that are up to 10 % off, amid cuts, pauses and crashes. */
	SCENARIO_RATES,
	/* This and all later scenarios run the real storaged
	 * (daemon/port.h). */
	SCENARIO_FILES,
	SCENARIO_LOCKS,
	SCENARIO_DELEGATIONS,
	SCENARIO_LEASES,
	SCENARIO_OBJECTS,
	SCENARIO_COPIES,
	SCENARIO_IMAGES,
	SCENARIO_DIVERGE,
	SCENARIO_SECTORS,
	SCENARIO_CACHE,
	SCENARIO_OWNERS,
	SCENARIO_THIN,
	SCENARIO_FAILOVER,
	SCENARIO_STANDBY,
	SCENARIO_COUNT
};

/* What a seed's process leaves behind for main, in shared memory. */
struct sim_result {
	bool finished;
	bool violated;
	uint64_t digest;
	uint64_t coverage[COVER_COUNT];
	char scratch[96]; /* a directory to be removed, or "" */
};

struct sim_options {
	uint64_t seed;
	uint32_t node_count; /* nodes at the start: 3, 5 or 7 */
	int64_t duration_ns; /* length of the fault phase, in true time */
	enum sim_scenario scenario;
	const char *skip;    /* names of checks left out, or NULL */
	const char *record;  /* file for the trace (record.h), or NULL */
	bool decays_objects; /* see daemon/objectstore.h */
	bool has_roles;	     /* see daemon/node_roles.h */
	/* Print the story, the log of the run, as it happens. */
	bool live;
	bool tracing;	     /* keep the story for the report */
	uint32_t tail;	     /* story lines a report shows */
};

/* Processes of a node; pausing and crashing works on each. */
enum proc {
	PROC_RAFTD = 0,
	PROC_STORAGED,
	PROC_TIMESYNCD,
	PROC_COUNT,
	PROC_NONE = PROC_COUNT, /* event that belongs to no process */
};

enum event_kind {
	EVENT_RAFT_TICK = 0,
	EVENT_RAFT_MESSAGE,   /* payload: flight */
	EVENT_RAFT_DISK,      /* a flush of the log finished */
	EVENT_RAFT_PEER_LOST, /* a: peer id */
	EVENT_RAFT_DEATH,     /* a: peer id, b: term it led */
	EVENT_RAFT_PROPOSE,   /* payload: proposal from storaged */
	EVENT_RAFT_FLUSH,     /* hand the gathered proposals to the core */
	EVENT_RAFT_READ,      /* a: token, b: is patient */
	EVENT_RAFT_TRANSFER,  /* a: peer id */
	EVENT_RAFT_CONFIGURE, /* a: change, b: node id, c: replaced id */
	EVENT_RAFT_LEASE,     /* raftd has read its configuration again */
	/* a: peer id, b: round trip in ns, c: enum raft_rtt_from */
	EVENT_RAFT_RTT,
	EVENT_RAFT_SNAPSHOT_TAKEN,     /* a: index */
	EVENT_RAFT_SNAPSHOT_INSTALLED, /* a: index */
	EVENT_RAFT_RECALLED,	       /* payload: struct raft_recall */
	EVENT_RAFT_SNAPSHOT_FAILED,    /* a: peer id */
	EVENT_STORAGE_COMMITTED,       /* a: index */
	/* a: token, b: index, c: term; b and c are 0 if the proposal is
	 * refused */
	EVENT_STORAGE_PROPOSED,
	EVENT_STORAGE_EARLY,	/* payload: early_set */
	EVENT_STORAGE_READ,	/* a: token, b: index or 0, c: limbo_term */
	EVENT_STORAGE_REQUEST,	/* payload: request of a client */
	EVENT_STORAGE_SNAPSHOT, /* payload: streamed snapshot body */
	EVENT_CLOCK_TICK,
	EVENT_CLOCK_EPOCH,   /* look at the consensus page */
	EVENT_CLOCK_REQUEST, /* payload: packet */
	EVENT_CLOCK_REPLY,   /* payload: packet */
	EVENT_CLOCK_TIMEOUT, /* a: peer id, b: request number */
	/* the external reference answers; a: T1, b: T2 and T3 */
	EVENT_CLOCK_REFERENCE,
	EVENT_CLOCK_WANDER,
	EVENT_CLOCK_LOOK,     /* timesyncd looks for a suspend */
	EVENT_CLIENT_NEXT,    /* node: client */
	EVENT_CLIENT_REPLY,   /* node: client, a: token, payload: reply */
	EVENT_CLIENT_TIMEOUT, /* node: client, a: token */
	EVENT_PROC_RESUME,    /* a: proc */
	EVENT_PROC_RESTART,   /* a: proc mask */
	EVENT_FAULT,
	EVENT_CHANGE,
	EVENT_SETTING,
	EVENT_HEAL,	   /* a: partition number */
	EVENT_SUSPEND_END, /* a: raw time when the suspend began */
	EVENT_SCHEDULE,
	EVENT_TASK, /* daemon/task.h */
	EVENT_COUNT
};

struct event {
	int64_t at_ns;
	uint64_t order;
	enum event_kind kind;
	uint32_t node; /* index of a node, from 0, or of a client */
	uint32_t incarnation;
	uint64_t a, b, c;
	void *payload; /* one malloc'ed block, owned by the event */
};

struct node;
struct network;
struct facts;
struct checks;
struct history;
struct clients;
struct faults;
struct schedule;
struct changes;
struct timeline_checks;
struct daemons;

/* Drawn once per seed: what this cluster looks like. */
struct world_profile {
	uint32_t rho_ppb;
	bool odd_clocks; /* oscillators and slews of up to 10 % */
	/* True if all nodes' clocks are 10 % fast, and all clients' 10 %
	 * slow. */
	bool worst_clocks;
	/* The lease duration in the configuration files, and the longest that
	 * they ever had. */
	int64_t lease_ns;
	int64_t lease_longest_ns;
	int64_t election_min_ns, election_max_ns, heartbeat_ns;
	int64_t delay_ns;  /* typical one-way network delay */
	int64_t jitter_ns; /* mean of the exponential part */
	int64_t disk_ns;   /* typical flush */
	double packet_loss, packet_twice;
	double stream_reset; /* chance of a reset per message */
	double snipe;	     /* chance of a crash at a critical moment */
	uint64_t snapshot_every;
	uint64_t log_entries_max;
	uint32_t inflight_entries;
	uint64_t log_bytes_max;
	int64_t think_ns;
	bool external; /* timesyncd follows an NTP server as well */
};

struct world {
	struct sim_options options;
	struct sim_result *result;
	struct world_profile profile;
	int64_t now_ns; /* true time; nobody inside a node may see it */
	struct prng prng;
	uint64_t digest;
	bool faults_on;
	/* True if a clock is off by more than rho, so that stale reads are
	 * expected. */
	bool clock_rule_broken;

	struct event *heap;
	uint64_t heap_count, heap_capacity, posted;

	struct node *nodes; /* room for SIM_NODES_MAX */
	uint32_t node_count;
	struct network *network;
	struct facts *facts;
	struct checks *checks;
	struct history *history;
	struct clients *clients;
	struct faults *faults;
	struct schedule *schedule;
	struct changes *changes;
	struct timeline_checks *timeline;
	struct daemons *daemons; /* NULL if storage.c replaces storaged */
	/* The sum of the external reference's steps. */
	int64_t reference_ahead_ns;

	FILE *record; /* NULL if no trace is kept */
	char (*lines)[256]; /* ring of story lines */
	uint64_t line_count;
};

/* A world with an empty queue at true time 0; never NULL. */
struct world *world_new(const struct sim_options *options,
			struct sim_result *result);

/* Queue an event at now + after_ns (>= 0); payload passes to the queue. */
void world_post(struct world *world, int64_t after_ns, struct event event);

/* Serve events until true time until_ns. */
void world_run_until(struct world *world, int64_t until_ns);

/* Free what an event that will not be served carries. */
void world_drop(struct event *event);

/* Random draws, all from the seed. Make only one draw per statement. Compilers
 * evaluate arguments in different orders, and a seed must give the same run
 * with each. */
bool world_chance(struct world *world, double probability);
int64_t world_between(struct world *world, int64_t low, int64_t high);
int64_t world_exponential(struct world *world, int64_t mean);

static inline void world_cover(struct world *world, enum coverage what)
{
	world->result->coverage[what]++;
}

/* Mix one more fact of this run into its digest. */
void world_digest(struct world *world, uint64_t value);

/* One line of the story; node is an id, 0 for the world itself. */
void world_trace_line(struct world *world, uint32_t node, const char *format,
		      ...) __attribute__((format(printf, 3, 4)));
#define world_trace(world, node, ...)                                          \
	do {                                                                   \
		if ((world)->options.tracing)                                  \
			world_trace_line(world, node, __VA_ARGS__);            \
	} while (0)

/* An invariant does not hold: report and end this process. Returns only when
 * the check was left out by --skip. */
void world_violate(struct world *world, uint32_t node, const char *invariant,
		   const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* The last lines of the story, to standard output. */
void world_print_tail(const struct world *world);

#define WORLD_EXIT_VIOLATED 3

#endif
