/* The node service. A volume is mounted once on a host, and bound into each
 * workload. So they share the kernel's pages, as SQLite's WAL mode needs. */
#include <stdio.h>
#include <string.h>

#include "services/csi/published.h"
#include "services/csi/take.h"
#include "services/volume/users.h"
#include "common/os/log.h"
#include "proto/arena.h"

#define NODE "/csi.v1.Node/"

/* Numbers of the specification. */
enum node_feature {
	NODE_STAGING = 1,
	NODE_STATS = 2,
	NODE_CONDITION = 4,
	NODE_WORKLOAD_MODES = 5,
};

enum usage_unit {
	USAGE_BYTES = 1,
	USAGE_INODES = 2,
};

static void get_capabilities(struct rpc *rpc)
{
	static const uint32_t features[] = {NODE_STAGING, NODE_STATS,
					    NODE_CONDITION, NODE_WORKLOAD_MODES,
					    0};

	rpc_reply_features(rpc, features);
}

/* A kubelet turns the topology into labels of its node. Volumes have no
 * topology, so the label restricts no workload. */
static void get_info(struct rpc *rpc)
{
	Csi__NodeInfo reply = CSI__NODE_INFO__INIT;
	Csi__Topology topology = CSI__TOPOLOGY__INIT;
	Csi__Pair label = CSI__PAIR__INIT;
	char key[VOLUME_ID_BYTES];

	snprintf(key, sizeof(key), "%s/controller", rpc->driver->host.driver);
	label.key = key;
	label.value = "true";
	topology.segments = (Csi__Pair *[]){&label};
	topology.n_segments = 1;
	if (rpc->driver->labels_node)
		reply.topology = &topology;
	reply.id = (char *)rpc->driver->node_id;
	rpc_reply(rpc, &reply.base);
}

/* A refused call takes its own new mount back: no unstage may follow. */
static bool mount_volume(struct rpc *rpc, const struct volume *volume,
			 const char *options, const char *path, bool owns)
{
	const struct volume_host *host = &rpc->driver->host;
	const bool is_new = !volume_host_is_mounted(host, path);
	const struct users_host user = {rpc_pool(rpc), host->driver,
					rpc->driver->node_id};

	if (!rpc_check(rpc, volume_host_mount(host, volume, options, path)))
		return false;
	if ((!owns || rpc_check(rpc, volume_host_own(host, path))) &&
	    rpc_check(rpc, users_add(&user, volume)))
		return true;
	if (is_new)
		(void)!volume_host_unmount(host, path);
	return false;
}

/* If other hosts may read, only a publish tells whether this one writes. */
static void stage(struct rpc *rpc)
{
	const Csi__Stage *request = rpc->request;
	struct volume_use use;
	struct volume volume;

	if (take_use(rpc, request->volume_capability, request->context,
		     request->n_context, &use) &&
	    take_volume(rpc, request->volume_id, request->context,
			request->n_context, &volume) &&
	    mount_volume(rpc, &volume, use.options,
			 request->staging_target_path,
			 use.has_one_writer && !use.has_other_readers))
		rpc_finish(rpc, RFS_ERR_OK);
}

static bool may_publish(struct rpc *rpc, const struct volume_use *use)
{
	const Csi__Publish *request = rpc->request;
	const struct volume_host *host = &rpc->driver->host;

	if (request->staging_target_path[0] == '\0')
		return rpc_refuse(
			rpc, CODE_FAILED_PRECONDITION,
			"the request has no staging_target_path: stage "
			"the volume first");
	if (use->is_exclusive &&
	    !volume_host_is_mounted(host, request->target_path) &&
	    volume_host_is_bound(host, request->staging_target_path))
		return rpc_refuse(rpc, CODE_FAILED_PRECONDITION,
				  "another workload has the volume, and its "
				  "access mode allows only one");
	return true;
}

/* A kubelet stages only for the first pod, so a mount that has ended since then
 * is replaced here. */
static void publish(struct rpc *rpc)
{
	const Csi__Publish *request = rpc->request;
	const struct volume_host *host = &rpc->driver->host;
	const char *staged = request->staging_target_path;
	struct volume_use use;
	struct volume volume;

	if (take_use(rpc, request->volume_capability, request->context,
		     request->n_context, &use) &&
	    may_publish(rpc, &use) &&
	    take_volume(rpc, request->volume_id, request->context,
			request->n_context, &volume) &&
	    mount_volume(rpc, &volume, use.options, staged,
			 use.has_one_writer && !request->is_read_only))
		rpc_finish(rpc,
			   volume_host_bind(host, staged, request->target_path,
					    request->is_read_only ||
						    use.is_read_only));
	if (rpc->reply != NULL)
		published_save(request);
}

/* These two do not look the volume up: pods must end in an outage, and
 * after their volume was deleted. */
static void unpublish(struct rpc *rpc)
{
	const Csi__VolumeAt *request = rpc->request;

	published_remove(request->path);
	rpc_finish(rpc, volume_host_unbind(&rpc->driver->host, request->path));
}

static void unstage(struct rpc *rpc)
{
	const Csi__VolumeAt *request = rpc->request;

	rpc_finish(rpc, volume_host_unmount(&rpc->driver->host, request->path));
}

static Csi__Usage usage_of(enum usage_unit unit, uint64_t total, uint64_t used,
			   uint64_t available)
{
	Csi__Usage usage = CSI__USAGE__INIT;

	usage.unit = unit;
	usage.total = (int64_t)total;
	usage.used = (int64_t)used;
	usage.available = (int64_t)available;
	return usage;
}

/* A mount that does not answer gets zeros, because a kubelet ignores the
 * condition in a reply without figures. */
static void reply_stats(struct rpc *rpc, enum rfs_err err,
			const struct volume_usage *usage)
{
	Csi__Condition condition = CSI__CONDITION__INIT;
	Csi__Stats reply = CSI__STATS__INIT;

	if (err == RFS_ERR_NOENT) {
		rpc_finish(rpc, err);
		return;
	}
	Csi__Usage bytes = usage_of(USAGE_BYTES, usage->total_bytes,
				    usage->used_bytes, usage->free_bytes);
	Csi__Usage files = usage_of(USAGE_INODES, usage->total_files,
				    usage->used_files, usage->free_files);

	if (err == RFS_ERR_OK) {
		rpc_judge_usage(usage, &condition);
	} else {
		condition.is_abnormal = true;
		condition.text = (char *)volume_reason();
	}
	reply.usage = (Csi__Usage *[]){&bytes, &files};
	reply.n_usage = 2;
	reply.condition = &condition;
	rpc_reply(rpc, &reply.base);
}

/* A kubelet restarts a container without a new request to publish. The reply
 * still tells of the dead or stopped mount, because running containers keep it.
 */
static void repair(struct rpc *rpc)
{
	const Csi__VolumeAt *request = rpc->request;
	struct volume_usage usage = {.total_bytes = 0};
	const enum rfs_err err =
		volume_host_check(&rpc->driver->host, request->path, &usage);
	Csi__Publish *saved = published_load(request->path);
	struct rpc again = {.driver = rpc->driver, .request = saved};

	reply_stats(rpc, err, &usage);
	if (err == RFS_ERR_CLOSED && saved != NULL &&
	    saved->volume_capability != NULL &&
	    strcmp(saved->volume_id, request->volume_id) == 0) {
		publish(&again);
		if (again.reply == NULL)
			log_warn("cannot replace the mount at %s: %s",
				 request->path, again.reason);
	}
	arena_free(again.reply);
	arena_free(saved);
}

static void get_stats(struct rpc *rpc)
{
	static const struct rpc_method repairing = {
		NODE "NodeGetVolumeStats", repair, .lane = RPC_LANE_CLUSTER,
		.is_change = true, .required = {"volume_id"}};
	const Csi__VolumeAt *request = rpc->request;
	struct volume_usage usage = {.total_bytes = 0};
	const enum rfs_err err =
		volume_host_check(&rpc->driver->host, request->path, &usage);

	if (err == RFS_ERR_CLOSED)
		rpc->sequel = &repairing;
	else
		reply_stats(rpc, err, &usage);
}

const struct rpc_method node_methods[] = {
	{NODE "NodeGetCapabilities", get_capabilities,
	 .type = &csi__empty__descriptor},
	{NODE "NodeGetInfo", get_info, .type = &csi__empty__descriptor},
	{NODE "NodeStageVolume", stage, .type = &csi__stage__descriptor,
	 .lane = RPC_LANE_CLUSTER, .is_change = true,
	 .required = {"volume_id", "staging_target_path", "volume_capability"}},
	{NODE "NodePublishVolume", publish, .type = &csi__publish__descriptor,
	 .lane = RPC_LANE_CLUSTER, .is_change = true,
	 .required = {"volume_id", "target_path", "volume_capability"}},
	{NODE "NodeUnpublishVolume", unpublish,
	 .type = &csi__volume_at__descriptor, .lane = RPC_LANE_MOUNT,
	 .is_change = true, .required = {"volume_id", "path"}},
	{NODE "NodeUnstageVolume", unstage, .type = &csi__volume_at__descriptor,
	 .lane = RPC_LANE_MOUNT, .is_change = true,
	 .required = {"volume_id", "path"}},
	{NODE "NodeGetVolumeStats", get_stats,
	 .type = &csi__volume_at__descriptor, .lane = RPC_LANE_MOUNT,
	 .required = {"volume_id", "path"}},
	{.path = NULL},
};
