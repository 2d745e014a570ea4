/* The plugin's HTTP server, on libmicrohttpd. */
#include "services/docker/plugin_http.h"

#include <microhttpd.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"

#define BODY_BYTES	16384
#define CONNECTIONS_MAX 512U
#define SILENCE_S	300U /* more than an engine waits for an answer */
#define DRAIN_STEP_US	20000

struct posted {
	size_t bytes; /* may exceed BODY_BYTES; the rest is dropped */
	char text[BODY_BYTES];
};

static atomic_int connection_count;

/* Takes `reply`. Each call has its own connection, because an engine does not
 * always repeat a call on an old one that a restart has closed. */
static enum MHD_Result send_reply(struct MHD_Connection *connection,
				  unsigned status, json_t *reply)
{
	char *text = json_dumps(reply, JSON_COMPACT);
	struct MHD_Response *response =
		text ? MHD_create_response_from_buffer(strlen(text), text,
						       MHD_RESPMEM_MUST_COPY)
		     : NULL;

	json_decref(reply);
	free(text);
	if (response == NULL)
		return MHD_NO;
	MHD_add_response_header(response, "Content-Type",
				"application/vnd.docker.plugins.v1+json");
	MHD_add_response_header(response, "Connection", "close");
	const enum MHD_Result result =
		MHD_queue_response(connection, status, response);

	MHD_destroy_response(response);
	return result;
}

/* JSON needs valid UTF-8, but a reason may quote any bytes, or half a
 * character. */
static enum MHD_Result send_error(struct MHD_Connection *connection,
				  unsigned status, const char *reason)
{
	char ascii[VOLUME_REASON_BYTES];
	json_t *text = json_string(reason);

	snprintf(ascii, sizeof(ascii), "%s", reason);
	for (char *c = ascii; *c != '\0'; c++)
		if ((unsigned char)*c > 127)
			*c = '?';
	return send_reply(
		connection, status,
		json_pack("{s:o}", "Err", text ? text : json_string(ascii)));
}

/* podman reads "Err" only if the status is not 200. */
static enum MHD_Result answer_call(struct plugin *plugin,
				   struct MHD_Connection *connection,
				   const char *path, const struct posted *body)
{
	if (body->bytes > BODY_BYTES)
		return send_error(connection, MHD_HTTP_CONTENT_TOO_LARGE,
				  "the request exceeds 16 KiB");
	json_t *request =
		json_loadb(body->text, body->bytes, JSON_DECODE_ANY, NULL);

	if (request == NULL && body->bytes > 0)
		return send_error(connection, MHD_HTTP_BAD_REQUEST,
				  "the request is not valid JSON");
	json_t *reply = json_object();
	const enum rfs_err err = plugin_call(plugin, path, request, reply);

	json_decref(request);
	if (err == RFS_ERR_OK)
		return send_reply(connection, MHD_HTTP_OK, reply);
	json_decref(reply);
	return send_error(connection,
			  err == RFS_ERR_NOTSUP
				  ? MHD_HTTP_NOT_FOUND
				  : MHD_HTTP_INTERNAL_SERVER_ERROR,
			  volume_reason());
}

/* The library calls this for the header, for each piece of the body, and at its
 * end. */
static enum MHD_Result on_request(void *plugin,
				  struct MHD_Connection *connection,
				  const char *path, const char *method,
				  const char *version, const char *piece,
				  size_t *piece_bytes, void **state)
{
	struct posted *body = *state;

	(void)version;
	if (strcmp(method, MHD_HTTP_METHOD_POST) != 0)
		return send_error(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
				  "calls use POST");
	if (body == NULL) {
		*state = calloc(1, sizeof(*body));
		return *state ? MHD_YES : MHD_NO;
	}
	if (*piece_bytes == 0)
		return answer_call(plugin, connection, path, body);
	if (body->bytes + *piece_bytes <= BODY_BYTES)
		memcpy(body->text + body->bytes, piece, *piece_bytes);
	body->bytes += *piece_bytes;
	*piece_bytes = 0;
	return MHD_YES;
}

static void free_body(void *ctx, struct MHD_Connection *connection,
		      void **state, enum MHD_RequestTerminationCode why)
{
	(void)ctx, (void)connection, (void)why;
	free(*state);
}

static void count_connection(void *ctx, struct MHD_Connection *connection,
			     void **state,
			     enum MHD_ConnectionNotificationCode event)
{
	(void)ctx, (void)connection, (void)state;
	connection_count += event == MHD_CONNECTION_NOTIFY_STARTED ? 1 : -1;
}

struct MHD_Daemon *plugin_http_start(struct plugin *plugin, int listener)
{
	return MHD_start_daemon(
		MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION |
			MHD_USE_ITC,
		0, NULL, NULL, on_request, plugin, MHD_OPTION_LISTEN_SOCKET,
		listener, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
		MHD_OPTION_CONNECTION_TIMEOUT, SILENCE_S,
		MHD_OPTION_NOTIFY_COMPLETED, free_body, NULL,
		MHD_OPTION_NOTIFY_CONNECTION, count_connection, NULL,
		MHD_OPTION_END);
}

void plugin_http_drain(struct MHD_Daemon *server, int64_t limit_ns)
{
	const int64_t end_raw_ns = clock_raw_ns() + limit_ns;

	MHD_quiesce_daemon(server);
	do
		usleep(DRAIN_STEP_US);
	while (connection_count > 0 && clock_raw_ns() < end_raw_ns);
}
