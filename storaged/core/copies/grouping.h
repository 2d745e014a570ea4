/* Decides when the staged writes of a node are synced and committed.
 *
 * A group costs each disk the same few syncs at any size. So writes wait until
 * their group is full, unless a program waits for them or the data
 * pauses. The writes of one file keep their order.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_GROUPING_H
#define RAFTFS_STORAGED_CORE_COPIES_GROUPING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* The longest pause, and the longest wait of a write. The second leaves time
 * for a commit within the 5 s of a mount with -o fast. */
#define GROUPING_WAIT_NS     (500 * NS_PER_MS)
#define GROUPING_WAIT_MAX_NS (4800 * NS_PER_MS)

#define GROUPING_PIECES_MAX 64u
/* So many writes of a client keep the links busy while its group commits. */
#define GROUPING_AHEAD 8u

struct grouped_write {
	struct grouped_write *prev, *next;
	const void *client;
	uint64_t ino;
	bool is_awaited;
	int64_t staged_ns;    /* on a majority; 0: not yet */
	uint32_t piece_count; /* once it is staged */
	uint32_t width; /* its client has at most so many writes in flight */
	bool is_chosen; /* the result */
};

/* writes: a list in the order of arrival. False: no group is due. The chosen
 * writes have at most GROUPING_PIECES_MAX pieces. */
bool grouping_choose(struct grouped_write *writes, int64_t now_ns);

#endif
