/* One list for each scenario. */
#include "tests/sim/daemon/workloads.h"

#include "common/check.h"
#include "tests/sim/client/cache_workload.h"
#include "tests/sim/client/deleg_workload.h"
#include "tests/sim/client/failover_workload.h"
#include "tests/sim/client/lease_workload.h"
#include "tests/sim/client/owner_workload.h"
#include "tests/sim/daemon/diverge.h"
#include "tests/sim/daemon/filerot.h"
#include "tests/sim/daemon/images.h"
#include "tests/sim/daemon/standby.h"
#include "tests/sim/daemon/thin.h"
#include "tests/sim/files/fsload.h"
#include "tests/sim/files/fspast.h"
#include "tests/sim/client/lock_workload.h"

/* Plain clients against the model of files. */
static const struct workload *const files[WORKLOADS_MAX + 1] = {
	&fsload_workload,
	NULL,
};

/* The same, while one node is put back to images of its disk. */
static const struct workload *const images[WORKLOADS_MAX + 1] = {
	&images_workload,
	&fsload_workload,
	NULL,
};

/* The same, while one node applies entries wrongly. */
static const struct workload *const diverge[WORKLOADS_MAX + 1] = {
	&diverge_workload,
	&fsload_workload,
	NULL,
};

/* The same, while all kinds of files of one node decay. */
static const struct workload *const sectors[WORKLOADS_MAX + 1] = {
	&filerot_workload,
	&fsload_workload,
	NULL,
};

/* The library's sessions and locks. */
static const struct workload *const locks[WORKLOADS_MAX + 1] = {
	&lock_workload,
	NULL,
};

/* The mount's directory delegations. */
static const struct workload *const delegations[WORKLOADS_MAX + 1] = {
	&deleg_workload,
	NULL,
};

/* Mounts that lend to their kernels. */
static const struct workload *const leases[WORKLOADS_MAX + 1] = {
	&lease_workload,
	NULL,
};

/* The mount's write cache and its file delegations. */
static const struct workload *const cache[WORKLOADS_MAX + 1] = {
	&cache_workload,
	NULL,
};

/* Mounts that own a directory. */
static const struct workload *const owners[WORKLOADS_MAX + 1] = {
	&owner_workload,
	NULL,
};

/* Transfers over a thin link. */
static const struct workload *const thin[WORKLOADS_MAX + 1] = {
	&thin_workload,
	NULL,
};

/* Failures of nodes while status is healthy. */
static const struct workload *const standby[WORKLOADS_MAX + 1] = {
	&standby_workload,
	NULL,
};

/* Mounts on nodes go on through other nodes, with their locks. */
static const struct workload *const failover[WORKLOADS_MAX + 1] = {
	&lock_workload,
	&failover_workload,
	NULL,
};

/* Users and a remote client read earlier trees. */
static const struct workload *const past[WORKLOADS_MAX + 1] = {
	&fspast_workload,
	NULL,
};

const struct workload *const *workloads_of(enum sim_scenario scenario)
{
	if (scenario == SCENARIO_FILES || scenario == SCENARIO_OBJECTS ||
	    scenario == SCENARIO_COPIES)
		return files;
	if (scenario == SCENARIO_IMAGES)
		return images;
	if (scenario == SCENARIO_DIVERGE)
		return diverge;
	if (scenario == SCENARIO_SECTORS)
		return sectors;
	if (scenario == SCENARIO_LOCKS)
		return locks;
	if (scenario == SCENARIO_LEASES)
		return leases;
	if (scenario == SCENARIO_CACHE)
		return cache;
	if (scenario == SCENARIO_OWNERS)
		return owners;
	if (scenario == SCENARIO_THIN)
		return thin;
	if (scenario == SCENARIO_STANDBY)
		return standby;
	if (scenario == SCENARIO_FAILOVER)
		return failover;
	if (scenario == SCENARIO_PAST)
		return past;
	CHECK(scenario == SCENARIO_DELEGATIONS);
	return delegations;
}
