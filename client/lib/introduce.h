/* A client's description of itself. The cluster keeps it, and `raftfs sessions`
 * and `raftfs locks` show it. */
#ifndef RAFTFS_CLIENT_LIB_INTRODUCE_H
#define RAFTFS_CLIENT_LIB_INTRODUCE_H

#include "client/lib/wire.h"

/* Packs a ClientInfo of this process into `image`, and returns its length in
 * bytes. mount_point and options are NULL unless this process is a mount. */
size_t introduce_self(const char *mount_point, const char *options,
		      uint8_t image[WIRE_NOTE_MAX_BYTES]);

#endif
