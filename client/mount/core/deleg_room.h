/* The mount's account of its reservations in quotas (H10;
 * storaged/core/session/reservations.h). The records are in the store of the
 * delegated tree, and end with it. Only deleg_tree.c uses this.
 *
 * Room that a change frees is not counted: the cluster frees it later, when
 * every mount has closed the file.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_ROOM_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_ROOM_H

#include "storaged/core/record/reservation.h"

struct deleg_room {
	struct kv *kv;
	bool has_dir_quotas; /* a delegated directory has one */
	bool has_user_quotas;
};

/* A change, and what the copy does not know of its inode. */
struct deleg_room_change {
	const struct command *command;
	uint64_t unseen_bytes; /* at most so many count in the cluster alone */
};

/* At least the price that the cluster will take. */
struct reservation_price
deleg_room_price(const struct deleg_room *room,
		 const struct deleg_room_change *change);

/* True: *lack must be reserved first. It may be empty. */
bool deleg_room_lacks(const struct deleg_room *room,
		      const struct reservation_price *price,
		      struct reservation *lack);

/* The change has happened; nothing was lacking. */
void deleg_room_pay(struct deleg_room *room,
		    const struct reservation_price *price);

/* The cluster has answered the RESERVE for *lack with this value. */
void deleg_room_add(struct deleg_room *room, const struct reservation *lack,
		    uint64_t value);

#endif
