/* Encodes, loads and saves profiles. A profile says who a session's client is,
 * and whether the client is banned (fenced). */
#include "storaged/core/session/profiles.h"

#include <sys/param.h>

#include "storaged/core/record/keys.h"

#define HEAD_BYTES 34u

bool profiles_find(struct kv *kv, uint64_t session, struct profile *profile)
{
	struct bytes value;
	struct reader r;
	struct key key;

	*profile = (struct profile){.session = session};
	if (kv_get(kv, key_number(&key, KEY_PROFILE, session), &value))
		return false;
	reader_init(&r, value.data, value.bytes);
	profile->is_fenced = reader_u8(&r) != 0;
	profile->called_index = reader_u64le(&r);
	profile->answered_index = reader_u64le(&r);
	profile->opened_ts_ns = (int64_t)reader_u64le(&r);
	profile->renewed_ts_ns = (int64_t)reader_u64le(&r);
	const size_t label_bytes = reader_u8(&r);
	const uint8_t *label = reader_take(&r, label_bytes);

	if (r.bad) {
		kv_corrupt(kv);
		return false;
	}
	profile->label = (struct bytes){label, label_bytes};
	profile->client = (struct bytes){r.at, reader_left(&r)};
	return true;
}

void profiles_save(struct kv *kv, const struct profile *profile)
{
	uint8_t image[HEAD_BYTES + COMMAND_LABEL_MAX + COMMAND_NOTE_MAX_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u8(&w, profile->is_fenced);
	writer_u64le(&w, profile->called_index);
	writer_u64le(&w, profile->answered_index);
	writer_u64le(&w, (uint64_t)profile->opened_ts_ns);
	writer_u64le(&w, (uint64_t)profile->renewed_ts_ns);
	writer_u8(&w, (uint8_t)profile->label.bytes);
	writer_put(&w, profile->label.data, profile->label.bytes);
	writer_put(&w, profile->client.data, profile->client.bytes);
	kv_put(kv, key_number(&key, KEY_PROFILE, profile->session),
	       (struct bytes){image, writer_bytes(&w)});
}

static uint64_t next_of(struct kv *kv, enum key_kind kind, uint64_t after)
{
	struct bytes found, value;
	struct key key;
	uint64_t number;

	if (kv_seek(kv, key_number(&key, kind, after + 1), &found, &value) ||
	    !key_is_number(found, kind, &number))
		return UINT64_MAX;
	return number;
}

uint64_t profiles_next(struct kv *kv, uint64_t session)
{
	const uint64_t open = next_of(kv, KEY_SESSION, session);
	const uint64_t kept = next_of(kv, KEY_PROFILE, session);
	const uint64_t next = MIN(open, kept);

	return next == UINT64_MAX ? 0 : next;
}

void profiles_describe(struct apply *a, uint64_t session)
{
	struct profile profile;

	if (a->command->note.bytes == 0)
		return;
	(void)profiles_find(a->kv, session, &profile);
	profile.client = a->command->note;
	profiles_save(a->kv, &profile);
}

void profiles_keep(struct kv *kv, struct profile *profile,
		   const struct session *session)
{
	profile->opened_ts_ns = session->opened_ts_ns;
	profile->renewed_ts_ns = session->renewed_ts_ns;
	profile->label = (struct bytes){session->label, session->label_bytes};
	profiles_save(kv, profile);
}

void profiles_forget(struct kv *kv, uint64_t session)
{
	struct profile profile;
	struct key key;

	if (profiles_find(kv, session, &profile) && !profile.is_fenced)
		kv_del(kv, key_number(&key, KEY_PROFILE, session));
}

bool profiles_is_fenced(struct kv *kv, uint64_t session)
{
	struct profile profile;

	return profiles_find(kv, session, &profile) && profile.is_fenced;
}

enum rfs_err profiles_call(struct apply *a)
{
	struct profile profile;
	struct reader r;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		if (!profiles_find(a->kv, reader_u64le(&r), &profile))
			continue;
		profile.called_index = a->index;
		profiles_save(a->kv, &profile);
	}
	return RFS_ERR_OK;
}
