/* members rescue: one node goes on alone when a majority is lost for good.
 *
 * Asked without --give-up it tells what this node holds and what may be
 * missing, and changes nothing. Whoever wants it names all the others.
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/cli.h"
#include "client/lib/control.h"
#include "common/output/json_message.h"
#include "client/cli/admin/log.h"
#include "client/cli/admin/members.h"
#include "client/cli/files/schedule.h"
#include "common/output/show.h"
#include "client/cli/target.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "health/roles.h"
#include "proto/sockets.h"

#define LOOK_NS (200 * NS_PER_MS)
#define NOBODY	"none" /* --give-up of an only member with a damaged log */

struct rescue {
	struct cli *cli;
	const char *given_up; /* "n2,n3"; NULL: only look */
	const struct collect_node *node;
	uint64_t chunks_missing;
	bool is_witness;
	bool is_forced;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct rescue *rescue = ctx;

	if (letter == 'f')
		rescue->is_forced = true;
	else
		rescue->given_up = value;
	return true;
}

static int parse(struct rescue *rescue, int argc, char **argv)
{
	static const struct option longs[] = {
		{"give-up", required_argument, NULL, 'g'},
		{"force", no_argument, NULL, 'f'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	int status = cli_long_options(rescue->cli, "members", &argc, &argv, "h",
				      longs, take_option, rescue);

	if (status == CLI_OK && argc > 0)
		return cli_usage("members",
				 "members rescue: names follow --give-up");
	return status;
}

/* It is about one node, and which one must be beyond doubt. */
static int find_node(struct rescue *rescue, const struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++) {
		if (nodes->node[i].raft == NULL)
			continue;
		if (rescue->node != NULL)
			return cli_usage("members",
					 "members rescue: %s and %s run here: "
					 "name one by -c FILE",
					 collect_name(rescue->node),
					 collect_name(&nodes->node[i]));
		rescue->node = &nodes->node[i];
		rescue->is_witness = members_has_witness_role(
			nodes, collect_name(rescue->node));
		if (nodes->node[i].storage != NULL &&
		    nodes->node[i].storage->storage != NULL)
			rescue->chunks_missing =
				nodes->node[i].storage->storage->chunks_missing;
	}
	if (rescue->node != NULL)
		return CLI_OK;
	fprintf(stderr, "raftfs: members rescue: no raftd answers here\n");
	return CLI_UNREACHABLE;
}

static void print_others(const DistributedFs__RescueStatus *status,
			 const char *between)
{
	for (size_t i = 0; i < status->n_others; i++)
		printf("%s%s", i > 0 ? between : "", status->others[i]->name);
}

static void print_point(const char *what, uint64_t index, int64_t ts_ns)
{
	char time[SHOW_TIME_BYTES];

	printf("  %-12s log entry %" PRIu64 "%s%s\n", what, index,
	       ts_ns != 0 ? " of " : "",
	       ts_ns != 0 ? show_time(ts_ns, time) : "");
}

/* A witness has the data that a data node has missed during an outage. */
static void print_witnesses(const DistributedFs__RescueStatus *status)
{
	for (size_t i = 0; i < status->n_others; i++)
		if (status->others[i]->role == ROLE_WITNESS)
			printf("The witness %s may have data that was written "
			       "while %s was away or full. If its disk is "
			       "left, start it first, so that %s fetches that "
			       "data.\n",
			       status->others[i]->name, status->node,
			       status->node);
}

static void print_report(const struct rescue *rescue,
			 const DistributedFs__RescueStatus *status)
{
	const DistributedFs__StorageStatus *storage =
		collect_storage(rescue->node);

	printf("%s can go on alone, as a new cluster. It has\n", status->node);
	if (status->commit_index > 0)
		print_point("committed", status->commit_index,
			    status->commit_ts_ns);
	print_point("last", status->last_index, status->last_ts_ns);
	printf("What may be missing:\n"
	       "  everything that was acknowledged after the last entry, "
	       "without %s\n",
	       status->node);
	if (rescue->is_witness)
		printf("  the content of nearly all files: %s is a witness, "
		       "and has only their names and attributes\n",
		       status->node);
	if (status->last_index > status->commit_index)
		printf("  nothing of entries %" PRIu64 " to %" PRIu64
		       ": they are kept, but their clients may not have been "
		       "answered\n",
		       status->commit_index + 1, status->last_index);
	if (status->lost_to > 0)
		printf("  entries %" PRIu64 " to %" PRIu64
		       ", which its disk lost\n",
		       status->lost_from, status->lost_to);
	if (storage != NULL && roles_lacks_chunk_disk(storage))
		printf("  all large data: %s\n", storage->chunk_disk->fault);
	if (rescue->chunks_missing > 0)
		printf("  %" PRIu64 " chunks of file data, which only the "
		       "others have\n",
		       rescue->chunks_missing);
	if (status->n_others == 0)
		return;
	/* After a start without a majority, the node has not looked for any. */
	if (rescue->chunks_missing == 0 && !rescue->is_witness)
		printf("  the data of any entry, if %s had not fetched it yet; "
		       "afterwards, see: raftfs scrub\n",
		       status->node);
	printf("Given up: ");
	print_others(status, ", ");
	printf(". Their later changes can never be part of the new cluster.\n");
	if (rescue->is_witness)
		printf("Rescue a data node instead, or restore a backup. Only "
		       "--force rescues a witness. If a server's chunk_dir is "
		       "left, \"raftfs join --replace\" there then brings its "
		       "data back.\n");
	else
		print_witnesses(status);
}

static void print_json(const struct rescue *rescue,
		       const DistributedFs__RescueStatus *status, bool done)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_bool(&json, "done", done);
	json_message(&json, "rescue", (const ProtobufCMessage *)status);
	json_int(&json, "chunks_missing", (int64_t)rescue->chunks_missing);
	json_bool(&json, "witness", rescue->is_witness);
	json_close(&json, '}');
}

/* The ids behind --give-up; 0: a name that is no other member's. */
static size_t resolve(const char *given_up,
		      const DistributedFs__RescueStatus *status,
		      uint32_t ids[CONFIG_NODES_MAX])
{
	size_t count = 0;

	while (*given_up != '\0') {
		size_t bytes = strcspn(given_up, ",");
		uint32_t id = 0;

		for (size_t i = 0; i < status->n_others; i++)
			if (strlen(status->others[i]->name) == bytes &&
			    memcmp(status->others[i]->name, given_up, bytes) ==
				    0)
				id = status->other_ids[i];
		if (id == 0 || count == CONFIG_NODES_MAX)
			return 0;
		ids[count++] = id;
		given_up += bytes + (given_up[bytes] == ',');
	}
	return count;
}

static enum rfs_err request(const struct rescue *rescue, uint32_t *ids,
			    size_t count, DistributedFs__ControlReply **reply)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__MemberChange consent =
		DISTRIBUTED_FS__MEMBER_CHANGE__INIT;

	consent.kind = DISTRIBUTED_FS__MEMBER_CHANGE_KIND__MEMBER_ROLE;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_RESCUE;
	request.change = rescue->is_forced ? &consent : NULL;
	request.given_up = ids;
	request.n_given_up = count;
	request.force = ids != NULL;
	return control_ask(rescue->node->run_dir, SOCKETS_RAFTD, &request,
			   rescue->cli->timeout_ns, reply);
}

static bool is_done(const struct rescue *rescue)
{
	DistributedFs__ControlRequest status =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	bool done = false;

	if (control_ask(rescue->node->run_dir, SOCKETS_RAFTD, &status,
			rescue->cli->timeout_ns, &reply) == RFS_ERR_OK &&
	    reply->raft != NULL)
		done = strcmp(reply->raft->role, "leader") == 0 &&
		       strcmp(reply->raft->founding, "alone") != 0;
	collect_free(reply);
	return done;
}

/* It is durable already: a crash now delays it, and that is all. */
static int see_through(const struct rescue *rescue)
{
	int64_t end_ns = clock_raw_ns() + rescue->cli->timeout_ns;
	const struct timespec pause = {.tv_nsec = LOOK_NS};

	while (!is_done(rescue)) {
		if (clock_raw_ns() > end_ns) {
			fprintf(stderr,
				"raftfs: members rescue: started, but not "
				"finished yet: see raftfs status\n");
			return CLI_NO_QUORUM;
		}
		nanosleep(&pause, NULL);
	}
	return CLI_OK;
}

static int carry_out(struct rescue *rescue,
		     const DistributedFs__RescueStatus *status)
{
	uint32_t ids[CONFIG_NODES_MAX];
	bool alone =
		status->n_others == 0 && strcmp(rescue->given_up, NOBODY) == 0;
	size_t count = alone ? 0 : resolve(rescue->given_up, status, ids);
	DistributedFs__ControlReply *reply = NULL;
	enum rfs_err err = RFS_ERR_INVALID;
	int code = CLI_OK;

	if (count > 0 || alone)
		err = request(rescue, ids, count, &reply);
	if (err != RFS_ERR_OK) {
		code = members_fail("members rescue", err, reply);
		if (err == RFS_ERR_INVALID)
			fprintf(stderr, "raftfs: --give-up must name exactly "
					"all other members\n");
	}
	collect_free(reply);
	if (code == CLI_OK)
		code = see_through(rescue);
	if (code == CLI_OK && !rescue->cli->json)
		printf("%s is a cluster of its own now. Add nodes with: raftfs "
		       "invite\n",
		       status->node);
	if (code == CLI_OK) {
		fflush(stdout);
		schedule_note_succession(rescue->cli, "members rescue", NULL);
	}
	return code;
}

static int run(struct rescue *rescue)
{
	DistributedFs__ControlReply *reply;
	enum rfs_err err = request(rescue, NULL, 0, &reply);
	int code = CLI_FAILED;

	if (err != RFS_ERR_OK || reply->rescue == NULL) {
		code = members_fail("members rescue", err, reply);
		collect_free(reply);
		return code;
	}
	DistributedFs__RescueStatus *has = reply->rescue;

	has->commit_ts_ns = log_date_entry(rescue->node, has->commit_index,
					   has->commit_ts_ns);
	has->last_ts_ns =
		log_date_entry(rescue->node, has->last_index, has->last_ts_ns);
	if (!rescue->cli->json)
		print_report(rescue, reply->rescue);
	if (rescue->given_up != NULL)
		code = carry_out(rescue, reply->rescue);
	if (rescue->cli->json)
		print_json(rescue, reply->rescue, code == CLI_OK);
	if (rescue->given_up == NULL && !rescue->cli->json) {
		bool alone = reply->rescue->n_others == 0;

		printf("Nothing was changed. If %s lost for good, add: "
		       "--give-up %s",
		       alone ? "these entries are" : "they are",
		       alone ? NOBODY : "");
		print_others(reply->rescue, ",");
		printf("\n");
	}
	collect_free(reply);
	return code;
}

int members_rescue(struct cli *cli, int argc, char **argv)
{
	struct rescue rescue = {.cli = cli};
	struct collect_nodes nodes;
	int status = parse(&rescue, argc, argv);

	if (status != CLI_OK)
		return status == -1 ? CLI_OK : status;
	status = target_find(cli, &nodes);
	if (status != CLI_OK)
		return status;
	(void)collect_all_within(&nodes, COLLECT_RAFTD, cli->timeout_ns);
	status = find_node(&rescue, &nodes);
	if (status == CLI_OK)
		status = run(&rescue);
	collect_nodes_free(&nodes);
	return status;
}
