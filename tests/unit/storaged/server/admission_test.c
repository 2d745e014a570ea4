/* A user at its limits is told so, and others are served. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/units.h"
#include "common/version.h"
#include "proto/address.h"
#include "proto/sockets.h"
#include "storaged/server/admission.h"
#include "storaged/server/serve.h"
#include "tests/unit/storaged/trio.h"

#define GREEDY	   65534u
#define CLIENTS	   4
#define FRAME_BODY 1000000u

/* One node with small limits. Its clients are root, unless they say so. */
static int one(void **state)
{
	struct trio *trio = trio_new(1);
	struct config *config = &trio->nodes[0].s.config;

	config->storage.clients.per_user = CLIENTS;
	config->storage.flight.per_user = 3 * MIB;
	config->storage.sessions.per_user = 2;
	config->storage.open_files.per_user = 3;
	assert_int_equal(chmod(trio->nodes[0].dir, 0755), 0);
	*state = trio;
	return 0;
}

static int end(void **state)
{
	trio_free(*state);
	return 0;
}

static int connect_greedy(struct trio *trio)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s", trio->nodes[0].dir,
		 SOCKETS_FILES);
	assert_int_equal(seteuid(GREEDY), 0);
	int fd = address_connect(path);

	assert_int_equal(seteuid(0), 0);
	assert_true(fd >= 0);
	return fd;
}

/* Let storaged do what it can do now: root asks something, and is answered. */
static void serve_root(struct trio *trio)
{
	for (int i = 0; i < 3; i++)
		assert_int_equal(trio_read(trio, 1, 1, 0, 1), RFS_ERR_ISDIR);
}

static void send_all(int fd, const void *data, size_t bytes)
{
	assert_int_equal(send(fd, data, bytes, MSG_NOSIGNAL | MSG_DONTWAIT),
			 bytes);
}

static void send_request(int fd, const DistributedFs__FileRequest *request)
{
	uint8_t image[FRAME_HEAD_BYTES + 1024];
	struct frame_head head = {.type = FRAME_FILES_REQUEST,
				  .version = FRAME_VERSION};
	DistributedFs__FileRequest named = *request;

	named.release = RAFTFS_VERSION;
	head.body_bytes = (uint32_t)protobuf_c_message_pack(
		&named.base, image + FRAME_HEAD_BYTES);
	frame_head_encode(&head, image);
	send_all(fd, image, FRAME_HEAD_BYTES + head.body_bytes);
}

/* The next answer; storaged runs until it is there. */
static DistributedFs__FileReply *receive(struct trio *trio, int fd)
{
	static uint8_t body[2 * MIB];
	uint8_t image[FRAME_HEAD_BYTES];
	struct frame_head head;

	while (recv(fd, image, sizeof(image), MSG_DONTWAIT | MSG_PEEK) < 0)
		serve_root(trio);
	assert_int_equal(recv(fd, image, sizeof(image), 0), sizeof(image));
	assert_int_equal(frame_head_decode(image, &head), RFS_ERR_OK);
	for (size_t got = 0; got < head.body_bytes;) {
		ssize_t more = recv(fd, body + got, head.body_bytes - got,
				    MSG_DONTWAIT);

		if (more > 0)
			got += (size_t)more;
		else
			serve_root(trio);
	}
	return distributed_fs__file_reply__unpack(NULL, head.body_bytes, body);
}

static void expect_refusal(struct trio *trio, int fd, uint64_t id,
			   enum rfs_err err, const char *option)
{
	DistributedFs__FileReply *reply = receive(trio, fd);

	assert_int_equal(reply->id, id);
	assert_int_equal(reply->err, err);
	assert_non_null(strstr(reply->reason, "uid 65534"));
	assert_non_null(strstr(reply->reason, option));
	distributed_fs__file_reply__free_unpacked(reply, NULL);
}

static void connections_beyond_the_limit_are_told_so(void **state)
{
	struct trio *trio = *state;
	int fds[CLIENTS + 3];
	char byte;

	for (int i = 0; i < CLIENTS + 3; i++)
		fds[i] = connect_greedy(trio);
	for (int i = CLIENTS; i < CLIENTS + 3; i++) {
		expect_refusal(trio, fds[i], 0, RFS_ERR_LIMIT,
			       "storage.clients_per_user");
		assert_int_equal(recv(fds[i], &byte, 1, 0), 0);
	}
	serve_root(trio);
	assert_int_equal(serve_clients(trio->nodes[0].s.serve), CLIENTS + 1);
	for (int i = 0; i < CLIENTS + 3; i++)
		close(fds[i]);
	while (serve_clients(trio->nodes[0].s.serve) > 1)
		serve_root(trio);
	close(connect_greedy(trio));
}

/* The beginning of a request for FRAME_BODY bytes. */
static void begin_request(int fd, uint8_t id)
{
	uint8_t part[FRAME_HEAD_BYTES + 2 + CONN_BEGUN_BYTES] = {0};

	frame_head_encode(&(struct frame_head){FRAME_BODY, FRAME_FILES_REQUEST,
					       FRAME_VERSION},
			  part);
	part[FRAME_HEAD_BYTES] = 0x08;
	part[FRAME_HEAD_BYTES + 1] = id;
	send_all(fd, part, sizeof(part));
}

static void unfinished_requests_count_whole(void **state)
{
	struct trio *trio = *state;
	int fds[CLIENTS];

	for (int i = 0; i < CLIENTS; i++) {
		fds[i] = connect_greedy(trio);
		begin_request(fds[i], (uint8_t)(i + 1));
		serve_root(trio);
	}
	expect_refusal(trio, fds[3], 4, RFS_ERR_BUSY,
		       "storage.flight_per_user");
	assert_int_equal(
		share_count(share_of(trio->nodes[0].s.user_limits, GREEDY),
			    SHARE_FLIGHT),
		3 * (FRAME_HEAD_BYTES + FRAME_BODY));
	for (int i = 0; i < CLIENTS; i++)
		close(fds[i]);
	while (serve_clients(trio->nodes[0].s.serve) > 1)
		serve_root(trio);
	assert_int_equal(
		share_count(share_of(trio->nodes[0].s.user_limits, GREEDY),
			    SHARE_FLIGHT),
		0);
}

static enum rfs_err ask(struct trio *trio, int fd,
			const DistributedFs__FileRequest *request)
{
	send_request(fd, request);
	DistributedFs__FileReply *reply = receive(trio, fd);
	enum rfs_err err = (enum rfs_err)reply->err;

	assert_int_equal(reply->id, request->id);
	distributed_fs__file_reply__free_unpacked(reply, NULL);
	return err;
}

static bool signs_tickets(struct trio *trio)
{
	return ticketing_can_sign(trio->nodes[0].s.ticketing);
}

/* A user can use an inode after looking it up. */
static void look_up(struct trio *trio, int fd, const char *name)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	trio_until(trio, signs_tickets);
	request.id = 1000;
	request.op = DISTRIBUTED_FS__FILE_OP__OP_LOOKUP;
	request.ino = INODE_ROOT;
	request.name.data = (uint8_t *)name;
	request.name.len = strlen(name);
	assert_int_equal(ask(trio, fd, &request), RFS_ERR_OK);
}

/* Answers that nobody reads fill the share, and no more than that. */
static void unread_answers_hold_up_only_who_asked(void **state)
{
	struct trio *trio = *state;
	uint8_t *data = calloc(1, MIB);
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	uint64_t most = 0;
	int answers[2] = {0, 0};
	int fd = connect_greedy(trio);

	assert_int_equal(trio_put(trio, 1, "f", data, MIB), RFS_ERR_OK);
	request.op = DISTRIBUTED_FS__FILE_OP__OP_READ;
	request.ino = trio->reply->attr->ino;
	request.length = MIB;
	look_up(trio, fd, "f");
	for (request.id = 1; request.id <= 50; request.id++) {
		send_request(fd, &request);
		serve_root(trio);
		uint64_t held = share_count(
			share_of(trio->nodes[0].s.user_limits, GREEDY),
			SHARE_FLIGHT);

		most = held > most ? held : most;
	}
	assert_in_range(most, MIB, 3 * MIB);
	for (int i = 0; i < 50; i++) {
		DistributedFs__FileReply *reply = receive(trio, fd);

		assert_true(reply->err == RFS_ERR_OK ||
			    reply->err == RFS_ERR_BUSY);
		answers[reply->err == RFS_ERR_OK]++;
		distributed_fs__file_reply__free_unpacked(reply, NULL);
	}
	assert_true(answers[0] > 0);
	assert_true(answers[1] > 0);
	close(fd);
	free(data);
}

static uint64_t open_session(struct trio *trio, int fd, uint64_t id,
			     enum rfs_err expected)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	uint64_t session = 0;

	request.id = id;
	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	send_request(fd, &request);
	if (expected != RFS_ERR_OK) {
		expect_refusal(trio, fd, id, expected,
			       "storage.sessions_per_user");
		return 0;
	}
	DistributedFs__FileReply *reply = receive(trio, fd);

	assert_int_equal(reply->err, RFS_ERR_OK);
	session = reply->session;
	distributed_fs__file_reply__free_unpacked(reply, NULL);
	return session;
}

static void sessions_have_a_limit_that_a_new_connection_keeps(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	int fd = connect_greedy(trio);

	uint64_t first = open_session(trio, fd, 1, RFS_ERR_OK);

	open_session(trio, fd, 2, RFS_ERR_OK);
	open_session(trio, fd, 3, RFS_ERR_LIMIT);
	close(fd);
	fd = connect_greedy(trio);
	open_session(trio, fd, 4, RFS_ERR_LIMIT);
	request.id = 5;
	request.op = DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION;
	request.session = first;
	assert_int_equal(ask(trio, fd, &request), RFS_ERR_OK);
	open_session(trio, fd, 6, RFS_ERR_OK);
	close(fd);
}

static void open_files_have_a_limit(void **state)
{
	struct trio *trio = *state;
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	int fd = connect_greedy(trio);

	assert_int_equal(trio_put(trio, 1, "f", "1", 1), RFS_ERR_OK);
	request.ino = trio->reply->attr->ino;
	look_up(trio, fd, "f");
	request.session = open_session(trio, fd, 1, RFS_ERR_OK);
	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN;
	for (request.seq = 1; request.seq <= 3; request.seq++) {
		request.id = request.seq + 1;
		assert_int_equal(ask(trio, fd, &request), RFS_ERR_OK);
	}
	request.id = 10;
	send_request(fd, &request);
	expect_refusal(trio, fd, 10, RFS_ERR_LIMIT,
		       "storage.open_files_per_user");
	request.op = DISTRIBUTED_FS__FILE_OP__OP_RELEASE;
	request.id = 11;
	assert_int_equal(ask(trio, fd, &request), RFS_ERR_OK);
	request.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN;
	request.id = 12;
	request.seq++;
	assert_int_equal(ask(trio, fd, &request), RFS_ERR_OK);
	close(fd);
}

/* Another user could delay any writer. */
static void on_a_node_only_root_has_a_lease(void **state)
{
	const DistributedFs__FileOp ops[] = {
		DISTRIBUTED_FS__FILE_OP__OP_LEASE,
		DISTRIBUTED_FS__FILE_OP__OP_LEASES,
		DISTRIBUTED_FS__FILE_OP__OP_LEASE_RETURN,
	};
	uint8_t root_run[COMMAND_RUN_BYTES] = {[0] = 1, [8] = 1};
	struct trio *trio = *state;
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	int fd = connect_greedy(trio);

	request.session = open_session(trio, fd, 1, RFS_ERR_OK);
	request.data = (ProtobufCBinaryData){sizeof(root_run), root_run};
	for (size_t i = 0; i < sizeof(ops) / sizeof(*ops); i++) {
		request.op = ops[i];
		request.id = request.seq = i + 2;
		assert_int_equal(ask(trio, fd, &request), RFS_ERR_NOTSUP);
	}
	close(fd);
}

static void a_client_that_neither_sends_nor_reads_is_dropped(void **state)
{
	struct trio *trio = *state;
	int fd = connect_greedy(trio);
	int idle_fd = connect_greedy(trio);

	begin_request(fd, 1);
	while (share_count(share_of(trio->nodes[0].s.user_limits, GREEDY),
			   SHARE_FLIGHT) == 0)
		serve_root(trio);
	trio->nodes[0].s.config.storage.session_timeout_ns = 10 * NS_PER_MS;
	while (serve_clients(trio->nodes[0].s.serve) > 2)
		serve_root(trio);
	/* It asked for nothing, so it may stay. */
	open_session(trio, idle_fd, 1, RFS_ERR_OK);
	close(fd);
	close(idle_fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(on_a_node_only_root_has_a_lease,
						one, end),
		cmocka_unit_test_setup_teardown(
			connections_beyond_the_limit_are_told_so, one, end),
		cmocka_unit_test_setup_teardown(unfinished_requests_count_whole,
						one, end),
		cmocka_unit_test_setup_teardown(
			unread_answers_hold_up_only_who_asked, one, end),
		cmocka_unit_test_setup_teardown(
			sessions_have_a_limit_that_a_new_connection_keeps, one,
			end),
		cmocka_unit_test_setup_teardown(open_files_have_a_limit, one,
						end),
		cmocka_unit_test_setup_teardown(
			a_client_that_neither_sends_nor_reads_is_dropped, one,
			end),
	};

	if (geteuid() != 0) {
		print_message("off: only root can connect as another user\n");
		return 0;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
