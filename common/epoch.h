/* The number of an epoch of cluster time, as people read it. */
#ifndef RAFTFS_COMMON_EPOCH_H
#define RAFTFS_COMMON_EPOCH_H

#include <stdint.h>

/* The epoch in which cluster time is UTC; see raftfs-clockpage(5). */
#define EPOCH_UTC	 (UINT64_C(1) << 62)
#define EPOCH_NAME_BYTES 24

/* Writes "UTC", or the number of any other epoch. Returns `text`. */
const char *epoch_name(uint64_t epoch, char text[EPOCH_NAME_BYTES]);

#endif
