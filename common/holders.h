/* The rule for storing file data: which members must have it (STORAGE.md F1,
 * N2, N6, N9). It admits each write, and it gives the figures of df. Pure.
 *
 * Each set is a bit mask, with a bit for each position in the list of members.
 */
#ifndef RAFTFS_COMMON_HOLDERS_H
#define RAFTFS_COMMON_HOLDERS_H

#include <stdbool.h>
#include <stdint.h>

#define HOLDERS_MAX 32u

struct holders {
	uint32_t voters;
	/* The old voters during joint consensus; otherwise 0. */
	uint32_t voters_before;
	uint32_t witnesses;
	uint32_t excused; /* witnesses that count without a copy */
	uint32_t joining; /* data nodes that vote once they have all data */
};

/* Returns true if copies on the members in `set` are enough: they are a
 * majority, in which each joining node may take the place of a witness. The
 * caller adds the excused witnesses to `set`. */
bool holders_suffice(const struct holders *holders, uint32_t set);

struct holders_space {
	uint64_t total_bytes;
	uint64_t free_bytes;
};

/* The data that a writer can store now, from the space of each member. A member
 * that is away has zeros. The used part is that of one data node; total_bytes
 * is 0 if no data node is there. */
struct holders_space holders_space(const struct holders *holders,
				   const struct holders_space *members,
				   uint32_t count);

#endif
