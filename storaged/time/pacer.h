/* How long may a keep-alive wait for those of other sessions? Pure.
 *
 * Clients renew at the same moments (session_lease_align()), so a short wait
 * collects them all. A client before 0.11 instead counts from its last answer,
 * so such clients stay together once they have shared an entry. One session is
 * the pacer, and its group waits least. That group therefore gains on all
 * others in each round, and takes them along when it meets them.
 */
#ifndef RAFTFS_STORAGED_TIME_PACER_H
#define RAFTFS_STORAGED_TIME_PACER_H

#include <stdint.h>

#include "common/units.h"

/* These waits must stay well below 667 ms. A remote client leaves a node that
 * is silent for that long during a renewal. */
#define PACER_LONG_NS  (275 * NS_PER_MS)
#define PACER_SHORT_NS (75 * NS_PER_MS)

/* A zeroed struct means that no session was heard yet. */
struct pacer {
	uint64_t session; /* the pacer: a session with the shortest life */
	int64_t life_ns;
	/* The pacer is replaced if it stays silent until this time. */
	int64_t until_raw_ns;
	/* No other session's keep-alive is expected after this time. */
	int64_t others_until_raw_ns;
};

/* Notes a keep-alive of a session that was last renewed age_ns ago. Returns how
 * long the keep-alive may wait: 0 if the session is alone on this node, or has
 * no time to spare. */
int64_t pacer_wait_ns(struct pacer *pacer, uint64_t session, int64_t life_ns,
		      int64_t age_ns, int64_t raw_ns);

#endif
