/* Encodes, loads and saves the record of a session. */
#include "storaged/core/session/session_record.h"

#include <string.h>

#include "storaged/core/record/keys.h"

#define SESSION_HEAD_BYTES (4 + 4 * 8)

enum rfs_err sessions_decode(struct kv *kv, uint64_t number, struct bytes value,
			     struct session *session)
{
	struct reader r;

	if (value.bytes < SESSION_HEAD_BYTES ||
	    value.bytes > SESSION_HEAD_BYTES + COMMAND_LABEL_MAX)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	session->session = number;
	session->node = reader_u32le(&r);
	session->lease_ns = (int64_t)reader_u64le(&r);
	session->opened_ts_ns = (int64_t)reader_u64le(&r);
	session->renewed_ts_ns = (int64_t)reader_u64le(&r);
	session->floor = reader_u64le(&r);
	session->label_bytes = (uint32_t)reader_left(&r);
	if (session->label_bytes)
		memcpy(session->label, r.at, session->label_bytes);
	return RFS_ERR_OK;
}

enum rfs_err sessions_load(struct kv *kv, uint64_t number,
			   struct session *session)
{
	struct key key;
	struct bytes value;
	enum rfs_err err;

	err = kv_get(kv, key_number(&key, KEY_SESSION, number), &value);
	if (err)
		return err == RFS_ERR_NOENT ? RFS_ERR_NO_SESSION : err;
	return sessions_decode(kv, number, value, session);
}

void sessions_save(struct kv *kv, const struct session *session)
{
	uint8_t image[SESSION_HEAD_BYTES + COMMAND_LABEL_MAX];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, session->node);
	writer_u64le(&w, (uint64_t)session->lease_ns);
	writer_u64le(&w, (uint64_t)session->opened_ts_ns);
	writer_u64le(&w, (uint64_t)session->renewed_ts_ns);
	writer_u64le(&w, session->floor);
	writer_put(&w, session->label, session->label_bytes);
	kv_put(kv, key_number(&key, KEY_SESSION, session->session),
	       (struct bytes){image, writer_bytes(&w)});
}

enum rfs_err sessions_extend(struct apply *a, uint64_t number)
{
	struct session session;
	enum rfs_err err = sessions_load(a->kv, number, &session);

	if (err)
		return err;
	session.renewed_ts_ns = a->ts_ns;
	sessions_save(a->kv, &session);
	return RFS_ERR_OK;
}
