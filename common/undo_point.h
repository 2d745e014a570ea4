/* Names and limits of undo points. An undo point is the state of the file tree
 * just before a snapshot is restored. It is kept for a while, so that the
 * restore can be undone (STORAGE.md).
 *
 * Its name is ".undo-OWNER-INDEX", where INDEX is the log index of the command
 * that made it. This cannot clash with a snapshot, because libraftfs refuses
 * snapshot names that begin with a dot.
 */
#ifndef RAFTFS_COMMON_UNDO_POINT_H
#define RAFTFS_COMMON_UNDO_POINT_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "common/units.h"

#define UNDO_POINT_PREFIX     ".undo-"
#define UNDO_POINT_NAME_BYTES 48

/* The lifetime of an undo point. This limit and the next two are needed because
 * an undo point's data counts for no quota. They apply to all owners except
 * root. */
#define UNDO_POINT_LIFE_NS (3600 * NS_PER_SEC)
/* An undo point that is older than this cannot be prolonged. */
#define UNDO_POINT_AGE_MAX_NS (24 * UNDO_POINT_LIFE_NS)
#define UNDO_POINT_USER_MAX   64u

static inline bool undo_point_is_name(const char *name)
{
	return strlen(name) > strlen(UNDO_POINT_PREFIX) &&
	       memcmp(name, UNDO_POINT_PREFIX, strlen(UNDO_POINT_PREFIX)) == 0;
}

/* Writes the name of an undo point, ".undo-OWNER-INDEX". Returns the length of
 * the prefix that all names of this owner share. */
size_t undo_point_name(uint64_t owner, uint64_t index,
		       char name[UNDO_POINT_NAME_BYTES]);

#endif
