/* One node after the other; after any failure the node is tried again. */
#include "tests/sim/daemon/probe.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/daemon/port.h"

struct probe {
	struct world *world;
	struct port *port;
	uint32_t node;
	uint64_t session; /* 0: none is open */
};

static void ask(void *ctx);

static void on_reply(void *ctx, struct port_conn *conn,
		     const DistributedFs__FileReply *reply)
{
	struct probe *probe = ctx;

	if (reply->id == 0)
		return;
	port_close(conn);
	if (probe->session == 0 && reply->err == RFS_ERR_OK) {
		probe->session = reply->session;
	} else if (probe->session != 0) {
		probe->session = 0;
		probe->node += reply->err == RFS_ERR_OK;
	}
	port_after(probe->port, NS_PER_MS, ask, probe);
}

static void on_closed(void *ctx, struct port_conn *conn, bool refused)
{
	struct probe *probe = ctx;

	(void)conn;
	(void)refused;
	port_after(probe->port, 100 * NS_PER_MS, ask, probe);
}

static void ask(void *ctx)
{
	static const struct port_events events = {on_reply, on_closed};
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct probe *probe = ctx;

	while (!probe_is_done(probe->world, probe) &&
	       !(port_members(probe->world) >> probe->node & 1))
		probe->node++;
	if (probe_is_done(probe->world, probe))
		return;
	request.id = 1;
	request.session = probe->session;
	request.op = probe->session ? DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION
				    : DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	port_send(port_connect(probe->port, probe->node, &events, probe),
		  &request);
}

void *probe_start(struct world *world)
{
	const struct port_options options = {.name = "probe", .spared = true};
	struct probe *probe = calloc(1, sizeof(*probe));

	CHECK(probe);
	probe->world = world;
	probe->port = port_new(world, &options);
	port_after(probe->port, 0, ask, probe);
	return probe;
}

bool probe_is_done(struct world *world, void *ctx)
{
	return ((const struct probe *)ctx)->node == world->node_count;
}
