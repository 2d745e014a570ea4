/* The state's records of remote clients, keyed by the client's name. The
 * commands of invitations.h create and remove them. Clients that raftfs.conf
 * lists have no record. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_CLIENT_RECORD_H
#define RAFTFS_STORAGED_CORE_AUTH_CLIENT_RECORD_H

#include "storaged/core/command.h"
#include "storaged/core/record/kv.h"

#define CLIENT_RECORDS_MAX 128u

struct client_record {
	char name[COMMAND_CLIENT_NAME_MAX];
	size_t name_bytes;
	uint64_t index; /* log index of the entry that made the record */
	uint8_t invitation[COMMAND_KEY_BYTES];
	bool has_joined;
	uint8_t key[COMMAND_KEY_BYTES]; /* valid only if has_joined */
	/* An encoded ClientRights of enroll.proto. The core does not decode
	 * it. */
	uint8_t rights[COMMAND_RIGHTS_MAX];
	size_t rights_bytes;
};

/* Returns NOENT if no client has this name. */
RFS_MUST_USE enum rfs_err client_record_load(struct kv *kv, struct bytes name,
					     struct client_record *client);

/* Replaces *client with the next client in the order of names, or with the
 * first if name_bytes is 0. Returns false at the end, or if kv has failed. */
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
