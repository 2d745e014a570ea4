/* The scenario `standby`: "healthy" means that any one node may fail now (E8).
 *
 * After the faults, one follower gets a thin link; in odd seeds it is a
 * witness. Clients write faster than that link, first file data and then
 * attributes, which cannot bypass a witness. At a random moment at which
 * health_check() says "healthy", a random node loses power.
 *
 *   healthy-error     no client with the default time limit gets an error
 *   healthy-pause     a write is answered soon after that failure
 *   false-alarm       without a thin link, status stays healthy under the load
 *   never-healthy     status becomes healthy after the load
 *   pause-told        the pause that status names is near the true one
 *   slow-third        a slow data node slows no writer
 *   witness-lag       N10: a witness never needs long to catch up
 *   witness-data      N10: a slow witness does not slow writers of file data
 *   witness-hopeless  N11: a witness on a far thinner link counts as away, and
 *                     slows no writer
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_STANDBY_H
#define RAFTFS_TESTS_SIM_DAEMON_STANDBY_H

#include "tests/sim/daemon/port.h"

extern const struct workload standby_workload;

#endif
