/* status nodes: builds the rows, and prints them as text or JSON. */
#include "client/cli/status/status_nodes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/output/show.h"
#include "common/units.h"
#include "health/known.h"
#include "health/roles.h"

#define UNKNOWN	   (-1)
#define CELL_BYTES SHOW_SPAN_BYTES

/* Texts are NULL and numbers UNKNOWN where no daemon has told them. */
struct node_row {
	const char *utc; /* its quality; NULL: there is no reference */
	const char *name, *role, *release, *clock;
	const DistributedFs__MemberRole *member; /* NULL: no roles */
	const char *heartbeat_reason, *heartbeat_why;
	int64_t bound_ns, free_bytes, sync_ns, files_lacking, scrub_age_ns,
		uptime_ns, restarts, heartbeat_ns;
	bool disk_full, leads;
	const DistributedFs__ChunkDiskStatus *chunk_disk;
};

struct link_row {
	const char *from, *to, *daemon, *state, *why;
	const char *address; /* of `to` */
	int64_t port;
};

struct tables {
	struct node_row nodes[CONFIG_NODES_MAX];
	struct link_row links[2 * CONFIG_NODES_MAX * CONFIG_NODES_MAX];
	size_t node_count, link_count;
};

static struct node_row node_row(const struct collect_node *node)
{
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor(node);
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	struct node_row row = {
		.name = collect_name(node),
		.clock = clock ? clock->quality : NULL,
		.utc = clock && clock->utc_quality[0] ? clock->utc_quality
						      : NULL,
		.bound_ns = UNKNOWN,
		.free_bytes = storage ? (int64_t)storage->free_bytes : UNKNOWN,
		.sync_ns = UNKNOWN,
		.heartbeat_ns = UNKNOWN,
		.scrub_age_ns =
			storage && storage->copies && storage->copies->scrub &&
					storage->copies->scrub->has_ended
				? storage->copies->scrub->age_ns
				: UNKNOWN,
		.files_lacking =
			storage ? (int64_t)storage->files_lacking : UNKNOWN,
		.uptime_ns = supervisor ? supervisor->uptime_ns : UNKNOWN,
		.restarts = supervisor ? 0 : UNKNOWN,
		.disk_full = collect_disk_is_full(node),
		.chunk_disk = storage ? storage->chunk_disk : NULL,
	};

	if (collect_disk_has_failed(node))
		row.chunk_disk = NULL;
	if (collect_disk_has_failed(node) ||
	    (storage && roles_lacks_chunk_disk(storage)))
		row.free_bytes = UNKNOWN;
	for (size_t i = 0; supervisor && i < supervisor->n_children; i++)
		row.restarts += supervisor->children[i]->restarts;
	if (clock && known_bound(clock))
		row.bound_ns = clock->bound_ns;
	if (raft == NULL)
		return row;
	row.role = raft->role;
	if (raft->standing[0] != '\0' && strcmp(raft->standing, "voter") != 0)
		row.role = raft->standing;
	if (raft->release[0] != '\0')
		row.release = raft->release;
	if (raft->from_page)
		return row;
	if (raft->sync_now_ns > 0)
		row.sync_ns = raft->sync_now_ns;
	else if (raft->fsync_p50_ns > 0)
		row.sync_ns = raft->fsync_p50_ns;
	row.leads = strcmp(raft->role, "leader") == 0;
	if (raft->heartbeat_ns > 0)
		row.heartbeat_ns = raft->heartbeat_ns;
	row.heartbeat_why = raft->heartbeat_why;
	if (raft->heartbeat_reason[0] != '\0')
		row.heartbeat_reason = raft->heartbeat_reason;
	return row;
}

/* Either end knows whether a link works, and every other node knows the port.
 */
static struct link_row link_row(const struct collect_nodes *nodes,
				const char *daemon, const char *from,
				const char *to)
{
	struct link_row row = {.from = from,
			       .to = to,
			       .daemon = daemon,
			       .why = "",
			       .port = UNKNOWN};
	const DistributedFs__LinkStatus *link;

	for (size_t i = 0; i < nodes->count; i++) {
		link = collect_link(&nodes->node[i], daemon, to);
		if (link != NULL) {
			row.address = link->address;
			row.port = link->port;
		}
	}
	link = collect_link(collect_named(nodes, to), daemon, from);
	if (link != NULL)
		row.state = link->in ? "up" : "down";
	link = collect_link(collect_named(nodes, from), daemon, to);
	if (link != NULL) {
		row.state = collect_link_works(link) ? "up" : "down";
		row.why = link->why;
	}
	return row;
}

static int by_name(const void *a, const void *b)
{
	return strverscmp(((const struct node_row *)a)->name,
			  ((const struct node_row *)b)->name);
}

static void collect(const struct collect_nodes *nodes, struct tables *t)
{
	t->node_count = nodes->count;
	t->link_count = 0;
	for (size_t i = 0; i < nodes->count; i++) {
		t->nodes[i] = node_row(&nodes->node[i]);
		t->nodes[i].member = roles_member(nodes, t->nodes[i].name);
		if (roles_of(nodes, t->nodes[i].name) == ROLE_WITNESS)
			t->nodes[i].files_lacking = UNKNOWN;
	}
	qsort(t->nodes, t->node_count, sizeof(t->nodes[0]), by_name);
	for (size_t a = 0; a < t->node_count; a++) {
		for (size_t b = 0; b < t->node_count; b++) {
			const char *from = t->nodes[a].name,
				   *to = t->nodes[b].name;

			if (a == b)
				continue;
			t->links[t->link_count++] =
				link_row(nodes, "raftd", from, to);
			t->links[t->link_count++] =
				link_row(nodes, "storaged", from, to);
		}
	}
}

/* --- text --- */

enum unit { COUNT, SIZE, DURATION, SPAN };

static const char *cell(enum unit unit, int64_t value, char text[CELL_BYTES])
{
	if (value < 0)
		return "-";
	if (unit == SIZE)
		return units_format_size((uint64_t)value, text, CELL_BYTES);
	if (unit == DURATION)
		return units_format_duration(value, text, CELL_BYTES);
	if (unit == SPAN)
		return show_span(value, text);
	snprintf(text, CELL_BYTES, "%" PRId64, value);
	return text;
}

/* The text lasts until the end of the block. */
#define CELL(unit, value) cell(unit, value, (char[CELL_BYTES]){0})

static const char *or_dash(const char *text)
{
	return text != NULL ? text : "-";
}

#define NODE_FORMAT "%-*s %-9s %-7s %-8s %9s %9s %9s %7s %7s %8s\n"
#define LINK_FORMAT "%-*s %-*s %-8s %-*s %5s %s%s%s\n"

static void print_disks(const struct node_row *row)
{
	const DistributedFs__ChunkDiskStatus *disk = row->chunk_disk;

	if (disk == NULL)
		return;
	printf("disks of %s: data_dir has %s of %s free; ", row->name,
	       CELL(SIZE, (int64_t)disk->data_dir_free_bytes),
	       CELL(SIZE, (int64_t)disk->data_dir_total_bytes));
	if (disk->fault[0] != '\0')
		puts("chunk_dir is out");
	else
		printf("chunk_dir has %s of %s free\n",
		       CELL(SIZE, (int64_t)disk->free_bytes),
		       CELL(SIZE, (int64_t)disk->total_bytes));
}

static void print_roles(const struct tables *t)
{
	const char *before = "\nroles:";

	for (size_t i = 0; i < t->node_count; i++) {
		const DistributedFs__MemberRole *member = t->nodes[i].member;

		if (member == NULL)
			continue;
		printf("%s %s %s%s", before, member->name,
		       role_name(member->role),
		       member->excused ? " (excused)" : "");
		before = ",";
	}
}

void status_nodes_print(const struct collect_nodes *nodes)
{
	int width = (int)strlen("NODE");
	int address_width = (int)strlen("255.255.255.255");
	struct tables t;

	collect(nodes, &t);
	for (size_t i = 0; i < t.node_count; i++)
		if ((int)strlen(t.nodes[i].name) > width)
			width = (int)strlen(t.nodes[i].name);
	printf("\n" NODE_FORMAT, width, "NODE", "ROLE", "VERSION", "CLOCK",
	       "BOUND", "FREE", "SYNC", "LACKING", "UP", "RESTARTS");
	for (size_t i = 0; i < t.node_count; i++) {
		const struct node_row *row = &t.nodes[i];

		printf(NODE_FORMAT, width, row->name, or_dash(row->role),
		       or_dash(row->release), or_dash(row->clock),
		       CELL(DURATION, row->bound_ns),
		       row->disk_full ? "full" : CELL(SIZE, row->free_bytes),
		       CELL(DURATION, row->sync_ns),
		       CELL(COUNT, row->files_lacking),
		       CELL(SPAN, row->uptime_ns), CELL(COUNT, row->restarts));
	}
	print_roles(&t);
	printf("\ntime since the last scrub:");
	for (size_t i = 0; i < t.node_count; i++)
		printf(" %s %s%s", t.nodes[i].name,
		       CELL(SPAN, t.nodes[i].scrub_age_ns),
		       i + 1 < t.node_count ? "," : "");
	putchar('\n');
	for (size_t i = 0; i < t.node_count; i++)
		print_disks(&t.nodes[i]);
	for (size_t i = 0; i < t.node_count; i++)
		if (t.nodes[i].leads)
			printf("\nheartbeat of %s: %s (%s)\n", t.nodes[i].name,
			       CELL(DURATION, t.nodes[i].heartbeat_ns),
			       t.nodes[i].heartbeat_why);
	for (size_t i = 0; i < t.link_count; i++)
		if ((int)strlen(or_dash(t.links[i].address)) > address_width)
			address_width = (int)strlen(t.links[i].address);
	if (t.link_count > 0)
		printf("\n" LINK_FORMAT, width, "FROM", width, "TO", "DAEMON",
		       address_width, "ADDRESS", "PORT", "LINK", "", "");
	for (size_t i = 0; i < t.link_count; i++) {
		const struct link_row *row = &t.links[i];

		printf(LINK_FORMAT, width, row->from, width, row->to,
		       row->daemon, address_width, or_dash(row->address),
		       CELL(COUNT, row->port), or_dash(row->state),
		       row->why[0] != '\0' ? ": " : "", row->why);
	}
}

/* --- JSON --- */

static void number_json(struct json *json, const char *key, int64_t value)
{
	if (value < 0)
		json_text(json, key, NULL);
	else
		json_int(json, key, value);
}

static void disks_json(struct json *json,
		       const DistributedFs__ChunkDiskStatus *disk)
{
	if (disk == NULL)
		return;
	json_bool(json, "chunk_dir_out", disk->fault[0] != '\0');
	json_uint(json, "chunk_dir_total_bytes", disk->total_bytes);
	json_uint(json, "chunk_dir_free_bytes", disk->free_bytes);
	json_uint(json, "data_dir_total_bytes", disk->data_dir_total_bytes);
	json_uint(json, "data_dir_free_bytes", disk->data_dir_free_bytes);
}

static void node_json(struct json *json, const struct node_row *row)
{
	json_open(json, NULL, '{');
	json_text(json, "name", row->name);
	json_text(json, "role", row->role);
	if (row->member != NULL)
		json_text(json, "member_role", role_name(row->member->role));
	json_text(json, "release", row->release);
	json_text(json, "clock", row->clock);
	json_text(json, "utc", row->utc);
	number_json(json, "bound_ns", row->bound_ns);
	number_json(json, "free_bytes", row->free_bytes);
	json_bool(json, "disk_full", row->disk_full);
	disks_json(json, row->chunk_disk);
	number_json(json, "sync_ns", row->sync_ns);
	number_json(json, "files_lacking", row->files_lacking);
	number_json(json, "scrub_age_ns", row->scrub_age_ns);
	number_json(json, "uptime_ns", row->uptime_ns);
	number_json(json, "restarts", row->restarts);
	number_json(json, "heartbeat_ns", row->heartbeat_ns);
	json_text(json, "heartbeat_reason", row->heartbeat_reason);
	json_text(json, "heartbeat_why", row->heartbeat_why);
	json_close(json, '}');
}

static void link_json(struct json *json, const struct link_row *row)
{
	json_open(json, NULL, '{');
	json_text(json, "from", row->from);
	json_text(json, "to", row->to);
	json_text(json, "daemon", row->daemon);
	json_text(json, "address", row->address);
	number_json(json, "port", row->port);
	json_text(json, "state", row->state);
	json_text(json, "why", row->why);
	json_close(json, '}');
}

void status_nodes_json(struct json *json, const struct collect_nodes *nodes)
{
	struct tables t;

	collect(nodes, &t);
	json_open(json, "nodes", '[');
	for (size_t i = 0; i < t.node_count; i++)
		node_json(json, &t.nodes[i]);
	json_close(json, ']');
	json_open(json, "links", '[');
	for (size_t i = 0; i < t.link_count; i++)
		link_json(json, &t.links[i]);
	json_close(json, ']');
}
