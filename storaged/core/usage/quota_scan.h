/* Counts quotas and container volumes, and finds the fullest of each kind.
 *
 * A scan goes in steps of bounded cost, each in a transaction of its own. It
 * recognises volumes by the directory layout in SERVICES.md. A volume without a
 * quota is counted in two cases: if it is in a driver's default directory, or
 * in the same directory as a volume with a quota.
 */
#ifndef RAFTFS_STORAGED_CORE_USAGE_QUOTA_SCAN_H
#define RAFTFS_STORAGED_CORE_USAGE_QUOTA_SCAN_H

#include "storaged/core/record/quota_usage.h"

#define QUOTA_SCAN_STEP	   1024u /* quotas that one step examines */
#define QUOTA_SCAN_FULLEST 100u
#define QUOTA_SCAN_ROOTS   64u

enum quota_scan_kind {
	QUOTA_SCAN_VOLUME,
	QUOTA_SCAN_DIRECTORY,
	QUOTA_SCAN_USER,
	QUOTA_SCAN_KINDS
};

struct quota_scan_group {
	uint64_t count;
	uint64_t nearly_full_count;
	uint32_t fullest_count;
	struct quota_usage fullest[QUOTA_SCAN_FULLEST]; /* fullest first */
};

struct quota_scan {
	struct quota_scan_group groups[QUOTA_SCAN_KINDS];
	uint64_t volume_count;

	enum quota_usage_kind next_kind;
	uint64_t next_number;
	uint32_t root_count;
	/* The parent directories of volumes that the scan has met. Their
	 * volumes are already in volume_count. */
	uint64_t roots[QUOTA_SCAN_ROOTS];
};

void quota_scan_begin(struct quota_scan *scan, struct kv *kv);

/* Returns true if the scan is complete. */
bool quota_scan_step(struct quota_scan *scan, struct kv *kv);

#endif
