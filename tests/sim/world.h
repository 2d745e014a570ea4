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
 * The files, and what they simulate or check:
 *
 *  world                          the event queue, and the run's log
 *  clocks, network, disks         the hardware
 *  facts                          all log entries, and which are committed
 *  coverage                       which rules were exercised
 *  node                           processes, their crashes and restarts
 *  raft_host, clock_host          raftd and timesyncd
 *  pages                          their shared memory
 *  storage, replica               a simple storaged around storaged/core
 *  registers                      its commands and queries
 *  changes                        members that come and go
 *  founders                       first members that lose their disk
 *  clients, history               clients, and the check of linearizability
 *  checks, timeline               invariants
 *  record                         the trace for tests/sim/replay
 *  narrate                        Raft messages in the run's log
 *  faults, cuts, rot, schedules   what goes wrong
 *  run, batch, main               one seed, a set of seeds, the program
 *
 * In daemon/, the real storaged takes the place of storage.c.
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
	/* connections that lose, double and reorder messages */
	SCENARIO_HOSTILE,
	/* One clock's rate error exceeds the assumed limit (rho). The log must
	 * stay correct. */
	SCENARIO_BEYOND_RHO,
	/* Scripted faults: figure 8 of the Raft paper (schedules.h). */
	SCENARIO_FIGURE_8,
	/* Scripted faults: a voter dies right after its vote (schedules.h). */
	SCENARIO_FORGET,
	/* The cluster's first nodes start late, lose their disks, and crash. */
	SCENARIO_FOUNDERS,
	/* Few log entries are written, while clock daemons and nodes restart.
	 */
	SCENARIO_TIMELINE,
	/* Slow or lossy links, on which a leader must step down (bad_links.h).
	 */
	SCENARIO_LINKS,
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
	SCENARIO_PAST,
	SCENARIO_COUNT
};

/* The result of one seed. Each seed runs in a process of its own, and passes
 * this to the main process in shared memory. */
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
	/* True if some objects in the object store get damaged
	 * (daemon/objectstore.h). */
	bool decays_objects;
	/* True if nodes get different roles, such as witness
	 * (daemon/node_roles.h). */
	bool has_roles;
	/* True to print the log of the run as it happens. */
	bool live;
	/* True to keep the log of the run for the report of a violation. */
	bool tracing;
	uint32_t tail;	     /* how many lines of that log a report shows */
};

/* The processes of a node. Each can be paused and crashed separately. */
enum proc {
	PROC_RAFTD = 0,
	PROC_STORAGED,
	PROC_TIMESYNCD,
	PROC_COUNT,
	PROC_NONE = PROC_COUNT, /* event that belongs to no process */
};

enum event_kind {
	EVENT_RAFT_TICK = 0,
	EVENT_RAFT_MESSAGE,   /* a message arrives; payload: struct flight */
	EVENT_RAFT_DISK,      /* a flush of the log finished */
	EVENT_RAFT_PEER_LOST, /* a link has broken; a: peer id */
	/* a peer has died; a: peer id, b: the term that it led */
	EVENT_RAFT_DEATH,
	EVENT_RAFT_PROPOSE,   /* payload: proposal from storaged */
	EVENT_RAFT_FLUSH,     /* hand the gathered proposals to the core */
	/* storaged asks for a read index; a: token, b: true if it may wait */
	EVENT_RAFT_READ,
	EVENT_RAFT_TRANSFER,  /* hand over the leadership; a: peer id */
	EVENT_RAFT_CONFIGURE, /* a: change, b: node id, c: replaced id */
	EVENT_RAFT_LEASE,     /* raftd has read its configuration again */
	/* a round trip was measured; a: peer id, b: round trip in ns, c: enum
	 * raft_rtt_from */
	EVENT_RAFT_RTT,
	EVENT_RAFT_SNAPSHOT_TAKEN,     /* a: index */
	EVENT_RAFT_SNAPSHOT_INSTALLED, /* a: index */
	/* old entries were read from the disk; payload: struct raft_recall */
	EVENT_RAFT_RECALLED,
	EVENT_RAFT_SNAPSHOT_FAILED,    /* a: peer id */
	EVENT_STORAGE_COMMITTED,       /* a: index */
	/* raftd answers a proposal; a: token, b: index, c: term; b and c are 0
	 * if the proposal is refused */
	EVENT_STORAGE_PROPOSED,
	/* uncommitted entries arrive; payload: struct early_set */
	EVENT_STORAGE_EARLY,
	/* raftd answers a read; a: token, b: read index or 0, c: the answer's
	 * limbo_term */
	EVENT_STORAGE_READ,
	EVENT_STORAGE_REQUEST,	/* payload: request of a client */
	EVENT_STORAGE_SNAPSHOT, /* payload: streamed snapshot body */
	EVENT_CLOCK_TICK,
	EVENT_CLOCK_EPOCH,   /* timesyncd checks who leads */
	EVENT_CLOCK_REQUEST, /* payload: packet */
	EVENT_CLOCK_REPLY,   /* payload: packet */
	EVENT_CLOCK_TIMEOUT, /* a: peer id, b: request number */
	/* the external NTP server answers; a: the request's departure (T1), b:
	 * the server's time (T2 and T3) */
	EVENT_CLOCK_REFERENCE,
	EVENT_CLOCK_WANDER,
	EVENT_CLOCK_LOOK,     /* timesyncd looks for a suspend */
	/* a client begins its next operation; node: the client's index */
	EVENT_CLIENT_NEXT,
	EVENT_CLIENT_REPLY,   /* node: client, a: token, payload: reply */
	EVENT_CLIENT_TIMEOUT, /* node: client, a: token */
	EVENT_PROC_RESUME,    /* a pause ends; a: the enum proc */
	EVENT_PROC_RESTART,   /* processes restart; a: bits 1 << proc */
	EVENT_FAULT,
	EVENT_CHANGE,
	EVENT_SETTING,
	EVENT_HEAL,	   /* a partition ends; a: its number */
	EVENT_SUSPEND_END, /* a: raw time when the suspend began */
	EVENT_SCHEDULE,
	EVENT_TASK, /* work for a process of daemon/task.h */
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

/* The parameters of the simulated cluster, drawn once for each seed. */
struct world_profile {
	uint32_t rho_ppb;
	/* True if oscillators and slews may be up to 10 % off. */
	bool odd_clocks;
	/* True if all nodes' clocks are 10 % fast, and all clients' 10 %
	 * slow. */
	bool worst_clocks;
	/* lease_ns is the lease duration in the nodes' configuration files.
	 * lease_longest_ns is the longest duration that any of these files ever
	 * had. */
	int64_t lease_ns;
	int64_t lease_longest_ns;
	int64_t election_min_ns, election_max_ns, heartbeat_ns;
	int64_t delay_ns;  /* typical one-way network delay */
	int64_t jitter_ns; /* mean of the exponential extra delay */
	int64_t disk_ns;   /* typical duration of a disk flush */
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
	/* True if a clock's rate error exceeds the assumed limit (rho), so that
	 * stale reads are expected. */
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
	/* The sum of all steps of the external NTP server's clock. */
	int64_t reference_ahead_ns;

	FILE *record; /* NULL if no trace is kept */
	char (*lines)[256]; /* ring of the last lines of the run's log */
	uint64_t line_count;
};

/* A world with an empty queue at true time 0; never NULL. */
struct world *world_new(const struct sim_options *options,
			struct sim_result *result);

/* Queue an event at now + after_ns (>= 0); payload passes to the queue. */
void world_post(struct world *world, int64_t after_ns, struct event event);

/* Serve events until true time until_ns. */
void world_run_until(struct world *world, int64_t until_ns);

/* Frees the payload of an event that will not be served. */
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

/* Mixes a value into world->digest, the hash that proves that a seed replays
 * exactly. */
void world_digest(struct world *world, uint64_t value);

/* Adds a line to the log of the run. `node` is a node id, or 0 for the
 * simulator itself. */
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

/* Prints the last lines of the run's log to standard output. */
void world_print_tail(const struct world *world);

#define WORLD_EXIT_VIOLATED 3

#endif
