/* A clock that counts only the time in which this process ran. Pure.
 *
 * When the whole node is stopped (SIGSTOP, a frozen cgroup, a paused or
 * migrated virtual machine), children and supervisor stand still while the raw
 * clock may go on. By that clock every heartbeat would be overdue afterwards.
 * The supervisor reads the clock of this module at least every
 * RUNNING_PULSE_NS; a gap of more than RUNNING_GAP_MAX_NS between two readings
 * therefore was a stop, and counts as one pulse.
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

/* Returns this clock's time. It starts at the raw_ns of running_init(), and
 * never goes back. */
int64_t running_at(struct running *running, int64_t raw_ns);

#endif
