/* `raftfs-storaged --recover`: fills a new data directory from an archive. */
#ifndef RAFTFS_STORAGED_OBJECTS_UNPACK_H
#define RAFTFS_STORAGED_OBJECTS_UNPACK_H

#include <stdio.h>

#include "common/err.h"

/* Makes the folder "storaged" in the current directory. `in` gives the manifest
 * and then the content (proto/archive.h). Blocks. Returns OK if every checksum
 * is right and all data is durable.
 *
 * Errors: CORRUPT if the input is damaged or ends early; EXIST if the folder
 * already exists; VERSION, IO, NOSPC. All but CORRUPT are logged.
 */
RFS_MUST_USE enum rfs_err unpack_archive(FILE *in);

#endif
