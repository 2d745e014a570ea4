/* Takes and confirms the ownership of a directory. */
#include "storaged/core/session/owners.h"

#include "common/check.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/session_record.h"

enum rfs_err owners_load(struct kv *kv, uint64_t dir,
			 struct owner_record *owner)
{
	struct key key;
	struct bytes value;
	struct reader r;
	const enum rfs_err err =
		kv_get(kv, key_number(&key, KEY_OWNER, dir), &value);

	if (err)
		return err;
	reader_init(&r, value.data, value.bytes);
	owner->token = reader_u64le(&r);
	owner->session = reader_u64le(&r);
	owner->host.bytes = reader_left(&r);
	owner->host.data = reader_take(&r, owner->host.bytes);
	return r.bad ? kv_corrupt(kv) : RFS_ERR_OK;
}

static enum rfs_err grant(struct apply *a, uint64_t token)
{
	const struct command *command = a->command;
	uint8_t image[2 * sizeof(uint64_t) + COMMAND_LABEL_MAX];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, token);
	writer_u64le(&w, command->session);
	writer_put(&w, command->name.data, command->name.bytes);
	CHECK(!w.bad);
	kv_put(a->kv, key_number(&key, KEY_OWNER, command->ino),
	       (struct bytes){image, writer_bytes(&w)});
	a->result->value = token;
	return sessions_extend(a, command->session);
}

static enum rfs_err take(struct apply *a, const struct owner_record *owner)
{
	struct session session;
	struct inode dir;
	enum rfs_err err = inode_load(a->kv, a->command->ino, &dir);

	if (err)
		return err;
	if (!inode_is(&dir, INODE_TYPE_DIR))
		return RFS_ERR_NOTDIR;
	if (owner->session == a->command->session)
		return grant(a, owner->token);
	err = sessions_load(a->kv, owner->session, &session);
	if (err == RFS_ERR_NO_SESSION)
		return grant(a, a->index);
	if (err)
		return err;
	a->result->value = (uint64_t)session.renewed_ts_ns;
	return RFS_ERR_LOCKED;
}

/* The directory's owner has opened a new session; move the ownership to that
 * session. A delayed request may come from an older session of the same owner.
 * Such a request fails with STALE. */
static enum rfs_err confirm(struct apply *a, const struct owner_record *owner)
{
	if (owner->token != a->command->target)
		return RFS_ERR_NOT_OWNER;
	if (owner->session > a->command->session)
		return RFS_ERR_STALE;
	return grant(a, owner->token);
}

enum rfs_err owners_apply(struct apply *a)
{
	struct owner_record owner = {.token = 0};
	struct session session;
	enum rfs_err err = sessions_load(a->kv, a->command->session, &session);

	if (!err)
		err = owners_load(a->kv, a->command->ino, &owner);
	if (err && err != RFS_ERR_NOENT)
		return err;
	return a->command->target == 0 ? take(a, &owner) : confirm(a, &owner);
}

void owners_erase(struct apply *a, uint64_t dir)
{
	struct owner_record owner;
	struct key key;

	if (owners_load(a->kv, dir, &owner) == RFS_ERR_OK)
		kv_del(a->kv, key_number(&key, KEY_OWNER, dir));
}
