/* Asks this host's raftd, and the node's address. */
#include "client/cli/setup/clone.h"

#include <string.h>

#include "client/cli/admin/cluster_process.h"
#include "client/cli/setup/join_call.h"
#include "common/config/ports.h"
#include "health/collect.h"
#include "proto/refusals.h"
#include "proto/sockets.h"

struct standing {
	bool is_linked;
	bool is_called_clone;
};

static struct standing ask_raftd(const struct config *config)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	const DistributedFs__RaftStatus *raft = NULL;
	DistributedFs__ControlReply *reply;
	struct standing standing = {0};

	if (collect_one(config->run_dir, SOCKETS_RAFTD, &request, &reply) ==
	    RFS_ERR_OK)
		raft = reply->raft;
	for (size_t i = 0; raft != NULL && i < raft->n_links; i++)
		standing.is_linked |= raft->links[i]->in && raft->links[i]->out;
	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++)
		standing.is_called_clone |= strcmp(raft->peers[i]->refused_code,
						   REFUSALS_CODE_CLONE) == 0;
	collect_free(reply);
	return standing;
}

static bool answers_at(const struct config_node *node)
{
	struct node_key key;
	struct join_call call = {.port = node->storage_port, .key = &key};

	if (keys_generate(&key) != RFS_ERR_OK)
		return false;
	memcpy(call.host, node->address, sizeof(call.host));
	const bool answers =
		join_call_connect(&call) == RFS_ERR_OK &&
		memcmp(call.meeting.node, node->key, sizeof(node->key)) == 0;

	join_call_close(&call);
	return answers;
}

bool clone_is_proved(const struct newhost *host)
{
	const struct config *config = &host->config;
	const struct config_node *self = config_self(config);

	if (cluster_process_find(config) == 0)
		return answers_at(self);
	const struct standing standing = ask_raftd(config);

	if (standing.is_linked)
		return false;
	/* The members may not have heard from this host yet. */
	return standing.is_called_clone ||
	       (!ports_address_is_local(self->address) && answers_at(self));
}

bool clone_is_possible(const struct newhost *host)
{
	return !ask_raftd(&host->config).is_linked;
}
