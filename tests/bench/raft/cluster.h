/* Runs real raftfs-raftd processes on loopback. Their supervisor and timesyncd
 * are simulated, and a "player" (player.h) stands in for storaged.
 *
 * The simulated time synchronization is perfect, because all nodes share one
 * CLOCK_MONOTONIC_RAW. So every node knows the leader's time exactly. A thread
 * writes that time into each node's shared clock page.
 */
#ifndef RAFTFS_TESTS_BENCH_RAFT_CLUSTER_H
#define RAFTFS_TESTS_BENCH_RAFT_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/config/config.h"
#include "control.pb-c.h"
#include "shm/conspage.h"

#define CLUSTER_NODES_MAX 5
#define CLUSTER_NONE	  UINT32_MAX

struct cluster_node {
	char name[16];
	char dir[256];
	char config_path[300];
	/* the TCP port of the node's stand-in for storaged (player.h) */
	uint16_t client_port;
	/* the pid of the node's raftd; 0 if it is not running */
	pid_t raftd;
	pid_t player;
	int raftd_channel;
	int player_channel;
	/* This process's mapping of raftd's shared status page; NULL before
	 * raftd's first start. */
	void *cons;
	int clock_fd;
	void *clock;
	uint64_t generation;
};

struct cluster {
	const char *raftd_path;
	struct cluster_node node[CLUSTER_NODES_MAX];
	uint32_t count;
	int nice; /* nice value of the raftds; set it before cluster_start() */
};

/* Empties dir, makes keys, configuration and directories there, and starts the
 * players and raftds. `extra` is added to the raft section of the
 * configuration. Aborts on failure. */
void cluster_start(struct cluster *cluster, const char *dir,
		   const char *raftd_path, uint32_t count, uint16_t base_port,
		   const char *extra);
void cluster_stop(struct cluster *cluster);

void cluster_start_raftd(struct cluster *cluster, uint32_t i);
void cluster_kill_raftd(struct cluster *cluster, uint32_t i); /* SIGKILL */
/* Sends SIGTERM, and returns the exit status as waitpid() gives it. */
int cluster_term_raftd(struct cluster *cluster, uint32_t i);
/* Replace `from` by `to` in a node's configuration. */
void cluster_edit_config(struct cluster *cluster, uint32_t i, const char *from,
			 const char *to);
/* Sends a request to the node's control socket. Returns NULL if there is no
 * answer. Free the reply with
 * distributed_fs__control_reply__free_unpacked(). */
DistributedFs__ControlReply *
cluster_control(const struct cluster *cluster, uint32_t i,
		DistributedFs__ControlKind kind, uint32_t node);
DistributedFs__ControlReply *cluster_status(const struct cluster *cluster,
					    uint32_t i);
/* Discards the state machine of node i: kills its stand-in for storaged (the
 * player), and starts an empty one. */
void cluster_wipe_player(struct cluster *cluster, uint32_t i);
/* The two steps of cluster_wipe_player(). */
void cluster_kill_player(struct cluster *cluster, uint32_t i);
void cluster_start_player(struct cluster *cluster, uint32_t i);
/* Makes a new socket pair, and hands its ends to the raftd of node i and to its
 * stand-in for storaged. */
void cluster_link(struct cluster *cluster, uint32_t i);

bool cluster_sample(const struct cluster *cluster, uint32_t i,
		    struct cons_sample *sample);
/* Waits up to timeout_ms for a live node that leads the highest term and that
 * others follow. Returns its index, or CLUSTER_NONE. */
uint32_t cluster_leader(const struct cluster *cluster, int timeout_ms);
bool cluster_leader_is(const struct cluster *cluster, uint32_t i,
		       int timeout_ms);
/* Waits until every live node has committed what the leader has. Returns false
 * after timeout_ms. */
bool cluster_caught_up(const struct cluster *cluster, int timeout_ms);

#endif
