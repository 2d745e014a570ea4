/* Collects the status of daemons from their control sockets. */
#ifndef RAFTFS_HEALTH_COLLECT_H
#define RAFTFS_HEALTH_COLLECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "common/config/node_disk.h"
#include "proto/control.pb-c.h"

/* Sends one request and waits at most two seconds for the reply. The caller
 * owns *reply, which is NULL if no reply came. If the daemon answers with an
 * error, that error is returned and *reply has the reason.
 *
 * Other errors: CLOSED if nobody listens, DENIED if this user may not connect,
 * TIMEDOUT without an answer, INVALID if the peer speaks another protocol.
 */
RFS_MUST_USE enum rfs_err
collect_one(const char *run_dir, const char *socket,
	    const DistributedFs__ControlRequest *request,
	    DistributedFs__ControlReply **reply);
void collect_free(DistributedFs__ControlReply *reply);

/* A node whose control sockets are on this host, and what its daemons say. */
struct collect_node {
	char name[CONFIG_NAME_MAX]; /* "" when only a socket is known */
	char run_dir[CONFIG_PATH_MAX];
	/* Each of these four replies is NULL if the daemon did not answer. */
	DistributedFs__ControlReply *supervisor;
	DistributedFs__ControlReply *timesync;
	DistributedFs__ControlReply *raft;
	DistributedFs__ControlReply *storage;
	/* CLOSED if no supervisor listens; TIMEDOUT if it did not answer. */
	enum rfs_err supervisor_err;
	bool is_silent; /* a daemon that listens has not answered in time */
	/* True if the Raft log is missing, so the supervisor would refuse to
	 * start. */
	bool lacks_log;
	bool is_locked; /* no supervisor runs, and data_dir lacks its key */
	/* What this process finds about data_dir; set only if no supervisor
	 * has answered. `device` is that of disk.dir. */
	struct node_disk_fault disk;
	char device[NODE_DISK_DEVICE_BYTES];
	char data_dir[CONFIG_PATH_MAX]; /* "" if it is not to be examined */
	int64_t timesync_wall_ns;	/* wall clock when timesyncd answered */

	/* True if this node was not asked directly: collect_cluster() got its
	 * status from the only node that was asked. In that case `timesync` has
	 * only the clock's quality and error bound. `raft` may have only the
	 * few fields that raftd publishes in shared memory (its from_page is
	 * then set). */
	bool reported;
	/* If `reported` is set, another node has asked this node's raftd and
	 * storaged for their status. These fields say how those two questions
	 * ended (NodeReport.err). */
	enum rfs_err raft_err;
	enum rfs_err storage_err;
};

struct collect_nodes {
	struct collect_node node[CONFIG_NODES_MAX];
	size_t count;
	uint32_t cluster_size; /* nodes in the configuration; 0 if unknown */
	struct config_node members[CONFIG_NODES_MAX];
	int64_t wall_ns; /* this host's wall clock when the nodes were asked */
	bool detailed;	 /* ask for clients and processes too */
	/* Asks the daemons how much load their clients cause. It is sent with
	 * the status requests if `detailed` is set. May be NULL. */
	DistributedFs__LoadQuestion *load;
};

/* These two add a node to the list of nodes to ask. The first takes the node's
 * run directory, the second the node's configuration. `nodes` must have room.
 * `name` is "" if it is not known. */
void collect_add_node(struct collect_nodes *nodes, const char *name,
		      const char *run_dir);
void collect_add_config(struct collect_nodes *nodes,
			const struct config *config);

/* Asks all four daemons of every listed node for their status, in parallel.
 * Returns false if no daemon answered. */
bool collect_all(struct collect_nodes *nodes);
/* Like collect_all(). If there is only one node to ask, its reports about the
 * other nodes are added as further nodes. Nodes whose version reports nothing
 * are left out. */
bool collect_cluster(struct collect_nodes *nodes);

enum collect_need {
	COLLECT_TIMESYNCD = 1,
	COLLECT_RAFTD = 2,
	COLLECT_STORAGED = 4,
};

/* collect_all() and collect_cluster() wait less than two seconds, because
 * `raftfs status` must be able to report a daemon that hangs. The next two
 * variants are for a command that cannot act without the answers. They ask
 * again, for at most limit_ns, until all daemons in `needs` (bits of enum
 * collect_need) have answered on one node. They do not wait for a daemon that
 * nothing is going to start. */
bool collect_all_within(struct collect_nodes *nodes, unsigned int needs,
			int64_t limit_ns);
bool collect_cluster_within(struct collect_nodes *nodes, unsigned int needs,
			    int64_t limit_ns);
/* Returns true if the supervisor in run_dir still tries to run this daemon, so
 * that a failed connection is worth another try. Blocks for at most
 * limit_ns. */
bool collect_is_coming(const char *run_dir, const char *daemon,
		       int64_t limit_ns);

/* Counts a raftd whose status came too late as working, if another raftd still
 * hears from it. A status question or its answer may be late on a congested or
 * slow network link, such as that of a witness node. collect_cluster() calls
 * this. */
void collect_allow_for_thin_links(struct collect_nodes *nodes);
/* Returns true if only the first node was asked directly. */
bool collect_is_alone(const struct collect_nodes *nodes);
/* Returns NULL if no node has this name. */
const struct collect_node *collect_named(const struct collect_nodes *nodes,
					 const char *name);
/* Returns true if the node's daemon is ready, and no question to that daemon
 * has timed out. Use it only for a node whose status was passed on by another
 * node (node->reported). */
bool collect_works(const struct collect_node *node, const char *daemon);
void collect_nodes_free(struct collect_nodes *nodes);

/* These return the status of one daemon of a node, or NULL if it is unknown. */
const DistributedFs__SupervisorStatus *
collect_supervisor(const struct collect_node *node);
const DistributedFs__TimesyncStatus *
collect_clock(const struct collect_node *node);
const DistributedFs__RaftStatus *collect_raft(const struct collect_node *node);
const DistributedFs__StorageStatus *
collect_storage(const struct collect_node *node);
/* Returns the supervisor's view of a daemon, or NULL if it is unknown. */
const DistributedFs__ChildStatus *collect_child(const struct collect_node *node,
						const char *daemon);
/* Returns the link of "raftd" or "storaged" to the node `peer`, or NULL if it
 * is unknown. */
const DistributedFs__LinkStatus *collect_link(const struct collect_node *node,
					      const char *daemon,
					      const char *peer);
/* Returns the resident memory of a process, as reported by a daemon that can
 * see the process. Returns 0 if it is unknown. */
uint64_t collect_resident_bytes(const struct collect_node *node, int32_t pid);
/* Returns true if the link works from the reporting node to the peer. */
bool collect_link_works(const DistributedFs__LinkStatus *link);
/* Returns true if any daemon of the node has answered. */
bool collect_has_answered(const struct collect_node *node);
bool collect_disk_is_full(const struct collect_node *node);
/* Returns true if the node's supervisor says that the disk of data_dir has
 * failed. The room that storaged may still report is then out of date. */
bool collect_disk_has_failed(const struct collect_node *node);

/* Returns the status of a node's supervisor: its own answer, or else the disk
 * notice that it has sent to another node. Returns NULL if there is neither. */
const DistributedFs__SupervisorStatus *
collect_supervisor_of(const struct collect_nodes *nodes, const char *name);

/* The name of a node: from its answer, else its configuration, else its
 * directory. Never NULL. */
const char *collect_name(const struct collect_node *node);

#endif
