/* Storing and loading the record of the cluster's secret. */
#include "storaged/core/auth/secret.h"

#include <string.h>

#include "storaged/core/record/keys.h"

enum rfs_err secret_get(struct kv *kv, uint8_t secret[COMMAND_SECRET_BYTES])
{
	struct key key;
	struct bytes value;
	enum rfs_err err = kv_get(kv, key_alone(&key, KEY_SECRET), &value);

	if (err)
		return err;
	if (value.bytes != COMMAND_SECRET_BYTES)
		return kv_corrupt(kv);
	memcpy(secret, value.data, COMMAND_SECRET_BYTES);
	return RFS_ERR_OK;
}

enum rfs_err secret_set(struct apply *a)
{
	uint8_t present[COMMAND_SECRET_BYTES];
	struct key key;
	enum rfs_err err = secret_get(a->kv, present);

	if (err == RFS_ERR_NOENT) {
		kv_put(a->kv, key_alone(&key, KEY_SECRET), a->command->data);
		return RFS_ERR_OK;
	}
	return err;
}
