/* Lists the versions of raftfs that the nodes run, for status. Pure. */
#ifndef RAFTFS_HEALTH_RELEASES_H
#define RAFTFS_HEALTH_RELEASES_H

#include "health/collect.h"

#define RELEASES_TEXT_MAX 384

/* Writes a text such as "1.1.0", or "1.1.0 on n1 n2, 1.0.0 on n3" if the
 * versions differ, or "" if no node reports a version. Returns true if the
 * versions differ. */
bool releases_text(const struct collect_nodes *nodes,
		   char text[RELEASES_TEXT_MAX]);

/* Returns the storaged status with the highest cluster version, or NULL if no
 * node reports one. The cluster version is the version of the log's format that
 * all members have agreed to use. */
const DistributedFs__StorageStatus *
releases_newest(const struct collect_nodes *nodes);

#endif
