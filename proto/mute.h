/* How mutes of faults are stored: as extended attributes of the root directory.
 *
 * A mute is an administrator's order not to report a fault. As an attribute it
 * is replicated and durable, and ordinary users cannot change it. storaged
 * reports the mutes from its own state (StorageStatus.mutes), even without a
 * quorum.
 *
 *	name	MUTE_PREFIX and the fault's code. If the mute is only for one
 *		node, "." and the node's name follow.
 *	value	The wall time in ns at which the mute ends, as 64 bits
 *		little-endian; 0 if it never ends.
 */
#ifndef RAFTFS_PROTO_MUTE_H
#define RAFTFS_PROTO_MUTE_H

#include "common/root_settings.h"

#define MUTE_NAME_MAX	 96 /* with the prefix and a NUL */
#define MUTE_VALUE_BYTES 8
#define MUTE_COUNT_MAX	 64

#endif
