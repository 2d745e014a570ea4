/* New keys on a connection that lives long: a conn at one end, OpenSSL by hand at
 * the other, so that KeyUpdate messages (RFC 8446, section 4.6.3) can be counted
 * and asked for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <openssl/err.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/conn.h"
#include "proto/peer.pb-c.h"
#include "proto/tls.h"

#define BODY_BYTES  10000
#define QUEUE_BYTES (64u * 1024 * 1024)

struct world {
	struct ev_loop *loop;
	struct tls *tls;
	struct conn *conn;
	bool opened, closed;
	int got; /* frames, by conn */

	SSL *peer; /* the other end, non-blocking */
	int peer_fd;
	int key_updates; /* from conn */
	size_t peer_got; /* bytes of frames */
};

static void on_opened(struct conn *conn, void *ctx)
{
	(void)conn;
	((struct world *)ctx)->opened = true;
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	(void)conn;
	assert_int_equal(frame->type, FRAME_PEER_SNAPSHOT_CHUNK);
	((struct world *)ctx)->got++;
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct world *w = ctx;

	(void)conn;
	(void)why;
	w->closed = true;
	w->conn = NULL;
}

static const struct conn_events events = { .opened = on_opened,
					   .frame = on_frame,
					   .closed = on_closed };

static void on_message(int writes, int version, int type, const void *data,
		       size_t bytes, SSL *ssl, void *ctx)
{
	struct world *w = ctx;

	(void)version;
	(void)ssl;
	if (!writes && type == SSL3_RT_HANDSHAKE && bytes > 0 &&
	    *(const uint8_t *)data == SSL3_MT_KEY_UPDATE)
		w->key_updates++;
}

/* One turn of both ends. */
static void turn(struct world *w)
{
	uint8_t data[65536];
	size_t got;

	ev_run(w->loop, EVRUN_NOWAIT);
	while (SSL_read_ex(w->peer, data, sizeof(data), &got) == 1)
		w->peer_got += got;
	assert_int_not_equal(SSL_get_error(w->peer, 0), SSL_ERROR_SSL);
	assert_false(w->closed);
}

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));
	struct node_key key;
	int fds[2];

	signal(SIGPIPE, SIG_DFL);
	keys_init();
	assert_int_equal(keys_generate(&key), RFS_ERR_OK);
	w->tls = tls_new(&key);
	w->loop = ev_loop_new(EVFLAG_AUTO);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
				    fds),
			 0);
	w->conn = conn_accept_tls(w->loop, w->tls, fds[0], NULL, QUEUE_BYTES,
				  &events, w);
	w->peer_fd = fds[1];
	w->peer = tls_client_session(w->tls, fds[1]);
	SSL_set_msg_callback(w->peer, on_message);
	SSL_set_msg_callback_arg(w->peer, w);
	while (SSL_do_handshake(w->peer) != 1 || !w->opened)
		ev_run(w->loop, EVRUN_NOWAIT);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	if (w->conn)
		conn_close(w->conn);
	SSL_free(w->peer);
	close(w->peer_fd);
	tls_free(w->tls);
	ev_loop_destroy(w->loop);
	free(w);
	return 0;
}

static void say(struct world *w)
{
	static uint8_t data[BODY_BYTES];
	DistributedFs__SnapshotChunk chunk =
		DISTRIBUTED_FS__SNAPSHOT_CHUNK__INIT;

	chunk.data.data = data;
	chunk.data.len = sizeof(data);
	assert_int_equal(conn_send(w->conn, FRAME_PEER_SNAPSHOT_CHUNK,
				   &chunk.base, -1),
			 RFS_ERR_OK);
}

/* A frame as `say` makes it. */
static size_t frame_bytes(uint8_t to[FRAME_HEAD_BYTES + BODY_BYTES + 16])
{
	static uint8_t data[BODY_BYTES];
	DistributedFs__SnapshotChunk chunk =
		DISTRIBUTED_FS__SNAPSHOT_CHUNK__INIT;
	size_t body;

	chunk.data.data = data;
	chunk.data.len = sizeof(data);
	body = protobuf_c_message_pack(&chunk.base, to + FRAME_HEAD_BYTES);
	frame_head_encode(&(struct frame_head){ (uint32_t)body,
						FRAME_PEER_SNAPSHOT_CHUNK,
						FRAME_VERSION },
			  to);
	return FRAME_HEAD_BYTES + body;
}

static void a_key_is_renewed_after_so_many_records(void **state)
{
	struct world *w = *state;
	uint8_t frame[FRAME_HEAD_BYTES + BODY_BYTES + 16];
	size_t bytes = frame_bytes(frame);

	conn_limit_key(w->conn, 3);
	for (size_t i = 1; i <= 12; i++) {
		say(w);
		while (w->peer_got < i * bytes)
			turn(w);
	}
	assert_in_range(w->key_updates, 3, 4);
}

/* The peer wants new keys both ways, again and again, while neither end can write
 * all it has, nor its answer. */
static void new_keys_are_taken_while_writes_are_pending(void **state)
{
	struct world *w = *state;
	uint8_t frame[FRAME_HEAD_BYTES + BODY_BYTES + 16];
	const size_t bytes = frame_bytes(frame);
	const int frame_count = 300;
	size_t sent = 0, done;
	int asked = 0;

	conn_limit_key(w->conn, 5);
	for (int i = 0; i < frame_count; i++)
		say(w);
	for (int i = 0; i < 20; i++)
		ev_run(w->loop, EVRUN_NOWAIT); /* the socket is full */
	for (int i = 0; i < frame_count;) {
		/* Refused while a record is on its way. */
		if (sent == 0 && i % 10 == 0)
			asked += SSL_key_update(w->peer,
						SSL_KEY_UPDATE_REQUESTED);
		ERR_clear_error();
		if (SSL_write_ex(w->peer, frame + sent, bytes - sent, &done) ==
		    1) {
			sent += done;
			i += sent == bytes;
			sent %= bytes;
			continue;
		}
		assert_int_not_equal(SSL_get_error(w->peer, 0), SSL_ERROR_SSL);
		turn(w);
	}
	while (w->got < frame_count ||
	       w->peer_got < (size_t)frame_count * bytes)
		turn(w);
	assert_true(asked > 10);
	assert_true(w->key_updates > 10);
}

static void a_write_to_a_closed_peer_raises_no_signal(void **state)
{
	struct world *w = *state;

	/* No end of file is seen, so the write comes first. */
	assert_int_equal(shutdown(w->peer_fd, SHUT_RD), 0);
	say(w);
	while (!w->closed)
		ev_run(w->loop, EVRUN_ONCE);
	assert_int_equal(w->got, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			a_write_to_a_closed_peer_raises_no_signal, set_up,
			tear_down),
		cmocka_unit_test_setup_teardown(
			a_key_is_renewed_after_so_many_records, set_up,
			tear_down),
		cmocka_unit_test_setup_teardown(
			new_keys_are_taken_while_writes_are_pending, set_up,
			tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
