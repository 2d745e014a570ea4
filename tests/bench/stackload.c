/* Load on a node's files.sock by the native protocol, from one thread. It takes
 * less processor time than raftfs-bench(1), so it shows the limits of a node.
 *
 *	stackload SOCKET put|create|lread CLIENTS CONNECTIONS SECONDS BYTES
 *
 * Each client has a session and a file of its own, and one request under way;
 * the clients share the connections. put replaces the file, create makes
 * another each time, lread reads it linearizably and compares. Prints one line
 * of JSON as raftfs-bench(1) does; exit 1 if a request fails.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/check.h"
#include "common/latency.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/version.h"
#include "proto/address.h"
#include "proto/conn.h"
#include "proto/dispatch.h"
#include "proto/files.pb-c.h"

#define CLIENTS_MAX	1024u
#define CONNECTIONS_MAX 256u
#define VALUE_BYTES_MAX 32768u

enum step { OPEN, MAKE, WARM, RUN };

struct client {
	struct conn *conn;
	uint64_t session;
	uint64_t seq;
	uint64_t ino;
	int64_t began_ns;
	enum step step;
	char name[32];
	uint8_t value[VALUE_BYTES_MAX];
};

static struct ev_loop *loop;
static struct client *clients;
static uint32_t client_count, ready_count, under_way;
static struct latency latency;
static size_t value_bytes;
static bool reads, creates;
static int64_t from_ns, until_ns;
static uint64_t done, errors;

static void request(struct client *client, DistributedFs__FileOp op)
{
	DistributedFs__FileRequest asked = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	asked.id = (uint64_t)(client - clients) + 1;
	asked.op = op;
	if (op == DISTRIBUTED_FS__FILE_OP__OP_PUT) {
		if (creates)
			snprintf(client->name, sizeof(client->name),
				 "bench-%d-%u-%u", (int)getpid(),
				 (unsigned int)asked.id,
				 (unsigned int)client->seq);
		asked.session = client->session;
		asked.seq = asked.acked_below = ++client->seq;
		asked.ino = 1;
		asked.name.data = (uint8_t *)client->name;
		asked.name.len = strlen(client->name);
		asked.mode = 0644;
		asked.uid = getuid();
		asked.gid = getgid();
		asked.data.data = client->value;
		asked.data.len = value_bytes;
	} else if (op == DISTRIBUTED_FS__FILE_OP__OP_READ) {
		asked.ino = client->ino;
		asked.length = value_bytes;
	}
	asked.release = RAFTFS_VERSION;
	client->began_ns = clock_raw_ns();
	under_way++;
	CHECK(conn_send(client->conn, FRAME_FILES_REQUEST, &asked.base, -1) ==
	      RFS_ERR_OK);
}

static void go_on(struct client *client)
{
	request(client, reads && client->step == RUN
				? DISTRIBUTED_FS__FILE_OP__OP_READ
				: DISTRIBUTED_FS__FILE_OP__OP_PUT);
}

static void begin_all(void)
{
	from_ns = clock_raw_ns();
	until_ns += from_ns;
	for (uint32_t i = 0; i < client_count; i++) {
		clients[i].step = RUN;
		go_on(&clients[i]);
	}
}

static void count(struct client *client, const DistributedFs__FileReply *reply)
{
	int64_t now_ns = clock_raw_ns();

	if (reads &&
	    (reply->data.len != value_bytes ||
	     memcmp(reply->data.data, client->value, value_bytes) != 0))
		errors++;
	if (now_ns <= until_ns) {
		latency_add(&latency, now_ns - client->began_ns);
		done++;
		go_on(client);
	} else if (under_way == 0) {
		ev_break(loop, EVBREAK_ALL);
	}
}

static void on_reply(void *ctx, void *message)
{
	const DistributedFs__FileReply *reply = message;

	(void)ctx;
	if (reply->id == 0)
		return;
	struct client *client = &clients[reply->id - 1];

	under_way--;
	if (reply->err != RFS_ERR_OK) {
		fprintf(stderr, "stackload: %s\n", reply->reason);
		exit(1);
	}
	switch (client->step) {
	case OPEN:
		client->session = reply->session;
		client->step = MAKE;
		go_on(client);
		return;
	case MAKE:
		client->ino = reply->attr->ino;
		client->step = WARM;
		if (++ready_count == client_count)
			begin_all();
		return;
	case WARM:
	case RUN:
		count(client, reply);
	}
}

static const struct dispatch handlers[] = {
	DISPATCH(FRAME_FILES_REPLY, file_reply, on_reply),
	DISPATCH_END,
};

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	(void)conn;
	CHECK(dispatch_frame(handlers, ctx, frame) == RFS_ERR_OK);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)ctx;
	fprintf(stderr, "stackload: %s\n", rfs_err_text(why));
	exit(1);
}

static const struct conn_events events = {
	.frame = on_frame,
	.closed = on_closed,
};

static double cpu_s(void)
{
	struct rusage used;

	getrusage(RUSAGE_SELF, &used);
	return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
	       (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

static void begin(const char *path, uint32_t shared)
{
	struct conn *conns[CONNECTIONS_MAX];

	CHECK(shared > 0);
	for (uint32_t i = 0; i < shared; i++) {
		int fd = address_connect(path);

		CHECK(fd >= 0);
		conns[i] = conn_adopt(loop, fd, 64 * MIB, &events, NULL);
		CHECK(conns[i] != NULL);
	}
	for (uint32_t i = 0; i < client_count; i++) {
		struct client *client = &clients[i];

		client->conn = conns[i % shared];
		memset(client->value, (int)('a' + i % 26), value_bytes);
		snprintf(client->name, sizeof(client->name), "bench-%u", i);
		request(client, DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION);
	}
}

int main(int argc, char **argv)
{
	uint32_t shared = argc == 7 ? (uint32_t)atoi(argv[4]) : 0;
	double seconds = argc == 7 ? atof(argv[5]) : 0;

	client_count = argc == 7 ? (uint32_t)atoi(argv[3]) : 0;
	value_bytes = argc == 7 ? (size_t)atol(argv[6]) : 0;
	if (client_count < 1 || client_count > CLIENTS_MAX || shared < 1 ||
	    shared > CONNECTIONS_MAX || seconds <= 0 ||
	    value_bytes > VALUE_BYTES_MAX) {
		fprintf(stderr, "usage: stackload SOCKET put|create|lread "
				"CLIENTS CONNECTIONS SECONDS BYTES\n");
		return 2;
	}
	reads = strcmp(argv[2], "lread") == 0;
	creates = strcmp(argv[2], "create") == 0;
	until_ns = (int64_t)(seconds * 1e9);
	clients = calloc(client_count, sizeof(*clients));
	CHECK(clients != NULL);
	loop = ev_default_loop(EVFLAG_AUTO);
	CHECK(loop != NULL);
	begin(argv[1], shared);
	double cpu = cpu_s();

	ev_run(loop, 0);
	printf("{\"op\":\"%s\",\"clients\":%u,\"connections\":%u,\"size\":%zu,"
	       "\"seconds\":%.1f,\"ops\":%llu,\"ops_s\":%.1f,\"p50_us\":%.1f,"
	       "\"p99_us\":%.1f,\"errors\":%llu,\"client_cpu_s\":%.2f}\n",
	       argv[2], client_count, shared, value_bytes, seconds,
	       (unsigned long long)done, (double)done / seconds,
	       (double)latency_percentile_ns(&latency, 500) / 1e3,
	       (double)latency_percentile_ns(&latency, 990) / 1e3,
	       (unsigned long long)errors, cpu_s() - cpu);
	return errors > 0 || done == 0;
}
