/* Everybody who is connected, and the door: accepting, a cap, saying goodbye.
 *
 * The cap never keeps a client out that has something to ask: who came in and
 * was silent the longest makes room, strangers in their handshake first.
 */
#ifndef RAFTFS_SERVICES_GRPC_CALLERS_H
#define RAFTFS_SERVICES_GRPC_CALLERS_H

#include <ev.h>
#include <openssl/ssl.h>

#include "services/grpc/h2.h"

#define CALLERS_MAX 256u

struct callers;

struct callers_counters {
	uint32_t present;
	uint64_t came;
	uint64_t refused; /* in the handshake */
	uint64_t evicted; /* to make room */
};

/* Without a door yet. NULL: out of memory. service is borrowed until
 * callers_free(). */
struct callers *callers_new(struct ev_loop *loop,
			    const struct h2_service *service);
void callers_free(struct callers *callers);

/* The context for new connections; a reference is taken. */
void callers_set_context(struct callers *callers, SSL_CTX *context);

/* Listen there, and nowhere else from now on. On IO (logged) the door is where
 * it was. A context must have been set. */
RFS_MUST_USE enum rfs_err callers_listen(struct callers *callers,
					 const char *address, uint16_t port);

/* The same on a unix socket that only this user can open. It needs no context.
 */
RFS_MUST_USE enum rfs_err callers_listen_unix(struct callers *callers,
					      const char *path);

/* The callback for a further listener, whose `ctx` is the struct callers. */
void callers_accept(void *ctx, int fd);

/* Nobody comes in any more; who is here leaves when his calls have ended. Then
 * gone(ctx): at once when nobody is here, never from inside this call. */
void callers_leave(struct callers *callers, void (*gone)(void *ctx), void *ctx);

struct callers_counters callers_counters(const struct callers *callers);

#endif
