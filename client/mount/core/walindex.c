/* Recognizing the index of a SQLite database in WAL mode. */
#include "client/mount/core/walindex.h"

#include <byteswap.h>

#define FIRST_LOCK_BYTE 120u
#define OPEN_LOCK_BYTE	128u
#define INDEX_VERSION	3007000u /* in the byte order of its host */

bool walindex_is_lock(const struct lock *lock)
{
	return lock->kind == LOCK_RANGE && lock->first >= FIRST_LOCK_BYTE &&
	       lock->last <= OPEN_LOCK_BYTE;
}

struct lock walindex_connection_lock(void)
{
	return (struct lock){.first = OPEN_LOCK_BYTE,
			     .last = OPEN_LOCK_BYTE,
			     .exclusive = true};
}

bool walindex_is_magic(uint32_t first_bytes)
{
	return first_bytes == INDEX_VERSION ||
	       first_bytes == bswap_32(INDEX_VERSION);
}
