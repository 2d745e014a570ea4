/* Collects the status of daemons from their control sockets. */
#ifndef RAFTFS_HEALTH_COLLECT_H
#define RAFTFS_HEALTH_COLLECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "proto/control.pb-c.h"

/* One request, one reply; waits at most two seconds. CLOSED: nobody listens;
 * DENIED: this user may not connect; TIMEDOUT: no answer; INVALID: not our
 * protocol; or what the daemon answered (reply is set then too, for its
 * reason). *reply is owned by the caller, NULL without an answer. */
RFS_MUST_USE enum rfs_err
collect_one(const char *run_dir, const char *socket,
	    const DistributedFs__ControlRequest *request,
	    DistributedFs__ControlReply **reply);
void collect_free(DistributedFs__ControlReply *reply);

/* A node whose control sockets are on this host, and what its daemons say. */
struct collect_node {
	char name[CONFIG_NAME_MAX]; /* "" when only a socket is known */
	char run_dir[CONFIG_PATH_MAX];
	DistributedFs__ControlReply *supervisor; /* NULL: no answer */
	DistributedFs__ControlReply *timesync;
	DistributedFs__ControlReply *raft;
	DistributedFs__ControlReply *storage;
	enum rfs_err supervisor_err; /* CLOSED: not there; TIMEDOUT: silent */
	bool is_silent; /* a daemon that listens has not answered in time */
	bool lacks_log; /* its supervisor would refuse to start for that */
	int64_t timesync_wall_ns; /* wall clock when it answered */

	/* Not asked itself: collect_cluster() had it from the only node that
	 * was. Then timesync has only quality and bound, and raft may be
	 * from_page.
	 */
	bool reported;
	enum rfs_err raft_err; /* these two only when reported: as NodeReport */
	enum rfs_err storage_err;
};

struct collect_nodes {
	struct collect_node node[CONFIG_NODES_MAX];
	size_t count;
	uint32_t cluster_size; /* by the configuration; 0: not known */
	struct config_node members[CONFIG_NODES_MAX];
	int64_t wall_ns; /* this host's clock when they were asked */
	bool detailed;	 /* ask for clients and processes too */
	DistributedFs__LoadQuestion *load; /* with `detailed`; may be NULL */
};

/* Add a node by its run directory, or the one that a configuration is for.
 * `nodes` must have room. name: "" if it is not known. */
void collect_add_node(struct collect_nodes *nodes, const char *name,
		      const char *run_dir);
void collect_add_config(struct collect_nodes *nodes,
			const struct config *config);

/* Ask all four daemons of every node, all at once. False when nothing answered
 * at all. */
bool collect_all(struct collect_nodes *nodes);
/* The same. If there is only one node to ask, what it learns from the others is
 * added as further nodes; those whose version reports nothing are left out. */
bool collect_cluster(struct collect_nodes *nodes);

enum collect_need {
	COLLECT_TIMESYNCD = 1,
	COLLECT_RAFTD = 2,
	COLLECT_STORAGED = 4,
};

/* The two above wait less than two seconds, because a status must name a daemon
 * that hangs. These are for a command that acts on the answers. They ask again,
 * for limit_ns at most, until one node has answered by all daemons in `needs`.
 * They do not wait for a daemon that nothing is going to start. */
bool collect_all_within(struct collect_nodes *nodes, unsigned int needs,
			int64_t limit_ns);
bool collect_cluster_within(struct collect_nodes *nodes, unsigned int needs,
			    int64_t limit_ns);
/* True: the supervisor in run_dir has not given this daemon up, so a failed
 * connection is worth another try. Blocks for limit_ns at most. */
bool collect_is_coming(const char *run_dir, const char *daemon,
		       int64_t limit_ns);

/* A step of collect_cluster(). On a full link, or that of a witness, a question
 * or its answer may be late. A raftd that is still heard there counts as
 * working. */
void collect_allow_for_thin_links(struct collect_nodes *nodes);
/* Only the first node was asked itself. */
bool collect_is_alone(const struct collect_nodes *nodes);
/* NULL: not among them. */
const struct collect_node *collect_named(const struct collect_nodes *nodes,
					 const char *name);
/* A reported node's daemon is ready, and answers if it can be asked. */
bool collect_works(const struct collect_node *node, const char *daemon);
void collect_nodes_free(struct collect_nodes *nodes);

/* The status of each daemon of a node. NULL: not known. */
const DistributedFs__SupervisorStatus *
collect_supervisor(const struct collect_node *node);
const DistributedFs__TimesyncStatus *
collect_clock(const struct collect_node *node);
const DistributedFs__RaftStatus *collect_raft(const struct collect_node *node);
const DistributedFs__StorageStatus *
collect_storage(const struct collect_node *node);
/* A daemon as its supervisor sees it. NULL: not known. */
const DistributedFs__ChildStatus *collect_child(const struct collect_node *node,
						const char *daemon);
/* The link of "raftd" or "storaged" to another node. NULL: not known. */
const DistributedFs__LinkStatus *collect_link(const struct collect_node *node,
					      const char *daemon,
					      const char *peer);
/* Memory of a process, by a daemon that can see it. 0: not known. */
uint64_t collect_resident_bytes(const struct collect_node *node, int32_t pid);
/* In the direction away from the node that tells of it. */
bool collect_link_works(const DistributedFs__LinkStatus *link);
/* By any daemon of the node. */
bool collect_has_answered(const struct collect_node *node);
bool collect_disk_is_full(const struct collect_node *node);

/* The name of a node: from its answer, else its configuration, else its
 * directory. Never NULL. */
const char *collect_name(const struct collect_node *node);

#endif
