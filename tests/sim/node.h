/* One simulated node: three processes, two shared-memory pages, a disk and a
 * clock.
 *
 * The processes are connected as the real daemons are. raftd and timesyncd each
 * drive their core, write their page and talk to peers. storaged holds the
 * state machine, reads both pages and talks to raftd.
 *
 * A process can crash, pause and restart by itself; a machine can reboot.
 * Events for a paused process wait, and are served when it continues, however
 * old they are. Events for a dead process are lost.
 */
#ifndef RAFTFS_TESTS_SIM_NODE_H
#define RAFTFS_TESTS_SIM_NODE_H

#include "raftd/core/raft.h"
#include "shm/clockpage.h"
#include "shm/conspage.h"
#include "tests/sim/clocks.h"
#include "tests/sim/disks.h"
#include "tests/sim/registers.h"
#include "tests/sim/replica.h"
#include "tests/sim/world.h"
#include "timesyncd/core/layers.h"

#define NODE_RECALLED_MAX  300
#define NODE_PROPOSALS_MAX 64
#define NODE_SNAPSHOTS	   2
/* The number of client slots. Six are for ordinary clients. The others are for
 * the clients that check the cluster's recovery at the end of a run. */
#define NODE_CLIENTS (7 + SIM_NODES_MAX)

struct process {
	bool alive;
	int64_t paused_until_ns;
	uint32_t incarnation;
	struct event *deferred;
	uint32_t deferred_count, deferred_capacity;
};

/* What raftd publishes to storaged and timesyncd. */
struct consensus_page {
	enum raft_role role;
	uint64_t term;
	uint32_t leader;
	uint64_t commit_index;
	uint64_t limbo_index;
	uint64_t received_index;
	bool lease_valid;
	int64_t lease_until_raw_ns;
	uint32_t lease_disruptions;
	int64_t lease_slept_ns;
	uint64_t epoch;
	int64_t epoch_raw_ns;
	int64_t epoch_ts_ns;
};

struct raft_host {
	struct raft *raft;
	struct raft_view view;
	struct raft_effects effects;
	/* True while the core has computed a step, but its effects (such as
	 * sends) are not carried out yet. */
	bool carrying;
	/* The last entry of the node's log at the time when the core computed
	 * the present step. */
	const struct fact *decided_last;
	/* Each node's oscillator reading at the instant when the core computed
	 * the present step. The readings are saved because clock rates may
	 * change before the step's effects are carried out. */
	int64_t decided_oscillator_ns[SIM_NODES_MAX];
	int64_t decided_at_ns, decided_raw_ns;
	/* This node's clock.raw_ahead_ns when the core computed the step. */
	int64_t decided_raw_ahead_ns;
	/* A pending fault: pause raftd between computing its next step and
	 * sending the messages. */
	bool stall;
	bool hard_in_flight;
	uint64_t hard_term_before;
	uint32_t hard_vote_before;
	uint64_t hard_support_before;
	struct raft_floor hard_floor_before;
	struct raft_founding hard_founding_before;
	struct factlog log; /* what the core holds in memory */
	uint64_t commit_index;
	/* raftd sends entries to storaged even before they are committed.
	 * early_told is the index of the last such entry that raftd has sent
	 * (view.early_index). early_term is the term at that time. */
	uint64_t early_told, early_term;
	int64_t deadline_raw_ns;
	/* The number of the newest timer event. Older timer events are ignored.
	 */
	uint64_t tick_number;
	/* The true time of that timer event; INT64_MAX if none is posted. */
	int64_t tick_at_ns;
	uint32_t idle_ticks;  /* ticks in a row without time passing */
	int64_t idle_at_ns;
	struct gathered {
		uint64_t token;
		uint32_t bytes;
		uint8_t image[FACT_BYTES];
	} gathered[NODE_PROPOSALS_MAX];
	uint32_t gathered_count;
	struct {
		uint64_t token;
		/* The log index of the last committed command when the read was
		 * asked for. */
		uint64_t committed;
	} reads[64];
	uint32_t read_next;
	uint64_t c1_waits_seen, given_up_seen, c1_waited_term;
	uint64_t won_term; /* the last term in which it led */
	/* The two ends of this leader's lease before the current step. The
	 * first is the end that the leader had asked its followers for. The
	 * second is the end that a quorum had confirmed. */
	int64_t renewal_asked_raw_ns, renewal_until_raw_ns;
	/* The first term in which the node knew a leader; 0 before that. */
	uint64_t met_term;
	/* The index of the first entry that the node's disk still has. */
	uint64_t backlog_first;
	struct raft_entry recalled[NODE_RECALLED_MAX];
	/* True while a snapshot is being sent to that node. */
	bool streaming[SIM_NODES_MAX];
};

struct clock_host {
	struct layers layers;
	/* The clock core that keeps the cluster's internal time; NULL while
	 * timesyncd is down. */
	struct timesync *timesync;
	uint64_t boot; /* changes when the raw clock may have restarted */
	/* Added to the core's count of clock jumps (disruptions), because the
	 * counter in shared memory outlives the process. */
	uint32_t disruptions_base;
	/* The time in suspend that timesyncd has noticed so far. */
	int64_t slept_ns;
	int64_t deadline_raw_ns;
	uint64_t tick_number;
	int64_t tick_at_ns;
	struct {
		uint64_t number; /* 0 if no request is outstanding */
		int64_t t1_ns;
	} asked[SIM_NODES_MAX];
	uint64_t asked_count;
	/* A hash of the leader and epoch that the clock core was last told. */
	uint64_t epoch_seen;
	uint64_t told_epoch;
};

/* `memo` stands for the file in which raftd saves its lower and upper limit for
 * the cluster's time. The other fields are what timeline.c records for its
 * checks. */
struct time_host {
	struct raft_memo memo;
	uint64_t memo_boot;
	int64_t memo_at_ns;
	/* The newest epoch (one leader's time scale) whose time the node has
	 * ever known within an error bound. */
	uint64_t newest_epoch;
	/* An epoch whose time the node knew before its last restart, but no
	 * longer knows; 0 if there is none. */
	uint64_t lost_epoch;
	/* The identifier of the node's unanswered request for the leader's
	 * time, or 0. */
	uint64_t question;
	/* The node asks leaders for their time. `asked` describes the moment at
	 * which it sent `question`. `timed` describes the moment at which it
	 * sent the last question that a leader has answered. */
	struct time_asked {
		int64_t at_ns;
		uint32_t disruptions;
		int64_t slept_ns;
	} asked, timed;
	uint64_t timed_epoch;
	int64_t timed_ns; /* how long the answer to `timed` took */
	/* The next three fields describe the votes that this node has received
	 * since a leader answered the question `timed`. Each vote has a lower
	 * and an upper limit for the cluster's time.
	 *
	 * voter_lead_ns is the most by which an upper limit was ahead of every
	 * leader's true time. vote_ns is the longest time that a voter took to
	 * answer.
	 */
	int64_t voter_lead_ns;
	int64_t vote_ns;
	/* True if a voter's clock was clearly fast: even the lower limit in its
	 * vote was ahead of every leader's true time. */
	bool has_fast_voter;
};

enum request_state {
	REQUEST_NONE = 0,
	REQUEST_PROPOSED, /* waits for raftd's answer */
	REQUEST_APPENDED, /* waits for (index, term) to be applied */
	REQUEST_ASKED,	  /* read: waits for raftd's answer */
	REQUEST_READING,  /* read: waits for index to be applied */
};

struct host_request {
	uint32_t client; /* the client's slot */
	uint64_t token;	 /* unique for each attempt */
	struct register_op op;
	enum request_state state;
	uint64_t index, term;
};

/* Log entries that storaged has received before they were committed: those with
 * an index above `after`, up to the entry `last`. */
struct early_set {
	uint64_t term;
	uint64_t after;
	/* The newest uncommitted entry that storaged has received; NULL if it
	 * has received none since it started. */
	const struct fact *last;
};

struct storage_host {
	struct replica replica;
	struct host_request requests[NODE_CLIENTS]; /* by client slot */
	struct early_set early;
	struct stored_snapshot {
		/* meta.index is 0 in an unused slot */
		struct raft_snapshot_meta meta;
		struct bytes image;		/* owned */
	} snapshots[NODE_SNAPSHOTS];		/* durable; newest first */
};

struct node {
	/* This and shared_clock are the node's shared-memory pages, in the
	 * product's layout (pages.h). */
	struct conspage shared_cons;
	struct clockpage shared_clock;
	struct world *world;
	uint32_t index;
	uint32_t id; /* index + 1 */
	struct process procs[PROC_COUNT];
	struct sim_clock clock;
	bool lost;		    /* the machine is lost for good */
	/* Until then the machine is suspended, and no process can start. */
	int64_t suspended_until_ns;
	/* The value of raft.lease in the node's configuration file. */
	int64_t lease_file_ns;
	bool clockless;		    /* its timesyncd never starts */
	struct disk disk;
	/* What raftd knows about the cluster's first start. It counts as stored
	 * on `disk`. */
	struct raft_founding founding;
	/* True if the node has lost its disk, and has not been allowed to vote
	 * again (founders.h). */
	bool disk_lost;
	/* True if its log was replaced with an earlier copy (daemon/images.h).
	 */
	bool was_put_back;
	/* True if the last Raft step said that the node may not vote, because
	 * it has lost its disk (view.shut_out). */
	bool told_out;
	struct disk gone;  /* what the lost disk held */
	struct consensus_page page;
	struct timesync_clock clock_page;
	/* The time in suspend that `clock_page` already accounts for. */
	int64_t clock_page_slept_ns;
	struct raft_host host;
	struct clock_host timing;
	struct time_host time;
	struct storage_host storage;
};

/* Add the nodes with which the cluster begins, without starting them. */
void node_add_all(struct world *world);

/* Add one more machine, without starting it. Its clock runs, and its disk is
 * empty. */
struct node *node_add(struct world *world);

int64_t node_raw(const struct world *world, const struct node *node);

/* Starts those of the processes in `procs` that are down. `procs` has the bits
 * 1 << proc. */
void node_start(struct world *world, struct node *node, uint32_t procs);

/* Kill processes; they restart by EVENT_PROC_RESTART after after_ns. */
void node_crash(struct world *world, struct node *node, uint32_t procs,
		int64_t after_ns);

/* Simulates a power cut: all processes die, shared memory vanishes, and the raw
 * clock starts anew. The node starts again after after_ns. */
void node_reboot(struct world *world, struct node *node, int64_t after_ns);

/* Pauses a process for duration_ns. Afterwards it serves the events that came
 * meanwhile. */
void node_pause(struct world *world, struct node *node, enum proc proc,
		int64_t duration_ns);
/* End a pause now, if there is one. */
void node_wake(struct world *world, struct node *node, enum proc proc);
void node_resume(struct world *world, struct event *event);
void node_restart(struct world *world, struct event *event);

/* Let every process run again now. */
void node_heal_all(struct world *world);

/* Defer an event for a paused process. */
void node_defer(struct process *process, const struct event *event);

/* Post an event to a process of a node. The event is dropped if that process
 * restarts first. */
void node_post(struct world *world, uint32_t index, enum proc proc,
	       int64_t after_ns, struct event event);

/* Tells the node `index` that its link to `peer_index` has broken. The notice
 * may arrive late. */
void node_peer_lost(struct world *world, uint32_t index, uint32_t peer_index);

/* Returns true if raftd and storaged may use this published clock at raw_ns. An
 * expired clock (void_after_ns) is not usable. */
bool node_clock_usable(const struct timesync_clock *page, int64_t raw_ns);

/* IPC between processes of one node takes this long. */
#define NODE_IPC_NS (20 * NS_PER_US)

#endif
