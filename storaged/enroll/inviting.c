/* Makes and revokes invitations, and lists the clients. */
#include "storaged/enroll/inviting.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "proto/token.h"
#include "storaged/auth/roll.h"
#include "storaged/auth/ticketing.h"
#include "storaged/core/auth/invitations.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/query.h"
#include "storaged/core/snapshot/past_access.h"
#include "storaged/enroll/client_list.h"
#include "storaged/log/submit.h"
#include "storaged/peer/members.h"
#include "storaged/log/read_barrier.h"
#include "storaged/disk/state.h"

#define CONTROL(name) DISTRIBUTED_FS__CONTROL_KIND__CONTROL_##name

struct task {
	struct inviting *inviting;
	struct control_question *question;
	DistributedFs__ControlKind kind;
	char client[CONFIG_NAME_MAX];
	int64_t lifetime_ns;
	uint8_t data[COMMAND_KEY_BYTES + COMMAND_RIGHTS_MAX]; /* of INVITE */
	size_t data_bytes;
	bool is_admission; /* the client is new, so its rights need an index */
	bool is_restore;   /* REDEEM follows INVITE, with this key */
	uint8_t restored_key[COMMAND_KEY_BYTES];
	DistributedFs__EnrollReply answer;
	uint8_t pin[TOKEN_PIN_BYTES];
	char reason[256];
};

static void finish(struct task *task, enum rfs_err err)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	reply.reason = task->reason;
	reply.enroll = err ? NULL : &task->answer;
	control_reply_settle(&reply, err);
	if (!task->inviting->has_stopped)
		control_question_answer(task->question, &reply);
	free(task);
}

static enum rfs_err refuse(struct task *task, enum rfs_err err,
			   const char *format, ...)
	__attribute__((format(printf, 3, 4)));

static enum rfs_err refuse(struct task *task, enum rfs_err err,
			   const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(task->reason, sizeof(task->reason), format, args);
	va_end(args);
	return err;
}

static struct bytes name_of(const struct task *task)
{
	return (struct bytes){(const uint8_t *)task->client,
			      strlen(task->client)};
}

static void on_removed_everywhere(int events, void *task)
{
	(void)events;
	finish(task, RFS_ERR_OK);
}

static void await_removal(struct task *task)
{
	struct ev_loop *loop = task->inviting->rt->loop;
	const int64_t wait_ns = ROLL_REMOVAL_NS;

	ev_now_update(loop);
	ev_once(loop, -1, 0, (double)wait_ns / (double)NS_PER_SEC,
		on_removed_everywhere, task);
}

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct task *task = ctx;

	if (err == RFS_ERR_OK) {
		err = result->err;
		task->answer.revoked = result->value;
	}
	if (err == RFS_ERR_OK && task->is_restore &&
	    !task->inviting->has_stopped) {
		const struct command redeem = {
			.op = COMMAND_REDEEM,
			.data = {task->data, 2 * COMMAND_KEY_BYTES},
		};

		task->is_restore = false;
		memcpy(task->data + COMMAND_KEY_BYTES, task->restored_key,
		       COMMAND_KEY_BYTES);
		submit_command(task->inviting->submit, &redeem, on_applied,
			       task);
		return;
	}
	if (err == RFS_ERR_OK && task->kind == CONTROL(REVOKE) &&
	    task->client[0] != '\0' && !task->inviting->has_stopped) {
		await_removal(task);
		return;
	}
	if (err == RFS_ERR_EXIST)
		refuse(task, err,
		       "this client has joined; to change it, first run: "
		       "raftfs client remove %s",
		       task->client);
	if (err == RFS_ERR_FULL)
		refuse(task, err,
		       "a cluster keeps at most %u clients and %u tokens; "
		       "run: raftfs invite --revoke, or: raftfs client "
		       "remove NAME",
		       CLIENT_RECORDS_MAX, INVITATIONS_MAX);
	finish(task, err);
}

/* --- INVITE --- */

static enum rfs_err check_client(struct task *task)
{
	const struct inviting *inviting = task->inviting;

	if (inviting->roll->config->client_count == CONFIG_CLIENTS_MAX)
		return refuse(task, RFS_ERR_FULL,
			      "the cluster has %d clients, the maximum: remove "
			      "one first",
			      CONFIG_CLIENTS_MAX);
	for (uint32_t i = 0; i < inviting->members->count; i++)
		if (strcmp(inviting->members->list[i].node.name,
			   task->client) == 0)
			return refuse(task, RFS_ERR_EXIST,
				      "a node has this name; choose another");
	return RFS_ERR_OK;
}

/* Adds the admission to the encoded rights. Protobuf merges messages that
 * follow each other. */
static enum rfs_err admit(struct task *task)
{
	DistributedFs__ClientRights more = DISTRIBUTED_FS__CLIENT_RIGHTS__INIT;
	struct kv kv;
	const enum rfs_err err = state_begin_read(task->inviting->state, &kv);

	if (err != RFS_ERR_OK)
		return err;
	more.admitted_index = past_access_admission(&kv);
	state_end_read(task->inviting->state, &kv);
	if (more.admitted_index == UINT64_MAX)
		return RFS_ERR_IO;
	if (distributed_fs__client_rights__get_packed_size(&more) >
	    sizeof(task->data) - task->data_bytes)
		return RFS_ERR_RANGE;
	task->data_bytes += distributed_fs__client_rights__pack(
		&more, task->data + task->data_bytes);
	return RFS_ERR_OK;
}

static enum rfs_err prepare_invite(struct task *task, struct command *command)
{
	enum rfs_err err =
		task->client[0] != '\0' ? check_client(task) : RFS_ERR_OK;
	struct node_key key;

	if (err == RFS_ERR_OK && task->is_admission)
		err = admit(task);
	if (err != RFS_ERR_OK)
		return err;
	if (!ticketing_cluster_key(task->inviting->ticketing, &key))
		return refuse(task, RFS_ERR_BUSY,
			      "the cluster is making its key");
	token_pin(key.public_key, task->pin);
	keys_wipe(&key);
	task->answer.pin = (ProtobufCBinaryData){sizeof(task->pin), task->pin};
	*command = (struct command){
		.op = COMMAND_INVITE_EVICTING,
		.name = name_of(task),
		.data = {task->data, task->data_bytes},
		.lease_ns = task->lifetime_ns,
	};
	command_set_log_index(command, state_applied(task->inviting->state));
	return command_check(command);
}

/* --- REVOKE --- */

static enum rfs_err prepare_revoke(struct task *task, struct kv *kv,
				   struct command *command)
{
	struct client_record client;
	struct query_state state;
	enum rfs_err err = query_state(kv, &state);

	if (err != RFS_ERR_OK)
		return err;
	*command = (struct command){
		.op = COMMAND_REVOKE,
		.name = name_of(task),
	};
	command_set_log_index(command, state.applied_index);
	if (task->client[0] == '\0')
		return RFS_ERR_OK;
	err = client_record_load(kv, command->name, &client);
	return err == RFS_ERR_NOENT ? refuse(task, err,
					     "there is no such client; see: "
					     "raftfs client list")
				    : err;
}

/* --- all of them --- */

static enum rfs_err prepare(struct task *task, struct command *command)
{
	const struct inviting *inviting = task->inviting;
	struct kv kv;
	enum rfs_err err;

	if (task->kind == CONTROL(INVITE))
		return prepare_invite(task, command);
	err = state_begin_read(inviting->state, &kv);
	if (err != RFS_ERR_OK)
		return err;
	err = task->kind == CONTROL(REVOKE)
		      ? prepare_revoke(task, &kv, command)
		      : client_list_fill(inviting->rt, inviting->roll, &kv,
					 &task->answer);
	state_end_read(inviting->state, &kv);
	return err;
}

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct task *task = ctx;
	struct command command;

	if (err == RFS_ERR_OK)
		err = prepare(task, &command);
	/* A section also hides a client of the state, which can still go. */
	if (roll_section(task->inviting->roll, task->client) &&
	    (task->kind == CONTROL(INVITE) || err == RFS_ERR_NOENT))
		err = refuse(
			task, RFS_ERR_EXIST,
			"raftfs.conf has a section for this client; remove "
			"it on all nodes, and reload them");
	if (err != RFS_ERR_OK || task->kind == CONTROL(CLIENTS))
		finish(task, err);
	else
		submit_command(task->inviting->submit, &command, on_applied,
			       task);
}

static enum rfs_err take_request(struct task *task,
				 const DistributedFs__EnrollRequest *asked)
{
	struct config_client client;
	const char *fault;

	if (asked == NULL || strlen(asked->client) >= sizeof(task->client))
		return RFS_ERR_INVALID;
	strcpy(task->client, asked->client);
	if (task->kind != CONTROL(INVITE))
		return RFS_ERR_OK;
	if (asked->invitation.len != COMMAND_KEY_BYTES)
		return RFS_ERR_INVALID;
	task->lifetime_ns = asked->lifetime_ns;
	memcpy(task->data, asked->invitation.data, COMMAND_KEY_BYTES);
	task->data_bytes = COMMAND_KEY_BYTES;
	if (task->client[0] == '\0')
		return RFS_ERR_OK;
	task->is_restore = asked->restored_key.len == COMMAND_KEY_BYTES;
	if (task->is_restore)
		memcpy(task->restored_key, asked->restored_key.data,
		       COMMAND_KEY_BYTES);
	fault = roll_parse(task->client, asked->rights, &client);
	if (fault != NULL)
		return refuse(task, RFS_ERR_INVALID, "%s", fault);
	if (distributed_fs__client_rights__get_packed_size(asked->rights) >
	    COMMAND_RIGHTS_MAX)
		return RFS_ERR_RANGE;
	task->is_admission = asked->rights->admitted_index == 0;
	task->data_bytes += distributed_fs__client_rights__pack(
		asked->rights, task->data + COMMAND_KEY_BYTES);
	return RFS_ERR_OK;
}

bool inviting_takes(DistributedFs__ControlKind kind)
{
	return kind == CONTROL(INVITE) || kind == CONTROL(REVOKE) ||
	       kind == CONTROL(CLIENTS);
}

void inviting_answer(struct inviting *inviting, struct control_server *server,
		     const DistributedFs__ControlRequest *request)
{
	struct task *task = calloc(1, sizeof(*task));

	CHECK(task != NULL);
	task->inviting = inviting;
	task->kind = request->kind;
	distributed_fs__enroll_reply__init(&task->answer);
	task->question = control_server_hold(server);
	CHECK(task->question != NULL);
	enum rfs_err err = take_request(task, request->enroll);

	if (err != RFS_ERR_OK)
		finish(task, err);
	else
		read_barrier_pass(inviting->read_barrier, NULL, 0, on_fresh,
				  task);
}
