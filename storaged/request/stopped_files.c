/* Checks and keeps the report of a mount. */
#include "storaged/request/stopped_files.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/request/remote.h"

static bool is_valid(const ProtobufCBinaryData *texts)
{
	size_t count = 0;

	for (size_t at = 0; at < texts->len; count++) {
		const size_t bytes = strnlen((const char *)texts->data + at,
					     texts->len - at) +
				     1;

		at += bytes;
		if (at > texts->len || bytes > REQUEST_STOPS_TEXT_BYTES ||
		    count > REQUEST_STOPS_PATHS_MAX)
			return false;
	}
	return count > 0;
}

/* The reason is shown on terminals as it is. */
static void take_reason(const ProtobufCBinaryData *text,
			char reason[REQUEST_STOPS_TEXT_BYTES])
{
	const size_t bytes = MIN(text->len, REQUEST_STOPS_TEXT_BYTES - 1);

	for (size_t i = 0; i < bytes; i++) {
		const uint8_t byte = text->data[i];

		reason[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
	}
	reason[bytes] = '\0';
}

static struct stopped_files *parse(const struct request *request)
{
	const ProtobufCBinaryData *texts = &request->message->data;
	struct client *client = request->client;
	struct stopped_files *files = malloc(sizeof(*files) + texts->len);

	CHECK(files != NULL);
	DistributedFs__StoppedFiles *status = &files->status;

	memcpy(files->texts, texts->data, texts->len);
	distributed_fs__stopped_files__init(status);
	if (client->remote != NULL)
		status->client = client->remote->config.name;
	else
		status->uid = client->who.uid;
	status->host = files->texts;
	status->file_count = request->message->count;
	status->repair = request->message->flags;
	take_reason(&request->message->name, files->reason);
	status->reason = files->reason;
	status->paths = files->paths;
	for (size_t at = strlen(files->texts) + 1; at < texts->len;
	     at += strlen(files->texts + at) + 1)
		files->paths[status->n_paths++] = files->texts + at;
	return files;
}

void stopped_files_take(struct request *request)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct client *client = request->client;

	if (!is_valid(&request->message->data)) {
		request_fail(request, RFS_ERR_INVALID,
			     "malformed list of files");
		return;
	}
	free(client->stopped_files);
	client->stopped_files =
		request->message->count > 0 ? parse(request) : NULL;
	request_reply(request, &reply);
}
