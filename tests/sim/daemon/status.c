/* Builds the answers that health/collect.c would get from all nodes. */
#include "tests/sim/daemon/status.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "health/health.h"
#include "proto/control_server.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/raftd_side.h"
#include "tests/sim/daemon/replace.h"

struct answers {
	DistributedFs__ControlReply of_supervisor, of_clock, of_raft;
	DistributedFs__SupervisorStatus supervisor;
	DistributedFs__TimesyncStatus clock;
	DistributedFs__RaftStatus raft;
	DistributedFs__RaftPeer peer[RAFT_PEERS_MAX], *peers[RAFT_PEERS_MAX];
};

static char *name_of(const struct world *world, uint32_t id)
{
	return id == RAFT_NOBODY ? ""
				 : world->daemons->config.nodes[id - 1].name;
}

/* As fill() in raftd/control.c. */
static void describe_raft(const struct node *node, struct answers *answers)
{
	const struct world *world = node->world;
	const struct raft_view *view = &node->host.view;
	const struct lag lag = raftd_side_lag(node);
	DistributedFs__RaftStatus *raft = &answers->raft;

	distributed_fs__raft_status__init(raft);
	raft->node = name_of(world, node->id);
	raft->role = view->role == RAFT_LEADER ? "leader" : "follower";
	raft->term = view->term;
	raft->leader = view->leader;
	raft->leader_name = name_of(world, view->leader);
	raft->commit_index = view->commit_index;
	raft->lag_ns = lag.applied.lag_ns;
	raft->stalled_ns = lag.applied.stalled_ns;
	raft->unread_ns = lag.unread_ns;
	raft->peers = answers->peers;
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const uint32_t id = view->peers[i].id;
		DistributedFs__RaftPeer *peer = &answers->peer[i];

		if (id == node->id)
			continue;
		distributed_fs__raft_peer__init(peer);
		peer->name = name_of(world, id);
		peer->connected = world->nodes[id - 1].procs[PROC_RAFTD].alive;
		peer->snapshotting = view->peers[i].snapshotting;
		lag_describe(&lag.peers[i], peer);
		raft->peers[raft->n_peers++] = peer;
	}
}

REPLACE(control_server_asker, root_asks);

uint32_t root_asks(const struct control_server *server)
{
	(void)server;
	return 0;
}

/* The reply of a storaged is static, so this returns a copy. */
static DistributedFs__ControlReply *ask_storaged(const struct daemon *daemon)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	struct task *before = task_enter(daemon->task);

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS;
	CHECK(control_reply(&daemon->storaged->control, &request, &reply) ==
	      RFS_ERR_OK);
	task_enter(before);
	uint8_t *image =
		malloc(protobuf_c_message_get_packed_size(&reply.base));

	CHECK(image);
	DistributedFs__ControlReply *copy =
		distributed_fs__control_reply__unpack(
			NULL, protobuf_c_message_pack(&reply.base, image),
			image);

	free(image);
	CHECK(copy);
	return copy;
}

static void ask_node(const struct node *node, struct answers *answers,
		     struct collect_node *out)
{
	const struct daemon *daemon = daemon_of(node);

	*out = (struct collect_node){.supervisor_err = RFS_ERR_CLOSED};
	snprintf(out->name, sizeof(out->name), "%s",
		 name_of(node->world, node->id));
	if (!daemon->raftd || !daemon->task || !task_runs(daemon->task))
		return;
	distributed_fs__control_reply__init(&answers->of_supervisor);
	answers->of_clock = answers->of_raft = answers->of_supervisor;
	distributed_fs__supervisor_status__init(&answers->supervisor);
	distributed_fs__timesync_status__init(&answers->clock);
	answers->clock.quality = "SYNCED";
	describe_raft(node, answers);
	answers->of_supervisor.supervisor = &answers->supervisor;
	answers->of_clock.timesync = &answers->clock;
	answers->of_raft.raft = &answers->raft;
	out->supervisor_err = RFS_ERR_OK;
	out->supervisor = &answers->of_supervisor;
	out->timesync = &answers->of_clock;
	out->raft = &answers->of_raft;
	out->storage = ask_storaged(daemon);
}

const struct verdict *status_ask(struct world *world)
{
	static struct answers answers[SIM_NODES_MAX];
	static struct collect_nodes nodes;
	static struct verdict verdict;

	nodes.count = nodes.cluster_size = world->node_count;
	for (uint32_t i = 0; i < world->node_count; i++)
		ask_node(&world->nodes[i], &answers[i], &nodes.node[i]);
	for (uint32_t i = 0; i < world->node_count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes.node[i]);

		if (storage && storage->file_time_ns != 0)
			nodes.wall_ns = storage->file_time_ns;
	}
	health_check(&nodes, "", &verdict);
	for (uint32_t i = 0; i < world->node_count; i++)
		if (nodes.node[i].storage)
			distributed_fs__control_reply__free_unpacked(
				nodes.node[i].storage, NULL);
	return &verdict;
}
