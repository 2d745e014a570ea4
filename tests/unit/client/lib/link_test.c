/* Frames on a TLS link, whose records arrive in pieces of any size. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/link.h"
#include "client/lib/tlslink.h"
#include "common/units.h"
#include "proto/frame.h"

#define WAIT_MS 20000

/* The node's records wait in `records` until the test lets them pass. */
struct world {
	struct tls *tls;
	struct link link;
	struct link_buffer spare;
	SSL *node;
	int node_fd;
	BIO *records;
	uint16_t said_count, heard_count;
	const uint8_t *kept; /* the body that was traded last */
	size_t kept_bytes;
	uint16_t kept_number;
};

static int listen_here(uint16_t *port)
{
	struct sockaddr_in where = {.sin_family = AF_INET,
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t bytes = sizeof(where);
	const int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_false(bind(fd, (struct sockaddr *)&where, bytes));
	assert_false(listen(fd, 1));
	assert_false(getsockname(fd, (struct sockaddr *)&where, &bytes));
	*port = ntohs(where.sin_port);
	return fd;
}

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));
	struct node_key key;
	uint8_t proved[KEY_PUBLIC_BYTES];
	const int on = 1;
	uint16_t port;
	const int listener = listen_here(&port);

	keys_init();
	assert_int_equal(keys_generate(&key), RFS_ERR_OK);
	w->tls = tls_new_in_library(&key);
	link_init(&w->link);
	w->link.ssl = tlslink_open(w->tls, "127.0.0.1", port);
	w->link.fd = SSL_get_fd(w->link.ssl);
	w->node_fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
	close(listener);
	setsockopt(w->node_fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	w->node = tls_server_session(w->tls, w->node_fd);
	while (SSL_do_handshake(w->node) != 1)
		assert_int_not_equal(tlslink_shake_hands(w->link.ssl, proved),
				     RFS_ERR_CLOSED);
	w->records = BIO_new(BIO_s_mem());
	SSL_set0_wbio(w->node, w->records);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	link_fini(&w->link);
	free(w->spare.data);
	SSL_free(w->node);
	close(w->node_fd);
	tls_free(w->tls);
	free(w);
	return 0;
}

static uint8_t byte_of(uint16_t number, size_t at)
{
	return (uint8_t)(number + at * 31 + at / 251);
}

static void say_bytes(struct world *w, const uint8_t *data, size_t bytes,
		      size_t record_bytes)
{
	for (size_t at = 0, sent; at < bytes; at += sent)
		assert_true(SSL_write_ex(w->node, data + at,
					 MIN(record_bytes, bytes - at), &sent));
}

/* The frames follow each other without a new record. A frame's type is its
 * number. */
static void say(struct world *w, const uint32_t *sizes, size_t count,
		size_t record_bytes)
{
	size_t total = count * FRAME_HEAD_BYTES, end = 0;

	for (size_t i = 0; i < count; i++)
		total += sizes[i];
	uint8_t *stream = malloc(total);

	assert_non_null(stream);
	for (size_t i = 0; i < count; i++) {
		const struct frame_head head = {.body_bytes = sizes[i],
						.type = w->said_count++,
						.version = FRAME_VERSION};

		frame_head_encode(&head, stream + end);
		end += FRAME_HEAD_BYTES;
		for (size_t at = 0; at < sizes[i]; at++)
			stream[end++] = byte_of(head.type, at);
	}
	say_bytes(w, stream, end, record_bytes);
	free(stream);
}

static void assert_body(uint16_t number, const uint8_t *body, size_t bytes)
{
	size_t at = 0;

	while (at < bytes && body[at] == byte_of(number, at))
		at++;
	assert_int_equal(at, bytes);
}

/* Trades two of three frames. A traded frame must outlast the next ones. */
static enum rfs_err take_frames(struct world *w)
{
	enum rfs_err err;
	uint16_t type;
	uint8_t *body;
	size_t bytes;

	while ((err = link_frame(&w->link, &type, &body, &bytes)) ==
	       RFS_ERR_OK) {
		assert_int_equal(type, w->heard_count++);
		assert_body(type, body, bytes);
		assert_body(w->kept_number, w->kept, w->kept_bytes);
		if (type % 3 == 2)
			continue;
		assert_true(link_trade(&w->link, &w->spare));
		assert_true(body >= w->spare.data);
		assert_true(body + bytes <= w->spare.data + w->spare.capacity);
		w->kept = body;
		w->kept_bytes = bytes;
		w->kept_number = type;
	}
	return err;
}

/* As the channel: it receives only if poll(2) or the link shows input. */
static enum rfs_err listen_for(struct world *w, int wait_ms)
{
	struct pollfd input = {.fd = w->link.fd, .events = POLLIN};
	enum rfs_err err = RFS_ERR_BUSY;

	while (err == RFS_ERR_BUSY &&
	       (link_has_input(&w->link) || poll(&input, 1, wait_ms) == 1)) {
		err = link_receive(&w->link);
		if (err == RFS_ERR_OK)
			err = take_frames(w);
		wait_ms = 0;
	}
	return err;
}

/* Lets all records pass but their last `held_bytes`. BUSY: the link is well. */
static enum rfs_err pass(struct world *w, size_t piece_bytes, size_t held_bytes)
{
	enum rfs_err err = RFS_ERR_BUSY;
	char *records;
	const size_t bytes =
		(size_t)BIO_get_mem_data(w->records, &records) - held_bytes;

	for (size_t at = 0; at < bytes && err == RFS_ERR_BUSY;) {
		const ssize_t sent =
			send(w->node_fd, records + at,
			     MIN(piece_bytes, bytes - at), MSG_NOSIGNAL);

		at += (size_t)MAX(sent, 0);
		err = listen_for(w, WAIT_MS);
	}
	assert_int_equal(BIO_reset(w->records), 1);
	return err;
}

static void assert_all_arrive(struct world *w, size_t piece_bytes)
{
	struct pollfd input = {.fd = w->link.fd, .events = POLLIN};

	assert_int_equal(pass(w, piece_bytes, 0), RFS_ERR_BUSY);
	while (w->heard_count < w->said_count) {
		assert_int_equal(poll(&input, 1, WAIT_MS), 1);
		assert_int_equal(listen_for(w, 0), RFS_ERR_BUSY);
	}
}

static enum rfs_err await_end(struct world *w, enum rfs_err err)
{
	shutdown(w->node_fd, SHUT_WR);
	while (err == RFS_ERR_BUSY)
		err = listen_for(w, WAIT_MS);
	return err;
}

static void frames_survive_any_division_and_trades(void **state)
{
	static const uint32_t sizes[] = {0,	70000, 1,     MIB + 90, MIB,
					 16376, 40,    16384, 65528,	300001,
					 3,	0,     81920, 131064};
	static const size_t records[] = {TLSLINK_RECORD_BYTES, 16383, 1000};
	static const size_t pieces[] = {1447, 16406, 16407, 100000, 4 * MIB};

	for (size_t r = 0; r < sizeof(records) / sizeof(records[0]); r++)
		for (size_t p = 0; p < sizeof(pieces) / sizeof(pieces[0]);
		     p++) {
			say(*state, sizes, sizeof(sizes) / sizeof(sizes[0]),
			    records[r]);
			assert_all_arrive(*state, pieces[p]);
		}
}

static void single_bytes_make_records_and_frames(void **state)
{
	static const uint32_t sizes[] = {5, 0, 300};

	say(*state, sizes, 3, 1);
	say(*state, sizes, 3, TLSLINK_RECORD_BYTES);
	assert_all_arrive(*state, 1);
}

static void a_record_that_is_cut_off_gives_no_frame(void **state)
{
	struct world *w = *state;

	say(w, (const uint32_t[]){100000, 100000}, 2, TLSLINK_RECORD_BYTES);
	assert_int_equal(await_end(w, pass(w, 5000, 1)), RFS_ERR_CLOSED);
	assert_int_equal(w->heard_count, 1);
	assert_body(w->kept_number, w->kept, w->kept_bytes);
}

static void a_changed_record_gives_no_frame(void **state)
{
	struct world *w = *state;
	char *records;

	say(w, (const uint32_t[]){100000}, 1, TLSLINK_RECORD_BYTES);
	const long bytes = BIO_get_mem_data(w->records, &records);

	records[bytes / 2] ^= 1;
	assert_int_equal(await_end(w, pass(w, MIB, 0)), RFS_ERR_CLOSED);
	assert_int_equal(w->heard_count, 0);
}

static void a_frame_beyond_the_limit_gets_no_memory(void **state)
{
	struct world *w = *state;
	const struct frame_head head = {.body_bytes = FRAME_BODY_BYTES_MAX + 1,
					.version = FRAME_VERSION};
	uint8_t image[FRAME_HEAD_BYTES];

	frame_head_encode(&head, image);
	say_bytes(w, image, sizeof(image), 3);
	assert_int_equal(await_end(w, pass(w, 7, 0)), RFS_ERR_INVALID);
	assert_true(w->link.capacity < MIB);
}

int main(void)
{
#define IN_WORLD(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_WORLD(frames_survive_any_division_and_trades),
		IN_WORLD(single_bytes_make_records_and_frames),
		IN_WORLD(a_record_that_is_cut_off_gives_no_frame),
		IN_WORLD(a_changed_record_gives_no_frame),
		IN_WORLD(a_frame_beyond_the_limit_gets_no_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
