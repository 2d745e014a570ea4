/* Computes what delegated changes cost in quotas, and tracks how much of each
 * reserved amount is left. */
#include "client/mount/core/deleg_room.h"

#include <sys/param.h>

#include "storaged/core/session/reservations.h"

/* The delegation's number in the keys of the reservation records. Any constant
 * will do, because the table has the records of only one delegation. */
#define HOLD 0u

struct reservation_price
deleg_room_price(const struct deleg_room *room,
		 const struct deleg_room_change *change)
{
	struct reservation_price price = {.count = 0};

	if (!room->has_dir_quotas && !room->has_user_quotas)
		return price;
	const struct reservation_price all =
		reservation_price_of(room->kv, change->command);

	for (size_t i = 0; i < all.count; i++) {
		struct reservation amount = all.amounts[i];

		/* After a chown, the new owner's quota is charged for all of
		 * the inode's data. */
		if (amount.files > 0)
			amount.bytes += change->unseen_bytes;
		if (amount.kind == QUOTA_USAGE_DIR || room->has_user_quotas)
			price.amounts[price.count++] = amount;
	}
	return price;
}

bool deleg_room_lacks(const struct deleg_room *room,
		      const struct reservation_price *price,
		      struct reservation *lack)
{
	for (size_t i = 0; i < price->count; i++) {
		struct reservation left = price->amounts[i];

		if (reservation_covers(room->kv, HOLD, &price->amounts[i]))
			continue;
		(void)reservation_load(room->kv, HOLD, &left);
		*lack = price->amounts[i];
		lack->files -= MIN(lack->files, left.files);
		lack->bytes -= MIN(lack->bytes, left.bytes);
		return true;
	}
	return false;
}

void deleg_room_pay(struct deleg_room *room,
		    const struct reservation_price *price)
{
	for (size_t i = 0; i < price->count; i++) {
		struct reservation left = price->amounts[i];

		(void)reservation_load(room->kv, HOLD, &left);
		left.files -= price->amounts[i].files;
		left.bytes -= price->amounts[i].bytes;
		reservation_save(room->kv, HOLD, &left);
	}
}

void deleg_room_add(struct deleg_room *room, const struct reservation *lack,
		    uint64_t value)
{
	const uint64_t files = value >> RESERVATIONS_BYTES_BITS;
	const uint64_t bytes = value & RESERVATIONS_ANY_BYTES;
	struct reservation left = *lack;

	(void)reservation_load(room->kv, HOLD, &left);
	left.files = files == RESERVATIONS_ANY_FILES ? UINT64_MAX
						     : left.files + files;
	left.bytes = bytes == RESERVATIONS_ANY_BYTES ? UINT64_MAX
						     : left.bytes + bytes;
	reservation_save(room->kv, HOLD, &left);
}
