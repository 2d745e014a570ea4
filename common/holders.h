/* Decides which members must have a copy of file data before a write is
 * accepted (STORAGE.md F1, N2, N6, N9). The same rule gives the figures of
 * df(1). It does no I/O.
 *
 * Each set of members is a bit mask, with a bit for each position in the list
 * of members.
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
	/* Witnesses (members that normally keep no file data) that count
	 * towards a majority without storing a copy. */
	uint32_t excused;
	/* New data nodes that get their vote once they have fetched all data.
	 */
	uint32_t joining;
};

/* Returns true if copies of file data on the members in the bit mask `set` are
 * enough for a write. Those members must be a majority of the voters. A copy on
 * a node in holders->joining may replace the copy on one witness. The caller
 * adds holders->excused to `set`. */
bool holders_suffice(const struct holders *holders, uint32_t set);

struct holders_space {
	uint64_t total_bytes;
	uint64_t free_bytes;
};

/* Computes the cluster's size and the space that a writer can still use, from
 * the space of each member. Pass zeros for a member that is unreachable. The
 * used space in the result is that of one data node. total_bytes is 0 if no
 * data node is reachable. */
struct holders_space holders_space(const struct holders *holders,
				   const struct holders_space *members,
				   uint32_t count);

#endif
