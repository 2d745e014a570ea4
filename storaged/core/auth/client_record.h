/* The remote clients that the log knows, by name. invitations.h makes and
 * removes them. Those of raftfs.conf are not here. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_CLIENT_RECORD_H
#define RAFTFS_STORAGED_CORE_AUTH_CLIENT_RECORD_H

#include "storaged/core/command.h"
#include "storaged/core/record/kv.h"

#define CLIENT_RECORDS_MAX 128u

struct client_record {
	char name[COMMAND_CLIENT_NAME_MAX];
	size_t name_bytes;
	uint64_t index; /* of the entry that made it */
	uint8_t invitation[COMMAND_KEY_BYTES];
	bool has_joined;
	uint8_t key[COMMAND_KEY_BYTES]; /* once it has joined */
	/* The core does not look into them: ClientRights of enroll.proto. */
	uint8_t rights[COMMAND_RIGHTS_MAX];
	size_t rights_bytes;
};

/* NOENT: there is none. */
RFS_MUST_USE enum rfs_err client_record_load(struct kv *kv, struct bytes name,
					     struct client_record *client);

/* The client after *client by name; the first if name_bytes is 0. False: there
 * is none, or the engine has failed. */
bool client_record_next(struct kv *kv, struct client_record *client);

void client_record_save(struct kv *kv, const struct client_record *client);
void client_record_erase(struct kv *kv, struct bytes name);

static inline struct bytes
client_record_name(const struct client_record *client)
{
	return (struct bytes){(const uint8_t *)client->name,
			      client->name_bytes};
}

#endif
