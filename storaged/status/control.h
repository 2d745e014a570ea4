/* Answers requests for storaged's status, and administrative commands, on the
 * control socket <run_dir>/storaged.ctl. */
#ifndef RAFTFS_STORAGED_STATUS_CONTROL_H
#define RAFTFS_STORAGED_STATUS_CONTROL_H

#include <stdbool.h>

#include "proto/control_server.h"
#include "storaged/runtime.h"

/* The structs below list the modules from which the status is read, grouped by
 * subject. A status request changes nothing, except that it may begin a
 * checkpoint or a count of missing files. */
struct control_log {
	const struct applier *applier;
	const struct raftd_link *raftd_link;
	const struct state_scrub *state_scrub;
	struct checkpoint *checkpoint;
};

struct control_data {
	struct packs *packs;
	struct chunks *chunks;
	struct chunk_disk *chunk_disk;
	const struct chunk_gc *chunk_gc;
	const struct views *views;
	const struct backfill *backfill;
	const struct compactor *compactor;
	const struct chunk_poll *poll;
	struct missing *missing;
	struct disk_usage *disk_usage;
	struct tree_usage *tree_usage;
	const struct space_deps *space;
	const bool *disk_full;
};

struct control_clients {
	const struct serve *serve;
	struct meters *meters;
	struct load *load;
	struct user_limits *user_limits;
	struct inviting *inviting;
};

struct control_peers {
	const struct members *members;
	const struct cluster *cluster;
	const struct version *version;
	struct reports *reports;
};

struct control_deps {
	const struct runtime *rt;
	struct state *state;
	struct wallclocks *wallclocks;
	const struct counters *counters;
	const struct stall *stall;
	struct objects_control *objects_control;
	struct damaged *damaged;
	struct agreement *agreement;
	struct copies_control *copies_control;
	struct control_log log;
	struct control_data data;
	struct control_clients clients;
	struct control_peers peers;
	/* the server that calls control_reply() */
	struct control_server *server;
};

/* The handler of type control_answer; `ctx` is the struct control_deps. The
 * reply points to static memory. Returns NOTSUP for an unknown kind of
 * request. */
enum rfs_err control_reply(void *ctx,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply);

/* Fills *reply with the status that another node has asked for. It has this
 * storaged's status, and what the supervisor and the shared-memory pages say
 * about this node's other daemons. The reply is valid until the next call of
 * this function or of control_reply(). */
void control_report(
	struct control_deps *deps,
	const DistributedFs__ControlRequest *asked /* may be NULL */,
	DistributedFs__ControlReply *reply);

/* Like control_report(), but the reply has only the checksums by which nodes
 * compare their states. */
void control_report_digests(struct control_deps *deps,
			    DistributedFs__ControlReply *reply);

#endif
