/* Segments under way, listeners, and the system calls of proto/conn.c. */
#include "tests/sim/daemon/wire.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/conn.h"
#include "proto/tls.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/network.h"

#define FIRST_FD	   (1 << 30) /* above the kernel's limit */
#define WINDOW_BYTES	   (128 * KIB)
#define SILENCE_NS	   (5 * NS_PER_SEC)
#define RETRANSMIT_NS	   (100 * NS_PER_MS)
#define CLIENT_WAY_NS	   (50 * NS_PER_US)
#define SPLIT_CHANCE	   0.03
#define THIN_SEGMENT_BYTES (4 * KIB)

enum segment_kind { SEGMENT_DATA, SEGMENT_OPEN, SEGMENT_END };

struct segment {
	struct segment *prev, *next;
	enum segment_kind kind;
	int64_t due_ns;
	int passed_fd; /* its own; -1: none */
	size_t read_bytes, bytes;
	uint8_t data[];
};

struct wire {
	int fd;
	struct world *world;
	struct node *node;  /* NULL: a client's end */
	struct task *owner; /* NULL: no listener has got it */
	struct wire *peer;
	uint32_t uid; /* of the owner */
	bool remote;  /* the end of a remote client */
	bool accepted, closed;
	bool ended;	 /* the peer has closed it: read what has arrived */
	bool broken;	 /* reset or timed out: read nothing */
	bool patient;	 /* a cut does not break it */
	bool delivering; /* a call of deliver() is posted */
	struct segment *under_way, *arrived; /* towards this end */
	size_t unread_bytes;		     /* in both lists */
	int64_t busy_until_ns; /* of a thin link towards this end */
};

struct listener {
	struct task *owner; /* NULL: freed */
	void (*accepted)(void *ctx, int fd);
	void *ctx;
};

/* One seed runs in one process, and the replaced calls have only a descriptor.
 */
static struct wire **wires;
static uint32_t wire_count;
static struct listener peer_listeners[SIM_NODES_MAX];
static struct listener client_listeners[SIM_NODES_MAX];

static struct wire *wire_of(int fd)
{
	CHECK(fd >= FIRST_FD && (uint32_t)(fd - FIRST_FD) < wire_count);
	return wires[fd - FIRST_FD];
}

static struct wire *add_wire(struct world *world, struct node *node,
			     struct task *owner)
{
	struct wire *wire = malloc(sizeof(*wire));
	struct wire **more =
		realloc(wires, (wire_count + 1) * sizeof(struct wire *));

	CHECK(wire && more);
	wires = more;
	*wire = (struct wire){.fd = FIRST_FD + (int)wire_count,
			      .world = world,
			      .node = node,
			      .owner = owner};
	wires[wire_count++] = wire;
	return wire;
}

/* Returns the end of `from`; the other one is on that node. */
static struct wire *add_stream(struct task *from, struct node *node)
{
	struct wire *near = add_wire(from->world, from->node, from);

	near->peer = add_wire(from->world, node, NULL);
	near->peer->peer = near;
	return near;
}

/* --- the way --- */

static bool is_local(const struct wire *wire)
{
	return wire->node == wire->peer->node;
}

static bool is_cut(const struct wire *to)
{
	const struct wire *from = to->peer;
	const struct world *world = to->world;

	if (!to->node || !from->node)
		return (to->node ? from : to)->owner->cut_until_ns >
		       world->now_ns;
	return !is_local(to) &&
	       (world->network->blocked[from->node->index][to->node->index] ||
		daemon_of(from->node)->port_blocked_until_ns > world->now_ns ||
		daemon_of(to->node)->port_blocked_until_ns > world->now_ns);
}

static int64_t way_ns(const struct wire *to)
{
	struct world *world = to->world;

	if (!to->node || !to->peer->node)
		return CLIENT_WAY_NS + world_exponential(world, CLIENT_WAY_NS);
	if (!is_local(to))
		return network_delay(world, to->peer->node->index,
				     to->node->index);
	if (daemon_of(to->node)->link_slow_until_ns > world->now_ns)
		return world_exponential(world, 20 * NS_PER_MS);
	return NODE_IPC_NS;
}

/* Bytes a second; 0: no limit. */
static int64_t thin_rate(const struct wire *to)
{
	if (!to->node || !to->peer->node || is_local(to))
		return 0;
	return MAX(daemon_of(to->node)->thin_bytes_per_sec,
		   daemon_of(to->peer->node)->thin_bytes_per_sec);
}

/* The wait for a thin link. Small segments are free, because the size of a
 * status differs between runs. */
static int64_t occupy_link(struct wire *to, size_t bytes)
{
	const int64_t now_ns = to->world->now_ns, rate = thin_rate(to);

	if (rate == 0 || bytes < THIN_SEGMENT_BYTES)
		return 0;
	daemon_of(to->node)->thin_bytes += bytes;
	to->busy_until_ns = MAX(to->busy_until_ns, now_ns) +
			    (int64_t)bytes * NS_PER_SEC / rate;
	return to->busy_until_ns - now_ns;
}

static void wake_owner(const struct wire *wire)
{
	if (wire->owner && !wire->closed)
		task_wake(wire->owner);
}

static void free_segment(struct wire *to, struct segment *segment)
{
	if (to->unread_bytes >= WINDOW_BYTES)
		wake_owner(to->peer);
	to->unread_bytes -= segment->bytes;
	if (segment->passed_fd >= 0)
		close(segment->passed_fd);
	free(segment);
}

static void drop_segments(struct wire *to, struct segment **list)
{
	struct segment *segment;

	while ((segment = DL_SHIFT(*list)))
		free_segment(to, segment);
}

static void deliver(void *ctx);

static void deliver_after(struct wire *to, int64_t after_ns)
{
	if (to->delivering)
		return;
	to->delivering = true;
	task_post_outside(to->world, after_ns, deliver, to);
}

static struct segment *send_segment(struct wire *to, enum segment_kind kind,
				    const void *data, size_t bytes)
{
	struct segment *segment = malloc(sizeof(*segment) + bytes);
	const int64_t after_ns = way_ns(to) + occupy_link(to, bytes);

	CHECK(segment);
	*segment = (struct segment){.kind = kind,
				    .due_ns = to->world->now_ns + after_ns,
				    .passed_fd = -1,
				    .bytes = bytes};
	if (bytes > 0)
		memcpy(segment->data, data, bytes);
	DL_APPEND(to->under_way, segment);
	to->unread_bytes += bytes;
	deliver_after(to, after_ns);
	return segment;
}

static void close_wire(struct wire *wire)
{
	if (wire->closed)
		return;
	wire->closed = true;
	drop_segments(wire, &wire->arrived);
	send_segment(wire->peer, SEGMENT_END, NULL, 0);
}

/* Its owner learns of it now, the peer when the owner has closed it. */
static void break_wire(struct wire *wire)
{
	wire->broken = true;
	drop_segments(wire->peer, &wire->peer->under_way);
	wake_owner(wire);
}

static struct listener *listener_for(const struct wire *wire)
{
	const bool by_port = wire->peer->node || wire->peer->remote;

	return &(by_port ? peer_listeners
			 : client_listeners)[wire->node->index];
}

static void accept_wire(void *ctx)
{
	struct wire *wire = ctx;
	const struct listener *listener = listener_for(wire);

	wire->accepted = true;
	listener->accepted(listener->ctx, wire->fd);
}

static void arrive(struct wire *to, struct segment *segment)
{
	if (segment->kind == SEGMENT_DATA && !to->closed) {
		DL_APPEND(to->arrived, segment);
		return;
	}
	if (segment->kind == SEGMENT_END)
		to->ended = true;
	if (segment->kind == SEGMENT_OPEN) {
		to->owner = listener_for(to)->owner;
		if (to->owner && !to->owner->dead)
			task_post(to->owner, 0, accept_wire, to);
		else
			close_wire(to);
	}
	free_segment(to, segment);
}

static void deliver(void *ctx)
{
	struct wire *to = ctx;
	const int64_t now_ns = to->world->now_ns;

	to->delivering = false;
	if (to->under_way && is_cut(to)) {
		if (!to->peer->closed && !to->peer->patient &&
		    now_ns - to->under_way->due_ns > SILENCE_NS) {
			world_cover(to->world, COVER_WIRES_TIMED_OUT);
			break_wire(to->peer);
		}
		deliver_after(to, RETRANSMIT_NS);
		return;
	}
	while (to->under_way && to->under_way->due_ns <= now_ns)
		arrive(to, DL_SHIFT(to->under_way));
	wake_owner(to);
	if (to->under_way)
		deliver_after(to, to->under_way->due_ns - now_ns);
}

/* --- for the simulator --- */

void wire_pair(struct task *a, struct task *b, int *a_fd, int *b_fd)
{
	struct wire *wire = add_stream(a, b->node);

	wire->peer->owner = b;
	*a_fd = wire->fd;
	*b_fd = wire->peer->fd;
}

int wire_connect(struct task *client, uint32_t node, uint32_t uid, bool remote)
{
	struct world *world = client->world;
	struct wire *wire = add_stream(client, &world->nodes[node]);

	wire->uid = uid;
	wire->remote = remote;
	wire->patient = world_chance(world, 0.5);
	wire->peer->patient = world_chance(world, 0.5);
	if (is_cut(wire))
		wire->broken = true;
	else
		send_segment(wire->peer, SEGMENT_OPEN, NULL, 0);
	return wire->fd;
}

/* One that is still on its way may be accepted later. */
bool wire_was_accepted(int fd)
{
	const struct wire *far = wire_of(fd)->peer;

	return far->accepted || (far->owner && !far->closed);
}

int wire_poll(int fd)
{
	const struct wire *wire = wire_of(fd);

	if (wire->broken || wire->ended)
		return EV_READ | EV_WRITE;
	return (wire->arrived ? EV_READ : 0) |
	       (wire->peer->unread_bytes < WINDOW_BYTES ? EV_WRITE : 0);
}

void wire_close_all(struct task *task)
{
	for (uint32_t i = 0; i < wire_count; i++)
		if (wires[i]->owner == task)
			close_wire(wires[i]);
}

void wire_cut_power(struct world *world, const struct node *node)
{
	for (uint32_t i = 0; i < wire_count; i++) {
		struct wire *to = wires[i]->peer;

		if (wires[i]->node != node || !wires[i]->closed ||
		    !to->under_way)
			continue;
		drop_segments(to, &to->under_way);
		const int64_t unnoticed_ns =
			world_between(world, 0, SILENCE_NS);

		send_segment(to, SEGMENT_END, NULL, 0)->due_ns += unnoticed_ns;
	}
}

void wire_reset_one(struct world *world)
{
	struct wire *chosen = NULL;
	uint32_t seen = 0;

	for (uint32_t i = 0; i < wire_count; i++) {
		struct wire *wire = wires[i];

		if (wire->owner && !wire->closed && !is_local(wire) &&
		    world_between(world, 0, seen++) == 0)
			chosen = wire;
	}
	if (!chosen)
		return;
	world_cover(world, COVER_WIRES_RESET);
	world_trace(world, chosen->node ? chosen->node->id : 0,
		    "a connection of %s is reset", chosen->owner->name);
	break_wire(chosen);
}

/* --- for the product: system calls --- */

REPLACE(sendmsg, send_message);
REPLACE(send, send_bytes);
REPLACE(recvmsg, receive_message);
REPLACE(getsockopt, get_option);
REPLACE(close, close_any);
ORIGINAL(close, close_file);

static int fail_with(int code)
{
	errno = code;
	return -1;
}

static int passed_fd_of(const struct msghdr *message)
{
	const struct cmsghdr *control = CMSG_FIRSTHDR(message);
	int fd;

	if (!control)
		return -1;
	memcpy(&fd, CMSG_DATA(control), sizeof(fd));
	fd = dup(fd);
	CHECK(fd >= 0);
	return fd;
}

/* The number of draws does not depend on the size: a status frame has figures
 * of the real process in it. */
ssize_t send_message(int fd, const struct msghdr *message, int flags)
{
	struct wire *wire = wire_of(fd);
	const uint8_t *data = message->msg_iov[0].iov_base;
	const bool is_thin = thin_rate(wire) > 0;
	const size_t bytes = MIN(message->msg_iov[0].iov_len,
				 is_thin ? THIN_SEGMENT_BYTES : SIZE_MAX);

	(void)flags;
	CHECK(message->msg_iovlen == 1 && bytes > 0);
	if (wire->closed || wire->broken || wire->ended)
		return fail_with(EPIPE);
	if (wire->peer->unread_bytes >= WINDOW_BYTES)
		return fail_with(EAGAIN);
	const bool splits = !is_thin && world_chance(wire->world, SPLIT_CHANCE);
	const size_t first = splits ? (bytes + 1) / 2 : bytes;

	send_segment(wire->peer, SEGMENT_DATA, data, first)->passed_fd =
		passed_fd_of(message);
	if (splits)
		send_segment(wire->peer, SEGMENT_DATA, data + first,
			     bytes - first);
	return (ssize_t)bytes;
}

ssize_t send_bytes(int fd, const void *data, size_t bytes, int flags)
{
	struct iovec part = {(void *)data, bytes};
	const struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};

	return send_message(fd, &message, flags);
}

static void hand_fd_over(struct msghdr *message, struct segment *segment)
{
	struct cmsghdr *control;

	message->msg_controllen = CMSG_SPACE(sizeof(int));
	control = CMSG_FIRSTHDR(message);
	control->cmsg_level = SOL_SOCKET;
	control->cmsg_type = SCM_RIGHTS;
	control->cmsg_len = CMSG_LEN(sizeof(int));
	memcpy(CMSG_DATA(control), &segment->passed_fd, sizeof(int));
	segment->passed_fd = -1;
}

/* As in Linux, a read ends with a segment that brings a descriptor. */
ssize_t receive_message(int fd, struct msghdr *message, int flags)
{
	struct wire *wire = wire_of(fd);
	uint8_t *room = message->msg_iov[0].iov_base;
	const size_t size = message->msg_iov[0].iov_len;
	struct segment *segment;
	size_t got = 0;

	(void)flags;
	if (wire->closed || wire->broken)
		return fail_with(ECONNRESET);
	message->msg_controllen = 0;
	while ((segment = wire->arrived) && got < size &&
	       message->msg_controllen == 0) {
		size_t bytes = segment->bytes - segment->read_bytes;

		if (bytes > size - got)
			bytes = size - got;
		memcpy(room + got, segment->data + segment->read_bytes, bytes);
		got += bytes;
		segment->read_bytes += bytes;
		if (segment->passed_fd >= 0)
			hand_fd_over(message, segment);
		if (segment->read_bytes == segment->bytes)
			free_segment(wire, DL_SHIFT(wire->arrived));
	}
	return got > 0 || wire->ended ? (ssize_t)got : fail_with(EAGAIN);
}

int get_option(int fd, int level, int name, void *restrict value,
	       socklen_t *restrict bytes)
{
	const uint32_t uid = wire_of(fd)->peer->uid;
	const struct ucred peer = {.uid = uid, .gid = uid};

	if (level != SOL_SOCKET ||
	    (name != SO_PEERCRED && name != SO_PEERGROUPS))
		return fail_with(ENOPROTOOPT);
	*bytes = name == SO_PEERCRED ? sizeof(peer) : 0;
	memcpy(value, &peer, *bytes);
	return 0;
}

int close_any(int fd)
{
	if (fd < FIRST_FD)
		return close_file(fd);
	close_wire(wire_of(fd));
	return 0;
}

/* --- for the product: listeners, and connections that would use TLS --- */

REPLACE(geteuid, get_daemon_uid);
REPLACE(listener_tcp, listen_for_peers);
REPLACE(listener_unix, listen_for_clients);
REPLACE(listener_free, stop_listening);
REPLACE(tls_new, skip_tls);
REPLACE(tls_free, skip_tls_free);
REPLACE(conn_dial_tls, dial_peer);
REPLACE(conn_accept_tls, accept_peer);
REPLACE(conn_peer_key, get_peer_key);

/* storaged treats its own user as root: that must not be the tester. */
uid_t get_daemon_uid(void)
{
	return 0;
}

static struct listener *listen_in(struct listener *table, struct ev_loop *loop,
				  void (*accepted)(void *ctx, int fd),
				  void *ctx)
{
	struct task *task = evloop_task(loop);

	table[task->node->index] = (struct listener){task, accepted, ctx};
	return &table[task->node->index];
}

struct listener *listen_for_peers(struct ev_loop *loop, const char *address,
				  uint16_t port,
				  void (*accepted)(void *ctx, int fd),
				  void *ctx)
{
	(void)address;
	(void)port;
	return listen_in(peer_listeners, loop, accepted, ctx);
}

struct listener *listen_for_clients(struct ev_loop *loop, const char *path,
				    unsigned int mode,
				    void (*accepted)(void *ctx, int fd),
				    void *ctx)
{
	(void)path;
	(void)mode;
	return listen_in(client_listeners, loop, accepted, ctx);
}

void stop_listening(struct listener *listener)
{
	if (listener)
		listener->owner = NULL;
}

/* The callers only pass it on. */
struct tls *skip_tls(const struct node_key *key)
{
	return (struct tls *)key;
}

void skip_tls_free(struct tls *tls)
{
	(void)tls;
}

/* The storage port of a node is its id. */
struct conn *dial_peer(struct ev_loop *loop, struct tls *tls,
		       const char *address, uint16_t port,
		       const uint8_t peer_key[KEY_PUBLIC_BYTES],
		       size_t queue_max_bytes, const struct conn_events *events,
		       void *ctx)
{
	struct task *task = evloop_task(loop);
	struct wire *wire = add_stream(task, &task->world->nodes[port - 1]);

	(void)tls;
	(void)address;
	(void)peer_key;
	send_segment(wire->peer, SEGMENT_OPEN, NULL, 0);
	task_wake(task);
	return conn_adopt(loop, wire->fd, queue_max_bytes, events, ctx);
}

struct conn *accept_peer(struct ev_loop *loop, struct tls *tls, int fd,
			 bool (*allowed)(void *ctx, const uint8_t *peer_key),
			 size_t queue_max_bytes,
			 const struct conn_events *events, void *ctx)
{
	(void)tls;
	CHECK(!allowed);
	return conn_adopt(loop, fd, queue_max_bytes, events, ctx);
}

const uint8_t *get_peer_key(const struct conn *conn)
{
	const struct wire *far = wire_of(conn_fd(conn))->peer;
	const struct config *config = &far->world->daemons->config;

	return far->remote ? config->clients[0].key
			   : config->nodes[far->node->index].key;
}
