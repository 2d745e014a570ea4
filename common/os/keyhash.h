/* The hash for keys of a table (common/table.h) that users choose, such as
 * names: SipHash-2-4 under a secret of this process. Nobody outside can find
 * keys that share a bucket. Never store or send a result. Any thread.
 */
#ifndef RAFTFS_COMMON_OS_KEYHASH_H
#define RAFTFS_COMMON_OS_KEYHASH_H

#include <stddef.h>
#include <stdint.h>

uint64_t keyhash(const void *key, size_t bytes);

#endif
