/* Quotas in the scenario delegations: half of the seeds set, raise and lower
 * them while mounts hold directories. Either the root has a quota, which all
 * mounts share, or some directories have their own.
 *
 * quota-exceeded: usage never grows beyond a limit, and no more is reserved
 * than is free (H10), except by the debts of late parts (Q10).
 *
 * false-quota: a new file is refused only if its directory's quota is full even
 * after all removals that were acknowledged before (H11).
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_QUOTAS_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_QUOTAS_H

#include "storaged/core/record/quota_usage.h"
#include "tests/sim/client/deleg_history.h"
#include "tests/sim/client/deleg_mount.h"

/* Only the first DELEG_QUOTA_DIRS test directories may get a quota of their
 * own. */
#define DELEG_QUOTA_DIRS 3u

/* The caller sets the first group of fields and zeroes the rest. */
struct deleg_quotas {
	struct deleg_history *history;
	/* The mount that sets the quotas. It changes them only while faults are
	 * injected (its group's `stalls` is true). */
	struct deleg_mount *admin;
	const uint64_t *dirs;

	uint64_t tops[DELEG_QUOTA_DIRS]; /* directories with a quota */
	uint32_t top_count;
	/* The lowest limit of files that was ever requested for each quota. */
	uint64_t least_files[DELEG_QUOTA_DIRS];
	struct quota_usage seen[DELEG_QUOTA_DIRS];
	uint64_t file_debts[DELEG_QUOTA_DIRS], byte_debts[DELEG_QUOTA_DIRS];
};

void deleg_quotas_start(struct deleg_quotas *quotas);

/* Checks that usage and reservations are within each quota (invariant
 * `quota-exceeded`). `kv` must be a state that has every committed entry. */
void deleg_quotas_inspect(struct deleg_quotas *quotas, struct kv *kv);

/* Checks that the quota is really full (invariant `false-quota`). Call it right
 * after `change` was refused with DQUOT. */
void deleg_quotas_refused(const struct deleg_quotas *quotas,
			  const struct deleg_object *object,
			  const struct deleg_change *change);

#endif
