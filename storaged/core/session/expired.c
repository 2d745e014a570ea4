/* The records of expired sessions. */
#include "storaged/core/session/expired.h"

#include "storaged/core/record/keys.h"

#define HEAD_BYTES (3 * sizeof(uint64_t))

void expired_add(struct apply *a, const struct session *session,
		 uint64_t last_index)
{
	uint8_t image[HEAD_BYTES + COMMAND_LABEL_MAX];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, a->index);
	writer_u64le(&w, last_index);
	writer_u64le(&w, session->floor);
	writer_put(&w, session->label, session->label_bytes);
	kv_put(a->kv, key_number(&key, KEY_EXPIRED, session->session),
	       (struct bytes){image, writer_bytes(&w)});
}

static bool decode(struct kv *kv, struct bytes value, struct expired *expired)
{
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	expired->ended_index = reader_u64le(&r);
	expired->last_index = reader_u64le(&r);
	expired->floor = reader_u64le(&r);
	expired->label = (struct bytes){r.at, reader_left(&r)};
	if (r.bad)
		kv_corrupt(kv);
	return !r.bad;
}

bool expired_find(struct kv *kv, uint64_t session, struct expired *expired)
{
	struct bytes value;
	struct key key;

	return kv_get(kv, key_number(&key, KEY_EXPIRED, session), &value) ==
		       RFS_ERR_OK &&
	       decode(kv, value, expired);
}

bool expired_remove(struct kv *kv, uint64_t session)
{
	struct expired expired;
	struct key key;

	if (!expired_find(kv, session, &expired))
		return false;
	kv_del(kv, key_number(&key, KEY_EXPIRED, session));
	return true;
}

uint64_t expired_surplus(struct kv *kv)
{
	uint64_t session, oldest = 0, oldest_index = UINT64_MAX;
	struct bytes found, value;
	struct expired expired;
	uint32_t count = 0;
	struct key key;
	enum rfs_err err =
		kv_seek(kv, key_number(&key, KEY_EXPIRED, 0), &found, &value);

	while (!err && key_is_number(found, KEY_EXPIRED, &session) &&
	       decode(kv, value, &expired)) {
		if (expired.ended_index < oldest_index) {
			oldest_index = expired.ended_index;
			oldest = session;
		}
		count++;
		err = kv_next(kv, &found, &value);
	}
	return count > EXPIRED_MAX ? oldest : 0;
}
