/* Finds the changes of route in the round trips to one server.
 *
 * A round trip does not depend on the clocks' offset, so no wander can hide or
 * imitate a change. The round trips are cut into runs that scatter least around
 * their medians, at a price for each cut (optimal partitioning). A large change
 * shows after two exchanges. A small change shows later, and is then dated
 * back.
 *
 * Statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ROUTES_H
#define RAFTFS_TIMESYNCD_CORE_ROUTES_H

#include <stdint.h>

#define ROUTES_TRIPS 64u

/* Takes up to ROUTES_TRIPS round trips, oldest first, and the mean queue of one
 * direction. Sets usual_ns[i] to the median of the run that contains
 * trips_ns[i]. */
void routes_find(const int64_t *trips_ns, uint32_t count, double jitter_ns,
		 int64_t *usual_ns);

#endif
