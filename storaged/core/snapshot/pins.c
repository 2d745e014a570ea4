/* Stores one record for each pin, and their common range in struct meta. */
#include "storaged/core/snapshot/pins.h"

#include <sys/param.h>

#include "storaged/core/snapshot/moment.h"

struct pin {
	uint64_t session;
	int64_t from_ns, until_ns;
};

/* Loads the pin of the first session after pin->session. */
static bool next_pin(struct kv *kv, struct pin *pin)
{
	struct bytes found, value;
	struct reader r;
	struct key key;

	if (kv_seek(kv, key_number(&key, KEY_WINDOW_PIN, pin->session + 1),
		    &found, &value) != RFS_ERR_OK ||
	    !key_is_number(found, KEY_WINDOW_PIN, &pin->session))
		return false;
	reader_init(&r, value.data, value.bytes);
	pin->from_ns = (int64_t)reader_u64le(&r);
	pin->until_ns = (int64_t)reader_u64le(&r);
	return true;
}

/* Updates the common range, and returns the number of pins. */
static uint32_t sum_up(struct apply *a)
{
	struct meta_history *history = &a->meta.history;
	int64_t from_ns = INT64_MAX;
	struct pin pin = {0};
	uint32_t count = 0;

	history->pinned_until_ns = 0;
	for (; next_pin(a->kv, &pin); count++) {
		from_ns = MIN(from_ns, pin.from_ns);
		history->pinned_until_ns =
			MAX(history->pinned_until_ns, pin.until_ns);
	}
	history->pinned_from_ns = count > 0 ? from_ns : 0;
	return count;
}

static bool erase(struct kv *kv, uint64_t session)
{
	struct bytes value;
	struct key room;
	const struct bytes key = key_number(&room, KEY_WINDOW_PIN, session);

	if (kv_get(kv, key, &value) != RFS_ERR_OK)
		return false;
	kv_del(kv, key);
	return true;
}

enum rfs_err pins_set(struct apply *a)
{
	const bool keeps_later = a->command->flags & COMMAND_PIN_LATER;
	const uint64_t tag = a->command->target;
	struct moment first = {.ts_ns = 1};
	uint8_t image[2 * sizeof(uint64_t)];
	struct writer w;
	struct key key;

	if (tag != 0 && moment_by_tag(a->kv, tag, &first) != RFS_ERR_OK)
		return RFS_ERR_NOENT;
	erase(a->kv, a->command->session);
	const uint32_t count = sum_up(a);

	/* A snapshot stays anyway. */
	if (!keeps_later && (tag == 0 || first.name[0]))
		return RFS_ERR_OK;
	if (count == PINS_MAX)
		return RFS_ERR_LIMIT;
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, (uint64_t)first.ts_ns);
	writer_u64le(&w, (uint64_t)(keeps_later ? a->ts_ns : first.ts_ns));
	kv_put(a->kv, key_number(&key, KEY_WINDOW_PIN, a->command->session),
	       (struct bytes){image, sizeof(image)});
	sum_up(a);
	return RFS_ERR_OK;
}

void pins_end_session(struct apply *a, uint64_t session)
{
	if (a->meta.history.pinned_from_ns && erase(a->kv, session))
		sum_up(a);
}

void pins_end_all(struct apply *a)
{
	for (struct pin pin = {0}; next_pin(a->kv, &pin);)
		erase(a->kv, pin.session);
	sum_up(a);
}
