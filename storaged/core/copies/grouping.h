/* Decides when the staged writes of a node are synced and committed.
 *
 * A group costs each disk the same few syncs at any size. So writes wait for
 * the end of their bundle, unless a program waits for them or the data
 * pauses. The writes of one file keep their order.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_GROUPING_H
#define RAFTFS_STORAGED_CORE_COPIES_GROUPING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* The longest pause, and the longest wait of a write. The second fills a bundle
 * on a link of 100 Mbit/s. */
#define GROUPING_WAIT_NS     (500 * NS_PER_MS)
#define GROUPING_WAIT_MAX_NS (4 * NS_PER_SEC)

struct grouped_write {
	struct grouped_write *prev, *next;
	const void *client;
	uint64_t ino;
	bool is_awaited;
	int64_t staged_ns; /* on a majority; 0: not yet */
	uint64_t bundle;   /* of its last staged chunk; 0: it has none */
	bool ends_bundle;
	bool is_chosen; /* the result */
};

/* writes: a list in the order of arrival. False: none is chosen. */
bool grouping_choose(struct grouped_write *writes, int64_t now_ns);

#endif
