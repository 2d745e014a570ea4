/* Tells one boot of this host from another. */
#ifndef RAFTFS_COMMON_OS_BOOT_H
#define RAFTFS_COMMON_OS_BOOT_H

#include <stdint.h>

/* Steady clocks are comparable while this number stays: within one boot and one
 * time namespace. 0: unknown. Reads /proc, so call it before any sandbox. */
uint32_t boot_hash(void);

#endif
