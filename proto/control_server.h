/* The control socket every daemon has: one request, one reply.
 *
 * A daemon gives one function that fills a ControlReply; the server does the
 * socket, the framing and the errors. If the daemon must first ask elsewhere,
 * it can answer later (control_server_hold()).
 */
#ifndef RAFTFS_PROTO_CONTROL_SERVER_H
#define RAFTFS_PROTO_CONTROL_SERVER_H

#include <ev.h>
#include <sys/types.h>

#include "common/err.h"
#include "proto/control.pb-c.h"

struct control_server;
struct control_question;

/* Answer `request` by filling *reply (already initialised); what it points to
 * must stay valid until the next call. An error becomes reply.err. */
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

/* Answers a held question; call it once. It does nothing if the asker has
 * gone. */
void control_question_answer(struct control_question *question,
			     const DistributedFs__ControlReply *reply);

/* Completes a reply with the error err and a reason for it. */
void control_reply_settle(DistributedFs__ControlReply *reply,
			  enum rfs_err err);

#endif
