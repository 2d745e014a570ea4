/* Reads the schedules from the attributes of the root directory. */
#include "storaged/status/schedulestatus.h"

#include <string.h>

#include "proto/schedules.h"
#include "storaged/core/query.h"
#include "storaged/core/record/inode.h"

static const char *const parts[] = {
	SCHEDULES_BACKUP_PLAN,	 SCHEDULES_BACKUP_RUN,	 SCHEDULES_LAST_BACKUP,
	SCHEDULES_SNAPSHOT_PLAN, SCHEDULES_SNAPSHOT_RUN, SCHEDULES_OFFSITE_RUN,
};
#define PART_COUNT (sizeof(parts) / sizeof(parts[0]))

static bool is_part(struct bytes value)
{
	if (value.bytes == 0 || value.bytes > SCHEDULES_PART_BYTES)
		return false;
	DistributedFs__Schedules *part = distributed_fs__schedules__unpack(
		NULL, value.bytes, value.data);

	if (part == NULL)
		return false;
	distributed_fs__schedules__free_unpacked(part, NULL);
	return true;
}

/* Protocol Buffers decode concatenated messages as their union. */
void schedulestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status)
{
	static DistributedFs__Schedules *schedules;
	uint8_t all[PART_COUNT * SCHEDULES_PART_BYTES] = {0};
	size_t used = 0;

	for (size_t i = 0; i < PART_COUNT; i++) {
		const struct bytes name = {(const uint8_t *)parts[i],
					   strlen(parts[i])};
		struct bytes value;

		if (query_getxattr(kv, INODE_ROOT, name, &value) ||
		    !is_part(value))
			continue;
		memcpy(all + used, value.data, value.bytes);
		used += value.bytes;
	}
	if (schedules != NULL)
		distributed_fs__schedules__free_unpacked(schedules, NULL);
	schedules = distributed_fs__schedules__unpack(NULL, used, all);
	status->schedules = schedules;
}
