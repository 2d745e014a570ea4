/* The hash function for table keys (common/table.h) that users choose, such as
 * names. It is SipHash-2-4 with a secret of this process, so no user can find
 * keys that collide. A result is valid only in this process: never store or
 * send it. Any thread may call it. */
#ifndef RAFTFS_COMMON_OS_KEYHASH_H
#define RAFTFS_COMMON_OS_KEYHASH_H

#include <stddef.h>
#include <stdint.h>

uint64_t keyhash(const void *key, size_t bytes);

#endif
