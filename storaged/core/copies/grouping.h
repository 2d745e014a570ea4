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

/* A group closes when no write was staged for GROUPING_WAIT_NS, or when its
 * oldest write has waited for GROUPING_WAIT_MAX_NS. The second limit leaves
 * time for a commit within the 5 s of a mount with -o fast. */
#define GROUPING_WAIT_NS     (500 * NS_PER_MS)
#define GROUPING_WAIT_MAX_NS (4800 * NS_PER_MS)

#define GROUPING_PIECES_MAX 64u
/* This many of a client's writes in flight stay out of a full group. They keep
 * the links busy while the group commits. */
#define GROUPING_AHEAD 8u

struct grouped_write {
	struct grouped_write *prev, *next;
	const void *client;
	uint64_t ino;
	bool is_awaited;
	int64_t staged_ns;    /* when a majority had staged it; 0 before that */
	uint32_t piece_count; /* valid once the write is staged */
	uint32_t width; /* the most writes that its client keeps in flight */
	bool is_chosen; /* set by grouping_choose() */
};

/* Chooses the next group from `writes`, a list in order of arrival, and sets
 * is_chosen in each write. Returns false if no group is due. The chosen writes
 * have at most GROUPING_PIECES_MAX pieces. */
bool grouping_choose(struct grouped_write *writes, int64_t now_ns);

#endif
