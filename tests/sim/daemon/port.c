/* Client processes: a task each, with the product's connections. */
#include "tests/sim/daemon/port.h"

#include <stdlib.h>

#include "client/lib/core/belonging.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/version.h"
#include "proto/conn.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/port_faults.h"
#include "tests/sim/daemon/wire.h"

struct port {
	struct port *prev, *next;
	struct task *task;
	struct process process;
	struct sim_clock clock;
	uint32_t uid;
	bool spared;
	bool remote;
	struct belonging belonging;
	void (*sleep_hook)(void *ctx);
	void *sleep_ctx;
	bool suspended;
	int64_t suspended_raw_ns;
	struct table timers; /* by number */
	uint64_t timer_count;
};

struct port_timer {
	struct table_link link;
	uint64_t number;
	ev_timer timer;
	struct port *port;
	void (*call)(void *ctx);
	void *ctx;
};

/* Never freed: a posted call may still name it. */
struct port_conn {
	struct port *port;
	struct conn *conn; /* NULL: closed */
	int fd;
	const struct port_events *events;
	void *ctx;
};

const struct config *port_config(const struct world *world)
{
	return &world->daemons->config;
}

struct port *port_new(struct world *world, const struct port_options *options)
{
	struct port *port = calloc(1, sizeof(*port));

	CHECK(port);
	port->uid = options->uid;
	port->spared = options->spared;
	port->remote = options->remote;
	clocks_init(world, &port->clock);
	if (world->profile.worst_clocks)
		port->clock.rate_ppb = port->clock.slew_ppb = -CLOCKS_ODD_PPB;
	port->task = task_new(world, NULL, &port->process, &port->clock,
			      options->name ? options->name : "client");
	DL_APPEND(world->daemons->ports, port);
	return port;
}

void port_kill(struct port *port)
{
	port->task->dead = true;
	wire_close_all(port->task);
}

void port_set_rate(struct port *port, int64_t rate_ppb)
{
	clocks_set_rate(&port->clock, port->task->world->now_ns, rate_ppb);
}

void port_before_suspend(struct port *port, void (*call)(void *ctx), void *ctx)
{
	port->sleep_hook = call;
	port->sleep_ctx = ctx;
}

int64_t port_raw_ns(const struct port *port)
{
	return port->suspended ? port->suspended_raw_ns
			       : task_raw_ns(port->task);
}

int64_t port_boot_ns(const struct port *port)
{
	struct task *before = task_enter(port->task);
	const int64_t boot_ns = clock_boot_ns();

	task_enter(before);
	return boot_ns;
}

int64_t port_timer_ns(const struct port *port, int64_t timeout_ns)
{
	return clocks_timer_ns(&port->clock, timeout_ns);
}

/* --- timers --- */

static void free_timer(struct port_timer *timer)
{
	ev_timer_stop(timer->port->task->loop, &timer->timer);
	table_remove(&timer->port->timers, timer);
	free(timer);
}

static void on_timer(struct ev_loop *loop, ev_timer *watcher, int events)
{
	const struct port_timer timer = *(struct port_timer *)watcher->data;

	(void)loop;
	(void)events;
	free_timer(watcher->data);
	timer.call(timer.ctx);
}

uint64_t port_after(struct port *port, int64_t after_ns,
		    void (*call)(void *ctx), void *ctx)
{
	struct port_timer *timer = malloc(sizeof(*timer));
	/* The loop's clock is put back only when a suspend ends. */
	const int64_t ahead_ns = task_raw_ns(port->task) - port_raw_ns(port);

	CHECK(timer && after_ns >= 0);
	*timer = (struct port_timer){.number = ++port->timer_count,
				     .port = port,
				     .call = call,
				     .ctx = ctx};
	CHECK(table_add(&port->timers, timer, &timer->link, &timer->number));
	ev_timer_init(&timer->timer, on_timer,
		      (double)clocks_slewed(&port->clock, after_ns - ahead_ns) /
			      1e9,
		      0.);
	timer->timer.data = timer;
	ev_timer_start(port->task->loop, &timer->timer);
	return timer->number;
}

void port_cancel(struct port *port, uint64_t number)
{
	struct port_timer *timer = table_find(&port->timers, number);

	if (timer)
		free_timer(timer);
}

/* --- faults --- */

static void thaw(void *ctx)
{
	struct port *port = ctx;
	struct world *world = port->task->world;
	struct process *process = &port->process;

	if (process->paused_until_ns > world->now_ns)
		return;
	process->paused_until_ns = 0;
	if (port->suspended)
		clocks_wake(world, &port->clock, port->suspended_raw_ns);
	port->suspended = false;
	for (uint32_t i = 0; i < process->deferred_count; i++)
		world_post(world, 0, process->deferred[i]);
	process->deferred_count = 0;
	task_wake(port->task);
}

static void narrate_fault(const struct port *port, enum coverage counter,
			  const char *fault, int64_t duration_ns)
{
	world_cover(port->task->world, counter);
	world_trace(port->task->world, 0, "%s is %s for %.3f s",
		    port->task->name, fault, (double)duration_ns / 1e9);
}

static void stop_for(struct port *port, int64_t duration_ns)
{
	struct world *world = port->task->world;

	if (port->process.paused_until_ns <= world->now_ns + duration_ns)
		port->process.paused_until_ns = world->now_ns + duration_ns + 1;
	task_post_outside(world, duration_ns + 1, thaw, port);
}

void port_freeze(struct port *port, int64_t duration_ns)
{
	narrate_fault(port, COVER_CLIENTS_FROZEN, "frozen", duration_ns);
	stop_for(port, duration_ns);
}

void port_suspend(struct port *port, int64_t duration_ns)
{
	narrate_fault(port, COVER_CLIENTS_SUSPENDED, "suspended", duration_ns);
	if (port->sleep_hook)
		port->sleep_hook(port->sleep_ctx);
	port->suspended_raw_ns = port_raw_ns(port);
	port->suspended = true;
	stop_for(port, duration_ns);
}

void port_cut_off(struct port *port, int64_t duration_ns)
{
	struct task *task = port->task;

	narrate_fault(port, COVER_CLIENTS_CUT_OFF, "cut off", duration_ns);
	if (task->cut_until_ns < task->world->now_ns + duration_ns)
		task->cut_until_ns = task->world->now_ns + duration_ns;
}

bool port_is_frozen(const struct port *port)
{
	return port->process.paused_until_ns != 0;
}

struct port *port_faults_victim(struct world *world)
{
	struct port *chosen = NULL;
	uint32_t seen = 0;

	for (struct port *port = world->daemons->ports; port; port = port->next)
		if (!port->spared && !port->task->dead &&
		    world_between(world, 0, seen++) == 0)
			chosen = port;
	return chosen;
}

void port_faults_end(struct world *world)
{
	for (struct port *port = world->daemons->ports; port;
	     port = port->next) {
		port->task->cut_until_ns = 0;
		port->process.paused_until_ns = 0;
		thaw(port);
	}
}

/* --- connections --- */

static void resume(void *ctx)
{
	struct port_conn *conn = ctx;

	if (conn->conn)
		conn_resume(conn->conn);
}

/* A simulated world has one cluster, and no committed entry is given up. */
static void check_belonging(struct port *port,
			    const DistributedFs__FileReply *reply)
{
	if (reply->id != 0 && !belonging_take(&port->belonging, reply))
		world_violate(port->task->world, 0, "client-disowned",
			      "%s is taken for a client of another cluster: %s",
			      port->task->name, reply->reason);
}

/* The callback may freeze or kill the port while more frames are in the buffer.
 */
static void on_frame(struct conn *from, void *ctx, const struct frame *frame)
{
	struct port_conn *conn = ctx;
	struct task *task = conn->port->task;

	/* A node that refuses the client also closes the connection. */
	if (frame->type == FRAME_FILES_WELCOME)
		return;
	ProtobufCMessage *reply =
		frame_unpack(frame, &distributed_fs__file_reply__descriptor);

	CHECK(reply && frame->type == FRAME_FILES_REPLY);
	check_belonging(conn->port, (const DistributedFs__FileReply *)reply);
	conn->events->reply(conn->ctx, conn,
			    (const DistributedFs__FileReply *)reply);
	frame_free(reply);
	if (task_runs(task) || !conn->conn)
		return;
	conn_pause(from);
	task_post(task, 0, resume, conn);
}

static void on_closed(struct conn *from, void *ctx, enum rfs_err why)
{
	struct port_conn *conn = ctx;

	(void)from;
	(void)why;
	conn->conn = NULL;
	if (!conn->port->task->dead)
		conn->events->closed(conn->ctx, conn,
				     !wire_was_accepted(conn->fd));
}

static const struct conn_events conn_events = {
	.frame = on_frame,
	.closed = on_closed,
};

struct port_conn *port_connect(struct port *port, uint32_t node,
			       const struct port_events *events, void *ctx)
{
	struct port_conn *conn = malloc(sizeof(*conn));

	CHECK(conn && node < port->task->world->node_count);
	*conn = (struct port_conn){.port = port, .events = events, .ctx = ctx};
	conn->fd = wire_connect(port->task, node, port->uid, port->remote);
	conn->conn = conn_adopt(port->task->loop, conn->fd, SIZE_MAX,
				&conn_events, conn);
	CHECK(conn->conn);
	if (port->remote)
		(void)!conn_send(conn->conn, FRAME_FILES_HELLO, NULL, -1);
	task_wake(port->task);
	return conn;
}

/* A connection that has broken says so by closed(). */
void port_send(struct port_conn *conn,
	       const DistributedFs__FileRequest *request)
{
	DistributedFs__FileRequest named = *request;

	named.release = RAFTFS_VERSION;
	belonging_name(&conn->port->belonging.mark, &named);
	if (conn->conn)
		(void)!conn_send(conn->conn, FRAME_FILES_REQUEST, &named.base,
				 -1);
}

void port_close(struct port_conn *conn)
{
	struct conn *open = conn->conn;

	conn->conn = NULL;
	conn_close(open);
}
