/* All client connections and the listener: accepting, a limit, and shutdown.
 *
 * The limit never keeps a new client out. To make room, the server closes the
 * connection that has been silent longest. Connections that are still in their
 * handshake are closed first.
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
	uint64_t refused; /* connections that failed in the handshake */
};

/* The result does not listen yet. Returns NULL if out of memory. `service` is
 * borrowed until callers_free(). */
struct callers *callers_new(struct ev_loop *loop,
			    const struct h2_service *service);
void callers_free(struct callers *callers);

/* Sets the TLS context for new connections, and takes a reference to it. */
void callers_set_context(struct callers *callers, SSL_CTX *context);

/* Listens on this address instead of any earlier one. If that fails, it logs
 * the error, returns IO and keeps the earlier listener. callers_set_context()
 * must have been called. */
RFS_MUST_USE enum rfs_err callers_listen(struct callers *callers,
					 const char *address, uint16_t port);

/* Like callers_listen(), on a unix socket that only this user can open. It
 * needs no TLS context. */
RFS_MUST_USE enum rfs_err callers_listen_unix(struct callers *callers,
					      const char *path);

/* Takes over an accepted connection. Use it as the callback of an additional
 * listening socket, with the struct callers as `ctx`. */
void callers_accept(void *ctx, int fd);

/* Stops listening, and closes each connection when its calls have ended.
 * gone(ctx) is called when no connection is left. It is always called from the
 * loop, never from inside this function. */
void callers_leave(struct callers *callers, void (*gone)(void *ctx), void *ctx);

struct callers_counters callers_counters(const struct callers *callers);

#endif
