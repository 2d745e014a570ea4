/* Tells one boot of this host from another. */
#ifndef RAFTFS_COMMON_OS_BOOT_H
#define RAFTFS_COMMON_OS_BOOT_H

#include <stdint.h>

/* Returns a number that identifies this boot and time namespace, or 0 if
 * unknown. Readings of the monotonic clocks are comparable while it stays the
 * same. It reads /proc, so call it before entering any sandbox. */
uint32_t boot_hash(void);

#endif
