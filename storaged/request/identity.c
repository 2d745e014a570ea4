/* Joins what a client says about itself with what its node knows. */
#include "storaged/request/identity.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/version.h"
#include "proto/address.h"
#include "proto/holders.pb-c.h"
#include "proto/refusals.h"
#include "storaged/core/session/profiles.h"

void identity_of_socket(struct client *client, int fd)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0)
		return;
	address_peer_program(fd, client->program, sizeof(client->program));
	client->pid = (uint32_t)peer.pid;
	client->peer_uid = peer.uid;
}

static enum client_release judge_name(const char *release)
{
	return version_is_before(release, RAFTFS_OLDEST_PEER)
		       ? CLIENT_RELEASE_TOO_OLD
		       : CLIENT_RELEASE_ADMITTED;
}

/* A request of the previous release names that release only in its note, when
 * it opens or renews a session. Older clients do the same, or send no note. The
 * answer that opens a session names the cluster. A client that then names its
 * session without that cluster is too old to notice another one (M10). */
static enum client_release
judge_release(const DistributedFs__FileRequest *asked)
{
	const bool opens =
		asked->op == DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	const bool renews =
		asked->op == DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION;

	if (asked->release[0] != '\0')
		return judge_name(asked->release);
	if (opens || (renews && asked->note.len > 0)) {
		DistributedFs__ClientInfo *said =
			distributed_fs__client_info__unpack(
				NULL, asked->note.len, asked->note.data);
		const enum client_release verdict =
			judge_name(said != NULL ? said->release : "");

		distributed_fs__client_info__free_unpacked(said, NULL);
		return verdict;
	}
	const bool names_cluster =
		asked->lineage != 0 || asked->seen_index != 0;

	return asked->session != 0 && !names_cluster ? CLIENT_RELEASE_TOO_OLD
						     : CLIENT_RELEASE_UNKNOWN;
}

bool identity_admit_release(struct request *request)
{
	struct client *client = request->client;

	if (client->release == CLIENT_RELEASE_UNKNOWN) {
		client->release = judge_release(request->message);
		if (client->release == CLIENT_RELEASE_TOO_OLD)
			log_warn("%s (%s) is refused: %s",
				 client->program[0] != '\0' ? client->program
							    : "a client",
				 client->label, REFUSALS_OLD_CLIENT);
	}
	if (client->release != CLIENT_RELEASE_TOO_OLD)
		return true;
	/* NOT_OWNER makes a running mount stop, and save its unsent files. */
	request_fail(request,
		     request->message->session != 0 ? RFS_ERR_NOT_OWNER
						    : RFS_ERR_VERSION,
		     NULL);
	return false;
}

/* Returns the length; 0: it is too long. */
static size_t describe(const struct request *request,
		       uint8_t image[COMMAND_NOTE_MAX_BYTES])
{
	const ProtobufCBinaryData *note = &request->message->note;
	struct client *client = request->client;
	DistributedFs__ClientInfo info = DISTRIBUTED_FS__CLIENT_INFO__INIT;
	DistributedFs__ClientInfo *said =
		note->len > 0 ? distributed_fs__client_info__unpack(
					NULL, note->len, note->data)
			      : NULL;
	size_t bytes = 0;

	info.program = client->program;
	info.pid = client->pid;
	/* These two are repeated for each lock in a list. */
	if (said != NULL && strlen(said->host) <= COMMAND_LABEL_MAX &&
	    strlen(said->program) <= COMMAND_LABEL_MAX)
		info = *said;
	info.via = client->via;
	if (client->remote == NULL && !client->is_guest)
		info.uid = client->peer_uid;
	if (distributed_fs__client_info__get_packed_size(&info) <=
	    COMMAND_NOTE_MAX_BYTES)
		bytes = distributed_fs__client_info__pack(&info, image);
	distributed_fs__client_info__free_unpacked(said, NULL);
	return bytes;
}

enum rfs_err identity_attach(struct request *request, struct kv *kv)
{
	uint8_t image[COMMAND_NOTE_MAX_BYTES];
	struct profile profile;
	const bool is_known =
		profiles_find(kv, request->command->session, &profile);

	if (profile.is_fenced)
		return RFS_ERR_NOT_OWNER;
	if (is_known && request->message->note.len == 0)
		return RFS_ERR_OK;
	const size_t bytes = describe(request, image);

	if (bytes == 0 || (bytes == profile.client.bytes &&
			   memcmp(image, profile.client.data, bytes) == 0))
		return RFS_ERR_OK;
	struct command *command =
		realloc(request->command, sizeof(*command) + bytes);

	CHECK(command != NULL);
	command->note =
		(struct bytes){memcpy(command + 1, image, bytes), bytes};
	request->command = command;
	return RFS_ERR_OK;
}
