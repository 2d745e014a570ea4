/* A remote client at the level of the protocol, with requests that libraftfs
 * would not send. The tree: /outside, /ci (the export), /ci/dir. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <signal.h>
#include <string.h>

#include "proto/tls.h"
#include "storaged/auth/ticketing.h"
#include "storaged/server/serve.h"
#include "tests/storaged/trio.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name
#define ANON	 65534
#define ANN	 1000

struct handle {
	uint64_t ino;
	uint64_t ticket;
};

static const struct handle top = {.ino = 1};
static struct handle ci, outside; /* as root on the node names them */
static struct trio *trio;
static struct config_client *section;
static struct tls *tls;
static struct conn *conn;
static uint64_t session;
static DistributedFs__FileRequest request;
static DistributedFs__FileWelcome *welcome;
static DistributedFs__FileReply *reply;

static void on_frame(struct conn *from, void *ctx, const struct frame *frame)
{
	(void)from;
	(void)ctx;
	if (frame->type == FRAME_FILES_WELCOME)
		welcome = (void *)frame_unpack(
			frame, &distributed_fs__file_welcome__descriptor);
	else
		reply = (void *)frame_unpack(
			frame, &distributed_fs__file_reply__descriptor);
}

static void on_closed(struct conn *from, void *ctx, enum rfs_err why)
{
	(void)from;
	(void)ctx;
	(void)why;
	conn = NULL;
}

static bool has_heard(struct trio *unused)
{
	(void)unused;
	return welcome != NULL || reply != NULL || conn == NULL;
}

static void forget_answers(void)
{
	frame_free(welcome);
	frame_free(reply);
	welcome = NULL;
	reply = NULL;
}

static void prepare(DistributedFs__FileOp op, struct handle at,
		    const char *name)
{
	distributed_fs__file_request__init(&request);
	request.op = op;
	request.ino = at.ino;
	request.ticket = at.ticket;
	request.name = (ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	request.target_name = request.name;
	request.mode = 0777;
}

static enum rfs_err send_remote(void)
{
	request.id = request.seq = ++trio->seq;
	if (request.session == 0)
		request.session = session;
	assert_int_equal(
		conn_send(conn, FRAME_FILES_REQUEST, &request.base, -1),
		RFS_ERR_OK);
	forget_answers();
	trio_until(trio, has_heard);
	return reply != NULL ? reply->err : RFS_ERR_CLOSED;
}

static struct handle send_local(void)
{
	assert_int_equal(trio_ask(trio, 1, &request), RFS_ERR_OK);
	return (struct handle){.ino = trio->reply->attr ? trio->reply->attr->ino
							: 0};
}

static enum rfs_err ask(DistributedFs__FileOp op, struct handle at,
			const char *name)
{
	prepare(op, at, name);
	return send_remote();
}

static struct handle get(DistributedFs__FileOp op, struct handle at,
			 const char *name)
{
	assert_int_equal(ask(op, at, name), RFS_ERR_OK);
	return (struct handle){reply->attr->ino, reply->attr->ticket};
}

static enum rfs_err greet(void)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};
	const struct config_node *node = config_self(&trio->nodes[0].s.config);

	conn_close(conn);
	forget_answers();
	conn = conn_dial_tls(trio->loop, tls, node->address, node->storage_port,
			     node->key, SIZE_MAX, &events, NULL);
	assert_int_equal(conn_send(conn, FRAME_FILES_HELLO, NULL, -1),
			 RFS_ERR_OK);
	trio_until(trio, has_heard);
	return welcome != NULL ? welcome->err : RFS_ERR_CLOSED;
}

/* The section was changed: a reload must end the connection. */
static enum rfs_err reload(void)
{
	serve_reloaded(trio->nodes[0].s.serve);
	assert_int_equal(ask(OP(GETATTR), top, ""), RFS_ERR_CLOSED);
	return greet();
}

static bool can_sign(struct trio *all)
{
	return ticketing_can_sign(all->nodes[0].s.ticketing);
}

static int set_up(void **state)
{
	struct node_key key;

	(void)state;
	trio = trio_new(1);
	trio_until(trio, can_sign);
	prepare(OP(CREATE), top, "outside");
	outside = send_local();
	prepare(OP(MKDIR), top, "ci");
	ci = send_local();
	prepare(OP(MKDIR), ci, "dir");
	send_local();
	assert_int_equal(keys_generate(&key), RFS_ERR_OK);
	tls = tls_new(&key);
	trio->nodes[0].s.config.client_count = 1;
	section = trio->nodes[0].s.config.clients;
	*section = (struct config_client){.name = "c1",
					  .allow = {true, "/ci"},
					  .squash = CONFIG_SQUASH_NONE,
					  .anon_uid = ANON,
					  .anon_gid = ANON};
	memcpy(section->key, key.public_key, sizeof(section->key));
	assert_int_equal(greet(), RFS_ERR_OK);
	assert_int_equal(ask(OP(OPEN_SESSION), top, ""), RFS_ERR_OK);
	session = reply->session;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	conn_close(conn);
	conn = NULL;
	forget_answers();
	tls_free(tls);
	trio_free(trio);
	return 0;
}

static struct handle file_of(const char *name, uint32_t uid, uint32_t gid,
			     uint32_t mode)
{
	prepare(OP(CREATE), ci, name);
	request.uid = uid;
	request.gid = gid;
	request.mode = mode;
	send_local();
	return get(OP(LOOKUP), top, name);
}

static enum rfs_err use_open(DistributedFs__FileOp op, struct handle file)
{
	prepare(op, file, "");
	request.mounted = request.kernel_checked = true;
	request.data = (ProtobufCBinaryData){1, (uint8_t *)"x"};
	return send_remote();
}

static void the_export_is_the_root(void **state)
{
	(void)state;
	assert_int_equal(get(OP(LOOKUP), top, "..").ino, 1);
	assert_int_equal(reply->attr->mode & 0777, 0777);
	assert_int_equal(get(OP(LOOKUP), get(OP(LOOKUP), top, "dir"), "..").ino,
			 1);
	assert_int_equal(ask(OP(LOOKUP), top, "outside"), RFS_ERR_NOENT);
}

static void even_root_needs_a_ticket(void **state)
{
	(void)state;
	assert_int_equal(ask(OP(READ), outside, ""), RFS_ERR_STALE);
	outside.ticket = get(OP(LOOKUP), top, "dir").ticket;
	assert_int_equal(ask(OP(READ), outside, ""), RFS_ERR_STALE);
	prepare(OP(LINK), top, "link");
	request.target_ino = outside.ino;
	assert_int_equal(send_remote(), RFS_ERR_STALE);
}

static void a_directory_that_left_is_stale(void **state)
{
	const struct handle dir = get(OP(LOOKUP), top, "dir");

	(void)state;
	prepare(OP(RENAME), ci, "dir");
	request.target_ino = 1;
	send_local();
	assert_int_equal(ask(OP(LOOKUP), dir, ".."), RFS_ERR_STALE);
	assert_int_equal(ask(OP(CREATE), dir, "file"), RFS_ERR_STALE);
}

static void tickets_and_sessions_end_with_the_export(void **state)
{
	const struct handle file = get(OP(CREATE), top, "file");

	(void)state;
	strcpy(section->allow.path, "/ci/dir");
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(ask(OP(READ), file, ""), RFS_ERR_STALE);
	assert_int_equal(ask(OP(CREATE), top, "file"), RFS_ERR_NO_SESSION);
}

static void what_is_not_listed_is_refused(void **state)
{
	const DistributedFs__FileOp ops[] = {
		OP(PAGE),      OP(OPEN_VIEW), OP(HOLD), OP(QUOTAS),
		OP(SET_QUOTA), OP(ACCESSED),  9999,	84};

	(void)state;
	for (size_t i = 0; i < sizeof(ops) / sizeof(*ops); i++)
		assert_int_equal(ask(ops[i], top, ""), RFS_ERR_PERM);
	prepare(OP(GETATTR), top, "");
	request.view = 1;
	assert_int_equal(send_remote(), RFS_ERR_PERM);
}

static void sessions_of_others_cannot_be_used(void **state)
{
	(void)state;
	prepare(OP(CLOSE_SESSION), top, "");
	request.session = trio->session;
	assert_int_equal(send_remote(), RFS_ERR_NO_SESSION);
	assert_int_equal(trio_put(trio, 1, "file", "x", 1), RFS_ERR_OK);
}

static void a_read_only_client_changes_nothing(void **state)
{
	(void)state;
	section->allow.writes = false;
	assert_int_equal(reload(), RFS_ERR_OK);
	for (DistributedFs__FileOp op = OP(CREATE); op <= OP(PUT); op++)
		if (op != OP(OPEN) && op != OP(RELEASE))
			assert_int_equal(ask(op, top, "dir"), RFS_ERR_ROFS);
	assert_int_equal(ask(OP(COPY), top, ""), RFS_ERR_ROFS);
	assert_int_equal(ask(OP(MAKE_UNNAMED), top, ""), RFS_ERR_ROFS);
	assert_int_equal(ask(OP(READDIR), top, ""), RFS_ERR_OK);
}

static void root_and_its_group_are_squashed(void **state)
{
	uint8_t group_0[4] = {0};

	(void)state;
	section->squash = CONFIG_SQUASH_ROOT;
	assert_int_equal(reload(), RFS_ERR_OK);
	get(OP(CREATE), top, "new");
	assert_int_equal(reply->attr->uid, ANON);
	assert_int_equal(reply->attr->gid, ANON);
	prepare(OP(READ), file_of("file", 0, 0, 0660), "");
	assert_int_equal(send_remote(), RFS_ERR_ACCESS);
	request.caller_uid = ANN;
	request.caller_groups = (ProtobufCBinaryData){4, group_0};
	assert_int_equal(send_remote(), RFS_ERR_ACCESS);
}

static void open_files_give_no_more_than_some_user_has(void **state)
{
	const struct handle anns = file_of("a", ANN, 0, 0);

	(void)state;
	section->squash = CONFIG_SQUASH_ROOT;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(use_open(OP(WRITE), anns), RFS_ERR_OK);
	assert_int_equal(use_open(OP(WRITE), file_of("b", 0, ANN, 0660)),
			 RFS_ERR_OK);
	assert_int_equal(use_open(OP(WRITE), file_of("c", 0, 0, 0664)),
			 RFS_ERR_ACCESS);
	assert_int_equal(use_open(OP(READ), file_of("d", 0, 0, 0660)),
			 RFS_ERR_ACCESS);
	section->squash = CONFIG_SQUASH_ALL;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(use_open(OP(READ), anns), RFS_ERR_ACCESS);
}

static void a_changed_receipt_is_refused(void **state)
{
	uint8_t data[64] = {1};

	(void)state;
	prepare(OP(WRITE), get(OP(CREATE), top, "file"), "");
	request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;
	request.data = (ProtobufCBinaryData){sizeof(data), data};
	assert_int_equal(send_remote(), RFS_ERR_OK);
	request.data.len = reply->data.len;
	memcpy(data, reply->data.data, reply->data.len);
	request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORED |
			DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND;
	data[20] ^= 1;
	assert_int_equal(send_remote(), RFS_ERR_NOT_STORED);
	data[20] ^= 1;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	assert_int_equal(reply->attr->size, sizeof(data));
}

static void limits_change_without_a_new_connection(void **state)
{
	(void)state;
	section->sessions = 1;
	serve_reloaded(trio->nodes[0].s.serve);
	assert_int_equal(ask(OP(OPEN_SESSION), top, ""), RFS_ERR_LIMIT);
	assert_non_null(strstr(reply->reason, "client c1 may have 1"));
}

static void a_reload_revokes_a_key(void **state)
{
	(void)state;
	section->key[0] ^= 1;
	assert_int_equal(reload(), RFS_ERR_DENIED);
}

int main(void)
{
#define REMOTE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		REMOTE(the_export_is_the_root),
		REMOTE(even_root_needs_a_ticket),
		REMOTE(a_directory_that_left_is_stale),
		REMOTE(tickets_and_sessions_end_with_the_export),
		REMOTE(what_is_not_listed_is_refused),
		REMOTE(sessions_of_others_cannot_be_used),
		REMOTE(a_read_only_client_changes_nothing),
		REMOTE(root_and_its_group_are_squashed),
		REMOTE(open_files_give_no_more_than_some_user_has),
		REMOTE(a_changed_receipt_is_refused),
		REMOTE(limits_change_without_a_new_connection),
		REMOTE(a_reload_revokes_a_key),
	};

	signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
