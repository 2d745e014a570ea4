/* The controller service: volumes and snapshots in the cluster. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/csi/take.h"
#include "common/units.h"

/* A call waits so long for a copy, which then goes on in the background. */
#define COPY_WAIT_NS (60 * NS_PER_SEC)

/* A token is this mark and the last id of a page. So it stays valid when
 * volumes come and go. */
#define TOKEN_MARK '>'

/* Numbers of the specification. */
enum controller_feature {
	CONTROLLER_VOLUMES = 1,
	CONTROLLER_LIST_VOLUMES = 3,
	CONTROLLER_CAPACITY = 4,
	CONTROLLER_SNAPSHOTS = 5,
	CONTROLLER_LIST_SNAPSHOTS = 6,
	CONTROLLER_CLONES = 7,
	CONTROLLER_EXPAND = 9,
	CONTROLLER_CONDITION = 11,
	CONTROLLER_GET_VOLUME = 12,
	CONTROLLER_WORKLOAD_MODES = 13,
};

static void get_capabilities(struct rpc *rpc)
{
	static const uint32_t features[] = {CONTROLLER_VOLUMES,
					    CONTROLLER_LIST_VOLUMES,
					    CONTROLLER_CAPACITY,
					    CONTROLLER_SNAPSHOTS,
					    CONTROLLER_LIST_SNAPSHOTS,
					    CONTROLLER_CLONES,
					    CONTROLLER_EXPAND,
					    CONTROLLER_CONDITION,
					    CONTROLLER_GET_VOLUME,
					    CONTROLLER_WORKLOAD_MODES,
					    0};

	rpc_reply_features(rpc, features);
}

/* --- messages; they borrow the strings of their volume --- */

struct volume_message {
	Csi__VolumeReply reply;
	Csi__Volume volume;
	Csi__Source source;
	Csi__Id source_id;
	Csi__VolumeStatus status;
	Csi__Condition condition;
};

struct snapshot_message {
	Csi__SnapshotReply reply;
	Csi__Snapshot snapshot;
	Csi__Time created;
};

static void describe_volume(struct volume *volume, struct volume_message *m)
{
	*m = (struct volume_message){
		CSI__VOLUME_REPLY__INIT,  CSI__VOLUME__INIT,
		CSI__SOURCE__INIT,	  CSI__ID__INIT,
		CSI__VOLUME_STATUS__INIT, CSI__CONDITION__INIT};
	m->reply.volume = &m->volume;
	m->volume.id = volume->id;
	m->volume.bytes = (int64_t)volume->bytes;
	if (volume->record.source_id[0] == '\0')
		return;
	m->volume.source = &m->source;
	m->source_id.id = volume->record.source_id;
	if (volume->record.source_kind == VOLUME_KIND_SNAPSHOT)
		m->source.snapshot = &m->source_id;
	else
		m->source.volume = &m->source_id;
}

static void add_condition(const struct rpc *rpc, const struct volume *volume,
			  struct volume_message *m)
{
	struct volume_usage usage;

	m->reply.status = &m->status;
	m->status.condition = &m->condition;
	if (volume_measure(rpc_pool(rpc), volume, &usage) == RFS_ERR_OK) {
		rpc_judge_usage(&usage, &m->condition);
	} else {
		m->condition.is_abnormal = true;
		m->condition.text =
			"the volume's directory cannot be read: see "
			"`raftfs status`";
	}
}

static void describe_snapshot(struct volume *snapshot,
			      struct snapshot_message *m)
{
	*m = (struct snapshot_message){CSI__SNAPSHOT_REPLY__INIT,
				       CSI__SNAPSHOT__INIT, CSI__TIME__INIT};
	m->reply.snapshot = &m->snapshot;
	m->snapshot.id = snapshot->id;
	m->snapshot.source_id = snapshot->record.source_id;
	m->snapshot.bytes = (int64_t)snapshot->bytes;
	m->snapshot.is_ready = snapshot->is_ready;
	m->snapshot.created = &m->created;
	m->created.seconds = snapshot->record.created_ns / NS_PER_SEC;
	m->created.nanos = (int32_t)(snapshot->record.created_ns % NS_PER_SEC);
}

static void reply_size(struct rpc *rpc, uint64_t bytes)
{
	Csi__Size reply = CSI__SIZE__INIT;

	reply.bytes = bytes > INT64_MAX ? INT64_MAX : (int64_t)bytes;
	rpc_reply(rpc, &reply.base);
}

/* --- volumes --- */

/* A copy keeps the owner and mode of its source, whatever its class says. */
static bool take_source(struct rpc *rpc, const Csi__Source *source,
			struct volume_spec *spec)
{
	if (source == NULL)
		return true;
	const Csi__Id *id =
		source->snapshot ? source->snapshot : source->volume;

	if (id == NULL || id->id[0] == '\0')
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "the source names no snapshot or volume");
	spec->source_id = id->id;
	spec->source_kind =
		source->snapshot ? VOLUME_KIND_SNAPSHOT : VOLUME_KIND_VOLUME;
	spec->has_uid = spec->has_gid = spec->has_mode = false;
	return true;
}

static bool take_spec(struct rpc *rpc, struct volume_spec *spec)
{
	const Csi__CreateVolume *request = rpc->request;

	*spec = (struct volume_spec){.name = request->name};
	if (request->n_mutable_parameters > 0)
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "a volume has no mutable parameters");
	return take_capabilities(rpc, request->volume_capabilities,
				 request->n_volume_capabilities,
				 CODE_INVALID_ARGUMENT) &&
	       take_range(rpc, request->capacity_range, spec) &&
	       take_parameters(rpc, request->parameters, request->n_parameters,
			       spec) &&
	       take_source(rpc, request->source, spec);
}

static void create_volume(struct rpc *rpc)
{
	const Csi__CreateVolume *request = rpc->request;
	Csi__Pair modes = CSI__PAIR__INIT;
	char names[CONTEXT_MODES_BYTES];
	struct volume_message message;
	struct volume_spec spec;
	struct volume volume;

	if (!take_spec(rpc, &spec) ||
	    !rpc_check(rpc, volume_create(rpc_pool(rpc), &spec, COPY_WAIT_NS,
					  &volume)))
		return;
	if (!volume.is_ready) {
		rpc_refuse(rpc, CODE_ABORTED,
			   "\"%s\" is still being copied: ask again",
			   volume.id);
		return;
	}
	describe_volume(&volume, &message);
	take_claim_modes(request->volume_capabilities,
			 request->n_volume_capabilities, names);
	modes.key = CONTEXT_MODES;
	modes.value = names;
	message.volume.context = (Csi__Pair *[]){&modes};
	message.volume.n_context = names[0] != '\0';
	rpc_reply(rpc, &message.reply.base);
}

static void delete_volume(struct rpc *rpc)
{
	const Csi__VolumeId *request = rpc->request;

	rpc_finish(rpc, volume_delete(rpc_pool(rpc), VOLUME_KIND_VOLUME,
				      request->volume_id));
}

static void get_volume(struct rpc *rpc)
{
	const Csi__VolumeId *request = rpc->request;
	struct volume_message message;
	struct volume volume;

	if (!rpc_check(rpc, volume_find(rpc_pool(rpc), VOLUME_KIND_VOLUME,
					request->volume_id, &volume)))
		return;
	describe_volume(&volume, &message);
	add_condition(rpc, &volume, &message);
	rpc_reply(rpc, &message.reply.base);
}

/* Mounts see the new quota at once, so the nodes have nothing to do. */
static void expand_volume(struct rpc *rpc)
{
	const Csi__Expand *request = rpc->request;
	struct volume_spec spec = {.bytes = 0};
	struct volume volume;

	if (!take_range(rpc, request->capacity_range, &spec) ||
	    !take_capabilities(rpc, &request->volume_capability,
			       request->volume_capability != NULL,
			       CODE_INVALID_ARGUMENT))
		return;
	const uint64_t bytes = spec.bytes ? spec.bytes : spec.bytes_most;

	if (bytes == 0) {
		rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
			   "capacity_range names no size");
		return;
	}
	if (!rpc_check(rpc, volume_expand(rpc_pool(rpc), request->volume_id,
					  bytes, &volume)))
		return;
	if (spec.bytes_most != 0 && volume.bytes > spec.bytes_most)
		rpc_refuse(rpc, CODE_OUT_OF_RANGE,
			   "volume \"%s\" has %" PRIu64
			   " bytes, and cannot shrink",
			   volume.id, volume.bytes);
	else
		reply_size(rpc, volume.bytes ? volume.bytes : bytes);
}

/* A capability that is not offered is no error here, but an objection. */
static void validate(struct rpc *rpc)
{
	const Csi__Validate *request = rpc->request;
	Csi__Confirmed confirmed = CSI__CONFIRMED__INIT;
	Csi__Verdict reply = CSI__VERDICT__INIT;
	struct volume_spec spec = {.kind = VOLUME_KIND_VOLUME};
	struct volume volume;

	if (!take_volume(rpc, request->volume_id, request->context,
			 request->n_context, &volume) ||
	    !take_parameters(rpc, request->parameters, request->n_parameters,
			     &spec))
		return;
	confirmed.context = request->context;
	confirmed.n_context = request->n_context;
	confirmed.volume_capabilities = request->volume_capabilities;
	confirmed.n_volume_capabilities = request->n_volume_capabilities;
	confirmed.parameters = request->parameters;
	confirmed.n_parameters = request->n_parameters;
	if (take_capabilities(rpc, request->volume_capabilities,
			      request->n_volume_capabilities, CODE_OK))
		reply.confirmed = &confirmed;
	reply.objection = rpc->reason;
	if (rpc->code == CODE_OK)
		rpc_reply(rpc, &reply.base);
}

static void get_capacity(struct rpc *rpc)
{
	const Csi__GetCapacity *request = rpc->request;
	uint64_t total_bytes, free_bytes;

	for (size_t i = 0; i < request->n_volume_capabilities; i++) {
		if (request->volume_capabilities[i]->block != NULL) {
			reply_size(rpc, 0);
			return;
		}
	}
	if (rpc_check(rpc, volume_pool_space(rpc_pool(rpc), &total_bytes,
					     &free_bytes)))
		reply_size(rpc, free_bytes);
}

/* --- snapshots --- */

/* Programs may be frozen until the reply, so it does not wait for the copy. */
static void create_snapshot(struct rpc *rpc)
{
	const Csi__CreateSnapshot *request = rpc->request;
	struct volume_spec spec = {.kind = VOLUME_KIND_SNAPSHOT,
				   .name = request->name,
				   .source_id = request->source_volume_id,
				   .source_kind = VOLUME_KIND_VOLUME};
	struct snapshot_message message;
	struct volume snapshot;

	if (!take_parameters(rpc, request->parameters, request->n_parameters,
			     &spec) ||
	    !rpc_check(rpc, volume_create(rpc_pool(rpc), &spec, 0, &snapshot)))
		return;
	describe_snapshot(&snapshot, &message);
	rpc_reply(rpc, &message.reply.base);
}

static void delete_snapshot(struct rpc *rpc)
{
	const Csi__SnapshotId *request = rpc->request;

	rpc_finish(rpc, volume_delete(rpc_pool(rpc), VOLUME_KIND_SNAPSHOT,
				      request->snapshot_id));
}

/* --- lists --- */

struct volume_page {
	struct volume *volumes;
	size_t count;
	char next_token[1 + VOLUME_ID_BYTES];
};

/* The caller frees page->volumes. */
static bool read_page(struct rpc *rpc, enum volume_kind kind,
		      struct volume_page *page)
{
	const Csi__List *request = rpc->request;
	const char *token = request->starting_token;
	const char *source_id = request->source_volume_id;
	const struct volume_query query = {
		.kind = kind,
		.after = token[0] ? token + 1 : NULL,
		.source_id = source_id[0] ? source_id : NULL,
		.most = (size_t)request->max_entries};
	bool has_more;

	*page = (struct volume_page){.count = 0};
	if (request->max_entries < 0)
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "max_entries must not be negative");
	if (query.after != NULL &&
	    (token[0] != TOKEN_MARK || !volume_id_is_valid(query.after)))
		return rpc_refuse(
			rpc, CODE_ABORTED,
			"starting_token is not from this driver: list "
			"from the start");
	if (!rpc_check(rpc, volume_list(rpc_pool(rpc), &query, &page->volumes,
					&page->count, &has_more)))
		return false;
	if (has_more)
		snprintf(page->next_token, sizeof(page->next_token), "%c%s",
			 TOKEN_MARK, page->volumes[page->count - 1].id);
	return true;
}

static void reply_volumes(struct rpc *rpc, struct volume_page *page)
{
	Csi__VolumeList reply = CSI__VOLUME_LIST__INIT;
	struct volume_message *messages =
		calloc(page->count + 1, sizeof(*messages));

	reply.entries = calloc(page->count + 1, sizeof(Csi__VolumeReply *));
	reply.next_token = page->next_token;
	if (messages != NULL && reply.entries != NULL) {
		for (size_t i = 0; i < page->count; i++) {
			describe_volume(&page->volumes[i], &messages[i]);
			add_condition(rpc, &page->volumes[i], &messages[i]);
			reply.entries[reply.n_entries++] = &messages[i].reply;
		}
		rpc_reply(rpc, &reply.base);
	} else {
		rpc_refuse(rpc, CODE_UNAVAILABLE, "out of memory");
	}
	free(reply.entries);
	free(messages);
}

static void reply_snapshots(struct rpc *rpc, struct volume_page *page)
{
	Csi__SnapshotList reply = CSI__SNAPSHOT_LIST__INIT;
	struct snapshot_message *messages =
		calloc(page->count + 1, sizeof(*messages));

	reply.entries = calloc(page->count + 1, sizeof(Csi__SnapshotReply *));
	reply.next_token = page->next_token;
	if (messages != NULL && reply.entries != NULL) {
		for (size_t i = 0; i < page->count; i++) {
			describe_snapshot(&page->volumes[i], &messages[i]);
			reply.entries[reply.n_entries++] = &messages[i].reply;
		}
		rpc_reply(rpc, &reply.base);
	} else {
		rpc_refuse(rpc, CODE_UNAVAILABLE, "out of memory");
	}
	free(reply.entries);
	free(messages);
}

static void list_volumes(struct rpc *rpc)
{
	struct volume_page page;

	if (read_page(rpc, VOLUME_KIND_VOLUME, &page))
		reply_volumes(rpc, &page);
	free(page.volumes);
}

static void list_one_snapshot(struct rpc *rpc, const Csi__List *request)
{
	const char *source_id = request->source_volume_id;
	struct volume snapshot;
	struct volume_page page = {.volumes = &snapshot};
	const enum rfs_err err =
		volume_find(rpc_pool(rpc), VOLUME_KIND_SNAPSHOT,
			    request->snapshot_id, &snapshot);

	if (err == RFS_ERR_OK &&
	    (source_id[0] == '\0' ||
	     !strcmp(source_id, snapshot.record.source_id)))
		page.count = 1;
	if (err == RFS_ERR_NOENT || rpc_check(rpc, err))
		reply_snapshots(rpc, &page);
}

static void list_snapshots(struct rpc *rpc)
{
	const Csi__List *request = rpc->request;
	struct volume_page page = {.volumes = NULL};

	if (request->snapshot_id[0] != '\0')
		list_one_snapshot(rpc, request);
	else if (read_page(rpc, VOLUME_KIND_SNAPSHOT, &page))
		reply_snapshots(rpc, &page);
	free(page.volumes);
}

#define CONTROLLER "/csi.v1.Controller/"

const struct rpc_method controller_methods[] = {
	{CONTROLLER "ControllerGetCapabilities", get_capabilities,
	 .type = &csi__empty__descriptor},
	{CONTROLLER "CreateVolume", create_volume,
	 .type = &csi__create_volume__descriptor, .lane = RPC_LANE_COPY,
	 .is_change = true, .required = {"name", "volume_capabilities"}},
	{CONTROLLER "DeleteVolume", delete_volume,
	 .type = &csi__volume_id__descriptor, .lane = RPC_LANE_CLUSTER,
	 .is_change = true, .required = {"volume_id"}},
	{CONTROLLER "ControllerExpandVolume", expand_volume,
	 .type = &csi__expand__descriptor, .lane = RPC_LANE_CLUSTER,
	 .is_change = true, .required = {"volume_id", "capacity_range"}},
	{CONTROLLER "ControllerGetVolume", get_volume,
	 .type = &csi__volume_id__descriptor, .lane = RPC_LANE_CLUSTER,
	 .required = {"volume_id"}},
	{CONTROLLER "ValidateVolumeCapabilities", validate,
	 .type = &csi__validate__descriptor, .lane = RPC_LANE_CLUSTER,
	 .required = {"volume_id", "volume_capabilities"}},
	{CONTROLLER "GetCapacity", get_capacity,
	 .type = &csi__get_capacity__descriptor, .lane = RPC_LANE_CLUSTER},
	{CONTROLLER "ListVolumes", list_volumes, .type = &csi__list__descriptor,
	 .lane = RPC_LANE_CLUSTER},
	{CONTROLLER "CreateSnapshot", create_snapshot,
	 .type = &csi__create_snapshot__descriptor, .lane = RPC_LANE_CUT,
	 .is_change = true, .required = {"name", "source_volume_id"}},
	{CONTROLLER "DeleteSnapshot", delete_snapshot,
	 .type = &csi__snapshot_id__descriptor, .lane = RPC_LANE_CLUSTER,
	 .is_change = true, .required = {"snapshot_id"}},
	{CONTROLLER "ListSnapshots", list_snapshots,
	 .type = &csi__list__descriptor, .lane = RPC_LANE_CLUSTER},
	{.path = NULL},
};
