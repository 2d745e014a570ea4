/* The server for the control socket that every daemon has. Each request gets
 * one reply.
 *
 * The daemon provides one function that fills a ControlReply. The server
 * handles the socket, the framing and the errors. If the daemon must first ask
 * elsewhere, it can answer later (control_server_hold()).
 */
#ifndef RAFTFS_PROTO_CONTROL_SERVER_H
#define RAFTFS_PROTO_CONTROL_SERVER_H

#include <ev.h>
#include <sys/types.h>

#include "common/err.h"
#include "proto/control.pb-c.h"

struct control_server;
struct control_question;

/* The daemon's handler: answers `request` by filling *reply, which is already
 * initialised. Data that *reply points to must stay valid until the handler's
 * next call. A returned error is sent as reply->err. */
typedef enum rfs_err control_answer(void *ctx,
				    const DistributedFs__ControlRequest *request,
				    DistributedFs__ControlReply *reply);

/* Listens at path (mode 0660). Logs an error and returns NULL on failure. */
struct control_server *control_server_new(struct ev_loop *loop,
					  const char *path,
					  control_answer *answer, void *ctx);
void control_server_free(struct control_server *server);

/* Call it inside control_answer(). Returns the user who asks, or -1 if
 * unknown. */
uid_t control_server_asker(const struct control_server *server);

/* Call it inside control_answer() to answer later; that function's result is
 * then ignored. Returns NULL if memory is lacking, and the daemon must then
 * answer now. The question is freed by control_question_answer(), or with the
 * server. */
struct control_question *
control_server_hold(struct control_server *server);

/* Answers a question that control_server_hold() has deferred; call it once. No
 * reply is sent if the asker has gone. */
void control_question_answer(struct control_question *question,
			     const DistributedFs__ControlReply *reply);

/* Completes a reply with the error err and a reason for it. */
void control_reply_settle(DistributedFs__ControlReply *reply,
			  enum rfs_err err);

#endif
