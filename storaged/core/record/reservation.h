/* Reservations: room in a quota that only changes under one hold may use
 * (session/reservations.h has the rules).
 *
 * The cluster and the holder each keep these records, and each takes the same
 * price from them for a change. So a change that the holder could pay for is
 * paid for in the cluster, too.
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

/* Set files and bytes to what the hold has left. False: it has no reservation
 * in this quota, not even an empty one; both are 0. */
bool reservation_load(struct kv *kv, uint64_t hold, struct reservation *left);
void reservation_save(struct kv *kv, uint64_t hold,
		      const struct reservation *left);

/* Has the hold a reservation of at least this amount? */
bool reservation_covers(struct kv *kv, uint64_t hold,
			const struct reservation *amount);

/* How many reservations the hold has. */
uint32_t reservation_count(struct kv *kv, uint64_t hold);

/* The first hold after *hold with a reservation in any quota. False: none. */
bool reservation_next_hold(struct kv *kv, uint64_t *hold);

/* The hold ends: its quotas get back what it has left. */
void reservation_release_all(struct kv *kv, uint64_t hold);

/* The most that a change adds to each quota whose usage it may change. An
 * amount is empty if the change can only free room there. */
#define RESERVATION_PRICE_MAX 3u
struct reservation_price {
	struct reservation amounts[RESERVATION_PRICE_MAX];
	size_t count;
	bool grows; /* one of them is not empty */
};

/* The price of a command that a holder sends, in this state. A link or rename
 * across the border of a quota has none: a holder does not make those. */
struct reservation_price reservation_price_of(struct kv *kv,
					      const struct command *command);

#endif
