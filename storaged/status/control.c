/* Answers the control socket: the status, a checkpoint on demand, and the
 * digest of the state. */
#include "storaged/status/control.h"

#include <openssl/evp.h>

#include "common/check.h"
#include "common/os/confine.h"
#include "common/os/sectors.h"
#include "common/os/stall.h"
#include "proto/activity.h"
#include "proto/reports.h"
#include "storaged/auth/user_limits.h"
#include "storaged/copies/agreement.h"
#include "storaged/copies/damaged.h"
#include "storaged/core/query.h"
#include "storaged/counters.h"
#include "storaged/data/backfill.h"
#include "storaged/data/chunk_disk.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/chunk_poll.h"
#include "storaged/data/missing.h"
#include "storaged/enroll/inviting.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/state_scrub.h"
#include "storaged/log/version.h"
#include "storaged/objects/objects_control.h"
#include "storaged/peer/cluster.h"
#include "storaged/request/load.h"
#include "storaged/request/meters.h"
#include "storaged/reserve.h"
#include "storaged/server/backup_view.h"
#include "storaged/server/compactor.h"
#include "storaged/server/serve.h"
#include "storaged/server/space.h"
#include "storaged/status/copies_control.h"
#include "storaged/status/date_control.h"
#include "storaged/status/disk_usage.h"
#include "storaged/status/mutestatus.h"
#include "storaged/status/pagestatus.h"
#include "storaged/status/schedulestatus.h"
#include "storaged/status/tree_usage.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"
#include "storaged/time/wallclocks.h"

/* The reply points to these until the next one. */
static DistributedFs__StorageStatus status;
static uint32_t connected[CONFIG_NODES_MAX];
static struct link_report link_reports[LINKS_MAX];
static DistributedFs__LinkStatus *links[LINKS_MAX];
static DistributedFs__StoppedFiles *stopped_files[STOPPED_FILES_MOUNTS_MAX];
static uint8_t digest[HASH_BYTES];

static void fill_peers(const struct control_peers *peers)
{
	version_report(peers->version, &status);
	status.peers_connected = connected;
	for (uint32_t i = 0; i < peers->members->count; i++) {
		uint32_t id = peers->members->list[i].node.id;

		if (cluster_is_connected(peers->cluster, id))
			connected[status.n_peers_connected++] = id;
	}
}

static void fill_roles(const struct control_deps *deps)
{
	static DistributedFs__MemberRole roles[CONFIG_NODES_MAX];
	static DistributedFs__MemberRole *list[CONFIG_NODES_MAX];
	const struct members *members = deps->peers.members;

	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];

		distributed_fs__member_role__init(&roles[i]);
		roles[i].id = member->node.id;
		roles[i].name = (char *)member->node.name;
		roles[i].role = member->node.role;
		roles[i].excused = member->node.is_excused;
		roles[i].voter = member->voter;
		roles[i].voter_before = members->joint && member->voter_before;
		roles[i].joining = member->is_joining;
		list[i] = &roles[i];
		if (member->node.role != ROLE_DATA)
			status.n_roles = members->count;
	}
	status.roles = status.plain_members = list;
	status.n_plain_members = members->count - status.n_roles;
}

/* The data of the default window counts as free. */
static void fill_space(const struct control_data *data, struct kv *kv)
{
	const struct holders_space space = space_of_node(data->space, kv);

	disk_usage_report(data->disk_usage, kv, &status);
	status.peer_has_chunk_dir =
		peer_space_has_chunk_dir(data->space->peers);
	status.capacity_bytes = space.total_bytes;
	status.available_bytes = space.free_bytes;
	status.chunk_disk_bytes = space_chunk_disk_bytes(data->space);
	status.window_bytes =
		snapshot_sizes_of_window(data->space->sizes, kv).bytes;
	if (status.chunk_disk == NULL || status.chunk_disk->data_dir[0] == '\0')
		return;
	const struct disks *disks = state_disks(data->space->state);

	status.chunk_disk->room_bytes +=
		space_window_bytes(data->space, kv, disks_of_chunks(disks));
	status.chunk_disk->data_dir_room_bytes +=
		space_window_bytes(data->space, kv, disks->list);
}

static void fill_links(const struct control_peers *peers)
{
	const struct link *link;

	status.links = links;
	for (uint32_t i = 0;
	     (link = links_at(cluster_links(peers->cluster), i)); i++) {
		link_status(link, &link_reports[i]);
		links[status.n_links++] = &link_reports[i].status;
	}
}

static void fill_disks(const struct state *state, const struct config *config)
{
	const struct disks *disks = state_disks(state);
	const struct disks_entry *of_chunks = disks_of_chunks(disks);
	const struct reserve fullest = reserve_on_fullest(state, config);

	status.free_bytes = fullest.free_bytes;
	status.extra_reserve_bytes = fullest.extra_bytes;
	status.lacks_inodes = disk_lacks_inodes(fullest.disk->fd);
	status.lacks_blocks = disks_lack_blocks(disks);
	if (status.disk_full && disks->count > 1 && fullest.disk->dir != NULL)
		status.full_dir = (char *)fullest.disk->dir;
	if (status.chunk_disk == NULL || of_chunks->dir != NULL)
		return;
	status.chunk_disk->data_dir = (char *)config->data_dir;
	status.chunk_disk->room_bytes =
		reserve_on(state, config, of_chunks).room_bytes;
	status.chunk_disk->data_dir_room_bytes =
		reserve_in_data_dir(state, config).room_bytes;
}

static void fill_data(const struct control_data *data, bool is_witness)
{
	struct packs_usage packs;

	packs_usage(data->packs, &packs);
	/* Records that a witness has dropped stay in its open pack. */
	status.chunk_bytes =
		(is_witness ? packs.live_bytes : packs.file_bytes) +
		chunks_bytes(data->chunks);
	status.packed_bytes = packs.live_bytes;
	status.read_errors = sectors_bad_count();
	status.failed_syncs = packs.failed_syncs;
	status.disk_full = *data->disk_full;
	status.chunks_missing = backfill_missing(data->backfill);
	status.compacting = compactor_has_work(data->compactor);
	status.keeps_freed = chunk_gc_is_held(data->chunk_gc);
	views_report(data->views, &status);
}

static void fill_state(const struct query_state *state)
{
	status.applied_index = state->applied_index;
	status.files = state->inode_count;
	status.bytes = state->chunk_bytes;
	status.chunks = state->chunk_count;
	status.sessions = state->session_count;
}

static void fill_clients(const struct control_clients *clients)
{
	struct user_limits *limits = clients->user_limits;

	status.clients = serve_clients(clients->serve);
	status.stopped_files = stopped_files;
	status.n_stopped_files =
		serve_stopped_files(clients->serve, stopped_files);
	status.flight_bytes = share_count(share_of_all(limits), SHARE_FLIGHT);
	status.refused_clients = user_limits_refused(limits, SHARE_CLIENTS);
	status.refused_flight = user_limits_refused(limits, SHARE_FLIGHT);
	status.refused_sessions = user_limits_refused(limits, SHARE_SESSIONS);
	status.refused_open_files = user_limits_refused(limits, SHARE_FILES);
}

static void fill_counters(const struct counters *counters)
{
	status.reads_by_lease = counters->reads_by_lease;
	status.reads_by_raftd = counters->reads_by_raftd;
	status.writes = counters->writes;
	status.chunks_fetched = counters->chunks_fetched;
	status.chunks_bad = counters->chunks_bad;
	status.compacted_bytes = counters->compacted_bytes;
	status.writes_diverted = counters->writes_diverted;
	status.writes_slowed = counters->writes_slowed;
	status.leases_broken = counters->leases_broken;
}

static void fill_log(const struct control_log *log)
{
	status.commit_index = applier_commit_index(log->applier);
	status.state_scans = state_scrub_count(log->state_scrub);
	status.state_scan_age_ns = state_scrub_age_ns(log->state_scrub);
	status.snapshot_index = checkpoint_newest(log->checkpoint)->index;
	status.checkpoint_err = checkpoint_fault(log->checkpoint);
	status.attached = raftd_link_is_attached(log->raftd_link);
}

static void fill(const struct control_deps *deps,
		 const struct query_state *state)
{
	distributed_fs__storage_status__init(&status);
	status.node = (char *)deps->rt->config->self;
	status.confined = (char *)confine_text();
	status.state_rebuilds = state_rebuilds(deps->state);
	status.loop_stall_max_ns = deps->stall->max_ns;
	status.loop_stalls_long = deps->stall->long_count;
	fill_counters(deps->counters);
	fill_clients(&deps->clients);
	fill_log(&deps->log);
	fill_state(state);
	wallclocks_report(deps->wallclocks, state, &status);
	fill_data(&deps->data, members_is_witness(deps->peers.members,
						  runtime_self(deps->rt)));
	chunk_disk_report(deps->data.chunk_disk, state_dir_fd(deps->state),
			  &status);
	fill_disks(deps->state, deps->rt->config);
	fill_peers(&deps->peers);
	fill_links(&deps->peers);
}

static DistributedFs__Activity *
own_activity(const struct control_deps *deps,
	     const DistributedFs__ControlRequest *request)
{
	DistributedFs__Activity *activity = activity_begin();

	activity->apply =
		activity_durations(applier_latency(deps->log.applier));
	meters_report(deps->clients.meters, activity);
	if (!request->detailed)
		return activity;
	meters_list(deps->clients.meters,
		    request->load != NULL ? request->load->uid : 0, activity);
	activity_add_processes(reports_supervisor(deps->peers.reports));
	return activity;
}

static void feed(void *ctx, const void *data, size_t bytes)
{
	CHECK(EVP_DigestUpdate(ctx, data, bytes) == 1);
}

/* Walks the whole state on the loop: for operators and tests. */
static enum rfs_err make_digest(struct kv *kv)
{
	EVP_MD_CTX *md = EVP_MD_CTX_new();
	unsigned int length;

	CHECK(md != NULL);
	CHECK(EVP_DigestInit_ex(md, EVP_sha256(), NULL) == 1);
	enum rfs_err err = query_digest(kv, feed, md);
	CHECK(EVP_DigestFinal_ex(md, digest, &length) == 1);
	EVP_MD_CTX_free(md);
	status.digest.data = digest;
	status.digest.len = HASH_BYTES;
	return err;
}

static void fill_damaged(const struct control_deps *deps)
{
	DistributedFs__ObjectsStatus *objects = status.objects;
	const struct damaged_summary found = damaged_report(
		deps->damaged, objects == NULL ? 0 : objects->damaged_objects);

	if (objects == NULL)
		return;
	objects->damaged_files = found.file_count;
	objects->damaged_paths = found.paths;
	objects->n_damaged_paths = found.path_count;
}

static enum rfs_err answer(const struct control_deps *deps,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply)
{
	struct query_state state = {.chunk_bytes = 0};
	struct kv kv;
	enum rfs_err err;

	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CLUSTER)
		return reports_gather(deps->peers.reports,
				      cluster_links(deps->peers.cluster),
				      deps->server, request);
	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_OBJECTS) {
		objects_control_answer(deps->objects_control, deps->server,
				       request->objects, request->force);
		return RFS_ERR_OK;
	}
	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DAMAGED)
		return damaged_answer(deps->damaged, request, reply);
	if (inviting_takes(request->kind)) {
		inviting_answer(deps->clients.inviting, deps->server, request);
		return RFS_ERR_OK;
	}
	if (request->load != NULL) {
		reply->load = load_answer(deps->clients.load, request->load);
		serve_ask_for_load(deps->clients.serve);
	}
	err = state_begin_read(deps->state, &kv);
	if (err != RFS_ERR_OK)
		return err;
	err = query_state(&kv, &state);
	if (err == RFS_ERR_OK) {
		fill(deps, &state);
		/* The view includes an open batch, whose chunks are not awaited
		 * yet. A peer would count them as copies (E11). */
		if (request->copies != NULL)
			status.applied_index = state_applied(deps->state);
		status.files_lacking = missing_files(deps->data.missing, &kv);
		fill_roles(deps);
		fill_space(&deps->data, &kv);
		mutestatus_fill(&kv, &status);
		schedulestatus_fill(&kv, &status);
		reply->storage = &status;
		reply->activity = own_activity(deps, request);
	}
	if (err == RFS_ERR_OK &&
	    request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DIGEST)
		err = make_digest(&kv);
	state_end_read(deps->state, &kv);
	agreement_report(deps->agreement, &status);
	status.copies =
		copies_control_status(deps->copies_control, request->copies);
	status.objects = objects_control_status(deps->objects_control,
						state.chunk_bytes);
	fill_damaged(deps);
	switch (request->kind) {
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CHECKPOINT:
		checkpoint_want(deps->log.checkpoint);
		return err;
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS:
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DIGEST:
		return err;
	default:
		return RFS_ERR_NOTSUP;
	}
}

enum rfs_err control_reply(void *ctx,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply)
{
	const struct control_deps *deps = ctx;
	const uint32_t asker_uid = control_server_asker(deps->server);
	DistributedFs__ControlRequest allowed = *request;

	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_SET_DATE)
		return date_control_answer(deps->wallclocks, deps->server,
					   request);
	/* Only a question about the load tells the peers who asks. */
	if (request->load != NULL)
		request->load->uid = asker_uid;
	else if (asker_uid != 0)
		allowed.detailed = false;
	if (request->copies != NULL)
		return copies_control_answer(deps->copies_control, request,
					     reply);
	copies_control_refresh(deps->copies_control);
	const enum rfs_err err = answer(deps, &allowed, reply);

	if (reply->storage != NULL)
		status.tree_usage = tree_usage_report(deps->data.tree_usage,
						      status.file_time_ns);
	return err;
}

static void fill_polled(const struct control_deps *deps,
			const DistributedFs__ControlRequest *asked)
{
	static struct chunk_poll_facts facts;
	const size_t count = asked->n_chunks;

	chunk_poll_answer(deps->data.poll, asked->chunks, count, &facts);
	status.freed_chunks = (ProtobufCBinaryData){count, facts.is_freed};
	status.durable_chunks = (ProtobufCBinaryData){count, facts.is_durable};
}

void control_report(struct control_deps *deps,
		    const DistributedFs__ControlRequest *asked,
		    DistributedFs__ControlReply *reply)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	request.detailed = asked != NULL && asked->detailed;
	request.load = asked == NULL ? NULL : asked->load;
	request.copies = asked == NULL ? NULL : asked->copies;
	control_reply_settle(reply, answer(deps, &request, reply));
	if (asked != NULL && asked->n_chunks <= CHUNK_POLL_CHUNKS_MAX)
		fill_polled(deps, asked);
	reply->supervisor = reports_supervisor(deps->peers.reports);
	reply->raft = pagestatus_raft(deps->rt, deps->peers.members);
	reply->timesync = pagestatus_clock(deps->rt);
}

void control_report_digests(struct control_deps *deps,
			    DistributedFs__ControlReply *reply)
{
	distributed_fs__storage_status__init(&status);
	agreement_tell_digests(deps->agreement, &status);
	reply->storage = &status;
}
