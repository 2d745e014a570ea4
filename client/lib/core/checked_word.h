/* A number with its checksum in one word, for memory that outlives a process.
 * One atomic write changes both, so a crash cannot separate them. A word of
 * zeros counts as damaged. */
#ifndef RAFTFS_CLIENT_LIB_CORE_CHECKED_WORD_H
#define RAFTFS_CLIENT_LIB_CORE_CHECKED_WORD_H

#include <stdatomic.h>
#include <stdint.h>

#define CHECKED_WORD_BITS    48
#define CHECKED_WORD_MAX     ((UINT64_C(1) << CHECKED_WORD_BITS) - 1)
#define CHECKED_WORD_DAMAGED UINT64_MAX

struct checked_word {
	_Atomic uint64_t bits;
};

/* Returns the value with its checksum in the upper 16 bits. The checksum is the
 * top of a multiplicative hash. */
static inline uint64_t checked_word_encode(uint64_t value)
{
	return value |
	       ((value + 1) * UINT64_C(0x9e3779b97f4a7c15) & ~CHECKED_WORD_MAX);
}

/* A value above CHECKED_WORD_MAX is read back as damaged. */
static inline void checked_word_set(struct checked_word *word, uint64_t value)
{
	atomic_store_explicit(
		&word->bits,
		value <= CHECKED_WORD_MAX ? checked_word_encode(value) : 0,
		memory_order_release);
}

/* Returns the value, or CHECKED_WORD_DAMAGED. */
static inline uint64_t checked_word_get(const struct checked_word *word)
{
	const uint64_t bits = word->bits;

	return checked_word_encode(bits & CHECKED_WORD_MAX) == bits
		       ? bits & CHECKED_WORD_MAX
		       : CHECKED_WORD_DAMAGED;
}

#endif
