/* leader: shows the leader, or transfers leadership to another node. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "common/os/clock.h"
#include "common/output/json.h"
#include "health/health.h"
#include "client/cli/admin/members.h"
#include "client/cli/target.h"

#define AGAIN_MS 2000 /* an attempt is over sooner; then ask once more */
#define LOOK_MS	 25

static int show_leader(struct cli *cli, const struct collect_nodes *nodes)
{
	const char *name = NULL;
	const DistributedFs__RaftStatus *leader = health_leader(nodes, &name);
	struct json json;

	if (leader == NULL) {
		fprintf(stderr, "raftfs: no leader\n");
		return CLI_NO_QUORUM;
	}
	if (!cli->json) {
		printf("%s\n", name);
		return CLI_OK;
	}
	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_text(&json, "leader", name);
	json_uint(&json, "id", leader->leader);
	json_uint(&json, "term", leader->term);
	json_close(&json, '}');
	return CLI_OK;
}

static bool has_taken_over(const struct cli *cli,
			   const struct collect_nodes *nodes, const char *to)
{
	const DistributedFs__MemberStatus *member = NULL;
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	bool leads;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	if (members_ask(nodes, &request, cli->timeout_ns, &reply) ==
		    RFS_ERR_OK &&
	    reply->members != NULL)
		member = members_named(reply->members, to);
	leads = member != NULL && member->leader;
	collect_free(reply);
	return leads;
}

/* The transfer is under way: wait until `to` leads. An attempt may fail on a
 * busy host (no vote in time), so the leader is asked again now and then. */
static int outcome(const struct cli *cli, const struct collect_nodes *nodes,
		   const DistributedFs__ControlRequest *transfer,
		   const char *to)
{
	const int64_t until_raw_ns = clock_raw_ns() + cli->timeout_ns;
	DistributedFs__ControlReply *reply;

	for (int ms = LOOK_MS; clock_raw_ns() < until_raw_ns;
	     ms = ms % AGAIN_MS + LOOK_MS) {
		usleep(LOOK_MS * 1000);
		if (has_taken_over(cli, nodes, to)) {
			result_print("leads", "{leader} leads",
				     result_text("leader", to),
				     result_bool("changed", true));
			return CLI_OK;
		}
		if (ms == AGAIN_MS) {
			/* Refused: the next look tells whether it leads. */
			(void)!members_ask(nodes, transfer, cli->timeout_ns,
					   &reply);
			collect_free(reply);
		}
	}
	fprintf(stderr, "raftfs: leader transfer: %s did not become leader\n",
		to);
	return CLI_FAILED;
}

/* Ask any node; it asks the leader. */
static int transfer_to(const struct cli *cli, const struct collect_nodes *nodes,
		       const DistributedFs__MemberStatus *member, bool force)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	enum rfs_err err;
	char what[CONFIG_NAME_MAX + 32];
	int status = CLI_OK;

	snprintf(what, sizeof(what), "leader transfer %.31s",
		 members_name(member));
	if (member->leader) {
		result_print("leads", "{leader} leads already",
			     result_text("leader", members_name(member)),
			     result_bool("changed", false));
		return CLI_OK;
	}
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_TRANSFER;
	request.node = member->node;
	request.force = force;
	err = members_ask(nodes, &request, cli->timeout_ns, &reply);
	if (err == RFS_ERR_OK)
		status = outcome(cli, nodes, &request, members_name(member));
	else
		status = members_fail(what, err, reply);
	collect_free(reply);
	return status;
}

static int transfer(const struct cli *cli, const struct collect_nodes *nodes,
		    const char *to, bool force)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	const DistributedFs__MemberStatus *member;
	enum rfs_err err;
	int status;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	err = members_ask(nodes, &request, cli->timeout_ns, &reply);
	if (err != RFS_ERR_OK || reply->members == NULL) {
		status = members_fail("leader transfer", err, reply);
		collect_free(reply);
		return status;
	}
	member = members_named(reply->members, to);
	status = member != NULL
			 ? transfer_to(cli, nodes, member, force)
			 : cli_usage("leader",
				     "leader: there is no node \"%s\"", to);
	collect_free(reply);
	return status;
}

int command_leader(struct cli *cli, int argc, char **argv)
{
	struct collect_nodes nodes;
	bool force = false;
	int status = cli_options(cli, &argc, &argv, "f", cli_flag, &force);

	if (status != CLI_OK)
		return status;
	if (argc == 0 && force)
		return cli_usage("leader", "leader: --force needs transfer");
	if (argc != 0 && (argc != 2 || strcmp(argv[0], "transfer") != 0))
		return cli_usage("leader", "leader: transfer: NODE is missing");
	status = argc == 0 ? target_collect(cli, &nodes)
			   : target_await_cluster(cli, COLLECT_RAFTD, &nodes);
	if (status != CLI_OK)
		return status;
	status = argc == 0 ? show_leader(cli, &nodes)
			   : transfer(cli, &nodes, argv[1], force);
	collect_nodes_free(&nodes);
	return status;
}
