/* Damages every kind of file of one storaged, in the scenario `sectors`. The
 * damage is a wrong bit or an unreadable sector, often in the file's header.
 * The invariants of the scenario `files` apply, and also these:
 *
 *	sector-start   no damage keeps storaged from starting (E12)
 *	state-kept     no start gives up a sound state for less than its
 *	               checkpoint (E13)
 *	record-kept    compaction drops no durable record (E14)
 *	file-repaired  the checkpoint is sound after a scrub (D10)
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_FILEROT_H
#define RAFTFS_TESTS_SIM_DAEMON_FILEROT_H

#include "tests/sim/daemon/port.h"

extern const struct workload filerot_workload;

#endif
