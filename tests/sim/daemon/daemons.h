/* Nodes that run the real storaged, in the scenarios of port.h.
 *
 *	ports --wires-- storaged --wire-- raftd/storage.c -- raft_host.c
 *	                 |   |  \-- pages --/
 *	            volume  wires to the other storageds
 *
 * Files: daemons (starts and stops storaged), raftd_side (raftd's end of the
 * local link), task and evloop (processes and libev), wire (sockets), workers
 * (threads), volume (disk), replace.h (how these take the place of the real
 * ones), port (clients), inspect (views for invariants), mishaps (faults),
 * phases (the course of a seed), workloads (the clients of each scenario).
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_DAEMONS_H
#define RAFTFS_TESTS_SIM_DAEMON_DAEMONS_H

#include "common/config/config.h"
#include "tests/sim/daemon/second_disk.h"
#include "tests/sim/daemon/task.h"
#include "tests/sim/daemon/volume.h"

struct machine_entry;
struct mishaps;
struct phases;
struct port;
struct raftd_side;
struct read_back;
struct storaged;

struct daemon {
	struct task *task;	   /* of storaged; NULL: it is down */
	struct storaged *storaged; /* the same */
	struct raftd_side *raftd;  /* NULL: it is down */
	struct volume volume;
	struct second_disk second_disk;
	int64_t port_blocked_until_ns; /* the storage port, both ways */
	int64_t link_slow_until_ns;    /* between raftd and storaged */
	int64_t thin_bytes_per_sec; /* of each stream with a peer; 0: no limit
				     */
	uint64_t thin_bytes;	    /* bulk data sent to it at that rate */
	uint64_t put_bytes; /* of chunks that it has sent or passed on */
	bool garbles_all;   /* of those */
	uint32_t had_roles; /* a bit for each role that it was ever given */
	const struct read_back *question; /* the last one of this storaged */
};

struct daemons {
	/* Without `self` and the directories. The nodes that may join stand
	 * behind node_count. */
	struct config config;
	struct daemon nodes[SIM_NODES_MAX];
	struct mishaps *mishaps;
	struct phases *phases;
	struct port *ports; /* all that ever were */
	/* The only node whose storaged loses data. NULL: Raft logs may instead.
	 * Both together would be damage on a majority. */
	struct node *unlucky;
	int64_t garbling_until_ns; /* chunks between nodes may be damaged */
	void (*applied)(void *ctx, const struct machine_entry *entry);
	void *applied_ctx;
	/* A witness asks about chunks, or takes the answers. */
	void (*reads_back)(void *ctx, const struct node *node,
			   const struct read_back *read_back);
	void *reads_back_ctx;
	bool was_removal_refused; /* because of roles */
	/* For versions.c. */
	bool has_command; /* a node has applied one */
	int64_t found_again_ns;
};

static inline struct daemon *daemon_of(const struct node *node)
{
	return &node->world->daemons->nodes[node->index];
}

/* Draw the configuration and make the disks; no process has started yet. */
void daemons_init(struct world *world);

/* node.c has started or stopped a process. */
void daemons_start(struct node *node, enum proc proc);
void daemons_stop(struct node *node, enum proc proc);

/* The machine has lost power, and its processes are stopped. */
void daemons_cut_power(struct node *node);

/* Stop a running storaged as SIGTERM does, and start it again after_ns later.
 */
void daemons_restart(struct node *node, int64_t after_ns);

#endif
