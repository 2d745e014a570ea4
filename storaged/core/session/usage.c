/* Counts sessions and open references by a walk over their records. */
#include "storaged/core/session/usage.h"

#include <string.h>

#include "storaged/core/record/keys.h"
#include "storaged/core/session/sessions.h"

static enum rfs_err count_pins(struct kv *kv, uint64_t session, uint64_t max,
			       uint64_t *count)
{
	struct key key;
	struct bytes found, value;
	uint64_t ino;
	enum rfs_err err;

	if (*count >= max)
		return RFS_ERR_OK;
	err = kv_seek(kv, key_pair(&key, KEY_PIN, session, 0), &found, &value);
	while (err == RFS_ERR_OK && *count < max &&
	       key_is_pair(found, KEY_PIN, session, &ino)) {
		++*count;
		err = kv_next(kv, &found, &value);
	}
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static bool has_label(const struct session *session, struct bytes label)
{
	return !label.data ||
	       (session->label_bytes == label.bytes &&
		memcmp(session->label, label.data, label.bytes) == 0);
}

enum rfs_err usage_count(struct kv *kv, struct bytes label, uint64_t files_max,
			 struct usage *usage)
{
	struct session session;
	struct bytes found, value;
	struct key key;
	uint64_t number = 0;
	enum rfs_err err = RFS_ERR_OK;

	*usage = (struct usage){0};
	for (; err == RFS_ERR_OK; number++) {
		/* Seek again for each session, because count_pins() moves the
		 * only cursor of kv. */
		err = kv_seek(kv, key_number(&key, KEY_SESSION, number), &found,
			      &value);
		if (err != RFS_ERR_OK ||
		    !key_is_number(found, KEY_SESSION, &number))
			break;
		err = sessions_decode(kv, number, value, &session);
		if (err != RFS_ERR_OK || !has_label(&session, label))
			continue;
		usage->sessions++;
		err = count_pins(kv, number, files_max, &usage->open_files);
	}
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}
