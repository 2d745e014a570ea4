/* Finds changes of the network route to one server, from the round-trip times.
 *
 * A round trip does not depend on the offset between the clocks. So a wandering
 * clock can neither hide nor imitate a change. The series is divided into runs,
 * so that the round trips scatter least around the median of their run. Each
 * additional run has a cost (optimal partitioning). A large change is found
 * after two exchanges. A small change is found later, but at the place where it
 * happened.
 *
 * The result is only an estimate. No error bound depends on it.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ROUTES_H
#define RAFTFS_TIMESYNCD_CORE_ROUTES_H

#include <stdint.h>

#define ROUTES_TRIPS 64u

/* Finds the usual round trip of the route that each exchange took. trips_ns has
 * up to ROUTES_TRIPS round-trip times, oldest first. jitter_ns is the mean
 * queueing delay in one direction. The round trips are divided into runs, one
 * for each route. usual_ns[i] becomes the median of the run that contains
 * trips_ns[i]. */
void routes_find(const int64_t *trips_ns, uint32_t count, double jitter_ns,
		 int64_t *usual_ns);

#endif
