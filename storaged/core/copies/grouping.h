/* Decides when a node syncs and commits its "staged" writes: those whose data
 * is on the disks of a majority, but not yet synced.
 *
 * Such writes are synced in groups, because a group of any size costs each disk
 * the same few syncs. Writes wait until their group is full, unless a program
 * waits for them or no more data arrives. The writes to one file keep their
 * order.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_GROUPING_H
#define RAFTFS_STORAGED_CORE_COPIES_GROUPING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A group of writes is synced when no write has joined it for GROUPING_WAIT_NS,
 * or when its oldest write has waited for GROUPING_WAIT_MAX_NS. The second
 * limit is just below 5 s, because a mount with the option -o fast expects its
 * writes to be committed within that time. */
#define GROUPING_WAIT_NS     (500 * NS_PER_MS)
#define GROUPING_WAIT_MAX_NS (4800 * NS_PER_MS)

#define GROUPING_PIECES_MAX 64u
/* Each client keeps only a limited number of writes in flight. A group is full
 * when it has GROUPING_AHEAD fewer writes than that limit. So the client can
 * still send that many writes while the group is synced and committed. */
#define GROUPING_AHEAD 8u

struct grouped_write {
	struct grouped_write *prev, *next;
	const void *client;
	uint64_t ino;
	bool is_awaited;
	/* The time at which the data was written, but not yet synced, on a
	 * majority of the nodes; 0 until then. */
	int64_t staged_ns;
	/* number of the write's chunks; valid once staged_ns is set */
	uint32_t piece_count;
	uint32_t width; /* the most writes that its client keeps in flight */
	bool is_chosen; /* set by grouping_choose() */
};

/* Chooses the writes to sync together next, and sets is_chosen in each write.
 * `writes` is a list in order of arrival. Returns false if no sync is due. The
 * chosen writes have at most GROUPING_PIECES_MAX chunks. */
bool grouping_choose(struct grouped_write *writes, int64_t now_ns);

#endif
