/* A read-only HTTP server for a few documents. It runs libmicrohttpd in a libev
 * loop.
 *
 * A document is a fixed text, or a callback generates it from the program's
 * state. A generated document is cached until that state changes, so more
 * requests cause no more work.
 */
#ifndef RAFTFS_SERVICES_MONITOR_HTTP_H
#define RAFTFS_SERVICES_MONITOR_HTTP_H

#include <ev.h>
#include <stdbool.h>
#include <stdio.h>

#include "services/monitor/site.h"
#include "common/units.h"

#define HTTP_CONNECTIONS_MAX 64u /* further connections wait to be accepted */
#define HTTP_IDLE_S	     5u
#define HTTP_REQUEST_BYTES   32768u
/* The time limit for a request and its answer together, even if bytes keep
 * arriving slowly. */
#define HTTP_DEADLINE_NS (10 * NS_PER_SEC)
/* While all connection slots are in use, the oldest connection is closed once
 * it is this old. */
#define HTTP_CROWDED_NS NS_PER_SEC

struct http_document {
	const char *path;
	const char *type;
	/* the fixed content; NULL if write() makes the content */
	const char *text;
	void (*write)(FILE *out);
};

struct http_content {
	const struct http_document *documents;
	size_t count;
	/* Called for each request for a generated document. Returns false if
	 * the data behind the documents is too old; the request then waits for
	 * http_refreshed(). */
	bool (*prepare)(void);
};

struct http;

/* `content` stays borrowed. On failure, returns NULL with errno set, and logs
 * nothing. */
struct http *http_new(struct ev_loop *loop, const struct site *site,
		      const struct http_content *content);
/* Closes all connections. `http` may be NULL. */
void http_free(struct http *http);

/* Call it when the data behind the documents has changed. The waiting requests
 * are answered from the new data. */
void http_refreshed(struct http *http);

#endif
