/* Ask a daemon's control socket; find whose there are. */
#ifndef RAFTFS_CLIENT_CLI_HEALTH_COLLECT_H
#define RAFTFS_CLIENT_CLI_HEALTH_COLLECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/cli/cli.h"
#include "common/os/config.h"
#include "proto/control.pb-c.h"

/* One request, one reply; waits at most two seconds. CLOSED: nobody listens;
 * DENIED: this user may not connect; TIMEDOUT: no answer; INVALID: not our
 * protocol; or what the daemon answered (reply is set then too, for its
 * reason). *reply is owned by the caller, NULL without an answer. */
RFS_MUST_USE enum rfs_err ask(const char *run_dir, const char *socket,
			      const DistributedFs__ControlRequest *request,
			      DistributedFs__ControlReply **reply);
void ask_free(DistributedFs__ControlReply *reply);

/* A node whose control sockets are on this host, and what its daemons say. */
struct ask_node {
	char name[CONFIG_NAME_MAX]; /* "" when only a socket is known */
	char run_dir[CONFIG_PATH_MAX];
	DistributedFs__ControlReply *supervisor; /* NULL: no answer */
	DistributedFs__ControlReply *timesync;
	DistributedFs__ControlReply *raft;
	DistributedFs__ControlReply *storage;
	enum rfs_err supervisor_err; /* CLOSED: not there; TIMEDOUT: silent */
	int64_t timesync_wall_ns;    /* wall clock when it answered */

	/* Not asked itself: ask_cluster() had it from the only node that was.
	 * Then timesync has only quality and bound, and raft may be from_page.
	 */
	bool reported;
	enum rfs_err raft_err; /* these two only when reported: as NodeReport */
	enum rfs_err storage_err;
};

struct ask_nodes {
	struct ask_node node[CONFIG_NODES_MAX];
	size_t count;
	uint32_t cluster_size; /* by the configuration; 0: not known */
	struct config_node members[CONFIG_NODES_MAX];
	int64_t wall_ns; /* this host's clock when they were asked */
	bool detailed;	 /* ask for clients and processes too */
};

/* Add the node that this configuration is for; `nodes` must have room. */
void ask_add_config(struct ask_nodes *nodes, const struct config *config);

/* From -s, -d, -c or the default. CLI_OK, or said. */
RFS_MUST_USE int ask_find(const struct cli *cli, struct ask_nodes *nodes);

/* The same; the configuration may also be that of a follower of the clock. */
RFS_MUST_USE int ask_find_clocks(const struct cli *cli,
				 struct ask_nodes *nodes);

/* Ask all four daemons of every node, all at once. False when nothing answered
 * at all. */
bool ask_all(struct ask_nodes *nodes);
/* The same. If there is only one node to ask, what it learns from the others is
 * added as further nodes; those whose version reports nothing are left out. */
bool ask_cluster(struct ask_nodes *nodes);
/* Only the first node was asked itself. */
bool ask_is_alone(const struct ask_nodes *nodes);
/* NULL: not among them. */
const struct ask_node *ask_named(const struct ask_nodes *nodes,
				 const char *name);
/* A reported node's daemon is ready, and answers if it can be asked. */
bool ask_works(const struct ask_node *node, const char *daemon);
void ask_nodes_free(struct ask_nodes *nodes);

/* The status of each daemon of a node. NULL: not known. */
const DistributedFs__SupervisorStatus *
ask_supervisor(const struct ask_node *node);
const DistributedFs__TimesyncStatus *ask_clock(const struct ask_node *node);
const DistributedFs__RaftStatus *ask_raft(const struct ask_node *node);
const DistributedFs__StorageStatus *ask_storage(const struct ask_node *node);
/* A daemon as its supervisor sees it. NULL: not known. */
const DistributedFs__ChildStatus *ask_child(const struct ask_node *node,
					    const char *daemon);
/* The link of "raftd" or "storaged" to another node. NULL: not known. */
const DistributedFs__LinkStatus *ask_link(const struct ask_node *node,
					  const char *daemon, const char *peer);
/* Memory of a process, by a daemon that can see it. 0: not known. */
uint64_t ask_resident_bytes(const struct ask_node *node, int32_t pid);
/* In the direction away from the node that tells of it. */
bool ask_link_works(const DistributedFs__LinkStatus *link);
/* By any daemon of the node. */
bool ask_has_answered(const struct ask_node *node);
bool ask_disk_is_full(const struct ask_node *node);

/* The name of a node: from its answer, else its configuration, else its
 * directory. Never NULL. */
const char *ask_name(const struct ask_node *node);

#endif
