/* Control sockets from the asking side. */
#include "client/lib/control.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/link.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/sockets.h"

/* Short: it is only a preference. */
#define LEADER_LIMIT_NS (50 * NS_PER_MS)

static enum rfs_err send_frame(struct link *link, const struct iovec *frame,
			       int64_t until_ns)
{
	size_t offset = 0;

	for (;;) {
		enum rfs_err err = link_send(link, frame, 1, &offset);
		int64_t left_ns = until_ns - clock_raw_ns();

		if (err != RFS_ERR_BUSY)
			return err;
		if (left_ns <= 0)
			return RFS_ERR_TIMEDOUT;
		link_wait(link->fd, true, -1, left_ns);
	}
}

enum rfs_err control_send(struct link *link, enum frame_type type,
			  const ProtobufCMessage *message, int64_t until_ns)
{
	const size_t bytes = protobuf_c_message_get_packed_size(message);
	const struct frame_head head = {.body_bytes = (uint32_t)bytes,
					.type = (uint16_t)type,
					.version = FRAME_VERSION};
	uint8_t *image = malloc(FRAME_HEAD_BYTES + bytes);

	if (image == NULL)
		return RFS_ERR_NOMEM;
	frame_head_encode(&head, image);
	protobuf_c_message_pack(message, image + FRAME_HEAD_BYTES);
	enum rfs_err err = send_frame(
		link, &(struct iovec){image, FRAME_HEAD_BYTES + bytes},
		until_ns);

	free(image);
	return err;
}

enum rfs_err control_receive(struct link *link, enum frame_type wanted,
			     int64_t until_ns, struct bytes *body)
{
	uint16_t type;
	uint8_t *data;

	for (;;) {
		enum rfs_err err = link_frame(link, &type, &data, &body->bytes);
		int64_t left_ns = until_ns - clock_raw_ns();

		if (err == RFS_ERR_OK)
			break;
		if (err != RFS_ERR_BUSY)
			return err;
		if (left_ns <= 0)
			return RFS_ERR_TIMEDOUT;
		link_wait(link->fd, false, -1, left_ns);
		err = link_receive(link);
		if (err != RFS_ERR_OK && err != RFS_ERR_BUSY)
			return err;
	}
	body->data = data;
	return type == wanted ? RFS_ERR_OK : RFS_ERR_INVALID;
}

static enum rfs_err receive_reply(struct link *link, int64_t until_ns,
				  DistributedFs__ControlReply **reply)
{
	struct bytes body;
	enum rfs_err err =
		control_receive(link, FRAME_CONTROL_REPLY, until_ns, &body);

	if (err != RFS_ERR_OK)
		return err;
	*reply = distributed_fs__control_reply__unpack(NULL, body.bytes,
						       body.data);
	return *reply != NULL ? (enum rfs_err)(*reply)->err : RFS_ERR_INVALID;
}

enum rfs_err control_ask(const char *run_dir, const char *socket,
			 const DistributedFs__ControlRequest *request,
			 int64_t limit_ns, DistributedFs__ControlReply **reply)
{
	char path[CONFIG_PATH_MAX + 32];
	int64_t until_ns = clock_raw_ns() + limit_ns;
	struct link link;

	*reply = NULL;
	snprintf(path, sizeof(path), "%s/%s", run_dir, socket);
	if (strlen(path) >= ENDPOINTS_PATH_MAX)
		return RFS_ERR_RANGE;
	link_init(&link);
	enum rfs_err err = link_connect(&link, path);

	if (err != RFS_ERR_OK && errno == EACCES)
		err = RFS_ERR_DENIED;
	if (err == RFS_ERR_OK)
		err = control_send(&link, FRAME_CONTROL_REQUEST, &request->base,
				   until_ns);
	if (err == RFS_ERR_OK)
		err = receive_reply(&link, until_ns, reply);
	link_fini(&link);
	return err;
}

static bool leads(const char *files_socket)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	const char *slash = strrchr(files_socket, '/');
	char run_dir[ENDPOINTS_PATH_MAX];
	bool leader = false;

	if (slash == NULL)
		snprintf(run_dir, sizeof(run_dir), ".");
	else
		snprintf(run_dir, sizeof(run_dir), "%.*s",
			 (int)(slash - files_socket), files_socket);
	if (control_ask(run_dir, SOCKETS_RAFTD, &request, LEADER_LIMIT_NS,
			&reply) == RFS_ERR_OK)
		leader = reply->raft != NULL &&
			 strcmp(reply->raft->role, "leader") == 0;
	if (reply != NULL)
		distributed_fs__control_reply__free_unpacked(reply, NULL);
	return leader;
}

size_t control_leader(const struct endpoints *endpoints)
{
	size_t i = 0;

	while (i < endpoints->count && !leads(endpoints->path[i]))
		i++;
	return i;
}
