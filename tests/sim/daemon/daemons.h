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
	/* storaged's simulated process; NULL while it is down */
	struct task *task;
	struct storaged *storaged; /* NULL while storaged is down */
	struct raftd_side *raftd;  /* NULL while raftd is down */
	struct volume volume;
	struct second_disk second_disk;
	/* The true time until which storaged's network port is blocked in both
	 * directions. */
	int64_t port_blocked_until_ns;
	/* The true time until which the link between raftd and storaged is
	 * slow. */
	int64_t link_slow_until_ns;
	/* The rate of each stream between this node and a peer; 0 for no
	 * limit. */
	int64_t thin_bytes_per_sec;
	/* Bytes of bulk data that were sent to the node while that limit
	 * applied. */
	uint64_t thin_bytes;
	/* Bytes of chunks that the node has sent or passed on. */
	uint64_t put_bytes;
	/* True if the node damages every chunk that it sends or passes on. */
	bool garbles_all;
	/* A bit for each role (enum role) that the node was ever given. */
	uint32_t had_roles;
	/* A witness is a node that keeps only the file data that a data node
	 * lacks. Before it drops chunks, it asks the data nodes to verify their
	 * copies (N3). This is the last such request of this storaged, or NULL.
	 */
	const struct read_back *question;
};

struct daemons {
	/* The configuration of all nodes, without `self` and the directories.
	 * Nodes that may join are listed after the first node_count. */
	struct config config;
	struct daemon nodes[SIM_NODES_MAX];
	struct mishaps *mishaps;
	struct phases *phases;
	/* all simulated client processes, including dead ones */
	struct port *ports;
	/* The only node whose storaged may lose data. If it is NULL, no
	 * storaged loses data, but Raft logs may. A seed never has both kinds
	 * of loss, because together they could damage a majority. */
	struct node *unlucky;
	/* Until then, chunks may be damaged on their way between nodes. */
	int64_t garbling_until_ns;
	void (*applied)(void *ctx, const struct machine_entry *entry);
	void *applied_ctx;
	/* Called when a witness asks other nodes whether they have the chunks
	 * that it wants to drop, and when it takes their answers. */
	void (*reads_back)(void *ctx, const struct node *node,
			   const struct read_back *read_back);
	void *reads_back_ctx;
	/* True if a member's removal was refused because of the rules for the
	 * mix of data nodes and witnesses. */
	bool was_removal_refused;
	/* The next two fields belong to versions.c, which checks the cluster's
	 * format version. */
	bool has_command; /* some node has applied a command */
	int64_t found_again_ns;
};

static inline struct daemon *daemon_of(const struct node *node)
{
	return &node->world->daemons->nodes[node->index];
}

/* Draws the configuration and makes the disks. Call it before any process
 * starts. */
void daemons_init(struct world *world);

/* Call these when node.c has started or stopped a process. */
void daemons_start(struct node *node, enum proc proc);
void daemons_stop(struct node *node, enum proc proc);

/* Call it when the machine has lost power, after its processes were stopped. */
void daemons_cut_power(struct node *node);

/* Stop a running storaged as SIGTERM does, and start it again after_ns later.
 */
void daemons_restart(struct node *node, int64_t after_ns);

/* Gives each running storaged the client sections of daemons->config, as a
 * reload does. */
void daemons_reload_clients(struct world *world);

#endif
