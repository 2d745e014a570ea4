/* The version of raftfs. The Makefile sets it, from one place. */
#ifndef RAFTFS_COMMON_VERSION_H
#define RAFTFS_COMMON_VERSION_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#ifndef RAFTFS_VERSION
#define RAFTFS_VERSION "unknown"
#endif

/* The day of the newest entry of debian/changelog, in Unix time; `make
 * lint-docs` compares them. A host knows this date whatever its clock shows. */
#define RAFTFS_RELEASE_S INT64_C(1799020800)

/* Nodes of this release and later ones may run together. */
#define RAFTFS_OLDEST_PEER "0.15.1"

/* The first releases report no number, so `release` may be "". */
static inline bool version_is_before(const char *release, const char *other)
{
	return strverscmp(release, other) < 0;
}

#endif
