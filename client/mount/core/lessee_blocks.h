/* Access to the bitmaps of struct lessee_block, which have one bit for each
 * inode. Only lessee.c and lessee_steps.c use this. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LESSEE_BLOCKS_H
#define RAFTFS_CLIENT_MOUNT_CORE_LESSEE_BLOCKS_H

#include "client/mount/core/lessee.h"

/* Returns the block of the inode; NULL if no inode of that block was wanted
 * yet. */
static inline struct lessee_block *lessee_block_of(const struct lessee *lessee,
						   uint64_t ino)
{
	return table_find(&lessee->blocks, ino / LESSEE_BLOCK);
}

static inline bool lessee_bit(const uint64_t *bits, uint64_t ino)
{
	return bits[ino % LESSEE_BLOCK / 64] >> ino % 64 & 1;
}

static inline void lessee_set(uint64_t *bits, uint64_t ino)
{
	bits[ino % LESSEE_BLOCK / 64] |= UINT64_C(1) << ino % 64;
}

static inline void lessee_clear(uint64_t *bits, uint64_t ino)
{
	bits[ino % LESSEE_BLOCK / 64] &= ~(UINT64_C(1) << ino % 64);
}

static inline bool lessee_any(const uint64_t *bits)
{
	for (size_t i = 0; i < LESSEE_WORDS; i++)
		if (bits[i] != 0)
			return true;
	return false;
}

static inline void lessee_use(struct lessee *lessee, int64_t now_ns)
{
	lessee->used_ns = now_ns;
	lessee->is_idle = false;
}

/* Ends the lease of the inodes in `going`, or of all if that is NULL. A mount
 * on a node needs no dormant inodes: its cache does not rest on the lease. */
static inline void lessee_lose(const struct lessee *lessee,
			       struct lessee_block *block,
			       const uint64_t *going)
{
	for (size_t i = 0; i < LESSEE_WORDS; i++) {
		const uint64_t lost = block->leased[i] &
				      (going != NULL ? going[i] : UINT64_MAX);

		block->leased[i] &= ~lost;
		block->dormant[i] |= lessee->singly ? lost : 0;
	}
	block->returned_tick = lessee->tick;
}

#endif
