/* A clock that counts only the time in which the supervisor was not paused.
 * Pure.
 *
 * A whole node can be paused: by SIGSTOP, a frozen cgroup, or a paused or
 * migrated virtual machine. CLOCK_MONOTONIC_RAW may go on meanwhile, and by
 * that clock every child's heartbeat would be overdue afterwards.
 *
 * The supervisor reads this module's clock at least every RUNNING_PULSE_NS. So
 * a gap of more than RUNNING_GAP_MAX_NS between two readings was a pause, and
 * counts only as RUNNING_PULSE_NS.
 */
#ifndef RAFTFS_SUPERVISOR_CORE_RUNNING_H
#define RAFTFS_SUPERVISOR_CORE_RUNNING_H

#include <stdint.h>

#include "common/units.h"

#define RUNNING_PULSE_NS   (250 * NS_PER_MS)
#define RUNNING_GAP_MAX_NS NS_PER_SEC

struct running {
	int64_t seen_raw_ns; /* raw time of the last reading */
	int64_t ran_ns;
};

void running_init(struct running *running, int64_t raw_ns);

/* Returns the time at raw_ns, less all pauses of this process. The result
 * starts at the raw_ns of running_init(), and never goes back. */
int64_t running_at(struct running *running, int64_t raw_ns);

#endif
