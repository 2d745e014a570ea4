/* Tells raftd the points from which `raftfs log` computes cluster time. A point
 * is the meta record as of one entry (storaged/core/record/meta.h). */
#ifndef RAFTFS_STORAGED_LOG_TIMETELL_H
#define RAFTFS_STORAGED_LOG_TIMETELL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* A point as of entry `index`; it is borrowed. */
typedef void timetell_send(void *ctx, uint64_t index, struct bytes point);

/* The owner fills in the first two groups and zeroes the rest. */
struct timetell {
	struct state *state;
	const bool *restoring;

	timetell_send *send;
	void *ctx;

	uint64_t told_index;
};

/* Entries were applied: tell the present state, if enough of them were. */
void timetell_applied(struct timetell *tell);

/* Tell the present state. */
void timetell_present(struct timetell *tell);

/* The log of a raftd that has just started begins after the checkpoint. */
void timetell_checkpoint(struct timetell *tell);

#endif
