/* One client's connection: a socket, TLS, and the HTTP/2 of h2.h, on libev.
 *
 * Non-blocking throughout. A client that does not finish its handshake, does
 * not read what it asked for, or asks nothing for long is shown out; while it
 * does not read, nothing more is read from it.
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
#define CALLER_STALL_NS	    (10 * INT64_C(1000000000)) /* to read what is sent */
#define CALLER_IDLE_NS	    (300 * INT64_C(1000000000))

struct caller;

/* The owner of the connections. */
struct caller_host {
	void *ctx;
	/* The last word of it: freed when this returns. why: NULL when it was
	 * in order, else for the log; static. */
	void (*gone)(void *ctx, struct caller *caller, const char *why);
};

/* fd is owned from here on, closed even on NULL: out of memory. Without a
 * context, the connection has no TLS. */
struct caller *caller_new(struct ev_loop *loop, SSL_CTX *context, int fd,
			  const struct h2_service *service,
			  const struct caller_host *host);

/* Without another word, and without gone(). */
void caller_free(struct caller *caller);

/* Let calls that were taken end, take no more, close. */
void caller_leave(struct caller *caller);

bool caller_is_known(const struct caller *caller); /* its handshake is done */
int64_t caller_active_ns(const struct caller *caller); /* raw; last heard of */

/* Its place in a list of the owner (common/list.h). */
struct caller_link {
	struct caller_link *prev, *next;
	struct caller *caller;
};
struct caller_link *caller_link(struct caller *caller);

#endif
