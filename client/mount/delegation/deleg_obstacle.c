/* The words for each reason why changes are synchronous. */
#include "client/mount/delegation/deleg_obstacle.h"

#include <inttypes.h>

#include "common/os/log.h"

static const char *const reasons[HOLDER_OBSTACLES] = {
	[HOLDER_NOT_OFFERED] =
		"a node is down or runs an earlier release, or this mount on a "
		"node lacks root's rights",
	[HOLDER_OLD_CLUSTER] =
		"a node is down or runs an earlier release, which allows no "
		"delegation with quotas, extended attributes or more than "
		"16384 names; upgrade all nodes",
	[HOLDER_TOO_MANY_NAMES] = "the directory has more than 16384 names",
	[HOLDER_COUNTING] = "a new quota is still counting the files that "
			    "exist; this ends by itself",
	[HOLDER_FOREIGN_FILE] =
		"a file in the directory is a hard link that "
		"counts for another quota; replace it by a copy",
	[HOLDER_SHARED] = "another mount is using the directory, or this mount "
			  "has lost a lock",
	[HOLDER_DISK_FULL] = "the node's disk is full",
	[HOLDER_QUOTA_FULL] = "a quota is nearly full; see raftfs quota",
	[HOLDER_READ_ONLY] = "the nodes allow this client only to read",
	[HOLDER_NO_ACCESS] =
		"the user may not read, write and search the directory",
	[HOLDER_TOO_MANY_MOUNTS] =
		"too many mounts with this client's key hold "
		"directories; give each host a key of its own",
	[HOLDER_XATTR] = "extended attributes and ACLs are set and removed by "
			 "the cluster",
};

void deleg_obstacle_tell(struct deleg_state *hold,
			 enum holder_obstacle obstacle, uint64_t ino)
{
	const unsigned int bit = 1u << obstacle;

	if (reasons[obstacle] == NULL || (hold->told_obstacles & bit))
		return;
	hold->told_obstacles |= bit;
	log_notice("commit= has no effect on changes of inode %" PRIu64
		   ": %s (logged once)",
		   ino, reasons[obstacle]);
}
