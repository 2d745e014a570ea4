/* Lists the versions of raftfs that the nodes run, for status. Pure. */
#ifndef RAFTFS_HEALTH_RELEASES_H
#define RAFTFS_HEALTH_RELEASES_H

#include "health/collect.h"

#define RELEASES_TEXT_MAX 384

/* text: "0.3.0", or when they differ "0.3.0 on n1 n2, earlier on n3"; "" when
 * no node says. True when they differ. */
bool releases_text(const struct collect_nodes *nodes,
		   char text[RELEASES_TEXT_MAX]);

/* The status with the highest version of the cluster. NULL: no node tells it.
 */
const DistributedFs__StorageStatus *
releases_newest(const struct collect_nodes *nodes);

#endif
