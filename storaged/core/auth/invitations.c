/* The records of invitations, and their commands. */
#include "storaged/core/auth/invitations.h"

#include <string.h>

#include "storaged/core/auth/client_record.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/record/keys.h"

#define HEAD_BYTES (8u + 8u + 1u + COMMAND_KEY_BYTES + 4u)

static bool same_key(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, COMMAND_KEY_BYTES) == 0;
}

/* --- records --- */

static struct bytes key_of(struct key *key, const uint8_t *public_key)
{
	return key_named(key, KEY_INVITATION, 0,
			 (struct bytes){public_key, COMMAND_KEY_BYTES});
}

static enum rfs_err decode(struct kv *kv, const uint8_t *key,
			   struct bytes value, struct invitation *invitation)
{
	struct reader r;

	if (value.bytes < HEAD_BYTES ||
	    value.bytes > HEAD_BYTES + sizeof(invitation->client))
		return kv_corrupt(kv);
	memmove(invitation->key, key, COMMAND_KEY_BYTES);
	reader_init(&r, value.data, value.bytes);
	invitation->index = reader_u64le(&r);
	invitation->expires_ns = (int64_t)reader_u64le(&r);
	invitation->is_used = reader_u8(&r) != 0;
	reader_copy(&r, invitation->used_by, COMMAND_KEY_BYTES);
	invitation->node = reader_u32le(&r);
	invitation->client_bytes = reader_left(&r);
	reader_copy(&r, invitation->client, invitation->client_bytes);
	return RFS_ERR_OK;
}

enum rfs_err invitations_load(struct kv *kv,
			      const uint8_t key[COMMAND_KEY_BYTES],
			      struct invitation *invitation)
{
	struct key room;
	struct bytes value;
	enum rfs_err err = kv_get(kv, key_of(&room, key), &value);

	return err ? err : decode(kv, key, value, invitation);
}

/* Replaces *invitation with the next record, or with the first if its index is
 * 0. Returns false at the end. */
static bool load_next(struct kv *kv, struct invitation *invitation)
{
	const struct bytes after = {invitation->key,
				    invitation->index ? COMMAND_KEY_BYTES : 0};
	struct bytes key, value;

	if (!key_next_named(kv, KEY_INVITATION, after, &key, &value))
		return false;
	if (key.bytes != COMMAND_KEY_BYTES ||
	    decode(kv, key.data, value, invitation) || invitation->index == 0)
		kv_corrupt(kv);
	return !kv->failed;
}

static void save(struct kv *kv, const struct invitation *invitation)
{
	uint8_t image[HEAD_BYTES + sizeof(invitation->client)];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, invitation->index);
	writer_u64le(&w, (uint64_t)invitation->expires_ns);
	writer_u8(&w, invitation->is_used);
	writer_put(&w, invitation->used_by, COMMAND_KEY_BYTES);
	writer_u32le(&w, invitation->node);
	writer_put(&w, invitation->client, invitation->client_bytes);
	kv_put(kv, key_of(&key, invitation->key),
	       (struct bytes){image, writer_bytes(&w)});
}

/* --- INVITE --- */

static bool is_forgotten(const struct apply *a,
			 const struct invitation *invitation)
{
	return units_add_sat(invitation->expires_ns, INVITATIONS_KEPT_NS) <
	       a->ts_ns;
}

uint32_t invitations_count(struct kv *kv)
{
	struct invitation each = {.index = 0};
	uint32_t count = 0;

	while (load_next(kv, &each))
		count++;
	return count;
}

/* Returns true if a new host could still join with the invitation. */
static bool is_open(struct apply *a, const struct invitation *invitation)
{
	struct client_record client;

	if (invitation->is_used || a->ts_ns >= invitation->expires_ns)
		return false;
	return invitation->client_bytes == 0 ||
	       (client_record_load(a->kv, invitations_client(invitation),
				   &client) == RFS_ERR_OK &&
		same_key(client.invitation, invitation->key));
}

/* Checks that there is room for another invitation. *victim becomes the record
 * that must be erased first; victim->index is 0 if no record must go. */
static enum rfs_err find_room(struct apply *a, struct invitation *victim)
{
	struct invitation each = {.index = 0}, oldest = {.index = UINT64_MAX};
	uint32_t kept = 0, open = 0, newer = 0;

	victim->index = 0;
	while (load_next(a->kv, &each)) {
		if (is_forgotten(a, &each))
			continue;
		kept++;
		newer += a->command->op == COMMAND_INVITE_EVICTING &&
			 each.index > command_log_index(a->command);
		if (is_open(a, &each))
			open++;
		else if (each.index < oldest.index)
			oldest = each;
	}
	if (a->command->op == COMMAND_INVITE)
		return kept < INVITATIONS_MAX ? RFS_ERR_OK : RFS_ERR_FULL;
	if (open >= INVITATIONS_MAX)
		return RFS_ERR_FULL;
	if (newer >= INVITATIONS_MAX)
		return RFS_ERR_BUSY;
	if (kept >= INVITATION_RECORDS_MAX)
		*victim = oldest;
	return RFS_ERR_OK;
}

static void erase_forgotten(struct apply *a)
{
	struct invitation each = {.index = 0};
	struct key key;

	while (load_next(a->kv, &each))
		if (is_forgotten(a, &each))
			kv_del(a->kv, key_of(&key, each.key));
}

static enum rfs_err make_client(struct apply *a)
{
	const struct command *command = a->command;
	struct client_record client = {.name_bytes = 0};
	uint32_t count = 0;

	while (client_record_next(a->kv, &client))
		count++;
	enum rfs_err err = client_record_load(a->kv, command->name, &client);

	if (err == RFS_ERR_OK && client.has_joined)
		return RFS_ERR_EXIST;
	if (err == RFS_ERR_NOENT && count >= CLIENT_RECORDS_MAX)
		return RFS_ERR_FULL;
	client = (struct client_record){
		.name_bytes = command->name.bytes,
		.index = a->index,
		.rights_bytes = command->data.bytes - COMMAND_KEY_BYTES,
	};
	memcpy(client.name, command->name.data, client.name_bytes);
	memcpy(client.invitation, command->data.data, COMMAND_KEY_BYTES);
	memcpy(client.rights, command->data.data + COMMAND_KEY_BYTES,
	       client.rights_bytes);
	client_record_save(a->kv, &client);
	return RFS_ERR_OK;
}

enum rfs_err invitations_make(struct apply *a)
{
	const struct command *command = a->command;
	struct invitation invitation, victim;
	struct key key;
	enum rfs_err err =
		invitations_load(a->kv, command->data.data, &invitation);

	if (err != RFS_ERR_NOENT)
		return err; /* OK: this INVITE was applied before */
	err = find_room(a, &victim);
	if (!err && command->name.bytes > 0)
		err = make_client(a);
	if (err)
		return err;
	if (victim.index != 0)
		kv_del(a->kv, key_of(&key, victim.key));
	erase_forgotten(a);
	invitation = (struct invitation){
		.index = a->index,
		.expires_ns = units_add_sat(a->ts_ns, command->lease_ns),
		.client_bytes = command->name.bytes,
	};
	memcpy(invitation.key, command->data.data, COMMAND_KEY_BYTES);
	if (command->name.bytes > 0)
		memcpy(invitation.client, command->name.data,
		       command->name.bytes);
	save(a->kv, &invitation);
	return RFS_ERR_OK;
}

/* --- REDEEM --- */

static enum rfs_err judge_client(struct kv *kv,
				 const struct invitation *invitation,
				 const uint8_t *host)
{
	struct client_record client = {.name_bytes = 0};
	enum rfs_err err = RFS_ERR_NOENT;
	bool has_twin = false;

	while (client_record_next(kv, &client)) {
		if (same_key(client.invitation, invitation->key))
			err = RFS_ERR_OK;
		else if (client.has_joined && same_key(client.key, host))
			has_twin = true;
	}
	return err == RFS_ERR_OK && has_twin ? RFS_ERR_EXIST : err;
}

enum rfs_err invitations_judge(struct kv *kv,
			       const struct invitation *invitation,
			       const uint8_t host[COMMAND_KEY_BYTES],
			       int64_t ts_ns)
{
	if (invitation->is_used && !same_key(invitation->used_by, host))
		return RFS_ERR_DENIED;
	if (!invitation->is_used && ts_ns >= invitation->expires_ns)
		return RFS_ERR_STALE;
	return invitation->client_bytes > 0 ? judge_client(kv, invitation, host)
					    : RFS_ERR_OK;
}

static enum rfs_err admit_client(struct apply *a, struct bytes name,
				 const uint8_t *host)
{
	struct client_record client;

	if (client_record_load(a->kv, name, &client) != RFS_ERR_OK)
		return kv_corrupt(a->kv);
	client.has_joined = true;
	memcpy(client.key, host, COMMAND_KEY_BYTES);
	client_record_save(a->kv, &client);
	a->effects->clients_changed = true;
	return RFS_ERR_OK;
}

enum rfs_err invitations_redeem(struct apply *a)
{
	const struct command *command = a->command;
	const uint8_t *host = command->data.data + COMMAND_KEY_BYTES;
	struct invitation invitation;
	enum rfs_err err =
		invitations_load(a->kv, command->data.data, &invitation);

	if (!err)
		err = invitations_judge(a->kv, &invitation, host, a->ts_ns);
	if (err)
		return err;
	if ((invitation.client_bytes == 0) != (command->node != 0))
		return RFS_ERR_INVALID;
	invitation.is_used = true;
	memcpy(invitation.used_by, host, COMMAND_KEY_BYTES);
	if (command->node > invitation.node)
		invitation.node = command->node;
	save(a->kv, &invitation);
	return command->node != 0
		       ? RFS_ERR_OK
		       : admit_client(a, invitations_client(&invitation), host);
}

/* --- REVOKE --- */

static void expire_open(struct apply *a)
{
	struct invitation each = {.index = 0};

	while (load_next(a->kv, &each)) {
		if (each.client_bytes > 0 || each.is_used ||
		    each.index > command_log_index(a->command) ||
		    each.expires_ns <= a->ts_ns)
			continue;
		each.expires_ns = a->ts_ns;
		save(a->kv, &each);
		a->result->value++;
	}
}

enum rfs_err invitations_revoke(struct apply *a)
{
	const struct command *command = a->command;
	struct client_record client;

	if (command->name.bytes == 0) {
		expire_open(a);
	} else if (client_record_load(a->kv, command->name, &client) ==
			   RFS_ERR_OK &&
		   client.index <= command_log_index(command)) {
		client_record_erase(a->kv, command->name);
		a->effects->clients_changed = true;
		a->result->value = 1;
	}
	return RFS_ERR_OK;
}
