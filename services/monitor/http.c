/* libmicrohttpd without threads: the loop watches its epoll descriptor. */
#include "services/monitor/http.h"

#include <errno.h>
#include <math.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/os/clock.h"
#include "proto/address.h"

#define POLICY                                                                 \
	"default-src 'none'; script-src 'self'; style-src 'self'; "            \
	"connect-src 'self'; img-src data:; base-uri 'none'; "                 \
	"form-action 'none'; frame-ancestors 'none'"

struct client {
	struct MHD_Connection *connection; /* NULL: a free slot */
	int64_t accepted_raw_ns;
	int64_t began_raw_ns; /* its present request */
	bool waiting;	      /* suspended until http_refreshed() */
	bool cut;	      /* the library is about to close it */
};

struct http {
	struct ev_loop *loop;
	struct site site;
	const struct http_content *content;
	struct MHD_Daemon *daemon;
	ev_io ready;
	ev_timer due;
	struct client clients[HTTP_CONNECTIONS_MAX];
	struct MHD_Response *kept[]; /* of each document; NULL: not made yet */
};

/* --- responses; NULL: out of memory --- */

static struct MHD_Response *text_response(const char *type, const char *text)
{
	const char *const headers[][2] = {
		{"Content-Type", type},
		{"Allow", "GET, HEAD"},
		{"Cache-Control", "no-store"},
		{"Content-Security-Policy", POLICY},
		{"Cross-Origin-Resource-Policy", "same-origin"},
		{"X-Content-Type-Options", "nosniff"},
	};
	struct MHD_Response *response = MHD_create_response_from_buffer(
		strlen(text), (void *)text, MHD_RESPMEM_MUST_COPY);

	if (response == NULL)
		return NULL;
	for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++) {
		if (MHD_add_response_header(response, headers[i][0],
					    headers[i][1]) == MHD_NO) {
			MHD_destroy_response(response);
			return NULL;
		}
	}
	return response;
}

static struct MHD_Response *
document_response(const struct http_document *document)
{
	struct MHD_Response *response = NULL;
	char *text = NULL;
	size_t bytes;

	if (document->text != NULL)
		return text_response(document->type, document->text);
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return NULL;
	document->write(out);
	bool complete = ferror(out) == 0;

	if (fclose(out) == 0 && complete)
		response = text_response(document->type, text);
	free(text);
	return response;
}

/* --- connections and their deadlines --- */

/* With NULL: a free slot. NULL: there is none. */
static struct client *client_of(struct http *http,
				const struct MHD_Connection *connection)
{
	for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++)
		if (http->clients[i].connection == connection)
			return &http->clients[i];
	return NULL;
}

static void on_connection(void *ctx, struct MHD_Connection *connection,
			  void **unused,
			  enum MHD_ConnectionNotificationCode code)
{
	bool started = code == MHD_CONNECTION_NOTIFY_STARTED;
	struct client *client = client_of(ctx, started ? NULL : connection);
	int64_t now_raw_ns = clock_raw_ns();

	(void)unused;
	if (client != NULL)
		*client = (struct client){
			.connection = started ? connection : NULL,
			.accepted_raw_ns = now_raw_ns,
			.began_raw_ns = now_raw_ns,
		};
}

static void on_completed(void *ctx, struct MHD_Connection *connection,
			 void **seen, enum MHD_RequestTerminationCode code)
{
	struct client *client = client_of(ctx, connection);

	(void)seen;
	(void)code;
	if (client != NULL)
		client->began_raw_ns = clock_raw_ns();
}

/* The library has no call for this; it closes a socket that was shut down. */
static void cut(struct client *client)
{
	const union MHD_ConnectionInfo *info = MHD_get_connection_info(
		client->connection, MHD_CONNECTION_INFO_CONNECTION_FD);

	(void)shutdown(info->connect_fd, SHUT_RDWR);
	client->cut = true;
}

/* Cut the client if due_raw_ns has passed; else *next_raw_ns is at most that.
 */
static void cut_at(struct client *client, int64_t due_raw_ns,
		   int64_t *next_raw_ns)
{
	if (due_raw_ns <= clock_raw_ns())
		cut(client);
	else if (due_raw_ns < *next_raw_ns)
		*next_raw_ns = due_raw_ns;
}

/* The library's own timeout starts again with every byte. Returns when this is
 * due again; INT64_MAX: never. */
static int64_t cut_slow_clients(struct http *http)
{
	int64_t next_raw_ns = INT64_MAX;
	struct client *oldest = NULL;
	bool full = true;

	for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
		struct client *client = &http->clients[i];

		if (client->waiting)
			continue;
		if (client->connection != NULL && !client->cut)
			cut_at(client, client->began_raw_ns + HTTP_DEADLINE_NS,
			       &next_raw_ns);
		if (client->connection == NULL || client->cut)
			full = false;
		else if (oldest == NULL ||
			 client->accepted_raw_ns < oldest->accepted_raw_ns)
			oldest = client;
	}
	if (full && oldest != NULL)
		cut_at(oldest, oldest->accepted_raw_ns + HTTP_CROWDED_NS,
		       &next_raw_ns);
	return next_raw_ns;
}

/* --- requests; MHD_NO closes the connection --- */

static enum MHD_Result refuse(struct MHD_Connection *connection,
			      unsigned int status, const char *why)
{
	struct MHD_Response *response = text_response("text/plain", why);

	if (response == NULL)
		return MHD_NO;
	enum MHD_Result result =
		MHD_queue_response(connection, status, response);

	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result serve(struct http *http,
			     struct MHD_Connection *connection, size_t index)
{
	const struct http_document *document = &http->content->documents[index];

	if (document->text == NULL && !http->content->prepare()) {
		struct client *client = client_of(http, connection);

		if (client == NULL)
			return MHD_NO;
		client->waiting = true;
		MHD_suspend_connection(connection);
		return MHD_YES;
	}
	if (http->kept[index] == NULL)
		http->kept[index] = document_response(document);
	if (http->kept[index] == NULL)
		return MHD_NO;
	return MHD_queue_response(connection, MHD_HTTP_OK, http->kept[index]);
}

/* Called after the headers, for each part of a body, at the end of the request,
 * and again when the connection is resumed. */
static enum MHD_Result on_request(void *ctx, struct MHD_Connection *connection,
				  const char *path, const char *method,
				  const char *version, const char *body,
				  size_t *body_bytes, void **seen)
{
	struct http *http = ctx;
	const char *host = MHD_lookup_connection_value(connection,
						       MHD_HEADER_KIND, "Host");

	(void)version;
	(void)body;
	if (!site_accepts_host(&http->site, host))
		return refuse(connection, MHD_HTTP_MISDIRECTED_REQUEST,
			      "on loopback, the host in the URL must be "
			      "localhost or a numeric address\n");
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return refuse(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
			      "this server is read-only; use GET or HEAD\n");
	if (*seen == NULL) {
		*seen = http; /* an answer now would prevent keep-alive */
		return MHD_YES;
	}
	if (*body_bytes != 0)
		return MHD_NO;
	for (size_t i = 0; i < http->content->count; i++)
		if (strcmp(path, http->content->documents[i].path) == 0)
			return serve(http, connection, i);
	return refuse(connection, MHD_HTTP_NOT_FOUND,
		      "no such page; try / or /metrics\n");
}

/* --- the loop --- */

static void run(struct http *http)
{
	MHD_UNSIGNED_LONG_LONG wait_ms;

	/* At its limit the library stops accepting. It starts again only in the
	 * run after the one that closed a connection. */
	MHD_run(http->daemon);
	MHD_run(http->daemon);
	int64_t next_raw_ns = cut_slow_clients(http);
	double wait_s = (double)(next_raw_ns - clock_raw_ns()) / 1e9;

	ev_timer_stop(http->loop, &http->due);
	if (MHD_get_timeout(http->daemon, &wait_ms) == MHD_YES)
		wait_s = fmin(wait_s, (double)wait_ms / 1e3);
	else if (next_raw_ns == INT64_MAX)
		return;
	ev_timer_set(&http->due, wait_s, 0.);
	ev_timer_start(http->loop, &http->due);
}

static void on_ready(struct ev_loop *loop, ev_io *io, int events)
{
	(void)loop;
	(void)events;
	run(io->data);
}

static void on_due(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	run(timer->data);
}

static void drop_kept_and_resume(struct http *http)
{
	for (size_t i = 0; i < http->content->count; i++) {
		if (http->kept[i] != NULL)
			MHD_destroy_response(http->kept[i]);
		http->kept[i] = NULL;
	}
	for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
		struct client *client = &http->clients[i];

		if (!client->waiting)
			continue;
		client->waiting = false;
		client->began_raw_ns = clock_raw_ns(); /* the delay was ours */
		MHD_resume_connection(client->connection);
	}
}

void http_refreshed(struct http *http)
{
	drop_kept_and_resume(http);
	run(http);
}

/* NULL with errno. */
static struct MHD_Daemon *start_daemon(struct http *http)
{
	int fd = address_listen(http->site.address, http->site.port);

	if (fd < 0)
		return NULL;
	/* clang-format off */
	return MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME,
		0, NULL, NULL, on_request, http,
		MHD_OPTION_LISTEN_SOCKET, fd,
		MHD_OPTION_CONNECTION_LIMIT, HTTP_CONNECTIONS_MAX,
		MHD_OPTION_CONNECTION_TIMEOUT, HTTP_IDLE_S,
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_REQUEST_BYTES,
		MHD_OPTION_NOTIFY_CONNECTION, on_connection, http,
		MHD_OPTION_NOTIFY_COMPLETED, on_completed, http,
		MHD_OPTION_END);
	/* clang-format on */
}

struct http *http_new(struct ev_loop *loop, const struct site *site,
		      const struct http_content *content)
{
	struct http *http =
		calloc(1, sizeof(*http) + content->count * sizeof(void *));

	if (http == NULL)
		return NULL;
	http->loop = loop;
	http->site = *site;
	http->content = content;
	http->daemon = start_daemon(http);
	if (http->daemon == NULL) {
		free(http);
		return NULL;
	}
	const union MHD_DaemonInfo *info =
		MHD_get_daemon_info(http->daemon, MHD_DAEMON_INFO_EPOLL_FD);

	ev_io_init(&http->ready, on_ready, info->epoll_fd, EV_READ);
	http->ready.data = http;
	ev_io_start(loop, &http->ready);
	ev_init(&http->due, on_due);
	http->due.data = http;
	return http;
}

void http_free(struct http *http)
{
	if (http == NULL)
		return;
	ev_io_stop(http->loop, &http->ready);
	ev_timer_stop(http->loop, &http->due);
	drop_kept_and_resume(http);
	MHD_stop_daemon(http->daemon);
	free(http);
}
