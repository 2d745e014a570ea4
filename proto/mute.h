/* How mutes of faults are stored: as extended attributes of the root directory.
 *
 * So they are replicated and durable, and ordinary users cannot change them.
 * storaged reports them from its own state (StorageStatus.mutes), also without
 * a quorum.
 *
 *	name	MUTE_PREFIX, the code, and for one node only: "." and its name
 *	value	the end in wall time, ns, 64 bits little-endian; 0: no end
 */
#ifndef RAFTFS_PROTO_MUTE_H
#define RAFTFS_PROTO_MUTE_H

#include "common/root_settings.h"

#define MUTE_NAME_MAX	 96 /* with the prefix and a NUL */
#define MUTE_VALUE_BYTES 8
#define MUTE_COUNT_MAX	 64

#endif
