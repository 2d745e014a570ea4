/* One request, one reply, over framed protobuf on a unix socket. */
#include "proto/control_server.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/conn.h"

#define CONTROL_QUEUE_BYTES (1024u * 1024)

struct control_server {
	struct ev_loop *loop;
	struct listener *listener;
	control_answer *answer;
	void *ctx;
	struct control_client *clients;
	struct control_question *questions; /* held ones */
	struct control_client *answering;   /* whose request is looked at */
	struct control_question *held;	    /* made of it; NULL: it is answered */
};

struct control_client {
	struct control_client *prev, *next;
	struct control_server *server;
	struct conn *conn;
	int fd; /* of conn */
};

/* A request whose answer is still to come. */
struct control_question {
	struct control_question *prev, *next;
	struct control_server *server;
	struct control_client *client; /* NULL: gone */
};

static void drop(struct control_client *client)
{
	struct control_question *question;

	DL_FOREACH(client->server->questions, question) {
		if (question->client == client)
			question->client = NULL;
	}
	DL_DELETE(client->server->clients, client);
	free(client);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)why;
	drop(ctx);
}

static void on_request(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct control_client *client = ctx;
	struct control_server *server = client->server;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	ProtobufCMessage *message = NULL;
	enum rfs_err err = RFS_ERR_INVALID;

	if (frame->type == FRAME_CONTROL_REQUEST)
		message = frame_unpack(
			frame, &distributed_fs__control_request__descriptor);
	server->answering = client;
	server->held = NULL;
	if (message)
		err = server->answer(server->ctx, (void *)message, &reply);
	server->answering = NULL;
	control_reply_settle(&reply, err);
	err = RFS_ERR_OK;
	if (!server->held)
		err = conn_send(conn, FRAME_CONTROL_REPLY, &reply.base, -1);
	frame_free(message);
	if (err != RFS_ERR_OK) {
		conn_close(conn);
		drop(client);
	}
}

void control_reply_settle(DistributedFs__ControlReply *reply, enum rfs_err err)
{
	if (err != RFS_ERR_OK && reply->err == 0)
		reply->err = err;
	if (reply->err && (!reply->reason || !*reply->reason))
		reply->reason = (char *)rfs_err_text((enum rfs_err)reply->err);
}

uid_t control_server_asker(const struct control_server *server)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);

	CHECK(server->answering != NULL);
	return getsockopt(server->answering->fd, SOL_SOCKET, SO_PEERCRED, &peer,
			  &bytes) == 0
		       ? peer.uid
		       : (uid_t)-1;
}

struct control_question *control_server_hold(struct control_server *server)
{
	struct control_question *question = calloc(1, sizeof(*question));

	CHECK(server->answering != NULL);
	if (!question)
		return NULL;
	question->client = server->answering;
	question->server = server;
	DL_APPEND(server->questions, question);
	server->held = question;
	return question;
}

void control_question_answer(struct control_question *question,
			     const DistributedFs__ControlReply *reply)
{
	struct control_client *client = question->client;

	DL_DELETE(question->server->questions, question);
	free(question);
	if (client &&
	    conn_send(client->conn, FRAME_CONTROL_REPLY, &reply->base, -1) !=
		    RFS_ERR_OK) {
		conn_close(client->conn);
		drop(client);
	}
}

static const struct conn_events events = {
	.frame = on_request,
	.closed = on_closed,
};

static void on_client(void *ctx, int fd)
{
	struct control_server *server = ctx;
	struct control_client *client = calloc(1, sizeof(*client));
	struct conn *conn = conn_adopt(server->loop, fd, CONTROL_QUEUE_BYTES,
				       &events, client);

	if (!client || !conn) {
		conn_close(conn);
		free(client);
		return;
	}
	client->server = server;
	client->conn = conn;
	client->fd = fd;
	DL_APPEND(server->clients, client);
}

struct control_server *control_server_new(struct ev_loop *loop,
					  const char *path,
					  control_answer *answer, void *ctx)
{
	struct control_server *server = calloc(1, sizeof(*server));

	if (!server)
		return NULL;
	server->loop = loop;
	server->answer = answer;
	server->ctx = ctx;
	server->listener = listener_unix(loop, path, 0660, on_client, server);
	if (!server->listener) {
		free(server);
		return NULL;
	}
	return server;
}

void control_server_free(struct control_server *server)
{
	struct control_client *client, *next;
	struct control_question *question;

	if (!server)
		return;
	DL_FOREACH_SAFE(server->clients, client, next) {
		conn_close(client->conn);
		drop(client);
	}
	while ((question = DL_SHIFT(server->questions)))
		free(question);
	listener_free(server->listener);
	free(server);
}
