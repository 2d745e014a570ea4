/* Computes what a request costs, checks it against the user's limits, and
 * answers refusals. */
#include "storaged/server/admission.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "storaged/notify/changelist.h"
#include "storaged/core/session/usage.h"
#include "storaged/server/readfile.h"
#include "storaged/disk/state.h"

#define CLIENTS_LEAST	 8u
#define REQUEST_BYTES	 4096u /* what is kept about any request */
#define ENTRY_BYTES	 300u  /* of a listing with attributes, about */
#define NOTICE_BYTES_MAX (FRAME_HEAD_BYTES + SHARE_REASON_BYTES + 32u)
#define ID_TAG		 0x08 /* field 1, varint: a request begins with it */

uint64_t admission_clients_max(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
	    limit.rlim_cur / 2 < CLIENTS_LEAST)
		return CLIENTS_LEAST;
	return limit.rlim_cur / 2;
}

/* --- connections --- */

/* A reply without an id, for the connection as a whole. It fits into any
 * socket's buffer. */
static void tell_refused(int fd, const char *reason)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	uint8_t image[NOTICE_BYTES_MAX];
	struct frame_head head = {.type = FRAME_FILES_REPLY,
				  .version = FRAME_VERSION};

	notice.err = RFS_ERR_LIMIT;
	notice.reason = (char *)reason;
	head.body_bytes =
		(uint32_t)protobuf_c_message_get_packed_size(&notice.base);
	CHECK(FRAME_HEAD_BYTES + head.body_bytes <= sizeof(image));
	frame_head_encode(&head, image);
	protobuf_c_message_pack(&notice.base, image + FRAME_HEAD_BYTES);
	(void)!send(fd, image, FRAME_HEAD_BYTES + head.body_bytes,
		    MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool admission_connection(struct share *share, char reason[SHARE_REASON_BYTES])
{
	if (share_allows(share, SHARE_CLIENTS, 1)) {
		share_add(share, SHARE_CLIENTS, 1);
		return true;
	}
	share_refuse(share, SHARE_CLIENTS, 1, reason);
	return false;
}

bool admission_client(struct share *share, int fd)
{
	char reason[SHARE_REASON_BYTES];

	if (admission_connection(share, reason))
		return true;
	tell_refused(fd, reason);
	return false;
}

/* --- memory --- */

/* Of a request whose beginning is here. 0: it has none. */
static uint64_t id_of(const uint8_t *body, uint32_t bytes)
{
	uint64_t id = 0;

	if (bytes == 0 || body[0] != ID_TAG)
		return 0;
	for (uint32_t i = 1; i < bytes && i <= 10; i++) {
		id |= (uint64_t)(body[i] & 0x7f) << 7 * (i - 1);
		if (body[i] < 0x80)
			return id;
	}
	return 0;
}

bool admission_frame(struct client *client, const struct frame *frame,
		     uint32_t arrived_bytes)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	char reason[SHARE_REASON_BYTES];

	if (share_allows(client->share, SHARE_FLIGHT, frame->body_bytes))
		return true;
	share_refuse(client->share, SHARE_FLIGHT, frame->body_bytes, reason);
	reply.id = id_of(frame->body, arrived_bytes);
	reply.err = RFS_ERR_BUSY;
	reply.reason = reason;
	if (reply.id != 0)
		(void)!conn_send(client->conn, FRAME_FILES_REPLY, &reply.base,
				 -1);
	return false;
}

/* The most that the answer is likely to have. */
static uint64_t answer_bytes(const DistributedFs__FileRequest *asked)
{
	switch (asked->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_READ:
		return asked->length < READFILE_MAX_BYTES ? asked->length
							  : READFILE_MAX_BYTES;
	case DISTRIBUTED_FS__FILE_OP__OP_READDIR:
		return (uint64_t)request_entries_max(asked) * ENTRY_BYTES;
	case DISTRIBUTED_FS__FILE_OP__OP_WATCH:
		return CHANGELIST_BYTES;
	default:
		return 0;
	}
}

/* --- sessions and open files --- */

/* Count the usage of one user again, or of all users (label.data is NULL). */
static void count_again(const struct admission_deps *deps, struct share *share,
			struct bytes label, int64_t now_ns)
{
	const struct config_limit *files =
		&deps->rt->config->storage.open_files;
	struct usage usage;
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	enum rfs_err err = usage_count(
		&kv, label,
		label.data ? share_limit(share, SHARE_FILES) : files->total,
		&usage);

	state_end_read(deps->state, &kv);
	if (err != RFS_ERR_OK)
		return;
	share_set(share, SHARE_SESSIONS, usage.sessions, now_ns);
	share_set(share, SHARE_FILES, usage.open_files, now_ns);
}

static void count_user(const struct admission_deps *deps,
		       struct request *request, int64_t now_ns)
{
	char *text = request->client->label;

	count_again(deps, request->client->share,
		    (struct bytes){(uint8_t *)text, strlen(text)}, now_ns);
}

/* The share that a request uses beyond its own duration; SHARE_KINDS: none. */
static enum share_kind kind_of(const DistributedFs__FileRequest *asked)
{
	switch (asked->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION:
		return SHARE_SESSIONS;
	case DISTRIBUTED_FS__FILE_OP__OP_OPEN:
		return SHARE_FILES;
	case DISTRIBUTED_FS__FILE_OP__OP_CREATE:
		return asked->flags & DISTRIBUTED_FS__FILE_FLAG__FLAG_PIN
			       ? SHARE_FILES
			       : SHARE_KINDS;
	default:
		return SHARE_KINDS;
	}
}

static bool may_keep(const struct admission_deps *deps, struct request *request,
		     enum share_kind kind)
{
	struct share *share = request->client->share;
	struct share *all = share_of_all(deps->user_limits);
	int64_t now_ns = clock_raw_ns();

	if (!share_is_counted(share, kind))
		count_user(deps, request, now_ns);
	if (share_allows(share, kind, 1))
		return true;
	if (share_is_due(share, kind, now_ns))
		count_user(deps, request, now_ns);
	if (share_allows(share, kind, 1))
		return true;
	if (share_is_due(all, kind, now_ns))
		count_again(deps, all, (struct bytes){0}, now_ns);
	return share_allows(share, kind, 1);
}

/* --- requests --- */

bool admission_request(const struct admission_deps *deps,
		       struct request *request)
{
	struct share *share = request->client->share;
	enum share_kind kind = kind_of(request->message);
	char reason[SHARE_REASON_BYTES];

	request->held_bytes =
		REQUEST_BYTES + request->bytes + answer_bytes(request->message);
	if (!share_allows(share, SHARE_FLIGHT, request->held_bytes)) {
		share_refuse(share, SHARE_FLIGHT, request->held_bytes, reason);
		request->held_bytes = 0;
		request_fail(request, RFS_ERR_BUSY, reason);
		return false;
	}
	share_add(share, SHARE_FLIGHT, (int64_t)request->held_bytes);
	if (kind == SHARE_KINDS)
		return true;
	if (!may_keep(deps, request, kind)) {
		share_refuse(share, kind, 1, reason);
		request_fail(request, RFS_ERR_LIMIT, reason);
		return false;
	}
	share_add(share, kind, 1);
	return true;
}

void admission_result(struct client *client,
		      const struct machine_result *result)
{
	if (result->err != RFS_ERR_OK || result->duplicate)
		return;
	if (result->op == COMMAND_CLOSE_SESSION ||
	    result->op == COMMAND_END_SESSION)
		share_add(client->share, SHARE_SESSIONS, -1);
	else if (result->op == COMMAND_RELEASE)
		share_add(client->share, SHARE_FILES, -1);
}
