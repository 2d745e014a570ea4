/* A read-only HTTP server of a few documents: libmicrohttpd in a libev loop.
 *
 * A document is fixed, or written from the owner's state. A written one is kept
 * until that state changes, so more requests cause no more work.
 */
#ifndef RAFTFS_SERVICES_MONITOR_HTTP_H
#define RAFTFS_SERVICES_MONITOR_HTTP_H

#include <ev.h>
#include <stdbool.h>
#include <stdio.h>

#include "services/monitor/site.h"
#include "common/units.h"

#define HTTP_CONNECTIONS_MAX 64u /* further ones wait to be accepted */
#define HTTP_IDLE_S	     5u
#define HTTP_REQUEST_BYTES   32768u
/* For a request and its answer together, however the bytes trickle. */
#define HTTP_DEADLINE_NS (10 * NS_PER_SEC)
/* While all connections are in use, the oldest is closed at this age. */
#define HTTP_CROWDED_NS NS_PER_SEC

struct http_document {
	const char *path;
	const char *type;
	const char *text; /* NULL: write() makes it */
	void (*write)(FILE *out);
};

struct http_content {
	const struct http_document *documents;
	size_t count;
	/* Called for each request of a written document. False: the state is
	 * too old, and the request waits for http_refreshed(). */
	bool (*prepare)(void);
};

struct http;

/* content stays borrowed. NULL with errno; nothing is logged. */
struct http *http_new(struct ev_loop *loop, const struct site *site,
		      const struct http_content *content);
/* Closes all connections. May be NULL. */
void http_free(struct http *http);

/* The state has changed: answer the waiting requests from it. */
void http_refreshed(struct http *http);

#endif
