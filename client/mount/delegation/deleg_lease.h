/* The lease of a hold: until when the cluster certainly keeps it (rule H8,
 * docs/SAFETY.md). It counts from before a request was sent, on this machine's
 * raw clock, and needs no other clock. One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_LEASE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_LEASE_H

#include <stdbool.h>
#include <stdint.h>

/* An instant before a request. The raw clock stands still during a suspend. */
struct deleg_lease_start {
	int64_t raw_ns;
	int64_t slept_ns; /* clock_slept_ns() */
};

struct deleg_lease {
	struct deleg_lease_start start; /* of the last request that succeeded */
	int64_t whole_ns;		/* delegations_lease_ns() */
};

struct deleg_lease_start deleg_lease_now(void);

/* Call after the program's request has come, and before its answer is chosen.
 */
bool deleg_lease_is_valid(const struct deleg_lease *lease);

/* When to renew it, and when it ends without that; on the raw clock. */
int64_t deleg_lease_due_ns(const struct deleg_lease *lease);
int64_t deleg_lease_end_ns(const struct deleg_lease *lease);

#endif
