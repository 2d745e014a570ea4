/* Links between two nodes on one loop, over real TLS on loopback. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <arpa/inet.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/links.h"
#include "proto/tls.h"
#include "storage.pb-c.h"
#include "tests/unit/ports.h"

struct side {
	struct links *links;
	const struct node_key *key;
	struct config_node self;
	const char *refusal; /* NULL: any hello is accepted */
	unsigned int called_clone;
	bool slow; /* hold questions in `asking` */
	struct inbound *asking;
	unsigned int added, removed, lost_dialled, lost_accepted, answers;
};

static struct {
	struct ev_loop *ev;
	struct node_key keys[3];
	struct side
		sides[3]; /* the third is another process of the second node */
} f;

static void on_added(struct link *link)
{
	((struct side *)link->ctx)->added++;
}

static void on_removed(struct link *link)
{
	((struct side *)link->ctx)->removed++;
}

static void send_hello(struct link *link)
{
	DistributedFs__StorageHello hello = DISTRIBUTED_FS__STORAGE_HELLO__INIT;

	hello.incarnation = links_incarnation(link->links);
	assert_int_equal(
		conn_send(link->out, FRAME_STORAGE_HELLO, &hello.base, -1),
		RFS_ERR_OK);
}

static void on_answer(struct link *link, const struct frame *frame)
{
	struct side *side = link->ctx;

	if (link->ready) {
		side->answers++;
		return;
	}
	DistributedFs__StorageHelloReply *reply = (void *)frame_unpack(
		frame, &distributed_fs__storage_hello_reply__descriptor);

	side->called_clone += strstr(reply->reason, "is a clone") != NULL;
	if (reply->reason[0] == '\0')
		(void)!link_accepted(link, reply->incarnation);
	else
		link_refused(link, REFUSALS_CODE_OTHER, reply->reason, 0.);
	frame_free(reply);
}

static void on_lost(struct link *link, bool dialled)
{
	struct side *side = link->ctx;

	if (dialled)
		side->lost_dialled++;
	else
		side->lost_accepted++;
}

static struct link *on_hello(struct inbound *in, const struct frame *frame)
{
	struct side *side = in->ctx;
	DistributedFs__StorageHelloReply reply =
		DISTRIBUTED_FS__STORAGE_HELLO_REPLY__INIT;
	DistributedFs__StorageHello *hello = (void *)frame_unpack(
		frame, &distributed_fs__storage_hello__descriptor);
	struct link *link = links_at(side->links, 0);
	char why[LINK_REFUSED_MAX];

	assert_int_equal(frame->type, FRAME_STORAGE_HELLO);
	reply.reason = (char *)side->refusal;
	if (link == NULL)
		reply.reason = (char *)"no peer";
	else if (link_judge_hello(link, in, hello->incarnation, why) !=
		 SEAT_GRANTED)
		reply.reason = why;
	frame_free(hello);
	reply.incarnation = links_incarnation(in->links);
	assert_int_equal(
		inbound_send(in, FRAME_STORAGE_HELLO_REPLY, &reply.base),
		RFS_ERR_OK);
	return reply.reason ? NULL : link;
}

static void on_frame(struct inbound *in, const struct frame *frame)
{
	struct side *side = in->ctx;

	(void)frame;
	if (side->slow) {
		inbound_hold(in, 7);
		side->asking = in;
		return;
	}
	assert_int_equal(inbound_send(in, FRAME_PEER_PONG, NULL), RFS_ERR_OK);
}

static const struct links_kind kind = {
	.name = "test",
	.link_bytes = sizeof(struct link),
	.port_at = offsetof(struct config_node, storage_port),
	.queue_bytes = 1 << 20,
	.added = on_added,
	.removed = on_removed,
	.greet = send_hello,
	.answer = on_answer,
	.lost = on_lost,
	.hello = on_hello,
	.frame = on_frame,
};

/* Side i begins, and has the other one for its peer. */
static void start(unsigned int i)
{
	static uint64_t incarnation;
	struct side *side = &f.sides[i];

	side->links = links_new(f.ev, &kind, &side->self, side->key,
				++incarnation, side);
	assert_non_null(side->links);
	links_set(side->links, &f.sides[i == 0].self, 1);
}

static void stop(unsigned int i)
{
	links_free(f.sides[i].links);
	f.sides[i].links = NULL;
}

static int setup(void **state)
{
	(void)state;
	memset(&f, 0, sizeof(f));
	keys_init();
	f.ev = ev_loop_new(EVFLAG_AUTO);
	for (unsigned int i = 0; i < 3; i++)
		assert_int_equal(keys_generate(&f.keys[i]), RFS_ERR_OK);
	for (unsigned int i = 0; i < 2; i++) {
		struct config_node *self = &f.sides[i].self;

		f.sides[i].key = &f.keys[i];
		self->id = i + 1;
		strcpy(self->name, i == 0 ? "n1" : "n2");
		strcpy(self->address, "127.0.0.1");
		self->storage_port = ports_take();
		memcpy(self->key, f.keys[i].public_key, sizeof(self->key));
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	stop(0);
	stop(1);
	stop(2);
	ev_loop_destroy(f.ev);
	return 0;
}

static void turn_until(bool (*done)(void))
{
	for (int i = 0; i < 20000 && !done(); i++) {
		ev_run(f.ev, EVRUN_NOWAIT);
		usleep(1000);
	}
	assert_true(done());
}

static bool is_ready(unsigned int i)
{
	const struct link *link = links_at(f.sides[i].links, 0);

	return link && link->ready && link->in;
}

static bool both_ready(void)
{
	return is_ready(0) && is_ready(1);
}

static void ask(void)
{
	assert_int_equal(conn_send(links_find(f.sides[0].links, 2)->out,
				   FRAME_PEER_PING, NULL, -1),
			 RFS_ERR_OK);
}

static bool first_has_answer(void)
{
	return f.sides[0].answers == 1;
}

static void a_question_is_answered_on_its_connection(void **state)
{
	(void)state;
	start(0);
	start(1);
	turn_until(both_ready);
	ask();
	turn_until(first_has_answer);
	assert_int_equal(f.sides[1].answers, 0);
}

static bool first_lost_both(void)
{
	return f.sides[0].lost_dialled == 1 && f.sides[0].lost_accepted == 1;
}

static void a_lost_peer_is_reported_and_dialled_again(void **state)
{
	(void)state;
	start(0);
	start(1);
	turn_until(both_ready);
	stop(1);
	turn_until(first_lost_both);
	start(1);
	turn_until(both_ready);
	assert_int_equal(f.sides[0].added, 1);
}

static void open_lane_and_ask(void)
{
	start(0);
	start(1);
	turn_until(both_ready);
	struct link *link = links_at(f.sides[0].links, 0);

	assert_ptr_equal(link_lane(link, 0), link->out);
	link_open_lanes(link, 1);
	assert_int_equal(
		conn_send(link_lane(link, 0), FRAME_PEER_PING, NULL, -1),
		RFS_ERR_OK);
}

static bool first_lost_dialled(void)
{
	return f.sides[0].lost_dialled == 1 && f.sides[1].lost_accepted == 1;
}

static void a_lane_is_answered_apart_and_ends_with_its_link(void **state)
{
	(void)state;
	open_lane_and_ask();
	conn_pause(links_at(f.sides[1].links, 0)->in->conn);
	turn_until(first_has_answer);
	links_pause(f.sides[1].links, false);
	shutdown(conn_fd(link_lane(links_at(f.sides[0].links, 0), 0)),
		 SHUT_RDWR);
	turn_until(first_lost_dialled);
	turn_until(both_ready);
}

static bool first_lost_one(void)
{
	return f.sides[0].lost_dialled == 1;
}

static void a_lane_needs_a_hello_that_stands(void **state)
{
	(void)state;
	open_lane_and_ask();
	conn_pause(links_at(f.sides[0].links, 0)->out);
	links_greet_again(f.sides[1].links);
	turn_until(first_lost_one);
	assert_int_equal(f.sides[0].answers, 0);
}

static bool first_is_refused(void)
{
	return links_at(f.sides[0].links, 0) &&
	       links_at(f.sides[0].links, 0)->refused[0] != '\0';
}

static void a_refused_node_gets_the_reason_and_tries_again(void **state)
{
	(void)state;
	f.sides[1].refusal = "no";
	start(0);
	start(1);
	turn_until(first_is_refused);
	assert_false(links_at(f.sides[0].links, 0)->ready);
	f.sides[1].refusal = NULL;
	turn_until(both_ready);
	assert_string_equal(links_at(f.sides[0].links, 0)->refused, "");
}

static void a_node_with_another_key_is_not_dialled_to(void **state)
{
	(void)state;
	f.sides[1].key = &f.keys[2];
	start(0);
	start(1);
	turn_until(first_is_refused);
	assert_false(links_at(f.sides[0].links, 0)->ready);
}

static bool first_has_no_peer(void)
{
	return f.sides[0].removed == 1 && f.sides[1].lost_dialled == 1;
}

static void a_removed_node_is_hung_up_on(void **state)
{
	(void)state;
	start(0);
	start(1);
	turn_until(both_ready);
	links_set(f.sides[0].links, NULL, 0);
	turn_until(first_has_no_peer);
	assert_null(links_at(f.sides[0].links, 0));
	assert_int_equal(f.sides[0].lost_dialled, 0);
}

static bool first_moved(void)
{
	return f.sides[0].added == 2 && is_ready(0);
}

static void a_node_with_a_new_address_is_dialled_there(void **state)
{
	(void)state;
	start(0);
	start(1);
	turn_until(both_ready);
	stop(1);
	f.sides[1].self.storage_port = ports_take();
	start(1);
	links_set(f.sides[0].links, &f.sides[1].self, 1);
	turn_until(first_moved);
}

static bool second_is_asked(void)
{
	return f.sides[1].asking != NULL;
}

static bool second_lost_its_caller(void)
{
	return f.sides[1].lost_accepted == 1;
}

static void an_answer_may_come_after_its_connection_is_gone(void **state)
{
	struct inbound *in;

	(void)state;
	f.sides[1].slow = true;
	start(0);
	start(1);
	turn_until(both_ready);
	ask();
	turn_until(second_is_asked);
	in = f.sides[1].asking;
	assert_int_equal(in->held_bytes, 7);
	stop(0);
	turn_until(second_lost_its_caller);
	assert_int_equal(inbound_send(in, FRAME_PEER_PONG, NULL),
			 RFS_ERR_CLOSED);
	inbound_release(in, 7);
}

static void start_clone(void)
{
	f.sides[2].key = f.sides[1].key;
	f.sides[2].self = f.sides[1].self;
	f.sides[2].self.storage_port = ports_take();
	start(2);
}

static bool clone_is_told(void)
{
	return f.sides[2].called_clone > 0;
}

static void a_connected_node_keeps_its_place_against_a_clone(void **state)
{
	(void)state;
	start(0);
	start(1);
	turn_until(both_ready);
	start_clone();
	turn_until(clone_is_told);
	assert_true(both_ready());
	assert_int_equal(f.sides[1].lost_dialled + f.sides[1].lost_accepted, 0);
	assert_int_equal(f.sides[0].answers + f.sides[1].answers, 0);
}

static bool first_has_a_caller(void)
{
	return links_at(f.sides[0].links, 0) &&
	       links_at(f.sides[0].links, 0)->in;
}

static void a_clone_that_came_first_gives_way_to_the_answer(void **state)
{
	(void)state;
	start(0);
	start_clone();
	turn_until(first_has_a_caller);
	f.sides[0].self.storage_port = ports_take(); /* the node cannot dial */
	start(1);
	turn_until(clone_is_told);
	assert_false(first_has_a_caller());
}

static int strangers[LINKS_INBOUND_MAX + 1];

/* How many of them the other side has closed. */
static unsigned int strangers_refused(void)
{
	unsigned int count = 0;
	char byte;

	for (unsigned int i = 0; i <= LINKS_INBOUND_MAX; i++)
		count += recv(strangers[i], &byte, 1, MSG_DONTWAIT) == 0;
	return count;
}

static bool one_refused(void)
{
	return strangers_refused() >= 1;
}

static void connections_over_the_limit_are_refused(void **state)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	(void)state;
	start(0);
	to.sin_port = htons(f.sides[0].self.storage_port);
	for (unsigned int i = 0; i <= LINKS_INBOUND_MAX; i++) {
		strangers[i] = socket(AF_INET, SOCK_STREAM, 0);
		assert_int_equal(connect(strangers[i], (struct sockaddr *)&to,
					 sizeof(to)),
				 0);
	}
	turn_until(one_refused);
	for (unsigned int i = 0; i <= LINKS_INBOUND_MAX; i++)
		close(strangers[i]);
	/* There is room again for the peer. */
	start(1);
	turn_until(both_ready);
}

static bool was_closed;

static void on_stranger_frame(struct conn *conn, void *ctx,
			      const struct frame *frame)
{
	(void)conn;
	(void)ctx;
	fail_msg("a frame of type %u for a stranger", frame->type);
}

static void on_stranger_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)ctx;
	(void)why;
	was_closed = true;
}

static bool stranger_is_closed(void)
{
	return was_closed;
}

static void a_connection_without_a_hello_is_closed(void **state)
{
	const struct conn_events events = {.frame = on_stranger_frame,
					   .closed = on_stranger_closed};
	struct tls *tls = tls_new(&f.keys[2]);

	(void)state;
	start(0);
	assert_non_null(conn_dial_tls(f.ev, tls, f.sides[0].self.address,
				      f.sides[0].self.storage_port,
				      f.sides[0].self.key, 4096, &events,
				      NULL));
	turn_until(stranger_is_closed);
	tls_free(tls);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_question_is_answered_on_its_connection),
		TEST(a_lost_peer_is_reported_and_dialled_again),
		TEST(a_refused_node_gets_the_reason_and_tries_again),
		TEST(a_node_with_another_key_is_not_dialled_to),
		TEST(a_connected_node_keeps_its_place_against_a_clone),
		TEST(a_clone_that_came_first_gives_way_to_the_answer),
		TEST(a_removed_node_is_hung_up_on),
		TEST(a_lane_is_answered_apart_and_ends_with_its_link),
		TEST(a_lane_needs_a_hello_that_stands),
		TEST(a_node_with_a_new_address_is_dialled_there),
		TEST(an_answer_may_come_after_its_connection_is_gone),
		TEST(connections_over_the_limit_are_refused),
		TEST(a_connection_without_a_hello_is_closed),
	};

	signal(SIGPIPE, SIG_IGN); /* as the daemons do */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
