/* A fixed script, which runs the world between its steps. */
#include "tests/sim/daemon/thin.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/record/inode.h"
#include "tests/sim/daemon/daemons.h"

#define CHUNK_COUNT 16u /* in a MiB */
#define STEP_NS	    (100 * NS_PER_MS)
#define AWAY_NS	    (10 * NS_PER_SEC)
#define LIMIT_NS    (120 * NS_PER_SEC)
/* Less than the time after which a node forwards a command again. */
#define COMMAND_NS (2500 * NS_PER_MS)

struct call {
	bool has_ended;
	uint32_t err;
	uint64_t session;
};

struct thin {
	struct world *world;
	struct port *port;
	struct node *node;
	struct call opening, large, small;
};

static void on_reply(void *ctx, struct port_conn *conn,
		     const DistributedFs__FileReply *reply)
{
	if (reply->id == 0)
		return;
	*(struct call *)ctx = (struct call){true, reply->err, reply->session};
	port_close(conn);
}

static void on_closed(void *ctx, struct port_conn *conn, bool refused)
{
	(void)conn;
	(void)refused;
	*(struct call *)ctx = (struct call){true, RFS_ERR_CLOSED, 0};
}

static void begin_call(const struct thin *thin, uint32_t node,
		       DistributedFs__FileRequest *request, struct call *call)
{
	static const struct port_events events = {on_reply, on_closed};

	*call = (struct call){.err = RFS_ERR_TIMEDOUT};
	request->id = 1;
	port_send(port_connect(thin->port, node, &events, call), request);
}

static void expect_ok(struct world *world, const struct call *call,
		      int64_t limit_ns, const char *invariant)
{
	const int64_t end_ns = world->now_ns + limit_ns;

	while (!call->has_ended && world->now_ns < end_ns)
		world_run_until(world, world->now_ns + STEP_NS);
	if (call->err != RFS_ERR_OK)
		world_violate(world, 0, invariant, "the request failed: %s",
			      rfs_err_text((enum rfs_err)call->err));
}

static void begin_put(struct thin *thin, uint32_t node, const char *name,
		      size_t bytes, struct call *call)
{
	static uint8_t zeros[MIB];
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	begin_call(thin, node, &request, &thin->opening);
	expect_ok(thin->world, &thin->opening, COMMAND_NS, "thin-command");
	request.op = DISTRIBUTED_FS__FILE_OP__OP_PUT;
	request.session = thin->opening.session;
	request.seq = 1;
	request.ino = INODE_ROOT;
	request.name = (ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	request.mode = 0644;
	request.data = (ProtobufCBinaryData){bytes, zeros};
	begin_call(thin, node, &request, call);
}

static void count_chunk(void *ctx, uint64_t id, bool packed)
{
	(void)id;
	*(uint32_t *)ctx += !packed;
}

static void await_chunks(struct world *world, uint32_t wanted_count,
			 int64_t limit_ns, const char *invariant)
{
	const int64_t end_ns = world->now_ns + limit_ns;

	for (uint32_t node = 0; node < world->node_count;) {
		uint32_t count = 0;

		port_node_chunks(world, node, count_chunk, &count);
		if (count >= wanted_count) {
			node++;
		} else if (world->now_ns < end_ns) {
			world_run_until(world, world->now_ns + NS_PER_SEC);
		} else {
			world_violate(world, node + 1, invariant,
				      "only %u chunks have arrived", count);
			return;
		}
	}
}

static void upload(struct thin *thin)
{
	struct world *world = thin->world;

	begin_put(thin, thin->node->index, "sent", MIB, &thin->large);
	world_run_until(world, world->now_ns + 2 * NS_PER_SEC);
	begin_put(thin, thin->node->index, "empty", 0, &thin->small);
	expect_ok(world, &thin->small, COMMAND_NS, "thin-command");
	expect_ok(world, &thin->large, LIMIT_NS, "thin-upload");
	await_chunks(world, CHUNK_COUNT, LIMIT_NS, "thin-waste");
}

static void put_without(struct thin *thin, struct node *absent,
			const char *name)
{
	struct world *world = thin->world;

	daemons_restart(absent, AWAY_NS);
	world_run_until(world, world->now_ns + AWAY_NS / 2);
	begin_put(thin, (absent->index + 1) % world->node_count, name, MIB,
		  &thin->large);
	expect_ok(world, &thin->large, LIMIT_NS, "thin-upload");
}

static void repair(struct thin *thin)
{
	struct world *world = thin->world;
	struct daemon *daemon = daemon_of(thin->node);

	put_without(thin, thin->node, "missed");
	daemon->thin_bytes_per_sec = 14 * KIB; /* a chunk outlasts a pause */
	daemon->thin_bytes = 0;
	await_chunks(world, 2 * CHUNK_COUNT, LIMIT_NS, "thin-waste");
	world_run_until(world, world->now_ns + 10 * NS_PER_SEC);
	if (daemon->thin_bytes > MIB * 10 / 8)
		world_violate(world, thin->node->id, "thin-waste",
			      "it has received %ju bytes for one MiB",
			      (uintmax_t)daemon->thin_bytes);
}

static void work_beside(struct thin *thin)
{
	struct world *world = thin->world;
	struct daemon *daemon = daemon_of(thin->node);
	struct node *other = &world->nodes[world->node_count - 1];

	daemon->thin_bytes_per_sec = 0;
	put_without(thin, other, "shared");
	world_run_until(world, world->now_ns + NS_PER_SEC);
	daemon->thin_bytes_per_sec = 16 * KIB;
	await_chunks(world, 3 * CHUNK_COUNT, 2 * AWAY_NS, "thin-peer");
	begin_put(thin, other->index, "beside", MIB, &thin->large);
	expect_ok(world, &thin->large, AWAY_NS, "thin-peer");
}

/* Afterwards no peer is aside. */
static void rest(struct world *world)
{
	world_run_until(world, world->now_ns + 4 * AWAY_NS);
	for (uint32_t i = 0; i < world->node_count; i++)
		daemon_of(&world->nodes[i])->put_bytes = 0;
}

static void put_before(struct thin *thin, const char *name)
{
	const uint32_t count = thin->world->node_count;

	begin_put(thin, (thin->node->index + count - 1) % count, name, MIB,
		  &thin->large);
	expect_ok(thin->world, &thin->large, AWAY_NS, "cascade-around");
}

static void expect_sent_once(struct world *world)
{
	uint64_t all_bytes = 0, most_bytes = 0;

	for (uint32_t i = 0; i < world->node_count; i++) {
		const uint64_t bytes = daemon_of(&world->nodes[i])->put_bytes;

		all_bytes += bytes;
		most_bytes = MAX(most_bytes, bytes);
	}
	if (most_bytes != MIB || all_bytes != (world->node_count - 1) * MIB)
		world_violate(world, 0, "cascade-once",
			      "the nodes have sent %ju bytes, one of them %ju",
			      (uintmax_t)all_bytes, (uintmax_t)most_bytes);
}

static void use_cascade(struct thin *thin)
{
	struct world *world = thin->world;
	struct daemon *daemon = daemon_of(thin->node);

	daemon->thin_bytes_per_sec = 0;
	put_before(thin, "granted"); /* the peers learn of its chunk ids */
	rest(world);
	put_before(thin, "cascaded");
	world_run_until(world, world->now_ns + NS_PER_SEC);
	expect_sent_once(world);

	node_pause(world, thin->node, PROC_STORAGED, 2 * AWAY_NS);
	put_before(thin, "paused");
	rest(world);

	daemon->volume.full_until_ns = world->now_ns + 2 * AWAY_NS;
	daemon->volume.low_until_ns = daemon->volume.full_until_ns;
	daemon->garbles_all = true;
	put_before(thin, "garbled");
	daemon->garbles_all = false;
}

static void run_script(struct world *world, void *ctx)
{
	struct thin *thin = ctx;

	thin->node = &world->nodes[world->nodes[0].page.role == RAFT_LEADER];
	daemon_of(thin->node)->thin_bytes_per_sec =
		world_between(world, 32, 64) * (int64_t)KIB;
	upload(thin);
	repair(thin);
	work_beside(thin);
	use_cascade(thin);
}

static void *start(struct world *world)
{
	const struct port_options options = {.name = "thin", .spared = true};
	struct thin *thin = calloc(1, sizeof(*thin));

	CHECK(thin);
	thin->world = world;
	thin->port = port_new(world, &options);
	return thin;
}

const struct workload thin_workload = {
	.name = "thin",
	.start = start,
	.finish = run_script,
};
