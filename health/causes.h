/* Decides which faults of a verdict are consequences of others. It does no I/O.
 */
#ifndef RAFTFS_HEALTH_CAUSES_H
#define RAFTFS_HEALTH_CAUSES_H

#include "health/findings.h"

/* Call it once, after all checks. It marks each consequence, and removes its
 * advice. Then it sorts the faults: failed disks come first, and each cause is
 * followed by its consequences. Otherwise the order of the checks stays. */
void causes_sort(struct findings *found);

#endif
