/* One call to the CSI driver, as its method sees it.
 *
 * A method runs on any thread, and may block. It ends the call once, with
 * rpc_reply() or a refusal. docs/internals/SERVICES.md has the design. */
#ifndef RAFTFS_SERVICES_CSI_RPC_H
#define RAFTFS_SERVICES_CSI_RPC_H

#include "services/grpc/code.h"
#include "services/volume/host.h"
#include "proto/csi.pb-c.h"

#define RPC_REQUIRED_MAX 3
#define RPC_FEATURES_MAX 16

/* The driver's settings. They do not change while the driver runs. */
struct csi_driver {
	const char *node_id;
	/* True if the driver gives this host a Kubernetes topology label. The
	 * label marks a host that is a node of the raftfs cluster, so that the
	 * helpers of the CSI controller can run there. */
	bool labels_node;
	struct volume_host host;
	struct volume_pool *pool;
};

struct rpc {
	const struct csi_driver *driver;
	void *request;		 /* the decoded message, of rpc_method.type */
	ProtobufCMessage *reply; /* in an arena; NULL if the call is refused */
	enum code code;
	/* A method may set this instead of answering the call. The call is then
	 * queued again, and is continued by the method that `sequel` points to.
	 */
	const struct rpc_method *sequel;
	char reason[VOLUME_REASON_BYTES];
};

static inline struct volume_pool *rpc_pool(const struct rpc *rpc)
{
	return volume_pool_current(rpc->driver->pool);
}

/* Classifies a method by the slowest thing that it waits for. Each class (lane)
 * has its own threads, so a pod can be removed while other calls wait for the
 * cluster. */
enum rpc_lane {
	RPC_LANE_NONE,
	RPC_LANE_MOUNT,
	RPC_LANE_CLUSTER,
	/* For methods that wait for the cluster to take a snapshot. The
	 * programs that use the volume may be frozen meanwhile. */
	RPC_LANE_CUT,
	RPC_LANE_COPY,
	RPC_LANES,
};

struct rpc_method {
	const char *path; /* NULL ends a table */
	void (*run)(struct rpc *rpc);
	const ProtobufCMessageDescriptor *type;
	enum rpc_lane lane;
	/* True if the method changes something. Such a call is logged. The
	 * first field in `required` names the object that is changed. Changes
	 * of the same object run in the order of their arrival. */
	bool is_change;
	/* run() is not called if one of these fields is missing or empty. */
	const char *required[RPC_REQUIRED_MAX];
};

extern const struct rpc_method identity_methods[];
extern const struct rpc_method controller_methods[];
extern const struct rpc_method node_methods[];

/* Ends the call successfully with a copy of `reply`. */
void rpc_reply(struct rpc *rpc, const ProtobufCMessage *reply);

/* Replies with a service's capabilities. `numbers` lists them, and ends with
 * 0. */
void rpc_reply_features(struct rpc *rpc, const uint32_t *numbers);

/* Refuses the call. Always returns false, so that a check can end with `return
 * rpc_refuse(...)`. */
bool rpc_refuse(struct rpc *rpc, enum code code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Returns true if `err`, a result of the volume code, is OK. Otherwise refuses
 * the call with the matching code and volume_reason(), and returns false. */
RFS_MUST_USE bool rpc_check(struct rpc *rpc, enum rfs_err err);

/* Like rpc_check(), but sends an empty reply if `err` is OK. */
void rpc_finish(struct rpc *rpc, enum rfs_err err);

/* Fills *condition, the volume's health as CSI reports it, from the volume's
 * usage. */
void rpc_judge_usage(const struct volume_usage *usage,
		     Csi__Condition *condition);

#endif
