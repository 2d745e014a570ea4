/* Stores the items of work that log entries leave to later entries. The keys
 * sort the items by kind. */
#include "storaged/core/record/deferred.h"

#include "storaged/core/record/keys.h"

#define KIND_SHIFT 56

static struct bytes item(struct key *key, enum deferred_kind kind,
			 uint64_t number)
{
	return key_number(key, KEY_TRASH,
			  (uint64_t)kind << KIND_SHIFT | number);
}

enum rfs_err deferred_get(struct kv *kv, enum deferred_kind kind,
			  uint64_t number, struct bytes *value)
{
	struct key key;

	return kv_get(kv, item(&key, kind, number), value);
}

void deferred_put(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number, struct bytes value)
{
	struct key key;
	struct bytes old;

	if (kv_get(kv, item(&key, kind, number), &old) == RFS_ERR_NOENT)
		meta->trash_count++;
	kv_put(kv, item(&key, kind, number), value);
}

void deferred_del(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number)
{
	struct key key;

	kv_del(kv, item(&key, kind, number));
	meta->trash_count--;
}

bool deferred_has(struct kv *kv, enum deferred_kind kind)
{
	struct key key;
	struct bytes found, value;
	uint64_t number;

	return kv_seek(kv, item(&key, kind, 0), &found, &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_TRASH, &number) &&
	       number >> KIND_SHIFT == (uint64_t)kind;
}

bool deferred_choose(struct kv *kv, const struct meta *meta, uint64_t index,
		     enum deferred_kind *kind, uint64_t *number,
		     struct bytes *value)
{
	struct key key;
	struct bytes found;
	uint64_t first =
		index % (meta->bounded ? DEFERRED_KINDS : DEFERRED_REMAP);

	/* Take the first item of the kind `first` or of a later kind. If there
	 * is none, the second round takes the first item of any kind. */
	for (int i = 0; i < 2; i++, first = 0) {
		if (kv_seek(kv, item(&key, (enum deferred_kind)first, 0),
			    &found, value) != RFS_ERR_OK ||
		    !key_is_number(found, KEY_TRASH, number))
			continue;
		*kind = (enum deferred_kind)(*number >> KIND_SHIFT);
		*number &= (UINT64_C(1) << KIND_SHIFT) - 1;
		return true;
	}
	return false;
}
