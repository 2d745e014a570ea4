/* Records up to which log index each mount's session has acknowledged removed
 * files, by saying which of them it has open (orphan_acks.h). Each such session
 * has two records. The key of one is the session. The key of the other begins
 * with the acknowledged index, so one seek finds the slowest session. */
#include "storaged/core/session/orphan_acks.h"

#include "storaged/core/command_fields.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/session_record.h"

static void save(struct kv *kv, uint64_t session, uint64_t index)
{
	uint8_t image[8];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, index);
	kv_put(kv, key_number(&key, KEY_KEEPER, session),
	       (struct bytes){image, sizeof(image)});
	kv_put(kv, key_pair(&key, KEY_SETTLED, index, session),
	       (struct bytes){0});
}

enum rfs_err orphan_acks_settled(struct kv *kv, uint64_t session,
				 uint64_t *index)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err =
		kv_get(kv, key_number(&key, KEY_KEEPER, session), &value);

	if (err)
		return err;
	reader_init(&r, value.data, value.bytes);
	*index = reader_u64le(&r);
	return r.bad ? kv_corrupt(kv) : RFS_ERR_OK;
}

void orphan_acks_add(struct apply *a, uint64_t session)
{
	save(a->kv, session, a->index);
}

void orphan_acks_remove(struct apply *a, uint64_t session)
{
	struct key key;
	uint64_t index;

	if (orphan_acks_settled(a->kv, session, &index) != RFS_ERR_OK)
		return;
	kv_del(a->kv, key_number(&key, KEY_KEEPER, session));
	kv_del(a->kv, key_pair(&key, KEY_SETTLED, index, session));
}

enum rfs_err orphan_acks_settle(struct apply *a)
{
	return orphan_acks_advance(a, a->command->session,
				   command_log_index(a->command));
}

enum rfs_err orphan_acks_advance(struct apply *a, uint64_t session,
				 uint64_t target)
{
	struct session loaded;
	struct key key;
	uint64_t index;
	enum rfs_err err = sessions_load(a->kv, session, &loaded);

	if (err)
		return err;
	err = orphan_acks_settled(a->kv, session, &index);
	if (err)
		return err == RFS_ERR_NOENT ? RFS_ERR_INVALID : err;
	if (target >= a->index)
		return RFS_ERR_INVALID;
	if (target <= index)
		return RFS_ERR_OK;
	kv_del(a->kv, key_pair(&key, KEY_SETTLED, index, session));
	save(a->kv, session, target);
	return RFS_ERR_OK;
}

bool orphan_acks_have_settled(struct kv *kv, uint64_t index)
{
	struct key key;
	struct bytes found, value;
	uint64_t settled, session;

	return kv_seek(kv, key_pair(&key, KEY_SETTLED, 0, 0), &found, &value) !=
		       RFS_ERR_OK ||
	       !key_is_any_pair(found, KEY_SETTLED, &settled, &session) ||
	       settled >= index;
}
