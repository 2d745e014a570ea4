/* The lease of a hold: until when the cluster certainly keeps it (rule H8,
 * docs/SAFETY.md). It counts from before a request was sent, on this machine's
 * raw clock, and needs no other clock. One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_LEASE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_DELEG_LEASE_H

#include <stdbool.h>
#include <stdint.h>

/* An instant before a request. The raw clock stands still during a suspend. */
struct holdlease_start {
	int64_t raw_ns;
	int64_t slept_ns; /* clock_slept_ns() */
};

struct holdlease {
	struct holdlease_start start; /* of the last request that succeeded */
	int64_t whole_ns;	      /* holds_lease_ns() */
};

struct holdlease_start holdlease_now(void);

/* Call after the program's request has come, and before its answer is chosen.
 */
bool holdlease_is_valid(const struct holdlease *lease);

/* When to renew it, and when it ends without that; on the raw clock. */
int64_t holdlease_due_ns(const struct holdlease *lease);
int64_t holdlease_end_ns(const struct holdlease *lease);

#endif
