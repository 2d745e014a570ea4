/* A remote client at the level of the protocol, with requests that libraftfs
 * would not send. The tree: /outside, /ci (the export), /ci/dir. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/pastino.h"
#include "common/units.h"
#include "common/version.h"
#include "proto/request_fields.h"
#include "proto/tls.h"
#include "storaged/core/op_table.h"
#include "storaged/request/remote_holds.h"
#include "storaged/auth/admitted.h"
#include "storaged/auth/ticketing.h"
#include "storaged/core/batch.h"
#include "storaged/core/query.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/notify/watches.h"
#include "storaged/server/serve.h"
#include "storaged/disk/hash.h"
#include "tests/unit/storaged/ranges.h"
#include "tests/unit/storaged/trio.h"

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
	frame_free(reply);
	reply = NULL;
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
	request.release = RAFTFS_VERSION;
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
	session = 0;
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
	trio->nodes[0].s.roll.section_count = 1;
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

static enum rfs_err ask_by_number(DistributedFs__FileOp op, struct handle at)
{
	prepare(op, at, "");
	request.by_number = true;
	return send_remote();
}

static void only_root_of_the_whole_tree_gets_a_ticket_by_number(void **state)
{
	(void)state;
	assert_int_equal(ask_by_number(OP(GETATTR), outside), RFS_ERR_STALE);
	strcpy(section->allow.path, "/");
	section->squash = CONFIG_SQUASH_ROOT;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(ask_by_number(OP(GETATTR), outside), RFS_ERR_STALE);
	section->squash = CONFIG_SQUASH_NONE;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(ask_by_number(OP(READ), outside), RFS_ERR_STALE);
	assert_int_equal(ask_by_number(OP(GETATTR), outside), RFS_ERR_OK);
	outside.ticket = reply->attr->ticket;
	assert_int_equal(ask(OP(READ), outside, ""), RFS_ERR_OK);

	prepare(OP(MAKE_UNNAMED), top, "");
	assert_int_equal(ask_by_number(OP(GETATTR), send_local()),
			 RFS_ERR_STALE);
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
	const DistributedFs__FileOp ops[] = {OP(PAGE),
					     OP(OPEN_VIEW),
					     OP(SET_QUOTA),
					     OP(SNAPSHOT),
					     OP(REMOVE_SNAPSHOT),
					     OP(SET_WINDOW),
					     OP(DEFAULT_WINDOW),
					     OP(LIMITED_WINDOW),
					     OP(FORGET),
					     OP(ACCESSED),
					     OP(CLONE),
					     9999,
					     84};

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
	const DistributedFs__FileOp changes[] = {
		OP(CREATE),    OP(MKDIR),  OP(MKNOD),	 OP(SYMLINK),
		OP(LINK),      OP(UNLINK), OP(RMDIR),	 OP(RENAME),
		OP(SETATTR),   OP(WRITE),  OP(SETXATTR), OP(REMOVEXATTR),
		OP(FALLOCATE), OP(PUT)};

	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++)
		assert_int_equal(ask(changes[i], top, "dir"), RFS_ERR_ROFS);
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

/* --- holds --- */

static const struct command_user ann = {.uid = ANN, .gid = ANN};
static uint64_t hold, next_ino, parts_done;
static uint8_t parts[COMMAND_INLINE_MAX_BYTES];
static size_t part_bytes;

static enum rfs_err ask_for_hold(struct handle dir, uint64_t joined)
{
	prepare(OP(HOLD_LEASED), dir, "");
	request.target_ino = joined;
	return send_remote();
}

static enum rfs_err ask_for_numbers(uint64_t count)
{
	prepare(OP(HOLD_NUMBERS), (struct handle){0}, "");
	request.target_ino = hold;
	request.length = count;
	return send_remote();
}

static void take_hold(struct handle dir)
{
	assert_int_equal(ask_for_hold(dir, 0), RFS_ERR_OK);
	hold = reply->raft_index;
	parts_done = 0;
	assert_int_equal(ask_for_numbers(16), RFS_ERR_OK);
	next_ino = reply->value;
}

static void squash(enum config_squash how)
{
	section->squash = how;
	assert_int_equal(reload(), RFS_ERR_OK);
}

/* The next batch has this one part. */
static void put_part(struct command command, uint64_t new_ino, int64_t ts_ns)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	struct batch_part part = {{new_ino}, ts_ns, {image, 0}};
	struct writer w;

	command.session = session;
	command.seq = command.acked_below = 1;
	assert_int_equal(command_encode(&command, image, sizeof(image),
					&part.image.bytes),
			 RFS_ERR_OK);
	writer_init(&w, parts, sizeof(parts));
	batch_put(&w, &part);
	part_bytes = writer_bytes(&w);
}

static enum rfs_err send_batch(uint32_t flags)
{
	prepare(OP(BATCH), (struct handle){0}, "");
	request.target_ino = hold;
	request.offset = parts_done;
	request.flags = flags;
	request.data = (ProtobufCBinaryData){part_bytes, parts};
	const enum rfs_err err = send_remote();

	parts_done += err == RFS_ERR_OK && part_bytes > 0;
	part_bytes = 0;
	return err;
}

static enum rfs_err send_part(struct command command)
{
	const bool makes = op_has(command.op, OP_MAKES_NAMED);

	put_part(command, makes ? next_ino++ : 0, 0);
	return send_batch(0);
}

/* A part that fails in the state machine spoils its hold. */
static enum rfs_err send_in_own_hold(struct command command)
{
	take_hold(top);
	const enum rfs_err err = send_part(command);

	assert_true(send_batch(COMMAND_HOLD_END) != RFS_ERR_CLOSED);
	return err;
}

static struct command named(enum command_op op, struct command_user user,
			    const char *name)
{
	return (struct command){
		.op = op,
		.user = user,
		.ino = 1,
		.name = {(const uint8_t *)name, strlen(name)},
		.uid = user.uid,
		.gid = user.gid,
	};
}

static struct command writing(uint64_t ino, struct command_user user,
			      size_t bytes)
{
	static const uint8_t data[250000];
	struct command command = {.op = COMMAND_WRITE,
				  .user = user,
				  .ino = ino,
				  .data = {data, bytes}};

	hash_bytes(data, bytes, command.sha256);
	return command;
}

static bool is_recalled(struct trio *all)
{
	struct state *state = all->nodes[0].s.state;
	uint64_t wanted;
	struct kv kv;

	assert_int_equal(state_begin_read(state, &kv), RFS_ERR_OK);
	const bool recalled =
		delegations_recalled(&kv, session, &wanted) == hold;

	state_end_read(state, &kv);
	return recalled;
}

static void recall_export(void)
{
	prepare(OP(CREATE), ci, "other");
	assert_int_equal(trio_ask(trio, 1, &request), RFS_ERR_BUSY);
	trio_until(trio, is_recalled);
}

static void a_batch_changes_the_export_and_gives_tickets(void **state)
{
	(void)state;
	take_hold(top);
	assert_int_equal(send_part(named(COMMAND_MKDIR, ann, "new")),
			 RFS_ERR_OK);
	assert_int_equal(reply->n_entries, 1);
	const struct handle made = {reply->entries[0]->ino,
				    reply->entries[0]->ticket};

	assert_int_equal(ask(OP(GETATTR), made, ""), RFS_ERR_OK);
	assert_int_equal(reply->attr->uid, ANN);
	assert_int_equal(get(OP(LOOKUP), top, "new").ino, made.ino);
	assert_int_equal(trio_find(trio, 1, "new"), 0);
}

static void a_hold_needs_a_ticket_and_all_permissions(void **state)
{
	const struct handle dir = get(OP(LOOKUP), top, "dir");
	const uint32_t modes[] = {0755, 0733, 0766};

	(void)state;
	squash(CONFIG_SQUASH_ROOT);
	assert_int_equal(ask_for_hold((struct handle){dir.ino, 1}, 0),
			 RFS_ERR_STALE);
	for (size_t i = 0; i < sizeof(modes) / sizeof(*modes); i++) {
		const char name[] = {(char)('a' + i), '\0'};

		prepare(OP(MKDIR), ci, name);
		request.mode = modes[i];
		send_local();
		assert_int_equal(ask_for_hold(get(OP(LOOKUP), top, name), 0),
				 RFS_ERR_ACCESS);
	}
	assert_int_equal(ask_for_hold(dir, 0), RFS_ERR_OK);
}

static void a_batch_stays_in_its_hold(void **state)
{
	struct command link = named(COMMAND_LINK, ann, "link");

	(void)state;
	take_hold(top);
	link.target = outside.ino;
	assert_int_equal(send_part(link), RFS_ERR_HOLD_LOST);
	assert_int_equal(send_part(writing(outside.ino, ann, 1)),
			 RFS_ERR_HOLD_LOST);
	assert_int_equal(send_part(writing(ci.ino + 1, ann, 1)),
			 RFS_ERR_HOLD_LOST); /* dir */
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_OK);
}

/* The cluster repeats its answer to a part that it has had, whatever it is now.
 */
static void a_repeated_batch_gives_no_foreign_ticket(void **state)
{
	(void)state;
	take_hold(top);
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_OK);
	parts_done = 0;
	next_ino = outside.ino;
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_HOLD_LOST);
	assert_int_equal(reply->n_entries, 0);
}

static void a_client_may_say_that_it_keeps_changes_back(void **state)
{
	(void)state;
	prepare(OP(GETATTR), top, "");
	request.buffers = true;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	assert_int_equal(serve_announce_stop(trio->nodes[0].s.serve), 1);
}

static void holds_of_others_cannot_be_used(void **state)
{
	(void)state;
	prepare(OP(HOLD_LEASED), ci, "");
	send_local();
	hold = trio->reply->raft_index;
	assert_int_equal(send_part(writing(ci.ino, ann, 1)), RFS_ERR_HOLD_LOST);
	assert_int_equal(ask_for_numbers(1), RFS_ERR_HOLD_LOST);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_HOLD_LOST);
	session = trio->session;
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_NO_SESSION);
}

static void no_inode_number_is_used_twice(void **state)
{
	const struct command create = named(COMMAND_CREATE, ann, "f");
	const struct command remove = named(COMMAND_UNLINK, ann, "f");
	const struct handle old = file_of("f", ANN, ANN, 0600);

	(void)state;
	take_hold(top);
	assert_int_equal(send_part(remove), RFS_ERR_OK);
	next_ino = old.ino;
	assert_int_equal(send_part(create), RFS_ERR_INVALID);
	assert_int_equal(send_part(create), RFS_ERR_HOLD_LOST);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_OK);
	take_hold(top);
	assert_int_equal(send_part(create), RFS_ERR_OK);
	assert_int_equal(send_part(remove), RFS_ERR_OK);
	next_ino--;
	assert_int_equal(send_part(create), RFS_ERR_INVALID);
}

static void a_part_has_no_user_that_is_squashed(void **state)
{
	const uint8_t group_0[4] = {0};
	const struct command_user anon = {.uid = ANON, .gid = ANON};
	const struct command_user refused[] = {
		{.uid = 0},
		{.uid = ANN, .gid = 0},
		{.uid = ANN, .gid = ANN, .groups = {group_0, 4}},
	};

	(void)state;
	take_hold(top);
	squash(CONFIG_SQUASH_ROOT);
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++)
		assert_int_equal(
			send_part(named(COMMAND_CREATE, refused[i], "f")),
			RFS_ERR_PERM);
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_OK);
	squash(CONFIG_SQUASH_ALL);
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "g")),
			 RFS_ERR_PERM);
	assert_int_equal(send_part(named(COMMAND_CREATE, anon, "g")),
			 RFS_ERR_OK);
}

static void a_part_has_only_the_rights_of_its_user(void **state)
{
	struct command for_root = named(COMMAND_CREATE, ann, "f");
	struct command device = named(COMMAND_MKNOD, ann, "f");
	struct command set = {.op = COMMAND_SETATTR,
			      .user = ann,
			      .ino = file_of("roots", 0, 0, 0777).ino,
			      .set_mask = COMMAND_SET_MODE,
			      .mode = 06777};
	const struct handle anns = file_of("anns", ANN, 0, 0777);

	(void)state;
	squash(CONFIG_SQUASH_ROOT);
	for_root.uid = 0;
	assert_int_equal(send_in_own_hold(for_root), RFS_ERR_DENIED);
	device.mode = INODE_TYPE_BLOCK | 0666;
	assert_int_equal(send_in_own_hold(device), RFS_ERR_PERM);
	assert_int_equal(send_in_own_hold(set), RFS_ERR_PERM);
	set.ino = anns.ino;
	assert_int_equal(send_in_own_hold(set), RFS_ERR_OK);
	get(OP(GETATTR), anns, "");
	assert_int_equal(reply->attr->mode & 07777, 04777);
}

static void a_part_writes_only_what_could_be_open(void **state)
{
	const struct command_user writer = {ANN, ANN, .writes = true};
	const struct handle roots = file_of("roots", 0, 0, 0644);
	const struct handle anns = file_of("anns", ANN, ANN, 0);

	(void)state;
	squash(CONFIG_SQUASH_ROOT);
	take_hold(top);
	assert_int_equal(send_part(writing(roots.ino, writer, 1)),
			 RFS_ERR_PERM);
	assert_int_equal(send_part(writing(anns.ino, writer, 1)), RFS_ERR_OK);
}

static void a_part_brings_its_own_sound_data(void **state)
{
	struct command write = writing(file_of("f", 0, 0, 0666).ino, ann, 1);

	(void)state;
	take_hold(top);
	write.sha256[0] ^= 1;
	assert_int_equal(send_part(write), RFS_ERR_INVALID);
	write.data.bytes = 0;
	write.piece_count = 1;
	write.pieces[0] = (struct command_piece){.chunk = 1, .bytes = 1};
	assert_int_equal(send_part(write), RFS_ERR_INVALID);
}

static void a_part_names_a_chunk_only_with_its_receipt(void **state)
{
	struct command write = writing(file_of("f", 0, 0, 0666).ino, ann, 0);
	struct command_piece *piece = &write.pieces[write.piece_count++];
	uint8_t data[64] = {1};
	struct reader r;

	(void)state;
	take_hold(top);
	prepare(OP(WRITE), (struct handle){0}, "");
	request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;
	request.data = (ProtobufCBinaryData){sizeof(data), data};
	assert_int_equal(send_remote(), RFS_ERR_OK);
	reader_init(&r, reply->data.data, reply->data.len);
	piece->chunk = reader_u64le(&r);
	piece->bytes = reader_u32le(&r);
	memcpy(piece->sha256, reader_take(&r, HASH_BYTES), HASH_BYTES);
	const uint64_t signature = reader_u64le(&r);

	put_part(write, signature ^ 1, 0);
	assert_int_equal(send_batch(COMMAND_HOLD_STORED), RFS_ERR_NOT_STORED);
	/* The receipt covers only the first piece. */
	write.pieces[write.piece_count++] =
		(struct command_piece){.chunk = piece->chunk + 1, .bytes = 1};
	put_part(write, signature, 0);
	assert_int_equal(send_batch(COMMAND_HOLD_STORED), RFS_ERR_INVALID);
	write.piece_count--;
	put_part(write, signature, 0);
	assert_int_equal(send_batch(COMMAND_HOLD_STORED), RFS_ERR_OK);
}

static void a_malformed_batch_stays_out_of_the_log(void **state)
{
	(void)state;
	take_hold(top);
	assert_int_equal(send_part(named(COMMAND_SETXATTR, ann, "user.a")),
			 RFS_ERR_INVALID);
	put_part(named(COMMAND_CREATE, ann, "f"), next_ino, 0);
	part_bytes--;
	assert_int_equal(send_batch(0), RFS_ERR_INVALID);
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_OK);
}

static void the_time_of_a_part_is_near_that_of_the_cluster(void **state)
{
	const struct handle file = file_of("f", 0, 0, 0666);
	const int64_t made_ns = reply->attr->ctime_ns - LAPSED_UNKNOWN_AGE_NS;

	(void)state;
	take_hold(top);
	put_part(writing(file.ino, ann, 1), 0, INT64_MIN);
	assert_int_equal(send_batch(0), RFS_ERR_OK);
	get(OP(GETATTR), file, "");
	assert_true(reply->attr->ctime_ns >= made_ns - LAPSED_TIME_MARGIN_NS);
	put_part(writing(file.ino, ann, 1), 0, INT64_MAX);
	assert_int_equal(send_batch(0), RFS_ERR_OK);
	const int64_t sent_ns = reply->ts_ns;

	get(OP(GETATTR), file, "");
	assert_true(reply->attr->ctime_ns <= sent_ns + LAPSED_TIME_MARGIN_NS);
}

/* Watchers are told the session, and a rename may climb the whole tree. */
static void a_part_gets_its_session_and_the_depth_limit(void **state)
{
	struct command command = named(COMMAND_RENAME, ann, "f");
	const uint64_t own = session;
	struct batch_part part;
	size_t at = 0;

	(void)state;
	file_of("f", ANN, ANN, 0600);
	take_hold(top);
	command.target = 1;
	command.target_name = (struct bytes){(const uint8_t *)"g", 1};
	session = trio->session;
	put_part(command, 0, 0);
	session = own;
	assert_int_equal(send_batch(0), RFS_ERR_OK);
	assert_int_equal(command_decode(trio->log[reply->raft_index].data,
					trio->log[reply->raft_index].bytes,
					&command),
			 RFS_ERR_OK);
	assert_true(batch_next(command.data, &at, &part));
	assert_int_equal(
		command_decode(part.image.data, part.image.bytes, &command),
		RFS_ERR_OK);
	assert_int_equal(command.session, own);
	assert_true(command.depth_limited);
}

static void a_read_only_client_only_gives_its_hold_back(void **state)
{
	(void)state;
	take_hold(top);
	section->allow.writes = false;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_ROFS);
	put_part(named(COMMAND_CREATE, ann, "f"), next_ino, 0);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_ROFS);
	assert_int_equal(send_batch(0), RFS_ERR_ROFS);
	assert_int_equal(ask_for_numbers(1), RFS_ERR_ROFS);
	assert_int_equal(ask_for_hold(top, 0), RFS_ERR_ROFS);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_OK);
}

static void a_hold_that_left_the_export_is_recalled(void **state)
{
	const struct handle below =
		get(OP(MKDIR), get(OP(LOOKUP), top, "dir"), "below");
	struct command create = named(COMMAND_CREATE, ann, "f");

	(void)state;
	take_hold(below);
	/* The rename of any other session would recall the hold by itself. */
	const uint64_t local_session = trio->session;

	trio->session = session;
	prepare(OP(RENAME), ci, "dir");
	request.target_ino = 1;
	send_local();
	trio->session = local_session;
	assert_false(is_recalled(trio));
	assert_int_equal(ask_for_hold(below, hold), RFS_ERR_STALE);
	create.ino = below.ino;
	assert_int_equal(send_part(create), RFS_ERR_OK);
	trio_until(trio, is_recalled);
}

static void a_full_disk_recalls_the_hold(void **state)
{
	(void)state;
	take_hold(top);
	trio->nodes[0].s.config.storage.reserve_bytes = UINT64_MAX / 2;
	trio->nodes[0].s.peer_space.is_majority_full = true;
	assert_int_equal(send_part(named(COMMAND_CREATE, ann, "f")),
			 RFS_ERR_OK);
	trio_until(trio, is_recalled);
}

static void a_recalled_hold_takes_limited_data(void **state)
{
	const struct command write =
		writing(file_of("f", 0, 0, 0666).ino, ann, 250000);

	(void)state;
	take_hold(top);
	recall_export();
	for (uint64_t i = 0; i < REMOTE_HOLDS_RETURN_BYTES / 251000; i++)
		assert_int_equal(send_part(write), RFS_ERR_OK);
	assert_int_equal(send_part(write), RFS_ERR_HOLD_LOST);
	assert_int_equal(send_batch(0), RFS_ERR_HOLD_LOST);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_OK);
}

static void a_batch_counts_again_only_with_other_content(void **state)
{
	const uint64_t ino = file_of("f", 0, 0, 0666).ino;
	const uint64_t count = REMOTE_HOLDS_RETURN_BYTES / 240000 + 1;
	enum rfs_err err = RFS_ERR_OK;

	(void)state;
	take_hold(top);
	recall_export();
	for (uint64_t i = 0; i < count; i++, parts_done = 0)
		assert_int_equal(send_part(writing(ino, ann, 250000)),
				 RFS_ERR_OK);
	for (uint64_t i = 0; i < count; i++, parts_done = 0)
		err = send_part(writing(ino, ann, 240000 + i));
	assert_int_equal(err, RFS_ERR_HOLD_LOST);
}

static void a_recalled_client_gets_no_directory(void **state)
{
	const struct handle dir = get(OP(LOOKUP), top, "dir");

	(void)state;
	take_hold(top);
	recall_export();
	assert_int_equal(ask_for_hold(dir, hold), RFS_ERR_HELD);
	assert_int_equal(ask_for_hold(dir, 0), RFS_ERR_HELD);
}

static void a_client_has_few_holds_and_numbers(void **state)
{
	(void)state;
	take_hold(top);
	assert_int_equal(ask_for_numbers(REMOTE_HOLDS_NUMBERS_MAX + 1),
			 RFS_ERR_LIMIT);
	for (uint32_t i = 1; i < REMOTE_HOLDS_MAX; i++)
		assert_int_equal(ask_for_hold(top, 0), RFS_ERR_OK);
	assert_int_equal(ask_for_hold(top, 0), RFS_ERR_LIMIT);
}

/* --- the limits in time: on the node's state, with a clock of the test --- */

static struct remote_holds *limits;
static int64_t limits_raw_ns;

static int64_t limits_clock(void)
{
	return limits_raw_ns;
}

static void begin_limits(void)
{
	struct storaged *s = &trio->nodes[0].s;

	limits_raw_ns = NS_PER_SEC;
	limits = remote_holds_new(&(struct remote_holds_deps){
		&s->rt, s->state, s->recalls, &s->disk_full, limits_clock});
}

static enum rfs_err allows_after(int64_t pause_ns, enum command_op op)
{
	const struct command command = {
		.op = op, .session = session, .target = hold, .length = 1};
	struct state *state = trio->nodes[0].s.state;
	char label[ACCESS_LABEL_BYTES] = "";
	struct query_session found;
	struct kv kv;

	limits_raw_ns += pause_ns;
	assert_int_equal(state_begin_read(state, &kv), RFS_ERR_OK);
	assert_int_equal(query_session(&kv, session, &found), RFS_ERR_OK);
	memcpy(label, found.label.data, found.label.bytes);
	const enum rfs_err err =
		op == COMMAND_BATCH
			? remote_holds_may_send(limits, &kv, &command,
						&(struct remote_batch){0})
			: remote_holds_may_grow(limits, &kv, 0, label,
						&command);

	state_end_read(state, &kv);
	return err;
}

static void a_recalled_hold_is_renewed_for_a_limited_time(void **state)
{
	(void)state;
	take_hold(top);
	begin_limits();
	assert_int_equal(
		allows_after(9 * REMOTE_HOLDS_RETURN_NS, COMMAND_BATCH),
		RFS_ERR_OK);
	recall_export();
	remote_holds_recalled(limits);
	assert_int_equal(allows_after(REMOTE_HOLDS_RETURN_NS, COMMAND_BATCH),
			 RFS_ERR_OK);
	assert_int_equal(allows_after(1, COMMAND_BATCH), RFS_ERR_HOLD_LOST);
	remote_holds_free(limits);
}

static void a_hold_that_guards_lets_readers_in_sooner(void **state)
{
	(void)state;
	prepare(OP(HOLD_LEASED), top, "");
	request.reserves = request.lapses = true;
	request.stops = request.guards = true;
	request.hold_names_max = 100;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	hold = reply->raft_index;
	begin_limits();
	recall_export();
	remote_holds_recalled(limits);
	assert_int_equal(
		allows_after(REMOTE_HOLDS_GUARD_RETURN_NS, COMMAND_BATCH),
		RFS_ERR_OK);
	assert_int_equal(allows_after(1, COMMAND_BATCH), RFS_ERR_HOLD_LOST);
	remote_holds_free(limits);
}

static void others_get_their_turn_after_a_recall(void **state)
{
	(void)state;
	take_hold(top);
	begin_limits();
	recall_export();
	remote_holds_recalled(limits);
	assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_OK);
	assert_int_equal(allows_after(0, COMMAND_HOLD), RFS_ERR_HELD);
	assert_int_equal(allows_after(REMOTE_HOLDS_PAUSE_NS, COMMAND_HOLD),
			 RFS_ERR_HELD);
	assert_int_equal(allows_after(1, COMMAND_HOLD), RFS_ERR_OK);
	remote_holds_free(limits);
}

static void only_a_few_prompt_returns_need_no_pause(void **state)
{
	const struct handle file = file_of("f", 0, 0, 0666);

	(void)state;
	begin_limits();
	for (int turn = 0; turn <= REMOTE_HOLDS_WAIVERS; turn++) {
		/* The node's own limits follow the real clock. */
		while (ask_for_hold(top, 0) == RFS_ERR_HELD)
			continue;
		assert_int_equal(reply->err, RFS_ERR_OK);
		hold = reply->raft_index;
		parts_done = 0;
		for (uint32_t i = 0; i < DELEGATIONS_PARTS_PAID; i++)
			assert_int_equal(send_part(writing(file.ino, ann, 1)),
					 RFS_ERR_OK);
		recall_export();
		remote_holds_recalled(limits);
		assert_int_equal(send_batch(COMMAND_HOLD_END), RFS_ERR_OK);
		assert_int_equal(allows_after(0, COMMAND_HOLD),
				 turn < REMOTE_HOLDS_WAIVERS ? RFS_ERR_OK
							     : RFS_ERR_HELD);
	}
	remote_holds_free(limits);
}

/* Other mounts send both while the holder removes a tree. */
static void attending_to_orphans_recalls_nothing(void **state)
{
	(void)state;
	prepare(OP(OPEN_SESSION), (struct handle){0}, "");
	request.session = request.seq = request.acked_below = 0;
	request.flags = DISTRIBUTED_FS__SESSION_FLAG__SESSION_KEEPS_FILES;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	const uint64_t keeper = reply->session, holder = session;

	take_hold(top);
	assert_int_equal(send_part(named(COMMAND_MKDIR, ann, "d")), RFS_ERR_OK);
	const struct handle dir = {reply->entries[0]->ino,
				   reply->entries[0]->ticket};

	assert_int_equal(send_part(named(COMMAND_RMDIR, ann, "d")), RFS_ERR_OK);
	session = keeper;
	assert_int_equal(ask(OP(GETATTR), dir, ""), RFS_ERR_OK);
	prepare(OP(SETTLE), (struct handle){0}, "");
	request_set_settled_index(&request, dir.ino);
	assert_int_equal(send_remote(), RFS_ERR_OK);
	session = holder;
	assert_false(is_recalled(trio));
}

static void numbers_are_given_at_a_limited_rate(void **state)
{
	uint32_t given = 0;

	(void)state;
	begin_limits();
	while (given < 99 && allows_after(0, COMMAND_HOLD_UNUSED) == RFS_ERR_OK)
		given++;
	assert_in_range(given, 20, 50);
	assert_int_equal(allows_after(0, COMMAND_HOLD_UNUSED), RFS_ERR_BUSY);
	assert_int_equal(allows_after(NS_PER_SEC, COMMAND_HOLD_UNUSED),
			 RFS_ERR_OK);
	remote_holds_free(limits);
}

/* --- leases --- */

static uint8_t run_image[COMMAND_RUN_BYTES];

/* For OP_LEASE and OP_LEASES, `last` is the ticket. */
static void prepare_run(DistributedFs__FileOp op, uint64_t first, uint64_t last)
{
	struct writer w;

	writer_init(&w, run_image, sizeof(run_image));
	writer_u64le(&w, first);
	writer_u64le(&w, last);
	prepare(op, (struct handle){0}, "");
	request.data = (ProtobufCBinaryData){sizeof(run_image), run_image};
}

static enum rfs_err send_run(DistributedFs__FileOp op, uint64_t first,
			     uint64_t last)
{
	prepare_run(op, first, last);
	return send_remote();
}

/* As root on the node sees it. */
static bool is_leased(uint64_t ino)
{
	prepare_run(OP(LEASES), ino, ino);
	request.session = session;
	send_local();
	return trio->reply->n_versions == 1;
}

static void a_lease_needs_a_ticket_for_each_inode(void **state)
{
	const struct handle dir = get(OP(LOOKUP), top, "dir");

	(void)state;
	assert_int_equal(send_run(OP(LEASE), outside.ino, dir.ticket), 0);
	assert_int_equal(send_run(OP(LEASE), outside.ino, dir.ino), 0);
	assert_false(is_leased(outside.ino) || is_leased(dir.ino));
	assert_int_equal(send_run(OP(LEASE), dir.ino, dir.ticket), 0);
	assert_true(is_leased(dir.ino));
	assert_int_equal(send_run(OP(LEASES), dir.ino, dir.ticket), 0);
	assert_int_equal(reply->stretches[0], dir.ino);
	assert_int_equal(send_run(OP(LEASE_RETURN), dir.ino, dir.ino), 0);
	assert_false(is_leased(dir.ino));
}

static bool has_local_answer(struct trio *asked)
{
	return asked->reply != NULL;
}

static void the_export_is_leased_as_inode_1(void **state)
{
	(void)state;
	assert_int_equal(send_run(OP(LEASE), 1, 0), RFS_ERR_OK);
	assert_true(is_leased(ci.ino));
	assert_false(is_leased(1));
	/* Without a recall, only the return can end the lease. */
	assert_int_equal(send_run(OP(LEASE_RETURN), 1, 1), RFS_ERR_OK);
	assert_false(is_leased(ci.ino));
	assert_int_equal(send_run(OP(LEASE), 1, 0), RFS_ERR_OK);
	prepare(OP(CREATE), ci, "new");
	trio_send(trio, 1, &request);
	do {
		assert_int_equal(send_run(OP(LEASES), 1, 0), RFS_ERR_OK);
		assert_null(trio->reply);
	} while (!reply->lease_recalled);
	assert_int_equal(reply->locks_ino, 1);
	assert_int_equal(reply->stretches[0], 1);
	assert_int_equal(reply->stretches[1], 2);
	assert_int_equal(send_run(OP(LEASE_RETURN), 1, 1), RFS_ERR_OK);
	trio_until(trio, has_local_answer);
	assert_int_equal(trio->reply->err, RFS_ERR_OK);
	assert_false(is_leased(ci.ino));
}

static void malformed_runs_are_refused(void **state)
{
	const DistributedFs__FileOp ops[] = {OP(LEASE), OP(LEASES),
					     OP(LEASE_RETURN)};

	(void)state;
	for (size_t i = 0; i < sizeof(ops) / sizeof(*ops); i++) {
		prepare_run(ops[i], 1, 1);
		request.data.len--;
		assert_int_equal(send_remote(), RFS_ERR_INVALID);
		assert_int_equal(send_run(ops[i], 0, 0), RFS_ERR_INVALID);
	}
	assert_int_equal(send_run(OP(LEASE_RETURN), 3, 2), RFS_ERR_INVALID);
}

static void another_root_shows_as_another_lease(void **state)
{
	(void)state;
	prepare(OP(MKDIR), top, "next");
	const struct handle next = send_local();

	prepare(OP(MKDIR), next, "dir");
	send_local();
	strcpy(section->allow.path, "/ci/dir");
	assert_int_equal(reload(), RFS_ERR_OK);
	session = 0;
	assert_int_equal(ask(OP(OPEN_SESSION), top, ""), RFS_ERR_OK);
	session = reply->session;
	assert_int_equal(send_run(OP(LEASE), 1, 0), RFS_ERR_OK);
	assert_int_equal(send_run(OP(LEASES), 1, 0), RFS_ERR_OK);
	const uint64_t number = reply->value, index = reply->raft_index;

	prepare(OP(RENAME), top, "ci");
	request.target_ino = 1;
	request.target_name = (ProtobufCBinaryData){4, (uint8_t *)"next"};
	request.flags = COMMAND_EXCHANGE;
	send_local();
	assert_int_equal(send_run(OP(LEASE), 1, 0), RFS_ERR_OK);
	assert_int_equal(send_run(OP(LEASES), 1, 0), RFS_ERR_OK);
	assert_int_not_equal(reply->value, number);
	assert_true(reply->versions[0] > index);
}

/* --- changes that root makes on the node --- */

static struct handle make(DistributedFs__FileOp op, struct handle dir,
			  const char *name, uint32_t mode)
{
	prepare(op, dir, name);
	request.mode = mode;
	return send_local();
}

static void move(struct handle dir, const char *name, struct handle to_dir,
		 const char *to_name, uint32_t flags)
{
	prepare(OP(RENAME), dir, name);
	request.target_ino = to_dir.ino;
	request.target_name =
		(ProtobufCBinaryData){strlen(to_name), (uint8_t *)to_name};
	request.flags = flags;
	send_local();
}

/* --- the past --- */

/* Its root, as the client names it. */
static struct handle snapshot(const char *name)
{
	make(OP(SNAPSHOT), (struct handle){0}, name, 0);
	return make(OP(FIND_MOMENT), (struct handle){0}, name, 0);
}

static struct handle then(struct handle root, struct handle now)
{
	return (struct handle){pastino_make(pastino_tag(root.ino), now.ino),
			       now.ticket};
}

static void the_export_is_the_root_of_the_past(void **state)
{
	const struct handle root = snapshot("one");
	const struct handle entrance = get(OP(LOOKUP), top, ".raftfs");
	const struct handle all = get(OP(LOOKUP), entrance, "snapshots");

	(void)state;
	assert_int_equal(get(OP(LOOKUP), entrance, "..").ino, 1);
	assert_int_equal(reply->attr->mode & 0777, 0777);
	assert_int_equal(get(OP(LOOKUP), all, "one").ino, root.ino);
	assert_int_equal(reply->attr->mode & 0777, 0777);
	assert_int_equal(get(OP(LOOKUP), root, "..").ino, root.ino);
	assert_int_equal(
		get(OP(LOOKUP), get(OP(LOOKUP), root, "dir"), "..").ino,
		root.ino);
	assert_int_equal(ask(OP(LOOKUP), root, "outside"), RFS_ERR_NOENT);
	assert_int_equal(ask(OP(READ), then(root, outside), ""), RFS_ERR_STALE);
	assert_int_equal(ask(OP(CREATE), root, "new"), RFS_ERR_ROFS);
}

static void a_ticket_of_the_present_opens_no_past(void **state)
{
	const struct handle root = snapshot("one");

	(void)state;
	move(top, "outside", ci, "inside", 0);
	const struct handle old = then(root, get(OP(LOOKUP), top, "inside"));

	assert_int_equal(ask(OP(READ), old, ""), RFS_ERR_STALE);
	prepare(OP(COPY), get(OP(CREATE), top, "copy"), "");
	request.target_ino = old.ino;
	request.target_ticket = old.ticket;
	assert_int_equal(send_remote(), RFS_ERR_STALE);
}

static void assert_hidden(struct handle root, const char *name)
{
	assert_int_equal(ask(OP(READDIR), root, ""), RFS_ERR_STALE);
	assert_int_equal(ask(OP(FIND_MOMENT), top, name), RFS_ERR_NOENT);
}

static void only_moments_with_this_directory_at_this_path_count(void **state)
{
	const struct handle absent = snapshot("absent");

	(void)state;
	make(OP(MKDIR), top, "next", 0777);
	const struct handle elsewhere = snapshot("elsewhere");

	move(top, "next", top, "ci", COMMAND_EXCHANGE);
	assert_int_equal(ask(OP(READDIR), snapshot("here"), ""), RFS_ERR_OK);
	assert_hidden(absent, "absent");
	assert_hidden(elsewhere, "elsewhere");
	assert_int_equal(ask(OP(SNAPSHOTS), top, ""), RFS_ERR_OK);
	assert_int_equal(reply->n_snapshots, 1);
	assert_string_equal(reply->snapshots[0]->name, "here");
}

static void the_past_has_the_permissions_of_then(void **state)
{
	(void)state;
	file_of("roots", 0, 0, 0600);
	file_of("anns", ANN, ANN, 0600);
	const struct handle root = snapshot("one");

	squash(CONFIG_SQUASH_ROOT);
	const struct handle roots = get(OP(LOOKUP), root, "roots");
	const struct handle anns = get(OP(LOOKUP), root, "anns");

	assert_int_equal(ask(OP(READ), anns, ""), RFS_ERR_ACCESS);
	assert_int_equal(use_open(OP(READ), anns), RFS_ERR_OK);
	assert_int_equal(use_open(OP(READ), roots), RFS_ERR_ACCESS);
}

/* --- watches --- */

static uint64_t since, watched_cluster;

static void begin_watching(void)
{
	trio->nodes[0].s.config.storage.watch_bytes = MIB;
	prepare(OP(WATCH), top, "");
	request.flags = DISTRIBUTED_FS__WATCH_FLAG__WATCH_NOW;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	since = reply->raft_index;
	watched_cluster = reply->cluster;
}

static void prepare_watch(struct handle dir)
{
	prepare(OP(WATCH), dir, "");
	request.cookie = since;
	request.cluster = watched_cluster;
}

/* expected: "+name" for a creation, "-name" for a removal, ">name" for a move.
 */
static void assert_changes(const char *expected)
{
	char seen[256] = "";
	size_t at = 0;

	request.count = 1000;
	do {
		assert_int_equal(send_remote(), RFS_ERR_OK);
		for (size_t i = 0; i < reply->n_changes; i++) {
			const DistributedFs__FileChange *c = reply->changes[i];

			assert_true(c->kind == JOURNAL_MOVE ||
				    (!c->to && !c->other_ino));
			at += (size_t)snprintf(seen + at, sizeof(seen) - at,
					       "%c%s", " +->x.."[c->kind],
					       (c->at ? c->at : c->to) -> path);
		}
		request.cookie = reply->raft_index;
		request.count = 0;
	} while (!reply->end);
	assert_string_equal(seen, expected);
}

static void a_rename_across_the_border_creates_or_removes(void **state)
{
	(void)state;
	begin_watching();
	make(OP(CREATE), top, "unseen", 0644);
	move(top, "outside", ci, "in", 0);
	move(ci, "in", ci, "on", 0);
	move(ci, "dir", top, "out", 0);
	prepare_watch(top);
	assert_changes("+in>in-dir");
}

static void a_watch_names_no_inode_or_session_of_others(void **state)
{
	const struct handle own = get(OP(CREATE), top, "own");
	const struct handle swapped[] = {outside, own};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		begin_watching();
		if (i == 0)
			move(ci, "own", top, "outside", COMMAND_EXCHANGE);
		else
			move(top, "outside", ci, "own", COMMAND_EXCHANGE);
		prepare_watch(top);
		assert_changes("+own");
		assert_int_equal(reply->changes[0]->ino, swapped[i].ino);
		assert_int_equal(reply->changes[0]->at->dirs[0], 1);
		assert_int_equal(reply->changes[0]->session, 0);
	}
	begin_watching();
	get(OP(CREATE), top, "more");
	prepare_watch(top);
	assert_changes("+more");
	assert_int_equal(reply->changes[0]->session, session);
}

static void a_watched_directory_is_seen_only_while_inside(void **state)
{
	const struct handle dir = get(OP(LOOKUP), top, "dir");

	(void)state;
	begin_watching();
	make(OP(CREATE), dir, "before", 0644);
	move(ci, "dir", top, "dir", 0);
	make(OP(CREATE), dir, "secret", 0644);
	prepare_watch(dir);
	assert_changes("+before-");
	assert_int_equal(send_remote(), RFS_ERR_NOENT);
	move(top, "dir", ci, "dir", 0);
	prepare_watch(top);
	assert_changes("+dir/before-dir+dir");
}

static void a_new_root_has_no_earlier_changes(void **state)
{
	const struct handle next = make(OP(MKDIR), top, "next", 0777);

	(void)state;
	begin_watching();
	make(OP(CREATE), next, "secret", 0644);
	move(top, "next", top, "ci", COMMAND_EXCHANGE);
	make(OP(CREATE), next, "new", 0644);
	prepare_watch(top);
	assert_int_equal(send_remote(), RFS_ERR_FORGOTTEN);
	request.cluster = 0;
	assert_changes("+new");
}

static void a_watcher_has_the_rights_of_its_squashed_user(void **state)
{
	(void)state;
	prepare(OP(SETATTR), top, "");
	DistributedFs__FileAttr closed = DISTRIBUTED_FS__FILE_ATTR__INIT;

	request.attr = &closed;
	request.attr_mask = DISTRIBUTED_FS__ATTR_MASK__ATTR_MODE;
	send_local(); /* the directories above the export do not count */
	const struct handle roots = make(OP(MKDIR), ci, "roots", 0700);

	prepare(OP(MKDIR), ci, "anns");
	request.mode = 0700;
	request.uid = ANN;
	const struct handle anns = send_local();

	squash(CONFIG_SQUASH_ROOT);
	begin_watching();
	make(OP(CREATE), roots, "a", 0644);
	make(OP(CREATE), anns, "b", 0644);
	make(OP(CREATE), ci, "c", 0644);
	prepare_watch(top);
	assert_changes("+c");
	prepare_watch(top);
	request.mounted = true;
	assert_changes("+anns/b+c");
}

static void turn_window_on(void)
{
	prepare(OP(DEFAULT_WINDOW), (struct handle){0}, "");
	request.length = 3600 * NS_PER_SEC;
	request.offset = NS_PER_SEC;
	send_local();
}

/* Returns the root of a moment that only the window keeps. */
static struct handle private_moment(void)
{
	const struct handle root = snapshot("brief");

	make(OP(REMOVE_SNAPSHOT), (struct handle){0}, "brief", 0);
	return root;
}

/* The client is removed from raftfs.conf, and added again as it was. */
static void admit_again(void)
{
	struct storaged *s = &trio->nodes[0].s;

	s->config.client_count = s->roll.section_count = 0;
	serve_reloaded(s->serve);
	s->config.client_count = s->roll.section_count = 1;
	assert_int_equal(reload(), RFS_ERR_OK);
}

static void a_new_admission_ends_tickets_and_positions(void **state)
{
	(void)state;
	turn_window_on();
	begin_watching();
	make(OP(CREATE), ci, "secret", 0644);
	const struct handle kept = snapshot("kept"), root = private_moment();
	const struct handle old = get(OP(LOOKUP), root, "secret");

	make(OP(UNLINK), ci, "secret", 0);
	const struct handle last = private_moment();

	admit_again();
	assert_int_equal(ask(OP(READ), old, ""), RFS_ERR_STALE);
	assert_int_equal(ask(OP(READDIR), root, ""), RFS_ERR_STALE);
	prepare(OP(COPY), get(OP(CREATE), top, "copy"), "");
	request.target_ino = old.ino;
	request.target_ticket = old.ticket;
	request.mode = 0;
	request.length = 1;
	assert_int_equal(send_remote(), RFS_ERR_STALE);
	get(OP(LOOKUP), kept, "secret");
	/* It is older than the admission, but shows the tree of that time. */
	assert_int_equal(ask(OP(READDIR), last, ""), RFS_ERR_OK);
	prepare_watch(top);
	assert_int_equal(send_remote(), RFS_ERR_FORGOTTEN);
	request.flags = DISTRIBUTED_FS__WATCH_FLAG__WATCH_SINCE;
	assert_int_equal(send_remote(), RFS_ERR_FORGOTTEN);
	request.cluster = 0;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	since = reply->raft_index;
	prepare_watch(top);
	assert_changes("+copy");
}

/* Asks as a node does that has just started. */
static uint64_t admission_after_restart(void)
{
	struct storaged *s = &trio->nodes[0].s;
	struct admitted *admitted =
		admitted_new(&s->rt, &s->roll, s->read_barrier);
	struct kv kv;

	assert_int_equal(state_begin_read(s->state, &kv), RFS_ERR_OK);
	const uint64_t index = admitted_index(admitted, &kv, section->name);

	state_end_read(s->state, &kv);
	admitted_free(admitted);
	return index;
}

static void an_admission_outlasts_a_restart_and_a_new_key(void **state)
{
	const uint64_t first = admission_after_restart();

	(void)state;
	make(OP(CREATE), ci, "later", 0644);
	section->key[0] ^= 1;
	assert_int_equal(admission_after_restart(), first);
	strcpy(section->allow.path, "/ci/dir");
	assert_true(admission_after_restart() > first);
	strcpy(section->allow.path, "/ci");
	assert_true(admission_after_restart() > first);
}

static void a_client_has_a_limited_number_of_watches(void **state)
{
	(void)state;
	begin_watching();
	prepare_watch(top);
	request.count = 1000;
	/* On a busy host, the first ones may end before the last has come. */
	for (int round = 0; round < 5 && reply->err == RFS_ERR_OK; round++) {
		for (uint32_t i = 0; i < WATCHES_PER_CLIENT; i++)
			assert_false(conn_send(conn, FRAME_FILES_REQUEST,
					       &request.base, -1));
		send_remote();
	}
	assert_int_equal(reply->err, RFS_ERR_LIMIT);
}

/* --- quotas --- */

static void set_quota(struct handle dir, uint32_t uid, uint64_t files)
{
	prepare(OP(SET_QUOTA), dir, "");
	request.uid = uid;
	request.length = files;
	send_local();
}

/* The limits of all that this user is shown, added up. */
static uint64_t limits_shown(struct handle at, uint32_t uid)
{
	uint64_t sum = 0;

	prepare(OP(QUOTAS), at, "");
	request.caller_uid = uid;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	for (size_t i = 0; i < reply->n_quotas; i++)
		sum += reply->quotas[i]->files_max;
	return sum;
}

static void a_client_sees_only_its_own_quotas(void **state)
{
	const struct handle none = {0};

	(void)state;
	set_quota(top, 0, 100);
	set_quota(make(OP(MKDIR), ci, "open", 0755), 0, 200);
	set_quota(make(OP(MKDIR), ci, "closed", 0700), 0, 400);
	set_quota(make(OP(MKDIR), top, "other", 0777), 0, 800);
	set_quota(none, ANN, 1600);
	set_quota(none, ANN + 1, 3200);
	assert_int_equal(limits_shown(none, 0), 100 + 200 + 400);
	assert_int_equal(limits_shown(none, ANN), 100 + 200 + 1600);
	assert_int_equal(reply->n_entries, 1);
	assert_int_equal(limits_shown(top, 0), 100);
	assert_int_equal(reply->quotas[0]->ino, 1);
}

static void a_file_that_left_shows_no_foreign_quota(void **state)
{
	const struct handle file = get(OP(CREATE), top, "file");
	const struct handle other = make(OP(MKDIR), top, "other", 0777);

	(void)state;
	set_quota(other, 0, 800);
	move(ci, "file", other, "file", 0);
	assert_int_equal(limits_shown(file, 0), 0);
	assert_int_equal(ask(OP(STATFS), file, ""), RFS_ERR_OK);
	assert_int_equal(reply->files_max, 0);
}

/* --- the write cache --- */

static enum rfs_err send_ranges(struct handle file, const void *data,
				size_t bytes, struct bytes ranges)
{
	prepare(OP(WRITE_RANGES), file, "");
	request.data = (ProtobufCBinaryData){bytes, (uint8_t *)data};
	request.ranges =
		(ProtobufCBinaryData){ranges.bytes, (uint8_t *)ranges.data};
	return send_remote();
}

static void ranges_and_file_delegations_need_a_ticket(void **state)
{
	const struct handle file = get(OP(CREATE), top, "f");
	const struct handle bare = {.ino = file.ino};
	const enum rfs_err refusal = ask(OP(GETATTR), bare, "");

	(void)state;
	assert_int_not_equal(refusal, RFS_ERR_OK);
	assert_int_equal(ask(OP(HOLD_FILE), bare, ""), refusal);
	assert_int_equal(send_ranges(bare, "ab", 2, RANGES(0, 1, 2, 2)),
			 refusal);
	assert_int_equal(ask(OP(HOLD_FILE), file, ""), RFS_ERR_OK);
	assert_int_equal(send_ranges(file, "ab", 2, RANGES(0, 1, 2, 2)),
			 RFS_ERR_OK);
	assert_int_equal(reply->attr->size, 3);
}

static void a_read_only_client_gets_no_file_delegation(void **state)
{
	const struct handle file = get(OP(CREATE), top, "f");

	(void)state;
	section->allow.writes = false;
	assert_int_equal(reload(), RFS_ERR_OK);
	assert_int_equal(ask(OP(HOLD_FILE), file, ""), RFS_ERR_ROFS);
	assert_int_equal(send_ranges(file, "ab", 2, RANGES(0, 1, 2, 2)),
			 RFS_ERR_ROFS);
}

static void ranges_must_fit_their_data(void **state)
{
	static uint8_t large[COMMAND_CHUNK_MAX_BYTES];
	const struct handle file = get(OP(CREATE), top, "f");
	const uint32_t half = sizeof(large) / 2;

	(void)state;
	assert_int_equal(send_ranges(file, "", 0, RANGES(0, 1, 2, 2)),
			 RFS_ERR_INVALID);
	assert_int_equal(send_ranges(file, "abc", 3, RANGES(0, 1, 2, 2)),
			 RFS_ERR_INVALID);
	assert_int_equal(send_ranges(file, "abcd", 4, RANGES(0, 2, 1, 2)),
			 RFS_ERR_INVALID);
	assert_int_equal(send_ranges(file, large, sizeof(large),
				     RANGES(7, half, half + 1, 2)),
			 RFS_ERR_OK);
	assert_int_equal(reply->attr->size, sizeof(large) + 8);
}

static void a_reader_recalls_the_file_of_a_remote_client(void **state)
{
	const struct handle file = get(OP(CREATE), top, "f");

	(void)state;
	assert_int_equal(ask(OP(HOLD_FILE), file, ""), RFS_ERR_OK);
	prepare(OP(GETATTR), (struct handle){.ino = file.ino}, "");
	assert_int_equal(trio_ask(trio, 1, &request), RFS_ERR_BUSY);
	do {
		assert_int_equal(ask(OP(LEASES), file, ""), RFS_ERR_OK);
		assert_int_not_equal(reply->value, 0);
	} while (!reply->lease_recalled);
	prepare(OP(RECALLS), (struct handle){0}, "");
	request.flags = UINT32_MAX;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	assert_int_equal(reply->recall_kinds,
			 DISTRIBUTED_FS__RECALL_KINDS__RECALLS_FILES);
	assert_int_equal(reply->locks_ino, file.ino);
	assert_int_equal(send_ranges(file, "ab", 2, RANGES(0, 1, 2, 2)),
			 RFS_ERR_OK);
	prepare_run(OP(LEASE_RETURN), file.ino, file.ino);
	request.flags = COMMAND_HOLD_FILES;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	prepare(OP(GETATTR), (struct handle){.ino = file.ino}, "");
	send_local();
	assert_int_equal(trio->reply->attr->size, 3);
}

static void a_map_ends_after_the_wanted_stretches(void **state)
{
	const struct handle file = get(OP(CREATE), top, "f");

	(void)state;
	assert_int_equal(send_ranges(file, "abcd", 4, RANGES(0, 1, 2, 4)),
			 RFS_ERR_OK);
	prepare(OP(MAP), file, "");
	request.count = 2;
	assert_int_equal(send_remote(), RFS_ERR_OK);
	assert_false(reply->end);
	assert_int_equal(reply->n_stretches, 6);
	assert_int_equal(reply->stretches[5], 3); /* where to go on */
	assert_int_equal(ask(OP(MAP), file, ""), RFS_ERR_OK);
	assert_true(reply->end);
	assert_int_equal(reply->n_stretches, 8);
}

int main(void)
{
#define REMOTE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		REMOTE(the_export_is_the_root),
		REMOTE(even_root_needs_a_ticket),
		REMOTE(only_root_of_the_whole_tree_gets_a_ticket_by_number),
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
		REMOTE(a_lease_needs_a_ticket_for_each_inode),
		REMOTE(the_export_is_leased_as_inode_1),
		REMOTE(malformed_runs_are_refused),
		REMOTE(another_root_shows_as_another_lease),
		REMOTE(a_batch_changes_the_export_and_gives_tickets),
		REMOTE(a_hold_needs_a_ticket_and_all_permissions),
		REMOTE(a_batch_stays_in_its_hold),
		REMOTE(a_repeated_batch_gives_no_foreign_ticket),
		REMOTE(a_client_may_say_that_it_keeps_changes_back),
		REMOTE(holds_of_others_cannot_be_used),
		REMOTE(no_inode_number_is_used_twice),
		REMOTE(a_part_has_no_user_that_is_squashed),
		REMOTE(a_part_has_only_the_rights_of_its_user),
		REMOTE(a_part_writes_only_what_could_be_open),
		REMOTE(a_part_brings_its_own_sound_data),
		REMOTE(a_part_names_a_chunk_only_with_its_receipt),
		REMOTE(a_malformed_batch_stays_out_of_the_log),
		REMOTE(the_time_of_a_part_is_near_that_of_the_cluster),
		REMOTE(a_part_gets_its_session_and_the_depth_limit),
		REMOTE(a_read_only_client_only_gives_its_hold_back),
		REMOTE(a_hold_that_left_the_export_is_recalled),
		REMOTE(a_full_disk_recalls_the_hold),
		REMOTE(a_recalled_hold_takes_limited_data),
		REMOTE(a_batch_counts_again_only_with_other_content),
		REMOTE(a_recalled_client_gets_no_directory),
		REMOTE(a_client_has_few_holds_and_numbers),
		REMOTE(a_recalled_hold_is_renewed_for_a_limited_time),
		REMOTE(a_hold_that_guards_lets_readers_in_sooner),
		REMOTE(others_get_their_turn_after_a_recall),
		REMOTE(only_a_few_prompt_returns_need_no_pause),
		REMOTE(attending_to_orphans_recalls_nothing),
		REMOTE(numbers_are_given_at_a_limited_rate),
		REMOTE(the_export_is_the_root_of_the_past),
		REMOTE(a_ticket_of_the_present_opens_no_past),
		REMOTE(only_moments_with_this_directory_at_this_path_count),
		REMOTE(the_past_has_the_permissions_of_then),
		REMOTE(a_rename_across_the_border_creates_or_removes),
		REMOTE(a_watch_names_no_inode_or_session_of_others),
		REMOTE(a_watched_directory_is_seen_only_while_inside),
		REMOTE(a_new_root_has_no_earlier_changes),
		REMOTE(a_watcher_has_the_rights_of_its_squashed_user),
		REMOTE(a_new_admission_ends_tickets_and_positions),
		REMOTE(an_admission_outlasts_a_restart_and_a_new_key),
		REMOTE(a_client_has_a_limited_number_of_watches),
		REMOTE(a_client_sees_only_its_own_quotas),
		REMOTE(a_file_that_left_shows_no_foreign_quota),
		REMOTE(ranges_and_file_delegations_need_a_ticket),
		REMOTE(a_read_only_client_gets_no_file_delegation),
		REMOTE(ranges_must_fit_their_data),
		REMOTE(a_reader_recalls_the_file_of_a_remote_client),
		REMOTE(a_map_ends_after_the_wanted_stretches),
	};

	signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
