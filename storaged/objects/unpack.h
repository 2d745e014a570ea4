/* `raftfs-storaged --recover`: fills a new data directory from an archive. */
#ifndef RAFTFS_STORAGED_OBJECTS_UNPACK_H
#define RAFTFS_STORAGED_OBJECTS_UNPACK_H

#include <stdio.h>

#include "common/err.h"

/* Make the folder "storaged" in the current directory. `in` gives the manifest
 * and then the content (proto/archive.h). OK: every sum is right, and all is
 * durable. CORRUPT: the input is damaged or ends early. EXIST: the folder was
 * there. VERSION, IO, NOSPC. These are logged, but for CORRUPT. Blocks. */
RFS_MUST_USE enum rfs_err unpack_archive(FILE *in);

#endif
