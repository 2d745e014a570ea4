/* What a client tells the cluster for raftfs sessions and raftfs locks. */
#ifndef RAFTFS_CLIENT_LIB_INTRODUCE_H
#define RAFTFS_CLIENT_LIB_INTRODUCE_H

#include "client/lib/wire.h"

/* Packs a ClientInfo of this process, and returns its length. The two texts are
 * NULL except in a mount. */
size_t introduce_self(const char *mount_point, const char *options,
		      uint8_t image[WIRE_NOTE_MAX_BYTES]);

#endif
