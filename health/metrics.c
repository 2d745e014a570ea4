/* Turns the status of the daemons into series for Prometheus. */
#include "health/metrics.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "health/capacity.h"
#include "health/catch_up.h"
#include "health/health.h"
#include "health/known.h"
#include "health/metrics_list.h"
#include "health/metrics_text.h"
#include "health/roles.h"
#include "health/store.h"
#include "health/usage_summary.h"
#include "common/os/procinfo.h"
#include "common/units.h"
#include "proto/activity.h"

#define PEER_BYTES 96

static bool ends_with(const char *text, const char *end)
{
	size_t a = strlen(text);
	size_t b = strlen(end);

	return a >= b && strcmp(text + a - b, end) == 0;
}

/* --- values out of messages --- */

static void print_value(FILE *out, const ProtobufCFieldDescriptor *field,
			const void *at)
{
	int64_t value;

	switch (field->type) {
	case PROTOBUF_C_TYPE_UINT64:
		fprintf(out, "%" PRIu64 "\n", *(const uint64_t *)at);
		return;
	case PROTOBUF_C_TYPE_UINT32:
		value = *(const uint32_t *)at;
		break;
	case PROTOBUF_C_TYPE_BOOL:
		value = *(const protobuf_c_boolean *)at != 0;
		break;
	case PROTOBUF_C_TYPE_SFIXED64:
		value = *(const int64_t *)at;
		break;
	default:
		value = *(const int32_t *)at;
		break;
	}
	if (ends_with(field->name, "_ns") || ends_with(field->name, "_ppb"))
		fprintf(out, "%.9f\n", (double)value / (double)NS_PER_SEC);
	else
		fprintf(out, "%" PRId64 "\n", value);
}

/* --- whose message --- */

struct sheet {
	FILE *out;
	const struct metrics_row *row;
	const struct collect_node *node;
	const char *kind; /* one more label; or NULL */
};

static void show_histogram(const struct sheet *sheet,
			   const DistributedFs__Durations *durations)
{
	struct latency latency;

	activity_read_durations(durations, &latency);
	metrics_text_histogram(sheet->out, sheet->row->name,
			       collect_name(sheet->node), &latency);
}

static void show(const struct sheet *sheet, const ProtobufCMessage *message,
		 const char *key, const char *value)
{
	const struct metrics_row *row = sheet->row;
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(
			message->descriptor, row->field);
	const void *at = (const uint8_t *)message + field->offset;
	const enum known known = known_field(message, row->field);

	if (known == KNOWN_NOTHING)
		return;
	if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
		show_histogram(sheet, *(DistributedFs__Durations *const *)at);
		return;
	}
	metrics_text_begin(sheet->out, row->name, collect_name(sheet->node));
	if (sheet->kind != NULL)
		metrics_text_label(sheet->out, "kind", sheet->kind);
	if (key != NULL)
		metrics_text_label(sheet->out, key, value);
	if (row->label != NULL)
		fprintf(sheet->out, ",%s", row->label);
	fputs("} ", sheet->out);
	if (known == KNOWN_UNBOUNDED)
		fputs("+Inf\n", sheet->out);
	else
		print_value(sheet->out, field, at);
}

static void show_supervisor(const struct sheet *sheet,
			    const DistributedFs__SupervisorStatus *status)
{
	if (sheet->row->source == METRICS_SUPERVISOR) {
		show(sheet, &status->base, NULL, NULL);
		return;
	}
	for (size_t i = 0; i < status->n_children; i++)
		show(sheet, &status->children[i]->base, "daemon",
		     status->children[i]->name);
}

/* NTP servers on one address have one name, but labels must be unique: the
 * second one is "NAME#2". */
static void show_clock_peer(const struct sheet *sheet,
			    DistributedFs__TimesyncPeer *const *peers,
			    size_t at)
{
	char numbered[PEER_BYTES];
	unsigned int number = 1;

	for (size_t i = 0; i < at; i++)
		number += strcmp(peers[i]->name, peers[at]->name) == 0;
	snprintf(numbered, sizeof(numbered), "%s#%u", peers[at]->name, number);
	show(sheet, &peers[at]->base, "peer",
	     number > 1 ? numbered : peers[at]->name);
}

static void show_clock(const struct sheet *sheet,
		       const DistributedFs__TimesyncStatus *status)
{
	if (sheet->row->source == METRICS_CLOCK) {
		show(sheet, &status->base, NULL, NULL);
		return;
	}
	for (size_t i = 0; i < status->n_peers; i++)
		show_clock_peer(sheet, status->peers, i);
}

static void show_raft(const struct sheet *sheet,
		      const DistributedFs__RaftStatus *status)
{
	if (sheet->row->source == METRICS_RAFT) {
		show(sheet, &status->base, NULL, NULL);
		return;
	}
	for (size_t i = 0; i < status->n_peers; i++)
		show(sheet, &status->peers[i]->base, "peer",
		     status->peers[i]->name);
}

static void show_activity(const struct sheet *sheet,
			  const DistributedFs__ControlReply *reply)
{
	if (reply != NULL && reply->activity != NULL)
		show(sheet, &reply->activity->base, NULL, NULL);
}

static void show_links(const struct sheet *sheet,
		       DistributedFs__LinkStatus *const *links, size_t count)
{
	for (size_t i = 0; i < count; i++)
		show(sheet, &links[i]->base, "peer", links[i]->name);
}

static void show_copies(const struct sheet *sheet,
			const DistributedFs__StorageStatus *storage)
{
	if (storage == NULL || storage->copies == NULL ||
	    storage->copies->scrub == NULL)
		return;
	show(sheet,
	     sheet->row->source == METRICS_SCRUB ? &storage->copies->scrub->base
						 : &storage->copies->base,
	     NULL, NULL);
}

static void show_disk(const struct sheet *sheet,
		      const DistributedFs__StorageStatus *storage)
{
	if (storage == NULL)
		return;
	const DistributedFs__DiskSupply *supply =
		sheet->row->source == METRICS_DISK_SPACE ? storage->disk_space
							 : storage->disk_inodes;

	if (supply != NULL)
		show(sheet, &supply->base, NULL, NULL);
}

static void show_quotas(struct sheet sheet,
			const DistributedFs__QuotaGroup *group)
{
	char id[24];

	sheet.kind = group->quota_kind;
	if (sheet.row->source == METRICS_QUOTA_GROUP) {
		show(&sheet, &group->base, NULL, NULL);
		return;
	}
	for (size_t i = 0; i < group->n_fullest; i++) {
		snprintf(id, sizeof(id), "%" PRIu64,
			 group->fullest[i]->quota_id);
		show(&sheet, &group->fullest[i]->base, "id", id);
	}
}

static void show_tree(const struct sheet *sheet,
		      const DistributedFs__StorageStatus *storage)
{
	const DistributedFs__TreeUsage *tree =
		storage == NULL ? NULL : storage->tree_usage;

	if (tree == NULL || tree->n_quota_groups == 0)
		return;
	if (sheet->row->source == METRICS_TREE) {
		show(sheet, &tree->base, NULL, NULL);
		return;
	}
	for (size_t i = 0; i < tree->n_quota_groups; i++)
		show_quotas(*sheet, tree->quota_groups[i]);
}

static void show_node(const struct sheet *sheet)
{
	const struct collect_node *node = sheet->node;

	switch (sheet->row->source) {
	case METRICS_SUPERVISOR:
	case METRICS_CHILD:
		if (node->supervisor != NULL && node->supervisor->supervisor)
			show_supervisor(sheet, node->supervisor->supervisor);
		break;
	case METRICS_CLOCK:
	case METRICS_CLOCK_PEER:
		if (node->timesync != NULL && node->timesync->timesync)
			show_clock(sheet, node->timesync->timesync);
		break;
	case METRICS_RAFT:
	case METRICS_RAFT_PEER:
		if (node->raft != NULL && node->raft->raft)
			show_raft(sheet, node->raft->raft);
		break;
	case METRICS_STORAGE:
		if (node->storage != NULL && node->storage->storage)
			show(sheet, &node->storage->storage->base, NULL, NULL);
		break;
	case METRICS_COPIES:
	case METRICS_SCRUB:
		show_copies(sheet, collect_storage(node));
		break;
	case METRICS_DISK_SPACE:
	case METRICS_DISK_INODES:
		show_disk(sheet, collect_storage(node));
		break;
	case METRICS_TREE:
	case METRICS_QUOTA_GROUP:
	case METRICS_QUOTA:
		show_tree(sheet, collect_storage(node));
		break;
	case METRICS_OBJECTS:
		if (!store_mode_is(store_of(node), "off"))
			show(sheet, &store_of(node)->base, NULL, NULL);
		break;
	case METRICS_CLOCK_ACTIVITY:
		show_activity(sheet, node->timesync);
		break;
	case METRICS_RAFT_ACTIVITY:
		show_activity(sheet, node->raft);
		break;
	case METRICS_STORAGE_ACTIVITY:
		show_activity(sheet, node->storage);
		break;
	case METRICS_RAFT_LINK:
		if (node->raft && node->raft->raft)
			show_links(sheet, node->raft->raft->links,
				   node->raft->raft->n_links);
		break;
	case METRICS_STORAGE_LINK:
		if (node->storage && node->storage->storage)
			show_links(sheet, node->storage->storage->links,
				   node->storage->storage->n_links);
		break;
	}
}

/* --- what no field says --- */

static void print_flag(FILE *out, const char *name, const char *node,
		       const char *key, const char *value, bool flag)
{
	metrics_text_begin(out, name, node);
	metrics_text_label(out, key, value);
	fprintf(out, "} %d\n", flag);
}

static void print_up(FILE *out, const struct collect_node *node)
{
	const struct {
		const char *daemon;
		bool up;
	} all[] = {
		{"supervisor",
		 node->supervisor != NULL && node->supervisor->supervisor},
		{"timesyncd",
		 node->timesync != NULL && node->timesync->timesync},
		{"raftd", node->raft != NULL && node->raft->raft},
		{"storaged", node->storage != NULL && node->storage->storage},
	};

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		print_flag(out, "up", collect_name(node), "daemon",
			   all[i].daemon, all[i].up);
}

/* One sample for each state, 1 for the one it is in. */
static void print_states(FILE *out, const char *name, const char *node,
			 const char *key, const char *const *states,
			 const char *is)
{
	for (; *states != NULL; states++)
		print_flag(out, name, node, key, *states,
			   strcmp(*states, is) == 0);
}

static const char *const qualities[] = {"UNSYNCED", "HOLDOVER", "SYNCED",
					"DISRUPTED", NULL};

static void print_utc_quality(FILE *out, const struct collect_node *nodes,
			      size_t count)
{
	metrics_text_head(out, "clock_utc_quality",
			  "1 for the present quality of the tie to UTC.");
	for (size_t i = 0; i < count; i++) {
		const DistributedFs__ControlReply *reply = nodes[i].timesync;

		if (reply != NULL && reply->timesync != NULL &&
		    reply->timesync->utc_quality[0] != '\0')
			print_states(out, "clock_utc_quality",
				     collect_name(&nodes[i]), "quality",
				     qualities, reply->timesync->utc_quality);
	}
}

static void print_host_offset(FILE *out, const struct collect_node *nodes,
			      size_t count)
{
	metrics_text_head(
		out, "clock_host_offset_seconds",
		"The host's clock minus cluster time; absent without a bound.");
	for (size_t i = 0; i < count; i++) {
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(&nodes[i]);

		/* A fall-back may just repeat the host's clock. */
		if (!known_bound(clock))
			continue;
		metrics_text_begin(out, "clock_host_offset_seconds",
				   collect_name(&nodes[i]));
		fprintf(out, "} %.9f\n",
			(double)clock->host_offset_ns / NS_PER_SEC);
	}
}

static void print_quality(FILE *out, const struct collect_node *node)
{
	if (node->timesync != NULL && node->timesync->timesync)
		print_states(out, "clock_quality", collect_name(node),
			     "quality", qualities,
			     node->timesync->timesync->quality);
}

static void print_role(FILE *out, const struct collect_node *node)
{
	static const char *const roles[] = {"follower", "pre-candidate",
					    "candidate", "leader", NULL};

	if (node->raft != NULL && node->raft->raft)
		print_states(out, "raft_role", collect_name(node), "role",
			     roles, node->raft->raft->role);
}

static void print_heartbeat(FILE *out, const struct collect_node *node)
{
	static const char *const reasons[] = {"unknown", "leader",   "floor",
					      "network", "follower", "unsynced",
					      "bound",	 NULL};

	if (collect_raft(node) != NULL)
		print_states(out, "raft_heartbeat_reason", collect_name(node),
			     "reason", reasons,
			     collect_raft(node)->heartbeat_reason);
}

static void print_build(FILE *out, const struct collect_node *node)
{
	const DistributedFs__ControlReply *replies[] = {
		node->raft, node->storage, node->timesync};
	const char *version = "";

	if (node->raft != NULL && node->raft->raft)
		version = node->raft->raft->release;
	for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++)
		if (version[0] == '\0' && replies[i] && replies[i]->activity)
			version = replies[i]->activity->release;
	if (version[0] != '\0')
		print_flag(out, "build_info", collect_name(node), "version",
			   version, true);
}

/* --- the supervisor's children: they run on this host --- */

/* Below 0: it has no such value. */
typedef double child_value(const struct collect_node *node,
			   const DistributedFs__ChildStatus *child);

static double child_cpu_sec(const struct collect_node *node,
			    const DistributedFs__ChildStatus *child)
{
	(void)node;
	return (double)procinfo_cpu_ns(child->pid) / NS_PER_SEC;
}

static double child_resident_bytes(const struct collect_node *node,
				   const DistributedFs__ChildStatus *child)
{
	uint64_t bytes = procinfo_resident_bytes(child->pid);

	if (bytes == 0) /* hidden in /proc */
		bytes = collect_resident_bytes(node, child->pid);
	return bytes > 0 ? (double)bytes : -1;
}

static double child_held(const struct collect_node *node,
			 const DistributedFs__ChildStatus *child)
{
	(void)node;
	return strcmp(child->state, "held") == 0;
}

static void print_children(FILE *out, const struct collect_node *node,
			   const char *name, child_value *value_of)
{
	const DistributedFs__SupervisorStatus *status;

	if (node->supervisor == NULL || node->supervisor->supervisor == NULL)
		return;
	status = node->supervisor->supervisor;
	for (size_t i = 0; i < status->n_children; i++) {
		double value = value_of(node, status->children[i]);

		if (value < 0)
			continue;
		metrics_text_begin(out, name, collect_name(node));
		metrics_text_label(out, "daemon", status->children[i]->name);
		fprintf(out, "} %.15g\n", value);
	}
}

/* --- all of it --- */

/* As the node that was asked knows it. */
static void print_peers_up(const struct collect_nodes *nodes, FILE *out)
{
	static const char *const daemons[] = {"timesyncd", "raftd", "storaged"};

	metrics_text_head(
		out, "peer_up",
		"1: the daemon of another node works, as this node knows.");
	for (size_t i = 1; i < nodes->count; i++)
		for (size_t d = 0; d < sizeof(daemons) / sizeof(daemons[0]);
		     d++) {
			metrics_text_begin(out, "peer_up",
					   collect_name(&nodes->node[0]));
			metrics_text_label(out, "peer",
					   collect_name(&nodes->node[i]));
			metrics_text_label(out, "daemon", daemons[d]);
			fprintf(out, "} %d\n",
				collect_works(&nodes->node[i], daemons[d]));
		}
}

static void print_states_of_all(const struct collect_nodes *nodes, size_t asked,
				FILE *out)
{
	metrics_text_head(out, "up", "1: the daemon answered.");
	for (size_t i = 0; i < asked; i++)
		print_up(out, &nodes->node[i]);
	metrics_text_head(out, "clock_quality",
			  "1 for the present quality of the clock.");
	for (size_t i = 0; i < asked; i++)
		print_quality(out, &nodes->node[i]);
	print_utc_quality(out, nodes->node, asked);
	print_host_offset(out, nodes->node, asked);
	metrics_text_head(out, "raft_role", "1 for the present role of raftd.");
	for (size_t i = 0; i < asked; i++)
		print_role(out, &nodes->node[i]);
	metrics_text_head(out, "raft_heartbeat_reason",
			  "1 for what the interval of heartbeats follows.");
	for (size_t i = 0; i < asked; i++)
		print_heartbeat(out, &nodes->node[i]);
	metrics_text_head(out, "daemon_cpu_seconds_total",
			  "Processor time used.");
	for (size_t i = 0; i < asked; i++)
		print_children(out, &nodes->node[i], "daemon_cpu_seconds_total",
			       child_cpu_sec);
	metrics_text_head(out, "daemon_resident_memory_bytes",
			  "Memory in use.");
	for (size_t i = 0; i < asked; i++)
		print_children(out, &nodes->node[i],
			       "daemon_resident_memory_bytes",
			       child_resident_bytes);
	metrics_text_head(out, "daemon_held",
			  "1: it died too often and is not restarted.");
	for (size_t i = 0; i < asked; i++)
		print_children(out, &nodes->node[i], "daemon_held", child_held);
	metrics_text_head(out, "build_info", "1 for the version that runs.");
	for (size_t i = 0; i < asked; i++)
		print_build(out, &nodes->node[i]);
}

static void print_backup_age(const struct collect_nodes *nodes, size_t asked,
			     FILE *out)
{
	const int64_t age_ns = usage_summary_of(nodes).backup_age_ns;

	metrics_text_head(
		out, "backup_age_seconds",
		"Age of the last complete backup; -1: there is none.");
	for (size_t i = 0; i < asked; i++) {
		if (collect_storage(&nodes->node[i]) == NULL)
			continue;
		metrics_text_begin(out, "backup_age_seconds",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %.15g\n",
			age_ns < 0 ? -1 : (double)age_ns / NS_PER_SEC);
	}
}

static void print_time_left(const struct collect_nodes *nodes, size_t asked,
			    FILE *out)
{
	metrics_text_head(
		out, "disk_left_seconds",
		"Time until the node is full; absent without a known growth.");
	for (size_t i = 0; i < asked; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[i]);
		const double days =
			storage == NULL ? NAN : capacity_days_left(storage);

		if (!isfinite(days))
			continue;
		metrics_text_begin(out, "disk_left_seconds",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %.0f\n", days * 86400);
	}
}

static void print_free_space(const struct collect_nodes *nodes, size_t asked,
			     FILE *out)
{
	const uint64_t free_bytes = roles_space(nodes).free_bytes;

	metrics_text_head(out, "free_bytes",
			  "Data that a writer can store now, as in df.");
	for (size_t i = 0; i < asked; i++) {
		if (collect_storage(&nodes->node[i]) == NULL)
			continue;
		metrics_text_begin(out, "free_bytes",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %" PRIu64 "\n", free_bytes);
	}
}

/* A cluster whose members all have the default role has no such series. */
static void print_member_roles(const struct collect_nodes *nodes, size_t asked,
			       FILE *out)
{
	struct roles_witnesses witnesses;

	if (!roles_include(nodes, ROLE_WITNESS) &&
	    !roles_include(nodes, ROLE_KEEP_ALL))
		return;
	metrics_text_head(out, "member_role",
			  "1 for the role that says which data it keeps.");
	for (size_t i = 0; i < asked; i++) {
		const char *name = collect_name(&nodes->node[i]);

		for (uint32_t role = 0; role < ROLE_COUNT; role++)
			print_flag(out, "member_role", name, "role",
				   role_name(role),
				   roles_of(nodes, name) == role);
	}
	roles_find_witnesses(nodes, &witnesses);
	if (witnesses.count == 0)
		return;
	metrics_text_head(out, "storage_one_copy",
			  "1: fewer than two data nodes have all old data.");
	for (size_t i = 0; i < asked; i++) {
		metrics_text_begin(out, "storage_one_copy",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %d\n", witnesses.one_copy[0] != '\0');
	}
}

static void print_catch_up(const struct collect_nodes *nodes, size_t asked,
			   FILE *out)
{
	const char *leader_name;
	const DistributedFs__RaftStatus *leader =
		health_leader(nodes, &leader_name);
	const int64_t pause_ns = catch_up_pause_ns(leader, nodes);

	if (leader == NULL)
		return;
	metrics_text_head(
		out, "raft_catch_up_seconds",
		"Time that this node needs to catch up with the log.");
	for (size_t i = 0; i < asked; i++) {
		if (collect_raft(&nodes->node[i]) == NULL)
			continue;
		metrics_text_begin(out, "raft_catch_up_seconds",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %.3f\n",
			(double)catch_up_of(leader, &nodes->node[i]).ns / 1e9);
	}
	if (pause_ns < 0)
		return;
	metrics_text_head(out, "raft_failure_pause_seconds",
			  "Writes would wait so long for a lagging voter if "
			  "another failed.");
	for (size_t i = 0; i < asked; i++) {
		metrics_text_begin(out, "raft_failure_pause_seconds",
				   collect_name(&nodes->node[i]));
		fprintf(out, "} %.3f\n", (double)pause_ns / 1e9);
	}
}

void metrics_print(const struct collect_nodes *nodes, FILE *out)
{
	/* The others have series of their own, where they are asked. */
	size_t asked = collect_is_alone(nodes) ? 1 : nodes->count;
	const char *last = "";

	print_states_of_all(nodes, asked, out);
	print_backup_age(nodes, asked, out);
	print_time_left(nodes, asked, out);
	print_free_space(nodes, asked, out);
	print_member_roles(nodes, asked, out);
	print_catch_up(nodes, asked, out);
	if (asked < nodes->count)
		print_peers_up(nodes, out);
	for (size_t r = 0; r < metrics_row_count; r++) {
		const struct metrics_row *row = &metrics_rows[r];

		if (row->source == METRICS_OBJECTS &&
		    store_mode_is(store_newest(nodes), "off"))
			continue;
		if (strcmp(row->name, last) != 0)
			metrics_text_head(out, row->name, row->help);
		last = row->name;
		for (size_t i = 0; i < asked; i++) {
			const struct sheet sheet = {out, row, &nodes->node[i],
						    NULL};

			show_node(&sheet);
		}
	}
}

void metrics_print_clock(const struct collect_node *node, FILE *out)
{
	const char *last = "";

	metrics_text_head(out, "clock_quality",
			  "1 for the present quality of the clock.");
	print_quality(out, node);
	print_utc_quality(out, node, 1);
	print_host_offset(out, node, 1);
	metrics_text_head(out, "up", "1: the daemon answered.");
	print_flag(out, "up", collect_name(node), "daemon", "timesyncd",
		   collect_clock(node) != NULL);
	for (size_t r = 0; r < metrics_row_count; r++) {
		const struct sheet sheet = {out, &metrics_rows[r], node, NULL};

		if (strncmp(sheet.row->name, "clock_", 6) != 0)
			continue;
		if (strcmp(sheet.row->name, last) != 0)
			metrics_text_head(out, sheet.row->name,
					  sheet.row->help);
		last = sheet.row->name;
		show_node(&sheet);
	}
}
