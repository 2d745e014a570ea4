/* A script of rounds, which runs the world between its steps. */
#include "tests/sim/daemon/standby.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/record/inode.h"
#include "tests/sim/client/library.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/status.h"
#include "tests/sim/network.h"

#define WRITER_COUNT 6u
#define WRITE_BYTES  (32 * KIB)
#define FLOOD_NS     (200 * NS_PER_MS) /* between two writes: about 1 MB/s */
#define TRICKLE_NS   (4 * NS_PER_SEC)
#define TIMEOUT_NS   (30 * NS_PER_SEC) /* of a mount */

#define STEP_NS	 (100 * NS_PER_MS)
#define LOAD_NS	 (20 * NS_PER_SEC)
#define DOWN_NS	 (TIMEOUT_NS + 10 * NS_PER_SEC)
#define LIMIT_NS (600 * NS_PER_SEC)
/* The lag that status allows, an election, and the lease of the old leader. */
#define PAUSE_MAX_NS	   (14 * NS_PER_SEC)
#define WITNESS_LAG_MAX_NS (12 * NS_PER_SEC)
#define HOPELESS_RATE	   (8 * (int64_t)KIB)

enum load { LOAD_TRICKLE, LOAD_DATA, LOAD_ATTRIBUTES };

struct writer_state {
	struct standby *standby;
	struct library *library;
	char name[16];
	int64_t begun_ns;
	uint64_t timer; /* 0: a write is under way */
};

struct standby {
	struct world *world;
	struct node *thin;
	bool is_witness;
	int64_t bytes_per_sec; /* of the thin link; 0: no limit */
	enum load load;
	struct writer_state writers[WRITER_COUNT];
	uint64_t done_count;
	int64_t answered_begun_ns; /* the latest start of an answered write */
};

/* --- writers --- */

static void write_next(void *ctx);

static void on_written(void *ctx, struct call *call)
{
	struct writer_state *writer = ctx;
	struct standby *standby = writer->standby;
	const int64_t took_ns = standby->world->now_ns - writer->begun_ns;
	const int64_t every_ns =
		standby->load == LOAD_TRICKLE ? TRICKLE_NS : FLOOD_NS;

	if (call->err != RFS_ERR_OK)
		world_violate(standby->world, 0, "healthy-error",
			      "a write fails after %.1f s: %s",
			      (double)took_ns / 1e9, rfs_err_text(call->err));
	standby->done_count++;
	standby->answered_begun_ns =
		MAX(standby->answered_begun_ns, writer->begun_ns);
	writer->timer =
		port_after(writer->library->port, MAX(every_ns - took_ns, 0),
			   write_next, writer);
}

static void write_next(void *ctx)
{
	static uint8_t zeros[WRITE_BYTES];
	struct writer_state *writer = ctx;
	const enum load load = writer->standby->load;
	const char *name = load == LOAD_ATTRIBUTES ? "user.x" : writer->name;
	struct call *call = library_call(
		writer->library, load == LOAD_ATTRIBUTES
					 ? DISTRIBUTED_FS__FILE_OP__OP_SETXATTR
					 : DISTRIBUTED_FS__FILE_OP__OP_PUT);

	call->mutation = true;
	call->request.ino = INODE_ROOT;
	call->request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	call->request.mode = load == LOAD_ATTRIBUTES ? 0 : 0644;
	call->request.data = (ProtobufCBinaryData){
		load == LOAD_TRICKLE ? 100 : WRITE_BYTES, zeros};
	writer->timer = 0;
	writer->begun_ns = writer->standby->world->now_ns;
	library_run(call, on_written, writer);
}

/* They begin on all nodes, also on the thin one, and go to any node after a
 * failure. */
static void start_writers(struct standby *standby)
{
	struct world *world = standby->world;

	for (uint32_t i = 0; i < WRITER_COUNT; i++) {
		struct writer_state *writer = &standby->writers[i];
		const uint32_t node = standby->thin->index + i;

		snprintf(writer->name, sizeof(writer->name), "writer%u", i);
		writer->standby = standby;
		writer->library = library_new(
			world, &(struct library_options){
				       .name = writer->name,
				       .spared = true,
				       .timeout_ns = TIMEOUT_NS,
				       .first_node = node % world->node_count,
			       });
		writer->timer = port_after(writer->library->port, 0, write_next,
					   writer);
	}
}

static void set_load(struct standby *standby, enum load load)
{
	standby->load = load;
	for (uint32_t i = 0; i < WRITER_COUNT; i++) {
		struct writer_state *writer = &standby->writers[i];

		if (writer->timer == 0)
			continue;
		port_cancel(writer->library->port, writer->timer);
		writer->timer =
			port_after(writer->library->port,
				   world_between(standby->world, 0, FLOOD_NS),
				   write_next, writer);
	}
}

/* --- the truth --- */

static void set_link(struct standby *standby, int64_t bytes_per_sec)
{
	world_trace(standby->world, standby->thin->id,
		    "its link has %jd bytes a second", (intmax_t)bytes_per_sec);
	standby->bytes_per_sec = bytes_per_sec;
	standby->world->network->bytes_per_sec[standby->thin->index] =
		bytes_per_sec;
}

static int64_t true_lag_ns(const struct standby *standby)
{
	const struct world *world = standby->world;
	int64_t bytes = 0;

	for (uint64_t i = standby->thin->host.view.last_index + 1;
	     i <= world->facts->committed_last; i++)
		bytes += facts_committed(world, i)->bytes;
	return bytes * NS_PER_SEC / standby->bytes_per_sec;
}

static void advance(struct world *world, int64_t duration_ns)
{
	world_run_until(world, world->now_ns + duration_ns);
}

/* --- steps --- */

static const char *first_fault(const struct verdict *verdict)
{
	return verdict->fault_count > 0 ? verdict->faults[0].fault
					: verdict->line;
}

static void await_health(struct standby *standby)
{
	struct world *world = standby->world;
	const int64_t end_ns = world->now_ns + LIMIT_NS;
	const struct verdict *verdict;

	while ((verdict = status_ask(world))->exit != CLI_OK) {
		if (world->now_ns > end_ns) {
			world_violate(world, 0, "never-healthy", "%s",
				      first_fault(verdict));
			return;
		}
		advance(world, 5 * STEP_NS);
	}
}

static void expect_speed(struct standby *standby, uint64_t count_before,
			 int64_t duration_ns, const char *invariant)
{
	const uint64_t offered =
		WRITER_COUNT * (uint64_t)(duration_ns / FLOOD_NS);
	const uint64_t done = standby->done_count - count_before;

	if (done < offered * 3 / 4)
		world_violate(standby->world, 0, invariant,
			      "%ju of %ju writes are done", (uintmax_t)done,
			      (uintmax_t)offered);
}

static void check_step(struct standby *standby)
{
	struct world *world = standby->world;

	if (standby->bytes_per_sec == 0) {
		const struct verdict *verdict = status_ask(world);

		if (verdict->exit != CLI_OK)
			world_violate(world, 0, "false-alarm", "%s",
				      first_fault(verdict));
	} else if (standby->is_witness &&
		   true_lag_ns(standby) > WITNESS_LAG_MAX_NS) {
		world_violate(world, standby->thin->id, "witness-lag",
			      "it needs %.1f s to catch up",
			      (double)true_lag_ns(standby) / 1e9);
	}
}

static void run_load(struct standby *standby, enum load load,
		     int64_t duration_ns)
{
	set_load(standby, load);
	for (int64_t ns = 0; ns < duration_ns; ns += 5 * STEP_NS) {
		advance(standby->world, 5 * STEP_NS);
		check_step(standby);
	}
}

/* With five nodes, one that lags pauses nothing. */
static void check_pause_told(struct standby *standby)
{
	const struct verdict *verdict = status_ask(standby->world);
	const int64_t true_ns =
		standby->world->node_count == 3 ? true_lag_ns(standby) : 0;
	const int64_t told_ns = verdict->failure_pause_ns;

	if (told_ns < true_ns / 2 - NS_PER_SEC ||
	    told_ns > true_ns * 2 + 3 * NS_PER_SEC)
		world_violate(standby->world, 0, "pause-told",
			      "status says %.1f s, and the truth is %.1f s",
			      (double)told_ns / 1e9, (double)true_ns / 1e9);
}

/* The leader is the victim more often than the others. */
static struct node *draw_victim(struct world *world)
{
	for (uint32_t i = 0; i < world->node_count; i++)
		if (world->nodes[i].page.role == RAFT_LEADER &&
		    world_chance(world, 0.4))
			return &world->nodes[i];
	return &world->nodes[world_between(world, 0, world->node_count - 1)];
}

static void kill_when_healthy(struct standby *standby)
{
	struct world *world = standby->world;

	if (status_ask(world)->exit != CLI_OK || world_chance(world, 0.3))
		set_load(standby, LOAD_TRICKLE);
	await_health(standby);
	const int64_t killed_ns = world->now_ns;

	node_reboot(world, draw_victim(world), DOWN_NS);
	world_cover(world, COVER_HEALTHY_KILLS);
	set_load(standby, standby->load);
	while (standby->answered_begun_ns < killed_ns &&
	       world->now_ns - killed_ns < PAUSE_MAX_NS)
		advance(world, STEP_NS);
	if (standby->answered_begun_ns < killed_ns)
		world_violate(world, 0, "healthy-pause",
			      "no new write is answered in %.0f s",
			      (double)PAUSE_MAX_NS / 1e9);
	set_load(standby, LOAD_TRICKLE);
	world_run_until(world, killed_ns + DOWN_NS + 5 * NS_PER_SEC);
}

/* raftd would hand over from a thin link (E17), which the simulator probes only
 * in another scenario. */
static void begin_round(struct standby *standby, int64_t bytes_per_sec)
{
	struct world *world = standby->world;

	set_load(standby, LOAD_TRICKLE);
	set_link(standby, 0);
	advance(world, 5 * NS_PER_SEC);
	while (standby->thin->page.role == RAFT_LEADER) {
		node_crash(world, standby->thin, 1u << PROC_RAFTD,
			   2 * NS_PER_SEC);
		advance(world, 10 * NS_PER_SEC);
	}
	await_health(standby);
	set_link(standby, bytes_per_sec);
}

/* --- rounds --- */

static void thin_round(struct standby *standby, enum load load)
{
	struct world *world = standby->world;
	const bool is_whole =
		load == LOAD_ATTRIBUTES || world->options.seed / 2 % 3 != 2;

	begin_round(standby, world_between(world, 200, 300) * (int64_t)KIB);
	const uint64_t count_before = standby->done_count;

	run_load(standby, load,
		 is_whole ? LOAD_NS : world_between(world, 0, LOAD_NS / 4));
	if (is_whole && !standby->is_witness)
		expect_speed(standby, count_before, LOAD_NS, "slow-third");
	else if (is_whole && load == LOAD_DATA)
		expect_speed(standby, count_before, LOAD_NS, "witness-data");
	if (is_whole)
		check_pause_told(standby);
	kill_when_healthy(standby);
}

static void hopeless_round(struct standby *standby)
{
	struct world *world = standby->world;

	begin_round(standby, HOPELESS_RATE);
	set_load(standby, LOAD_ATTRIBUTES);
	advance(world, LOAD_NS / 2);
	const uint64_t count_before = standby->done_count;

	advance(world, LOAD_NS / 4);
	expect_speed(standby, count_before, LOAD_NS / 4, "witness-hopeless");
	const struct verdict *verdict = status_ask(world);

	if (verdict->exit == CLI_OK ||
	    verdict->failures_tolerated != world->node_count / 2 - 1)
		world_violate(world, 0, "witness-hopeless",
			      "status tolerates %u failures: %s",
			      verdict->failures_tolerated,
			      first_fault(verdict));
}

static void run_script(struct world *world, void *ctx)
{
	struct standby *standby = ctx;
	const uint32_t witnesses =
		world->options.has_roles ? node_roles_now(world).witnesses : 0;

	standby->is_witness = witnesses != 0;
	standby->thin =
		&world->nodes[standby->is_witness ? __builtin_ctz(witnesses)
						  : world_between(world, 0, 2)];
	start_writers(standby);
	thin_round(standby, LOAD_DATA);
	thin_round(standby, LOAD_ATTRIBUTES);
	if (standby->is_witness)
		hopeless_round(standby);
	begin_round(standby, 0);
	run_load(standby, LOAD_DATA, LOAD_NS / 2);
	kill_when_healthy(standby);
}

static void *start(struct world *world)
{
	struct standby *standby = calloc(1, sizeof(*standby));

	CHECK(standby);
	standby->world = world;
	return standby;
}

const struct workload standby_workload = {
	.name = "standby",
	.start = start,
	.finish = run_script,
};
