/* Load on etcd by its native gRPC interface, for `make bench-stack`: the
 * fastest way there is to use it.
 *
 *	etcdload PORT put|get CLIENTS CONNECTIONS SECONDS BYTES
 *
 * Each client has one call under way and a key of its own; the clients share
 * the connections. put writes BYTES, get reads them linearizably and compares.
 * One thread. Prints one line of JSON as raftfs-bench(1) does; exit 1 if a call
 * fails.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/latency.h"
#include "common/os/clock.h"

#define CLIENTS_MAX	1024
#define CONNECTIONS_MAX 256
#define MESSAGE_BYTES	(64u * 1024)
#define VALUE_BYTES_MAX 32768u
#define WINDOW_BYTES	(16 << 20)

struct connection {
	int fd;
	nghttp2_session *session;
};

struct client {
	struct connection *connection;
	int number;
	int64_t began_ns;
	uint8_t request[MESSAGE_BYTES];
	size_t request_bytes, sent_bytes;
	uint8_t reply[MESSAGE_BYTES];
	size_t reply_bytes;
	bool status_ok;
};

static struct connection connections[CONNECTIONS_MAX];
static struct client *clients;
static struct latency latency;
static size_t value_bytes;
static bool reads, warm;
static int64_t from_ns, until_ns;
static uint64_t done, errors;
static int under_way;

static void die(const char *what)
{
	fprintf(stderr, "etcdload: %s: %s\n", what, strerror(errno));
	exit(1);
}

/* --- messages: field number << 3 | 2, length, bytes --- */

static size_t put_varint(uint8_t *at, size_t value)
{
	size_t bytes = 0;

	for (; value > 127; value >>= 7)
		at[bytes++] = (uint8_t)(value | 128);
	at[bytes++] = (uint8_t)value;
	return bytes;
}

static size_t put_field(uint8_t *at, unsigned int field, const void *data,
			size_t bytes)
{
	size_t used = 0;

	at[used++] = (uint8_t)(field << 3 | 2);
	used += put_varint(at + used, bytes);
	memcpy(at + used, data, bytes);
	return used + bytes;
}

/* PutRequest and RangeRequest both have the key as field 1; the value is field
 * 2 of the former, and a range of one key, linearizable, is the default. */
static void make_request(struct client *client, bool get)
{
	uint8_t *message = client->request + 5, value[VALUE_BYTES_MAX];
	char key[32];
	int key_bytes = snprintf(key, sizeof(key), "bench/%d", client->number);
	size_t bytes = put_field(message, 1, key, (size_t)key_bytes);

	memset(value, 'a' + client->number % 26, value_bytes);
	if (!get)
		bytes += put_field(message + bytes, 2, value, value_bytes);
	client->request[0] = 0; /* not compressed */
	for (int i = 0; i < 4; i++)
		client->request[1 + i] = (uint8_t)(bytes >> (24 - 8 * i));
	client->request_bytes = 5 + bytes;
}

/* --- one call after the other --- */

static ssize_t read_request(nghttp2_session *session, int32_t stream,
			    uint8_t *to, size_t room, uint32_t *flags,
			    nghttp2_data_source *source, void *ctx)
{
	struct client *client = source->ptr;
	size_t bytes = client->request_bytes - client->sent_bytes;

	(void)session;
	(void)stream;
	(void)ctx;
	if (bytes > room)
		bytes = room;
	memcpy(to, client->request + client->sent_bytes, bytes);
	client->sent_bytes += bytes;
	if (client->sent_bytes == client->request_bytes)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)bytes;
}

#define HEADER(name, value)                                                    \
	{(uint8_t *)(name), (uint8_t *)(value), sizeof(name) - 1,              \
	 sizeof(value) - 1, NGHTTP2_NV_FLAG_NONE}

static void call(struct client *client, bool get)
{
	const nghttp2_nv headers[] = {
		HEADER(":method", "POST"),
		HEADER(":scheme", "http"),
		get ? (nghttp2_nv)HEADER(":path", "/etcdserverpb.KV/Range")
		    : (nghttp2_nv)HEADER(":path", "/etcdserverpb.KV/Put"),
		HEADER(":authority", "127.0.0.1"),
		HEADER("te", "trailers"),
		HEADER("content-type", "application/grpc"),
	};
	nghttp2_data_provider body = {.source.ptr = client,
				      .read_callback = read_request};

	make_request(client, get);
	client->sent_bytes = client->reply_bytes = 0;
	client->status_ok = false;
	client->began_ns = clock_raw_ns();
	if (nghttp2_submit_request(client->connection->session, NULL, headers,
				   sizeof(headers) / sizeof(headers[0]), &body,
				   client) < 0)
		die("submit a request");
	under_way++;
}

static bool holds_value(const struct client *client)
{
	uint8_t value[VALUE_BYTES_MAX];

	memset(value, 'a' + client->number % 26, value_bytes);
	return memmem(client->reply, client->reply_bytes, value, value_bytes) !=
	       NULL;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame,
		     const uint8_t *name, size_t name_bytes,
		     const uint8_t *value, size_t bytes, uint8_t flags,
		     void *ctx)
{
	struct client *client = nghttp2_session_get_stream_user_data(
		session, frame->hd.stream_id);

	(void)flags;
	(void)ctx;
	if (client != NULL && name_bytes == 11 &&
	    memcmp(name, "grpc-status", 11) == 0)
		client->status_ok = bytes == 1 && value[0] == '0';
	return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream,
		   const uint8_t *data, size_t bytes, void *ctx)
{
	struct client *client =
		nghttp2_session_get_stream_user_data(session, stream);

	(void)flags;
	(void)ctx;
	if (client != NULL &&
	    bytes <= sizeof(client->reply) - client->reply_bytes) {
		memcpy(client->reply + client->reply_bytes, data, bytes);
		client->reply_bytes += bytes;
	}
	return 0;
}

static int on_end(nghttp2_session *session, int32_t stream, uint32_t error,
		  void *ctx)
{
	struct client *client =
		nghttp2_session_get_stream_user_data(session, stream);
	int64_t now_ns = clock_raw_ns();

	(void)ctx;
	if (client == NULL)
		return 0;
	under_way--;
	if (error != 0 || !client->status_ok ||
	    (warm && reads && !holds_value(client))) {
		errors++;
		return 0;
	}
	if (!warm)
		return 0;
	if (client->began_ns >= from_ns && now_ns <= until_ns) {
		latency_add(&latency, now_ns - client->began_ns);
		done++;
	}
	if (now_ns < until_ns)
		call(client, reads);
	return 0;
}

/* --- connections --- */

static void dial(struct connection *connection, uint16_t port,
		 const nghttp2_session_callbacks *callbacks)
{
	const struct sockaddr_in to = {
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	const nghttp2_settings_entry window = {
		NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES};
	int on = 1;

	connection->fd = socket(AF_INET, SOCK_STREAM, 0);
	if (connection->fd < 0 ||
	    connect(connection->fd, (const void *)&to, sizeof(to)) != 0)
		die("connect");
	setsockopt(connection->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	if (nghttp2_session_client_new(&connection->session, callbacks, NULL) !=
		    0 ||
	    nghttp2_submit_settings(connection->session, NGHTTP2_FLAG_NONE,
				    &window, 1) != 0 ||
	    nghttp2_session_set_local_window_size(connection->session,
						  NGHTTP2_FLAG_NONE, 0,
						  WINDOW_BYTES) != 0)
		die("begin HTTP/2");
}

static void send_all(struct connection *connection)
{
	const uint8_t *data;
	ssize_t bytes;

	while ((bytes = nghttp2_session_mem_send(connection->session, &data)) >
	       0)
		if (send(connection->fd, data, (size_t)bytes, MSG_NOSIGNAL) !=
		    bytes)
			die("send");
}

static void receive(struct connection *connection)
{
	static uint8_t data[256 * 1024];
	ssize_t bytes = recv(connection->fd, data, sizeof(data), 0);

	if (bytes <= 0 || nghttp2_session_mem_recv(connection->session, data,
						   (size_t)bytes) != bytes)
		die("receive");
}

/* Until no call is under way. */
static void run(int count)
{
	struct pollfd ready[CONNECTIONS_MAX];

	for (int i = 0; i < count; i++) {
		ready[i] = (struct pollfd){.fd = connections[i].fd,
					   .events = POLLIN};
		send_all(&connections[i]);
	}
	while (under_way > 0) {
		if (poll(ready, (nfds_t)count, 10000) <= 0)
			die("wait for an answer");
		for (int i = 0; i < count; i++) {
			if (ready[i].revents == 0)
				continue;
			receive(&connections[i]);
			send_all(&connections[i]);
		}
	}
}

static double cpu_s(void)
{
	struct rusage used;

	getrusage(RUSAGE_SELF, &used);
	return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
	       (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

int main(int argc, char **argv)
{
	nghttp2_session_callbacks *callbacks = NULL;
	int count = argc == 7 ? atoi(argv[3]) : 0;
	int shared = argc == 7 ? atoi(argv[4]) : 0;
	double seconds = argc == 7 ? atof(argv[5]) : 0;

	value_bytes = argc == 7 ? (size_t)atol(argv[6]) : 0;
	if (count < 1 || count > CLIENTS_MAX || shared < 1 ||
	    shared > CONNECTIONS_MAX || seconds <= 0 || value_bytes < 1 ||
	    value_bytes > VALUE_BYTES_MAX) {
		fprintf(stderr, "usage: etcdload PORT put|get CLIENTS "
				"CONNECTIONS SECONDS BYTES\n");
		return 2;
	}
	reads = strcmp(argv[2], "get") == 0;
	clients = calloc((size_t)count, sizeof(*clients));
	if (clients == NULL || nghttp2_session_callbacks_new(&callbacks) != 0)
		die("begin");
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks,
								  on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks,
							       on_end);
	for (int i = 0; i < shared; i++)
		dial(&connections[i], (uint16_t)atoi(argv[1]), callbacks);
	/* Every key exists, and every connection is warm, before time counts.
	 */
	for (int i = 0; i < count; i++) {
		clients[i].number = i;
		clients[i].connection = &connections[i % shared];
		call(&clients[i], false);
	}
	run(shared);
	warm = true;
	double cpu = cpu_s();

	from_ns = clock_raw_ns();
	until_ns = from_ns + (int64_t)(seconds * 1e9);
	for (int i = 0; i < count; i++)
		call(&clients[i], reads);
	run(shared);
	printf("{\"op\":\"%s\",\"clients\":%d,\"connections\":%d,\"size\":%zu,"
	       "\"seconds\":%.1f,\"ops\":%llu,\"ops_s\":%.1f,\"p50_us\":%.1f,"
	       "\"p99_us\":%.1f,\"errors\":%llu,\"client_cpu_s\":%.2f}\n",
	       argv[2], count, shared, value_bytes, seconds,
	       (unsigned long long)done, (double)done / seconds,
	       (double)latency_percentile_ns(&latency, 500) / 1e3,
	       (double)latency_percentile_ns(&latency, 990) / 1e3,
	       (unsigned long long)errors, cpu_s() - cpu);
	return errors > 0 || done == 0;
}
