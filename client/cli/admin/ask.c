/* Sends a request to any node of this host, and explains a failure. */
#include "client/cli/admin/ask.h"

#include <stdio.h>
#include <time.h>

#include "client/cli/admin/members.h"
#include "client/cli/target.h"
#include "client/lib/control.h"
#include "client/lib/endpoints.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/sockets.h"

#define RETRY_NS (100 * NS_PER_MS)

/* Like target_find(), but fails with a message if the configuration is that of
 * a remote client. */
static int ask_find_nodes(struct cli *cli, const char *what,
			  struct collect_nodes *nodes)
{
	if (!endpoints_are_remote(cli->where))
		return target_find(cli, nodes);
	fprintf(stderr, "raftfs: %s: this host is a client; run it on a node\n",
		what);
	return CLI_FAILED;
}

/* A node that has just started may not listen yet. */
static bool may_pass(enum rfs_err err, const DistributedFs__ControlReply *reply,
		     const char *run_dir, int64_t limit_ns)
{
	return reply != NULL ? err == RFS_ERR_BUSY || err == RFS_ERR_NO_QUORUM
			     : collect_is_coming(run_dir, "storaged", limit_ns);
}

static enum rfs_err ask_any(const struct collect_nodes *nodes,
			    const DistributedFs__ControlRequest *request,
			    int64_t limit_ns,
			    DistributedFs__ControlReply **reply)
{
	const struct timespec nap = {.tv_nsec = RETRY_NS};
	const int64_t until_ns = clock_raw_ns() + limit_ns;
	enum rfs_err err;
	bool again;

	do {
		again = false;
		for (size_t i = 0; i == 0 || (i < nodes->count && !*reply);
		     i++) {
			const char *run_dir = nodes->node[i].run_dir;

			err = control_ask(run_dir, SOCKETS_STORAGED, request,
					  limit_ns, reply);
			again |= may_pass(err, *reply, run_dir,
					  until_ns - clock_raw_ns());
		}
		again = again && clock_raw_ns() < until_ns;
		if (again) {
			collect_free(*reply);
			nanosleep(&nap, NULL);
		}
	} while (again);
	return err;
}

static bool lacks_answer(const DistributedFs__ControlRequest *request,
			 const DistributedFs__ControlReply *reply)
{
	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DAMAGED)
		return reply->damaged == NULL;
	if (request->copies != NULL)
		return reply->copies == NULL;
	if (reply->storage != NULL && reply->storage->objects == NULL)
		return true;
	return request->enroll != NULL && reply->enroll == NULL;
}

int ask_storaged(struct cli *cli, const char *what,
		 const DistributedFs__ControlRequest *request,
		 DistributedFs__ControlReply **reply)
{
	struct collect_nodes nodes;
	int status = ask_find_nodes(cli, what, &nodes);

	if (status != CLI_OK)
		return status;
	enum rfs_err err = ask_any(&nodes, request, cli->timeout_ns, reply);

	collect_nodes_free(&nodes);
	if (*reply == NULL) {
		fprintf(stderr, "raftfs: %s: %s\n", what,
			err == RFS_ERR_DENIED
				? "permission denied; this needs root or the "
				  "group of the daemons"
			: err == RFS_ERR_TIMEDOUT
				? "the node does not answer, or has no "
				  "majority; see: raftfs status"
				: "the node does not answer; see: raftfs "
				  "status");
		return CLI_UNREACHABLE;
	}
	if (err != RFS_ERR_OK || lacks_answer(request, *reply))
		status = members_fail(what, err, *reply);
	if (status != CLI_OK)
		collect_free(*reply);
	return status;
}

int ask_members(struct cli *cli, const char *what,
		DistributedFs__ControlReply **reply)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	struct collect_nodes nodes;
	int status = ask_find_nodes(cli, what, &nodes);

	if (status != CLI_OK)
		return status;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	enum rfs_err err =
		members_ask(&nodes, &request, cli->timeout_ns, reply);

	collect_nodes_free(&nodes);
	if (err == RFS_ERR_OK && (*reply)->members != NULL)
		return CLI_OK;
	status = members_fail(what, err, *reply);
	collect_free(*reply);
	return status;
}
