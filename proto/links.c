/* Dialling, accepting, and the list of peers. */
#include "proto/links.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/ports.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/tls.h"

#define REFUSAL_WARN_NS (10 * NS_PER_SEC)
#define REDIAL_MIN_SEC	0.05
#define REDIAL_MAX_SEC	1.0
#define HELLO_BYTES_MAX 4096
#define HELLO_SEC	3.0
/* A fallback may be long out of date. It must not keep the link waiting. */
#define FALLBACK_SEC 1.0
#define LOOK_NS	     (900 * NS_PER_MS)
#define CONNS_MAX    (2 * (1 + LINK_LANES_MAX)) /* of one link */

struct links {
	struct ev_loop *ev;
	const struct links_kind *kind;
	void *ctx;
	struct config_node self;
	uint64_t incarnation;
	struct tls *tls;
	struct listener *listener;
	struct config_members fallbacks;
	struct listener *fallback_listener; /* NULL: none */
	struct link *list[LINKS_MAX];	    /* each on the heap: watched */
	uint32_t count;
	struct inbound *inbound;
	unsigned int inbound_count;
	bool is_paused;
	/* Looks for full links. It is no timer, so it wakes no idle daemon. */
	ev_prepare look;
	int64_t looked_raw_ns;

	/* links_set() and links_greet_again() until the next turn of the loop:
	 * then no callback of a link is under way. */
	ev_prepare update;
	bool greet_again;
	struct config_node wanted[LINKS_MAX];
	uint32_t wanted_count;
};

static uint16_t port_of(const struct links *links,
			const struct config_node *node)
{
	uint16_t port;

	memcpy(&port, (const char *)node + links->kind->port_at, sizeof(port));
	return port;
}

static bool same_place(const struct links *links, const struct config_node *a,
		       const struct config_node *b)
{
	return strcmp(a->address, b->address) == 0 &&
	       port_of(links, a) == port_of(links, b);
}

/* NULL: the node has no other address. */
static const struct config_node *fallback_of(const struct links *links,
					     const struct config_node *node)
{
	for (uint32_t i = 0; i < links->fallbacks.count; i++) {
		const struct config_node *other = &links->fallbacks.nodes[i];

		if (other->id == node->id && !same_place(links, other, node))
			return other;
	}
	return NULL;
}

static const struct config_node *second_place(const struct link *link)
{
	return link->told.id != 0 ? &link->told
				  : fallback_of(link->links, &link->node);
}

/* Nodes learn of a change of the members at different times, and refuse each
 * other meanwhile. So only a refusal that lasts is a warning. */
void link_note_refusal(struct link *link, const char *code, const char *why)
{
	const char *kind = link->links->kind->name;
	const bool is_new = strcmp(link->refused, why) != 0;

	if (link->refused[0] == '\0') {
		link->refused_raw_ns = clock_raw_ns();
		link->is_refusal_warned = false;
	}
	const bool lasts =
		clock_raw_ns() - link->refused_raw_ns >= REFUSAL_WARN_NS;

	link->refused_code = code;
	if (is_new)
		snprintf(link->refused, sizeof(link->refused), "%s", why);
	if (why[0] != '\0' && lasts && (is_new || !link->is_refusal_warned)) {
		link->is_refusal_warned = true;
		log_warn("%s %s: %s", kind, link->node.name, why);
	} else if (is_new) {
		log_notice("%s %s: %s", kind, link->node.name,
			   why[0] != '\0' ? why : "accepted now");
	}
}

/* ---- one process for each peer ---- */

uint64_t links_incarnation(const struct links *links)
{
	return links->incarnation;
}

static struct seat_links standing_links(const struct link *link)
{
	return (struct seat_links){
		.out = link->ready,
		.in = link->in != NULL ? &link->in->claim : NULL,
		.dialled_address = link->picked[link->on_fallback],
	};
}

/* A process that says no incarnation knows no checks. A full queue needs none:
 * its data has the same effect. */
static void send_checks(const struct link *link)
{
	if (link->in != NULL && link->in->claim.incarnation != 0)
		(void)!conn_send(link->in->conn, FRAME_LINK_CHECK, NULL, -1);
	if (link->ready && link->seat.holder.incarnation != 0)
		(void)!conn_send(link->out, FRAME_LINK_CHECK, NULL, -1);
}

/* False: the frame is the owner's. Of the two answers to a check, one counts.
 */
static bool take_check(struct link *link, struct conn *conn,
		       const struct frame *frame)
{
	if (frame->type == FRAME_LINK_CHECK)
		(void)!conn_send(conn, FRAME_LINK_ALIVE, NULL, -1);
	else if (frame->type != FRAME_LINK_ALIVE)
		return false;
	else if (link->in == NULL || link->in->conn == conn)
		seat_check_answered(&link->seat);
	return true;
}

enum seat_verdict link_judge_hello(struct link *link, struct inbound *in,
				   uint64_t incarnation,
				   char why[LINK_REFUSED_MAX])
{
	const struct seat_links standing = standing_links(link);
	const int64_t now_ns = clock_raw_ns();
	const char *clones[SEAT_RIVALS_MAX];
	const size_t known = seat_clones(&link->seat, now_ns, clones);

	in->claim.incarnation = incarnation;
	address_of_peer(conn_fd(in->conn), in->claim.address);
	const enum seat_verdict verdict =
		seat_judge_hello(&link->seat, &standing, &in->claim, now_ns);

	if (verdict == SEAT_GRANTED)
		return verdict;
	send_checks(link);
	if (verdict == SEAT_CLONE)
		snprintf(why, LINK_REFUSED_MAX,
			 "the host at %s is a clone of %s, whose address is %s",
			 in->claim.address, link->node.name,
			 link->seat.holder.address);
	else
		snprintf(why, LINK_REFUSED_MAX,
			 "another process of %s is still connected",
			 link->node.name);
	if (seat_clones(&link->seat, now_ns, clones) > known)
		log_warn("%s %s: %s; see NODE_CLONED in raftfs(7)",
			 link->links->kind->name, link->node.name, why);
	return verdict;
}

/* ---- the connection that this node dialled ---- */

static void redial_after(struct link *link, double after_sec)
{
	ev_timer_stop(link->links->ev, &link->redial);
	ev_timer_set(&link->redial, after_sec, 0.);
	ev_timer_start(link->links->ev, &link->redial);
}

static void set_ready(struct link *link, bool ready)
{
	if (link->ready != ready)
		link->ready_raw_ns = clock_raw_ns();
	link->ready = ready;
}

static const struct config_node *place_of(const struct link *link)
{
	return link->on_fallback ? second_place(link) : &link->node;
}

static const char *text_of_failure(enum rfs_err failed)
{
	switch (failed) {
	case RFS_ERR_TIMEDOUT:
		return "no answer";
	case RFS_ERR_CLOSED:
		return "connection refused or closed";
	default:
		return "";
	}
}

/* The attempt has failed. The status says what became of the name. */
static void try_next_address(struct link *link)
{
	const char *host = place_of(link)->address;
	const char *failure = text_of_failure(link->failed);
	char *picked = link->picked[link->on_fallback];

	if (host_is_numeric(host))
		return;
	if (!link->on_fallback && names_fault(host) != NULL)
		snprintf(link->why_down, sizeof(link->why_down),
			 "cannot resolve the name: %s", names_fault(host));
	else if (!link->on_fallback && picked[0] != '\0')
		snprintf(link->why_down, sizeof(link->why_down), "%s at %s",
			 failure[0] != '\0' ? failure : "no connection",
			 picked);
	names_pick(host, true, picked);
}

static void close_lanes(struct link *link)
{
	for (uint32_t i = 0; i < LINK_LANES_MAX; i++) {
		if (link->lanes[i] == NULL)
			continue;
		conn_add_traffic(link->lanes[i], &link->sent_bytes,
				 &link->received_bytes);
		conn_close(link->lanes[i]);
		link->lanes[i] = NULL;
	}
}

static void dial_later(struct link *link)
{
	close_lanes(link);
	if (link->out != NULL)
		conn_add_traffic(link->out, &link->sent_bytes,
				 &link->received_bytes);
	link->out = NULL;
	if (link->ready) {
		names_ask(place_of(link)->address);
	} else {
		try_next_address(link);
		link->on_fallback = !link->on_fallback && !link->proven &&
				    second_place(link) != NULL;
	}
	set_ready(link, false);
	redial_after(link, link->redial_sec);
	link->redial_sec *= 2;
	if (link->redial_sec > REDIAL_MAX_SEC)
		link->redial_sec = REDIAL_MAX_SEC;
}

static void close_dialled(struct link *link)
{
	struct conn *conn = link->out;

	if (conn == NULL)
		return;
	dial_later(link);
	conn_close(conn);
}

static void on_opened(struct conn *conn, void *ctx)
{
	struct link *link = ctx;

	ev_timer_stop(link->links->ev, &link->redial);
	address_notice_silence(conn_fd(conn));
	link->links->kind->greet(link);
}

static void on_answer(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct link *link = ctx;

	if (!take_check(link, conn, frame))
		link->links->kind->answer(link, frame);
}

static void on_dialled_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct link *link = ctx;
	bool was_ready = link->ready;

	(void)conn;
	if (link->on_fallback && !was_ready) {
		dial_later(link); /* the status tells of the first address */
		return;
	}
	if (why == RFS_ERR_DENIED)
		link_note_refusal(link, REFUSALS_CODE_PEER_KEY,
				  "TLS failed: the process at its address does "
				  "not have the key configured for it, or does "
				  "not accept ours");
	if (why == RFS_ERR_VERSION)
		link_note_refusal(link, REFUSALS_CODE_VERSION,
				  REFUSALS_OTHER_VERSION);
	/* A clone may be all that is left, once the others are gone. */
	if (link->refused[0] != '\0' &&
	    strcmp(link->refused_code, REFUSALS_CODE_CLONE) == 0)
		link->refused[0] = '\0';
	link->failed = why;
	close_dialled(link); /* conn may be a lane */
	if (!was_ready)
		return;
	log_info("%s %s: connection lost: %s", link->links->kind->name,
		 link->node.name, rfs_err_text(why));
	link->links->kind->lost(link, true);
}

static const struct conn_events dialled_events = {
	.opened = on_opened,
	.frame = on_answer,
	.closed = on_dialled_closed,
};

static const struct conn_events lane_events = {
	.frame = on_answer,
	.closed = on_dialled_closed,
};

void link_open_lanes(struct link *link, uint32_t count)
{
	const struct links *links = link->links;

	CHECK(link->ready && count <= LINK_LANES_MAX && link->lanes[0] == NULL);
	for (uint32_t i = 0; i < count; i++) {
		struct conn *lane = conn_dial_tls(
			links->ev, links->tls, link->picked[link->on_fallback],
			port_of(links, place_of(link)), link->node.key,
			links->kind->queue_bytes, &lane_events, link);

		if (lane == NULL ||
		    conn_send(lane, FRAME_LANE, NULL, -1) != RFS_ERR_OK) {
			conn_close(lane);
			return;
		}
		address_notice_silence(conn_fd(lane));
		link->lanes[i] = lane;
	}
}

struct conn *link_lane(const struct link *link, uint32_t lane)
{
	CHECK(link->ready && lane < LINK_LANES_MAX);
	return link->lanes[lane] != NULL ? link->lanes[lane] : link->out;
}

static void dial(struct link *link)
{
	struct links *links = link->links;
	const struct config_node *to = place_of(link);
	char *picked = link->picked[link->on_fallback];

	ev_timer_stop(links->ev, &link->redial);
	if (names_pick(to->address, false, picked))
		link->out = conn_dial_tls(links->ev, links->tls, picked,
					  port_of(links, to), link->node.key,
					  links->kind->queue_bytes,
					  &dialled_events, link);
	if (link->out == NULL)
		dial_later(link);
	else if (link->on_fallback)
		redial_after(link, FALLBACK_SEC);
}

static void on_redial(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct link *link = timer->data;

	(void)ev;
	(void)revents;
	if (link->out != NULL)
		close_dialled(link); /* FALLBACK_SEC has passed */
	else
		dial(link);
}

/* The peer is up, or may have heard of the same change as this node. */
static void dial_at_once(struct link *link)
{
	link->redial_sec = REDIAL_MIN_SEC;
	if (link->out == NULL)
		dial(link);
}

static bool take_seat(struct link *link, uint64_t incarnation)
{
	const struct seat_links standing = standing_links(link);
	struct seat_claim claim = {.incarnation = incarnation};

	address_of_peer(conn_fd(link->out), claim.address);
	if (seat_judge_answer(&link->seat, &standing, &claim, clock_raw_ns()) !=
	    SEAT_GRANTED)
		return false;
	if (link->in != NULL && link->in->claim.incarnation != incarnation)
		link_close_accepted(link);
	return true;
}

bool link_accepted(struct link *link, uint64_t incarnation)
{
	if (!take_seat(link, incarnation)) {
		send_checks(link);
		close_dialled(link);
		return false;
	}
	link_note_refusal(link, REFUSALS_CODE_NONE, "");
	log_info("%s %s: connected", link->links->kind->name, link->node.name);
	if (link->on_fallback)
		log_warn("%s %s: answers on %s port %u, not on %s port %u; run "
			 "\"raftfs members update %s\": see MOVING NODES in "
			 "raftfs(7)",
			 link->links->kind->name, link->node.name,
			 place_of(link)->address,
			 port_of(link->links, place_of(link)),
			 link->node.address, port_of(link->links, &link->node),
			 link->node.name);
	else
		link->proven = true;
	set_ready(link, true);
	link->why_down[0] = '\0';
	link->redial_sec = REDIAL_MIN_SEC;
	return true;
}

void link_refused(struct link *link, const char *code, const char *why,
		  double again_sec)
{
	link_note_refusal(link, code, why);
	if (again_sec > 0.)
		link->redial_sec = again_sec;
	close_dialled(link);
}

void link_break(struct link *link)
{
	bool was_ready = link->ready;

	close_dialled(link);
	if (was_ready)
		link->links->kind->lost(link, true);
}

/* ---- connections dialled to this node ---- */

static void free_unless_held(struct inbound *in)
{
	if (in->conn == NULL && in->holds == 0)
		free(in);
}

static void forget_inbound(struct inbound *in)
{
	struct links *links = in->links;

	DL_DELETE(links->inbound, in);
	links->inbound_count--;
	if (in->link != NULL)
		conn_add_traffic(in->conn, &in->link->sent_bytes,
				 &in->link->received_bytes);
	if (in->link != NULL && in->link->in == in)
		in->link->in = NULL;
	in->link = NULL;
	in->conn = NULL;
	ev_timer_stop(links->ev, &in->patience);
	free_unless_held(in);
}

static void close_inbound(struct inbound *in)
{
	struct conn *conn = in->conn;

	forget_inbound(in);
	conn_close(conn);
}

static void on_patience_ended(struct ev_loop *ev, ev_timer *timer, int revents)
{
	(void)ev;
	(void)revents;
	close_inbound(timer->data);
}

void link_close_accepted(const struct link *link)
{
	struct inbound *in, *next;

	DL_FOREACH_SAFE (link->links->inbound, in, next)
		if (in->link == link)
			close_inbound(in);
}

static void attach_inbound(struct link *link, struct inbound *in)
{
	ev_timer_stop(link->links->ev, &in->patience);
	conn_limit_frames(in->conn, FRAME_BODY_BYTES_MAX);
	in->link = link;
	if (link->links->is_paused)
		conn_pause(in->conn);
}

static void welcome(struct link *link, struct inbound *in)
{
	link_close_accepted(link);
	attach_inbound(link, in);
	link->in = in;
	link_note_refusal(link, REFUSALS_CODE_NONE, "");
	dial_at_once(link);
}

/* NULL: the key that TLS has proved is no peer's. */
static struct link *link_by_key(const struct links *links,
				const struct conn *conn)
{
	for (uint32_t i = 0; i < links->count; i++)
		if (memcmp(links->list[i]->node.key, conn_peer_key(conn),
			   sizeof(links->list[i]->node.key)) == 0)
			return links->list[i];
	return NULL;
}

static void accept_lane(struct inbound *in)
{
	struct link *link = link_by_key(in->links, in->conn);
	const struct inbound *other;
	uint32_t count = 0;

	DL_FOREACH (in->links->inbound, other)
		count += other->link == link;
	if (link != NULL && link->in != NULL && count <= LINK_LANES_MAX)
		attach_inbound(link, in);
	else
		close_inbound(in);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct inbound *in = ctx;
	const struct links_kind *kind = in->links->kind;
	struct link *link;

	if (in->link != NULL) {
		if (!take_check(in->link, conn, frame))
			kind->frame(in, frame);
		return;
	}
	if (frame->type == FRAME_LANE) {
		accept_lane(in);
		return;
	}
	if (kind->take_client != NULL &&
	    kind->take_client(in->ctx, conn, frame)) {
		forget_inbound(in);
		return;
	}
	link = kind->hello(in, frame);
	if (link != NULL)
		welcome(link, in);
	else
		close_inbound(in);
}

/* Its hello cannot be read, but TLS has proved its key. */
static void note_other_version(const struct links *links,
			       const struct conn *conn)
{
	struct link *link = link_by_key(links, conn);

	if (link != NULL)
		link_note_refusal(link, REFUSALS_CODE_VERSION,
				  REFUSALS_OTHER_VERSION);
}

static void on_inbound_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct inbound *in = ctx;
	const struct links_kind *kind = in->links->kind;
	/* After a lane's end, the peer's last frames must still be read. */
	struct link *link = in->link && in->link->in == in ? in->link : NULL;

	if (why == RFS_ERR_DENIED)
		log_info("%s: refused a connection without a key", kind->name);
	if (why == RFS_ERR_VERSION)
		note_other_version(in->links, conn);
	forget_inbound(in);
	if (link == NULL)
		return;
	link_close_accepted(link);
	kind->lost(link, false);
	if (seat_is_contested(&link->seat, clock_raw_ns()))
		dial_at_once(link);
}

static const struct conn_events inbound_events = {
	.frame = on_frame,
	.closed = on_inbound_closed,
};

static void on_accepted(void *ctx, int fd)
{
	struct links *links = ctx;
	struct inbound *in = links->inbound_count < LINKS_INBOUND_MAX
				     ? calloc(1, sizeof(*in))
				     : NULL;

	if (in == NULL) {
		close(fd);
		return;
	}
	address_notice_silence(fd);
	in->links = links;
	in->ctx = links->ctx;
	in->conn =
		conn_accept_tls(links->ev, links->tls, fd, NULL,
				links->kind->queue_bytes, &inbound_events, in);
	if (in->conn == NULL) {
		free(in);
		return;
	}
	conn_limit_frames(in->conn, HELLO_BYTES_MAX);
	ev_timer_init(&in->patience, on_patience_ended, HELLO_SEC, 0.);
	in->patience.data = in;
	ev_timer_start(links->ev, &in->patience);
	DL_PREPEND(links->inbound, in);
	links->inbound_count++;
}

void links_pause(struct links *links, bool is_paused)
{
	const struct inbound *in;

	links->is_paused = is_paused;
	DL_FOREACH (links->inbound, in) {
		if (in->link != NULL && is_paused)
			conn_pause(in->conn);
		else
			conn_resume(in->conn);
	}
}

void inbound_hold(struct inbound *in, size_t bytes)
{
	in->holds++;
	in->held_bytes += bytes;
}

void inbound_release(struct inbound *in, size_t bytes)
{
	in->holds--;
	in->held_bytes -= bytes;
	free_unless_held(in);
}

enum rfs_err inbound_send(struct inbound *in, enum frame_type type,
			  const ProtobufCMessage *message)
{
	if (in->conn == NULL)
		return RFS_ERR_CLOSED;
	return conn_send(in->conn, type, message, -1);
}

enum rfs_err inbound_send_lazily(struct inbound *in, enum frame_type type,
				 const ProtobufCMessage *message)
{
	if (in->conn == NULL)
		return RFS_ERR_CLOSED;
	return conn_send_lazily(in->conn, type, message);
}

/* ---- the list of peers ---- */

struct link *links_at(const struct links *links, uint32_t i)
{
	return i < links->count ? links->list[i] : NULL;
}

struct link *links_find(const struct links *links, uint32_t node)
{
	for (uint32_t i = 0; i < links->count; i++) {
		if (links->list[i]->node.id == node)
			return links->list[i];
	}
	return NULL;
}

/* The sockets of both directions. Returns their number. */
static uint32_t list_sockets(const struct link *link, int fds[CONNS_MAX])
{
	const struct inbound *in;
	uint32_t count = 0;

	if (link->ready && link->out != NULL)
		fds[count++] = conn_fd(link->out);
	for (uint32_t i = 0; i < LINK_LANES_MAX; i++)
		if (link->lanes[i] != NULL)
			fds[count++] = conn_fd(link->lanes[i]);
	DL_FOREACH (link->links->inbound, in)
		if (in->link == link && count < CONNS_MAX)
			fds[count++] = conn_fd(in->conn);
	return count;
}

bool link_is_full(const struct link *link)
{
	int fds[CONNS_MAX];
	bool is_queued = false, is_answered = false;

	for (uint32_t i = list_sockets(link, fds); i-- > 0;) {
		is_queued = is_queued || address_is_queued(fds[i]);
		is_answered = is_answered || address_is_answered(fds[i]);
	}
	return is_queued && is_answered;
}

/* A new connection would have to send again all that was under way. */
static void on_look(struct ev_loop *ev, ev_prepare *watcher, int revents)
{
	struct links *links = watcher->data;
	const int64_t now_ns = clock_raw_ns();
	int fds[CONNS_MAX];

	(void)ev;
	(void)revents;
	if (now_ns - links->looked_raw_ns < LOOK_NS)
		return;
	links->looked_raw_ns = now_ns;
	for (uint32_t i = 0; i < links->count; i++) {
		struct link *link = links->list[i];
		const bool is_full = link_is_full(link);

		if (!is_full && !link->was_full)
			continue;
		link->was_full = is_full;
		for (uint32_t k = list_sockets(link, fds); k-- > 0;)
			address_limit_silence(
				fds[k], is_full ? LINK_FULL_SILENCE_MS : 0);
	}
}

bool link_loses_packets(const struct link *link)
{
	bool loses = link->ready && link->out != NULL &&
		     address_loses_packets(conn_fd(link->out));

	for (uint32_t i = 0; i < LINK_LANES_MAX && !loses; i++)
		loses = link->lanes[i] != NULL &&
			address_loses_packets(conn_fd(link->lanes[i]));
	return loses && !link_is_full(link);
}

bool link_is_pushing(const struct link *link)
{
	const struct inbound *in;

	DL_FOREACH (link->links->inbound, in)
		if (in->link == link &&
		    (in->held_bytes > 0 || conn_is_amid_large_frame(in->conn)))
			return true;
	return false;
}

static const char *why_not_ready(const struct link *link)
{
	if (link_loses_packets(link))
		return "packets are lost";
	if (link->refused[0] != '\0' || link->ready)
		return link->refused;
	return link->why_down[0] != '\0' ? link->why_down
					 : text_of_failure(link->failed);
}

static void report_traffic(const struct link *link,
			   DistributedFs__LinkStatus *status)
{
	const struct inbound *in;

	status->sent_bytes = link->sent_bytes;
	status->received_bytes = link->received_bytes;
	if (link->out != NULL)
		conn_add_traffic(link->out, &status->sent_bytes,
				 &status->received_bytes);
	for (uint32_t i = 0; i < LINK_LANES_MAX; i++)
		if (link->lanes[i] != NULL)
			conn_add_traffic(link->lanes[i], &status->sent_bytes,
					 &status->received_bytes);
	DL_FOREACH (link->links->inbound, in)
		if (in->link == link)
			conn_add_traffic(in->conn, &status->sent_bytes,
					 &status->received_bytes);
}

void link_status(const struct link *link, struct link_report *report)
{
	DistributedFs__LinkStatus *status = &report->status;
	const struct config_node *at =
		link->ready ? place_of(link) : &link->node;

	distributed_fs__link_status__init(status);
	status->node = link->node.id;
	status->name = (char *)link->node.name;
	status->address = (char *)at->address;
	status->port = port_of(link->links, at);
	status->out = link->ready;
	status->in = link->in != NULL;
	status->out_ns = clock_raw_ns() - link->ready_raw_ns;
	status->why = (char *)why_not_ready(link);
	status->n_clones =
		seat_clones(&link->seat, clock_raw_ns(), report->clones);
	status->clones = (char **)report->clones;
	report_traffic(link, status);
}

static void add_link(struct links *links, const struct config_node *node)
{
	struct link *link = calloc(1, links->kind->link_bytes);

	CHECK(link != NULL);
	CHECK(links->count < LINKS_MAX);
	link->links = links;
	link->ctx = links->ctx;
	link->node = *node;
	link->redial_sec = REDIAL_MIN_SEC;
	link->ready_raw_ns = clock_raw_ns();
	ev_timer_init(&link->redial, on_redial, 0., 0.);
	link->redial.data = link;
	links->list[links->count++] = link;
	if (links->kind->added != NULL)
		links->kind->added(link);
	dial(link);
}

/* Off the list first: callbacks of the owner must not find this peer any more.
 */
static void remove_link(struct links *links, uint32_t i)
{
	struct link *link = links->list[i];

	memmove(links->list + i, links->list + i + 1,
		(--links->count - i) * sizeof(links->list[0]));
	close_dialled(link);
	ev_timer_stop(links->ev, &link->redial);
	link_close_accepted(link);
	if (links->kind->removed != NULL)
		links->kind->removed(link);
	free(link);
}

static bool is_wanted(const struct links *links, const struct config_node *node)
{
	for (uint32_t i = 0; i < links->wanted_count; i++) {
		const struct config_node *wanted = &links->wanted[i];

		if (wanted->id == node->id)
			return strcmp(wanted->name, node->name) == 0 &&
			       same_place(links, wanted, node) &&
			       memcmp(wanted->key, node->key,
				      sizeof(node->key)) == 0;
	}
	return false;
}

static void close_connections(struct links *links)
{
	for (uint32_t i = 0; i < links->count; i++) {
		close_dialled(links->list[i]);
		link_close_accepted(links->list[i]);
	}
}

static void on_update(struct ev_loop *ev, ev_prepare *watcher, int revents)
{
	struct links *links = watcher->data;

	(void)revents;
	ev_prepare_stop(ev, watcher);
	if (links->greet_again)
		close_connections(links);
	links->greet_again = false;
	for (uint32_t i = links->count; i-- > 0;) {
		if (is_wanted(links, &links->list[i]->node))
			continue;
		log_notice("%s %s: removed or changed; closing its links",
			   links->kind->name, links->list[i]->node.name);
		remove_link(links, i);
	}
	for (uint32_t i = 0; i < links->wanted_count; i++) {
		struct link *link = links_find(links, links->wanted[i].id);

		if (link != NULL)
			dial_at_once(link);
		else
			add_link(links, &links->wanted[i]);
	}
}

void links_set(struct links *links, const struct config_node *nodes,
	       uint32_t count)
{
	links->wanted_count = 0;
	for (uint32_t i = 0; i < count; i++) {
		CHECK(links->wanted_count < LINKS_MAX);
		if (nodes[i].id != links->self.id)
			links->wanted[links->wanted_count++] = nodes[i];
	}
	ev_prepare_start(links->ev, &links->update);
}

/* Nodes may share a host: a port that this node once had may be a peer's now.
 */
static bool is_of_a_peer(const struct links *links,
			 const struct config_node *place)
{
	const uint16_t port = port_of(links, place);

	for (uint32_t i = 0; i < links->wanted_count; i++) {
		const struct config_node *peer = &links->wanted[i];

		if (strcmp(peer->address, place->address) == 0 &&
		    (peer->raft_port == port || peer->storage_port == port))
			return true;
	}
	return false;
}

void links_set_fallbacks(struct links *links,
			 const struct config_members *nodes)
{
	const struct config_node *own;

	CHECK(links->fallbacks.count == 0);
	links->fallbacks = *nodes;
	own = fallback_of(links, &links->self);
	if (own == NULL || !ports_address_is_local(own->address) ||
	    is_of_a_peer(links, own) ||
	    (host_may_overlap(own->address, links->self.address) &&
	     (port_of(links, own) == links->self.raft_port ||
	      port_of(links, own) == links->self.storage_port)))
		return;
	links->fallback_listener =
		listener_tcp(links->ev, names_listen(own->address),
			     port_of(links, own), on_accepted, links);
}

const struct config_node *links_own_place(const struct links *links)
{
	return links->fallback_listener != NULL
		       ? fallback_of(links, &links->self)
		       : &links->self;
}

void link_learn_place(struct link *link, const struct config_node *place,
		      bool both_moved)
{
	if (link->ready || same_place(link->links, place, &link->node) ||
	    config_node_fault(place) != NULL)
		return;
	if (both_moved)
		link->told = *place;
	else
		snprintf(link->why_down, sizeof(link->why_down),
			 "it has moved to %.46s; see MOVING NODES in raftfs(7)",
			 place->address);
}

void links_greet_again(struct links *links)
{
	links->greet_again = true;
	ev_prepare_start(links->ev, &links->update);
}

/* ---- life ---- */

struct links *links_new(struct ev_loop *ev, const struct links_kind *kind,
			const struct config_node *self,
			const struct node_key *key, uint64_t incarnation,
			void *ctx)
{
	struct links *links = calloc(1, sizeof(*links));

	CHECK(incarnation != 0);
	if (links == NULL)
		return NULL;
	links->ev = ev;
	links->kind = kind;
	links->ctx = ctx;
	links->self = *self;
	links->incarnation = incarnation;
	ev_prepare_init(&links->update, on_update);
	links->update.data = links;
	ev_prepare_init(&links->look, on_look);
	links->look.data = links;
	ev_prepare_start(ev, &links->look);
	links->tls = tls_new(key);
	if (links->tls != NULL)
		links->listener =
			listener_tcp(ev, names_listen(self->address),
				     port_of(links, self), on_accepted, links);
	if (links->listener == NULL) {
		links_free(links);
		return NULL;
	}
	return links;
}

void links_free(struct links *links)
{
	struct inbound *in, *next;

	if (links == NULL)
		return;
	ev_prepare_stop(links->ev, &links->update);
	ev_prepare_stop(links->ev, &links->look);
	while (links->count > 0)
		remove_link(links, links->count - 1);
	DL_FOREACH_SAFE (links->inbound, in, next)
		close_inbound(in);
	listener_free(links->listener);
	listener_free(links->fallback_listener);
	tls_free(links->tls);
	free(links);
}
