/* Reservations: room in a quota that only changes under one delegation (`hold`)
 * may use (session/reservations.h has the rules).
 *
 * The cluster and the holder each keep these records, and both subtract the
 * same amount for a change, its price. So a change that fits the holder's
 * reservation also fits the cluster's.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_RESERVATION_H
#define RAFTFS_STORAGED_CORE_RECORD_RESERVATION_H

#include "storaged/core/record/quota_usage.h"

/* An amount of room in one quota. */
struct reservation {
	enum quota_usage_kind kind;
	uint64_t number; /* as in struct quota_usage */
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

/* The most that a change adds to each quota whose usage it may change. An
 * amount is empty if the change can only free room there. */
#define RESERVATION_PRICE_MAX 3u
struct reservation_price {
	struct reservation amounts[RESERVATION_PRICE_MAX];
	size_t count;
	bool grows; /* true if any amount is not empty */
};

/* Returns the price of a holder's command in this state. A link or rename
 * across the border of a quota is not priced, because a holder never makes
 * one. */
struct reservation_price reservation_price_of(struct kv *kv,
					      const struct command *command);

#endif
