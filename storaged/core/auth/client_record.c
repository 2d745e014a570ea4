/* Encodes, loads and saves the records of remote clients. */
#include "storaged/core/auth/client_record.h"

#include <string.h>

#include "storaged/core/record/keys.h"

#define HEAD_BYTES (8u + 1u + 2u * COMMAND_KEY_BYTES)

static enum rfs_err decode(struct kv *kv, struct bytes name, struct bytes value,
			   struct client_record *client)
{
	struct reader r;

	if (name.bytes == 0 || name.bytes > sizeof(client->name) ||
	    value.bytes < HEAD_BYTES ||
	    value.bytes > HEAD_BYTES + sizeof(client->rights))
		return kv_corrupt(kv);
	memmove(client->name, name.data, name.bytes);
	client->name_bytes = name.bytes;
	reader_init(&r, value.data, value.bytes);
	client->index = reader_u64le(&r);
	reader_copy(&r, client->invitation, sizeof(client->invitation));
	client->has_joined = reader_u8(&r) != 0;
	reader_copy(&r, client->key, sizeof(client->key));
	client->rights_bytes = reader_left(&r);
	reader_copy(&r, client->rights, client->rights_bytes);
	return RFS_ERR_OK;
}

enum rfs_err client_record_load(struct kv *kv, struct bytes name,
				struct client_record *client)
{
	struct key key;
	struct bytes value;
	enum rfs_err err =
		kv_get(kv, key_named(&key, KEY_CLIENT, 0, name), &value);

	return err ? err : decode(kv, name, value, client);
}

bool client_record_next(struct kv *kv, struct client_record *client)
{
	struct bytes name, value;

	return key_next_named(kv, KEY_CLIENT, client_record_name(client), &name,
			      &value) &&
	       decode(kv, name, value, client) == RFS_ERR_OK;
}

void client_record_save(struct kv *kv, const struct client_record *client)
{
	uint8_t image[HEAD_BYTES + sizeof(client->rights)];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, client->index);
	writer_put(&w, client->invitation, sizeof(client->invitation));
	writer_u8(&w, client->has_joined);
	writer_put(&w, client->key, sizeof(client->key));
	writer_put(&w, client->rights, client->rights_bytes);
	kv_put(kv, key_named(&key, KEY_CLIENT, 0, client_record_name(client)),
	       (struct bytes){image, writer_bytes(&w)});
}

void client_record_erase(struct kv *kv, struct bytes name)
{
	struct key key;

	kv_del(kv, key_named(&key, KEY_CLIENT, 0, name));
}
