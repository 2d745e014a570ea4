/* objects status: the store's contents, and how each node reaches it. */
#include <inttypes.h>
#include <stdio.h>

#include "health/roles.h"
#include "health/store.h"
#include "client/cli/objects/objects.h"
#include "common/output/json_message.h"
#include "common/output/show.h"
#include "client/cli/target.h"
#include "common/units.h"

static void print_size(const char *title, uint64_t bytes)
{
	char size[24];

	printf("%-12s%s\n", title,
	       units_format_size(bytes, size, sizeof(size)));
}

static void print_scrub(const DistributedFs__ScrubPass *pass)
{
	char done[24], total[24], span[SHOW_SPAN_BYTES];

	if (pass->has_ended)
		printf("%-12s%s ago, %" PRIu64 " damaged", "scrub",
		       show_span(pass->age_ns, span), pass->last_bad);
	else
		printf("%-12snone yet", "scrub");
	if (pass->overdue)
		printf(" (overdue)");
	if (pass->running)
		printf("; a pass has read %s of %s",
		       units_format_size(pass->done_bytes, done, sizeof(done)),
		       units_format_size(pass->total_bytes, total,
					 sizeof(total)));
	putchar('\n');
}

static void print_store(const DistributedFs__ObjectsStatus *store)
{
	char size[24], span[SHOW_SPAN_BYTES];

	printf("%-12s%s%s\n", "generation", store->generation,
	       store->forked ? " (forked: older objects are kept)" : "");
	print_size("stored", store->stored_bytes);
	print_size("waiting", store->waiting_bytes);
	printf("%-12s%s in %" PRIu64 " objects, %" PRIu64 " damaged\n",
	       "bucket",
	       units_format_size(store->object_bytes, size, sizeof(size)),
	       store->objects, store->damaged_objects);
	if (store->checkpoint_age_ns < 0)
		printf("%-12snone yet\n", "checkpoint");
	else
		printf("%-12s%s ago\n", "checkpoint",
		       show_span(store->checkpoint_age_ns, span));
	if (store->scrub != NULL)
		print_scrub(store->scrub);
}

static void print_lag(const struct collect_nodes *nodes,
		      const DistributedFs__ObjectsStatus *store)
{
	char size[24], text[STORE_TEXT_MAX];

	printf("%-12s%s%s; %s\n", "lag",
	       store_fails_everywhere(nodes) ? "unknown, at least " : "",
	       units_format_size(store->waiting_bytes, size, sizeof(size)),
	       store_lag_text(nodes, text));
}

static const char *role_remark(const struct collect_nodes *nodes,
			       const char *name)
{
	const enum role role = roles_of(nodes, name);

	if (role != ROLE_KEEP_ALL)
		return role == ROLE_WITNESS ? " (witness)" : "";
	return roles_has_caught_up(nodes, name) ? " (keep-all, has all data)"
						: " (keep-all, lacks data)";
}

static const char *access_text(const struct collect_node *node)
{
	const DistributedFs__ObjectsStatus *store = store_of(node);

	if (collect_storage(node) == NULL)
		return "storaged does not answer";
	if (store == NULL || !store->configured)
		return "no section \"objects\"";
	if (store_mode_is(store, "off"))
		return "configured";
	if (store->reachable)
		return "reachable";
	return store->fault[0] != '\0' ? store->fault : "not tried yet";
}

static void print_text(const struct collect_nodes *nodes,
		       const DistributedFs__ObjectsStatus *newest)
{
	printf("%-12s%s\n", "mode", newest == NULL ? "off" : newest->mode);
	if (newest != NULL && !store_mode_is(newest, "off"))
		print_store(newest);
	if (newest != NULL && store_mode_is(newest, "on") &&
	    roles_include(nodes, ROLE_KEEP_ALL))
		print_lag(nodes, newest);
	printf("\n%-11s %10s  %s\n", "NODE", "CACHED", "STORE");
	for (size_t i = 0; i < nodes->count; i++) {
		const struct collect_node *node = &nodes->node[i];
		char size[24] = "-";

		if (!store_mode_is(store_of(node), "off"))
			units_format_size(store_of(node)->cached_bytes, size,
					  sizeof(size));
		printf("%-11s %10s  %s%s\n", collect_name(node), size,
		       access_text(node),
		       collect_storage(node) == NULL
			       ? ""
			       : role_remark(nodes, collect_name(node)));
	}
}

static void print_json(const struct collect_nodes *nodes,
		       const DistributedFs__ObjectsStatus *newest)
{
	DistributedFs__ObjectsStatus off = DISTRIBUTED_FS__OBJECTS_STATUS__INIT;
	struct json json;

	off.mode = "off";
	off.checkpoint_age_ns = -1;
	if (newest == NULL)
		newest = &off;
	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_text(&json, "mode", newest->mode);
	json_text(&json, "generation", newest->generation);
	json_bool(&json, "forked", newest->forked);
	json_uint(&json, "stored_bytes", newest->stored_bytes);
	json_uint(&json, "cached_bytes", store_cached_bytes(nodes));
	json_uint(&json, "waiting_bytes", newest->waiting_bytes);
	json_uint(&json, "object_bytes", newest->object_bytes);
	json_uint(&json, "objects", newest->objects);
	json_uint(&json, "damaged_objects", newest->damaged_objects);
	json_int(&json, "checkpoint_age_ns", newest->checkpoint_age_ns);
	json_message(&json, "scrub", (const ProtobufCMessage *)newest->scrub);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < nodes->count; i++) {
		json_open(&json, NULL, '{');
		json_text(&json, "name", collect_name(&nodes->node[i]));
		json_message(
			&json, "objects",
			(const ProtobufCMessage *)store_of(&nodes->node[i]));
		json_close(&json, '}');
	}
	json_close(&json, ']');
	json_close(&json, '}');
}

int objects_status(struct cli *cli, const struct objects_wish *wish)
{
	struct collect_nodes nodes;
	int status = target_collect_cluster(cli, &nodes);

	if (status != CLI_OK)
		return status;
	if (!store_is_known(&nodes)) {
		fprintf(stderr,
			"raftfs: %s: no storaged answers; see: raftfs status\n",
			wish->what);
		status = CLI_UNREACHABLE;
	} else if (cli->json) {
		print_json(&nodes, store_newest(&nodes));
	} else {
		print_text(&nodes, store_newest(&nodes));
	}
	collect_nodes_free(&nodes);
	return status;
}
