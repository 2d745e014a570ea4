/* Decides how long a session's renewal (keep-alive) may wait, so that it shares
 * a log entry with those of other sessions. Pure.
 *
 * Clients renew at the same instants (session_lease_align()), so a short wait
 * collects them all. A client before 0.11 instead times its next renewal from
 * its last answer. Such clients stay together once they have shared an entry.
 *
 * To merge these groups, one session is chosen as the "pacer", and its group
 * waits less than the others. So its renewals come a little earlier in each
 * round. When they coincide with those of another group, the two groups merge.
 */
#ifndef RAFTFS_STORAGED_TIME_PACER_H
#define RAFTFS_STORAGED_TIME_PACER_H

#include <stdint.h>

#include "common/units.h"

/* How long a session's renewal may wait for others. Both waits must stay well
 * below 667 ms, because a remote client switches to another node if a renewal
 * gets no answer for that long. */
#define PACER_LONG_NS  (275 * NS_PER_MS)
#define PACER_SHORT_NS (75 * NS_PER_MS)

/* A zeroed struct means that no session was heard yet. */
struct pacer {
	/* The session that is chosen as the "pacer": its renewals are delayed
	 * by at most PACER_SHORT_NS, and those of other sessions by
	 * PACER_LONG_NS. The pacer is a session with the shortest timeout.
	 * life_ns is that timeout. */
	uint64_t session;
	int64_t life_ns;
	/* If `session` does not renew before this time, another session becomes
	 * the pacer. */
	int64_t until_raw_ns;
	/* The raw time until which keep-alives of sessions other than `session`
	 * are expected. */
	int64_t others_until_raw_ns;
};

/* Notes a renewal request of `session`, whose timeout is life_ns and which was
 * last renewed age_ns ago. Returns how long the request may wait for those of
 * other sessions. Returns 0 if the session is alone on this node, or is too
 * close to its timeout. */
int64_t pacer_wait_ns(struct pacer *pacer, uint64_t session, int64_t life_ns,
		      int64_t age_ns, int64_t raw_ns);

#endif
