/* Recognizing the index of SQLite's WAL mode, and the lock file of LMDB. */
#include "client/mount/core/walindex.h"

#include <byteswap.h>

#define SQLITE_FIRST_BYTE 120u

static const struct {
	uint64_t open_byte; /* each open connection locks this byte */
	/* The first four bytes, in the writer's byte order. */
	uint32_t magic;
} kinds[] = {
	[WALINDEX_SQLITE] = {128, 3007000},
	[WALINDEX_LMDB] = {0, 0xbeefc0de},
};

enum walindex_kind walindex_kind_of(const struct lock *lock)
{
	if (lock->kind != LOCK_RANGE)
		return WALINDEX_NONE;
	if (lock->last == kinds[WALINDEX_LMDB].open_byte)
		return WALINDEX_LMDB;
	return lock->first >= SQLITE_FIRST_BYTE &&
			       lock->last <= kinds[WALINDEX_SQLITE].open_byte
		       ? WALINDEX_SQLITE
		       : WALINDEX_NONE;
}

struct lock walindex_connection_lock(enum walindex_kind kind)
{
	return (struct lock){.first = kinds[kind].open_byte,
			     .last = kinds[kind].open_byte,
			     .exclusive = true};
}

bool walindex_is_transaction_lock(const struct lock *lock)
{
	return walindex_kind_of(lock) == WALINDEX_SQLITE &&
	       lock->last < kinds[WALINDEX_SQLITE].open_byte;
}

bool walindex_is_magic(enum walindex_kind kind, uint32_t first_bytes)
{
	return first_bytes == kinds[kind].magic ||
	       first_bytes == bswap_32(kinds[kind].magic);
}
