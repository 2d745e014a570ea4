/* A client for four calls of the Docker Engine API. */
#include "services/docker/dockerd.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"

#define PID_PATH    "/run/docker.pid"
#define SOCKET_PATH "/run/docker.sock"
#define ANSWER_S    150 /* more than dockerd waits for the plugin */

int64_t dockerd_instance(void)
{
	struct stat st;

	if (stat(PID_PATH, &st) != 0)
		return 0;
	return st.st_mtim.tv_sec * NS_PER_SEC + st.st_mtim.tv_nsec;
}

/* With HTTP/1.0, the body has no chunks and ends with the connection. */
static FILE *send_request(const char *request)
{
	const struct sockaddr_un address = {AF_UNIX, SOCKET_PATH};
	const struct timeval limit = {.tv_sec = ANSWER_S};
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	FILE *reply = NULL;

	if (fd < 0)
		return NULL;
	if (!setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) &&
	    !setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) &&
	    !connect(fd, (const struct sockaddr *)&address, sizeof(address)) &&
	    dprintf(fd, "%s HTTP/1.0\r\nContent-Length: 0\r\n\r\n", request) >
		    0)
		reply = fdopen(fd, "r");
	if (reply == NULL)
		close(fd);
	return reply;
}

/* Returns the body, which is a JSON null if it is empty. That of an error has
 * the field "message". NULL: no answer. */
static json_t *ask(const char *request)
{
	FILE *reply = send_request(request);
	json_t *body = NULL;
	char line[1024];

	if (reply == NULL)
		return NULL;
	while (fgets(line, sizeof(line), reply) != NULL) {
		if (strcmp(line, "\r\n") != 0)
			continue;
		body = ungetc(getc(reply), reply) == EOF
			       ? json_null()
			       : json_loadf(reply, JSON_ALLOW_NUL, NULL);
		break;
	}
	fclose(reply);
	return body;
}

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

bool dockerd_load_plugin(void)
{
	json_t *body = ask("GET /volumes");
	const bool is_listed = json_object_get(body, "Volumes") != NULL;

	json_decref(body);
	return is_listed;
}

static bool has_volume(const json_t *container)
{
	const json_t *mounts = json_object_get(container, "Mounts");

	for (size_t i = 0; i < json_array_size(mounts); i++)
		if (!strcmp(text_of(json_array_get(mounts, i), "Driver"),
			    "raftfs"))
			return true;
	return false;
}

/* The other two texts are dockerd's, for a plugin that is missing or silent. A
 * start that succeeds clears the error. */
bool dockerd_is_stranded(json_t *container)
{
	const char *status, *error, *policy;

	if (json_unpack(container, "{s:{s:s, s:s}, s:{s:{s:s}}}", "State",
			"Status", &status, "Error", &error, "HostConfig",
			"RestartPolicy", "Name", &policy) != 0)
		return false;
	return strcmp(status, "exited") == 0 && policy[0] != '\0' &&
	       strcmp(policy, "no") != 0 &&
	       (strstr(error, DOCKERD_OUTAGE) ||
		strstr(error, "volume plugin raftfs") ||
		strstr(error, "raftfs.sock"));
}

/* A start that fails stores a new error, which decides about the next try. */
static bool start_if_stranded(const char *id)
{
	char request[128];

	snprintf(request, sizeof(request), "GET /containers/%.64s/json", id);
	json_t *container = ask(request);
	bool is_done = container != NULL;

	if (dockerd_is_stranded(container)) {
		snprintf(request, sizeof(request),
			 "POST /containers/%.64s/start", id);
		json_t *reply = ask(request);

		is_done = json_is_null(reply);
		if (is_done)
			log_notice("started the container %s after an outage",
				   text_of(container, "Name"));
		else
			log_warn("cannot start the container %s: %s",
				 text_of(container, "Name"),
				 reply ? text_of(reply, "message")
				       : "dockerd does not answer");
		json_decref(reply);
	}
	json_decref(container);
	return is_done;
}

bool dockerd_start_stranded(void)
{
	json_t *all = ask("GET /containers/json?all=1");
	bool is_done = json_is_array(all);

	/* The oldest is last in the list, and others may depend on it. */
	for (size_t i = json_array_size(all); i-- > 0;) {
		const json_t *container = json_array_get(all, i);

		if (has_volume(container) &&
		    strcmp(text_of(container, "State"), "exited") == 0 &&
		    !start_if_stranded(text_of(container, "Id")))
			is_done = false;
	}
	json_decref(all);
	return is_done;
}
