/* One client's connection: a socket, TLS, and the HTTP/2 of h2.h, on libev.
 *
 * No call blocks. The connection is closed if the client does not finish its
 * handshake, does not read its replies, or sends no request for a long time.
 * While a client does not read, the server reads nothing more from that client.
 *
 * A client on a unix socket has no TLS, and may be idle for ever.
 */
#ifndef RAFTFS_SERVICES_GRPC_CALLER_H
#define RAFTFS_SERVICES_GRPC_CALLER_H

#include <ev.h>
#include <openssl/ssl.h>
#include <stdbool.h>

#include "services/grpc/h2.h"

#define CALLER_HANDSHAKE_NS (5 * INT64_C(1000000000))
/* The time within which a client must read what is sent to it. */
#define CALLER_STALL_NS (10 * INT64_C(1000000000))
#define CALLER_IDLE_NS	(300 * INT64_C(1000000000))

struct caller;

/* The owner of the connections. */
struct caller_host {
	void *ctx;
	/* Called when the connection has ended. The struct caller is freed when
	 * gone() returns. `why` is a static text for the log, or NULL after an
	 * orderly end. */
	void (*gone)(void *ctx, struct caller *caller, const char *why);
};

/* Takes over `fd`. If out of memory, closes `fd` and returns NULL. If `context`
 * is NULL, the connection has no TLS. */
struct caller *caller_new(struct ev_loop *loop, SSL_CTX *context, int fd,
			  const struct h2_service *service,
			  const struct caller_host *host);

/* Closes the connection at once, sends nothing more, and does not call
 * gone(). */
void caller_free(struct caller *caller);

/* Accepts no more calls, and closes the connection when the accepted calls have
 * ended. */
void caller_leave(struct caller *caller);

/* Returns true once the client's handshake is done. */
bool caller_is_known(const struct caller *caller);
/* Returns the raw time at which the client last sent something. */
int64_t caller_active_ns(const struct caller *caller);

/* The links by which the owner can keep this connection in a list
 * (common/list.h). */
struct caller_link {
	struct caller_link *prev, *next;
	struct caller *caller;
};
struct caller_link *caller_link(struct caller *caller);

#endif
