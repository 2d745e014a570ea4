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
#include "storaged/disk/state.h"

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

static enum client_release judge_note(struct bytes note)
{
	DistributedFs__ClientInfo *said = distributed_fs__client_info__unpack(
		NULL, note.bytes, note.data);
	const enum client_release verdict =
		judge_name(said != NULL ? said->release : "");

	distributed_fs__client_info__free_unpacked(said, NULL);
	return verdict;
}

/* A state that is behind the client may lack the renewal by which an upgraded
 * mount has replaced its note. A volume driver closes sessions of others. */
static enum client_release
judge_session(const DistributedFs__FileRequest *asked, struct state *state)
{
	enum client_release verdict = CLIENT_RELEASE_UNKNOWN;
	struct profile profile;
	struct kv kv;

	if (asked->op == DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION ||
	    asked->seen_index > state_applied(state) ||
	    state_begin_read(state, &kv) != RFS_ERR_OK)
		return verdict;
	if (profiles_find(&kv, asked->session, &profile) &&
	    profile.client.bytes > 0)
		verdict = judge_note(profile.client);
	state_end_read(state, &kv);
	return verdict;
}

/* The previous release names itself only in the note with which it opens or
 * renews a session. Older clients do the same, or send no note. The answer that
 * opens a session names the cluster. A client that then names its session
 * without that cluster is too old to notice another one (M10). */
static enum client_release
judge_release(const DistributedFs__FileRequest *asked, struct state *state)
{
	const bool opens =
		asked->op == DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
	const bool renews =
		asked->op == DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION;
	const bool names_cluster =
		asked->lineage != 0 || asked->seen_index != 0;

	if (asked->release[0] != '\0')
		return judge_name(asked->release);
	if (opens || (renews && asked->note.len > 0))
		return judge_note(
			(struct bytes){asked->note.data, asked->note.len});
	if (asked->session == 0)
		return CLIENT_RELEASE_UNKNOWN;
	return names_cluster ? judge_session(asked, state)
			     : CLIENT_RELEASE_TOO_OLD;
}

bool identity_admit_release(struct request *request, struct state *state)
{
	struct client *client = request->client;

	if (client->release == CLIENT_RELEASE_UNKNOWN) {
		client->release = judge_release(request->message, state);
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
