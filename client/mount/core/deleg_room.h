/* Tracks how much is left of the room that the mount has reserved in quotas, so
 * that no quota refuses a delegated change (H10;
 * storaged/core/session/reservations.h). The records are in the table of the
 * delegated tree, and are freed with it. Only deleg_tree.c uses this.
 *
 * Room that a change frees is not counted: the cluster frees it later, when
 * every mount has closed the file.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_ROOM_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_ROOM_H

#include "storaged/core/record/reservation.h"

struct deleg_room {
	struct kv *kv;
	bool has_dir_quotas; /* a delegated directory has a quota */
	bool has_user_quotas;
};

/* A change whose cost in quotas is to be computed. */
struct deleg_room_change {
	const struct command *command;
	/* An upper bound for the inode's bytes that the cluster counts, but
	 * that the mount's tree does not show. */
	uint64_t unseen_bytes;
};

/* Returns an upper bound for what the cluster will charge to quotas for the
 * change. */
struct reservation_price
deleg_room_price(const struct deleg_room *room,
		 const struct deleg_room_change *change);

/* Returns true if the room reserved in some quota does not cover the price, and
 * sets *lack to what is missing. The caller must then reserve *lack before the
 * change, even if its amounts are zero. */
bool deleg_room_lacks(const struct deleg_room *room,
		      const struct reservation_price *price,
		      struct reservation *lack);

/* Subtracts the price of a change that was made. deleg_room_lacks() must have
 * returned false for it. */
void deleg_room_pay(struct deleg_room *room,
		    const struct reservation_price *price);

/* Adds a new reservation. `value` is the cluster's answer to the RESERVE
 * request for *lack. */
void deleg_room_add(struct deleg_room *room, const struct reservation *lack,
		    uint64_t value);

#endif
