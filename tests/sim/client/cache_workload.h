/* Mounts whose programs write scattered ranges into shared files, read them
 * back and sync them. cache_truth.h and cache_mount.h list their invariants.
 * This workload adds one:
 *	hold-left	no file delegation outlasts its session
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_WORKLOAD_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_WORKLOAD_H

#include "tests/sim/daemon/port.h"

extern const struct workload cache_workload;

#endif
