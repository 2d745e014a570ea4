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

/* It does not change while the driver runs. */
struct csi_driver {
	const char *node_id;
	bool labels_node; /* as a place for the helpers of the controller */
	struct volume_host host;
	struct volume_store *store;
};

struct rpc {
	const struct csi_driver *driver;
	void *request;		 /* has the method's type */
	ProtobufCMessage *reply; /* in an arena; NULL: the call is refused */
	enum code code;
	/* In place of an answer: the call arrives again, for this method. */
	const struct rpc_method *sequel;
	char reason[VOLUME_REASON_BYTES];
};

static inline struct volume_store *rpc_store(const struct rpc *rpc)
{
	return volume_store_current(rpc->driver->store);
}

/* The slowest thing that a method waits for. Each lane has its own threads, so
 * a pod can be removed while other calls wait for the cluster. */
enum rpc_lane {
	RPC_LANE_NONE,
	RPC_LANE_MOUNT,
	RPC_LANE_CLUSTER,
	RPC_LANE_CUT, /* also the cluster, but programs are frozen meanwhile */
	RPC_LANE_COPY,
	RPC_LANES,
};

struct rpc_method {
	const char *path; /* NULL ends a table */
	void (*run)(struct rpc *rpc);
	const ProtobufCMessageDescriptor *type;
	enum rpc_lane lane;
	/* A change is logged. Its first required field names its subject, and
	 * the changes of one subject run in the order of their arrival. */
	bool is_change;
	/* run() is not called if one of these fields is missing or empty. */
	const char *required[RPC_REQUIRED_MAX];
};

extern const struct rpc_method identity_methods[];
extern const struct rpc_method controller_methods[];
extern const struct rpc_method node_methods[];

/* The reply is copied. */
void rpc_reply(struct rpc *rpc, const ProtobufCMessage *reply);

/* Replies with a service's capabilities, by their numbers; 0 ends them. */
void rpc_reply_features(struct rpc *rpc, const uint32_t *numbers);

/* Returns false, so that a check can end with it. */
bool rpc_refuse(struct rpc *rpc, enum code code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Takes a result of the volume code. False: it is an error, and the call is
 * refused with its code and volume_reason(). */
RFS_MUST_USE bool rpc_check(struct rpc *rpc, enum rfs_err err);

/* The same, but a success gets an empty reply. */
void rpc_finish(struct rpc *rpc, enum rfs_err err);

/* Sets the condition of a volume that has given these figures. */
void rpc_judge_usage(const struct volume_usage *usage,
		     Csi__Condition *condition);

#endif
