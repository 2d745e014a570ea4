/* The words for each reason why changes are synchronous. */
#include "client/mount/delegation/deleg_obstacle.h"

#include <inttypes.h>

#include "common/os/log.h"

static const char *const reasons[DELEG_CORE_OBSTACLES] = {
	[DELEG_CORE_NOT_OFFERED] =
		"a node is down or runs an earlier release, or this mount on a "
		"node lacks root's rights",
	[DELEG_CORE_OLD_CLUSTER] =
		"a node is down or runs an earlier release, which allows no "
		"delegation with quotas, extended attributes or more than "
		"16384 names; upgrade all nodes",
	[DELEG_CORE_TOO_MANY_NAMES] = "the directory has more than 16384 names",
	[DELEG_CORE_COUNTING] = "a new quota is still counting the files that "
				"exist; this ends by itself",
	[DELEG_CORE_FOREIGN_FILE] =
		"a file in the directory is a hard link that "
		"counts for another quota; replace it by a copy",
	[DELEG_CORE_SHARED] =
		"another mount is using the directory, or this mount "
		"has lost a lock",
	[DELEG_CORE_DISK_FULL] = "the node's disk is full",
	[DELEG_CORE_QUOTA_FULL] = "a quota is nearly full; see raftfs quota",
	[DELEG_CORE_READ_ONLY] = "the nodes allow this client only to read",
	[DELEG_CORE_NO_ACCESS] =
		"the user may not read, write and search the directory",
	[DELEG_CORE_TOO_MANY_MOUNTS] =
		"too many mounts with this client's key hold "
		"directories; give each host a key of its own",
	[DELEG_CORE_XATTR] =
		"extended attributes and ACLs are set and removed by "
		"the cluster",
};

void deleg_obstacle_tell(struct deleg_state *deleg,
			 enum deleg_core_obstacle obstacle, uint64_t ino)
{
	const unsigned int bit = 1u << obstacle;

	if (reasons[obstacle] == NULL || (deleg->told_obstacles & bit))
		return;
	deleg->told_obstacles |= bit;
	log_notice("commit= has no effect on changes of inode %" PRIu64
		   ": %s (logged once)",
		   ino, reasons[obstacle]);
}
