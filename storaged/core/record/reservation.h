/* Reservations: room in a quota that is set aside for the changes under one
 * directory delegation. `hold` is the delegation's number. The rules are in
 * session/reservations.h.
 *
 * The cluster and the mount that has the delegation each keep these records.
 * Both subtract the same amount for a change, called its price. So a change
 * that fits the mount's copy of a reservation also fits the cluster's.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_RESERVATION_H
#define RAFTFS_STORAGED_CORE_RECORD_RESERVATION_H

#include "storaged/core/record/quota_usage.h"

/* An amount of room in one quota. */
struct reservation {
	enum quota_usage_kind kind;
	uint64_t number; /* The quota's number; for a user's quota, the uid. */
	uint64_t files;
	uint64_t bytes;
};

/* Set left->files and left->bytes to what the delegation has left in the quota
 * that *left names. Returns false, with both 0, if it has no reservation there,
 * not even an empty one. */
bool reservation_load(struct kv *kv, uint64_t hold, struct reservation *left);
void reservation_save(struct kv *kv, uint64_t hold,
		      const struct reservation *left);

/* Returns true if the delegation has a reservation of at least this amount. */
bool reservation_covers(struct kv *kv, uint64_t hold,
			const struct reservation *amount);

/* Returns the number of the delegation's reservations. */
uint32_t reservation_count(struct kv *kv, uint64_t hold);

/* Advance *hold to the next delegation with a reservation in any quota. Returns
 * false if there is none. */
bool reservation_next_hold(struct kv *kv, uint64_t *hold);

/* Give an ending delegation's unused reservations back to their quotas. */
void reservation_release_all(struct kv *kv, uint64_t hold);

/* The price of a change: for each quota that the change affects, the most files
 * and bytes that it adds. Both are 0 if the change can only free room in that
 * quota. */
#define RESERVATION_PRICE_MAX 3u
struct reservation_price {
	struct reservation amounts[RESERVATION_PRICE_MAX];
	size_t count;
	bool grows; /* true if any amount has files or bytes above 0 */
};

/* Returns the quota room that a command under a delegation needs in this state.
 * A link or rename from one quota into another is not priced, because a mount
 * never makes one under a delegation. */
struct reservation_price reservation_price_of(struct kv *kv,
					      const struct command *command);

#endif
