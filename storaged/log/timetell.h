/* Tells raftd the points from which `raftfs log` computes cluster time. A point
 * is the meta record as of one entry (storaged/core/record/meta.h). */
#ifndef RAFTFS_STORAGED_LOG_TIMETELL_H
#define RAFTFS_STORAGED_LOG_TIMETELL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Sends the point as of entry `index`. `point` is borrowed. */
typedef void timetell_send(void *ctx, uint64_t index, struct bytes point);

/* The owner fills in the first two groups and zeroes the rest. */
struct timetell {
	struct state *state;
	const bool *restoring;

	timetell_send *send;
	void *ctx;

	uint64_t told_index;
};

/* Call it when entries were applied. It sends a point if enough entries were
 * applied since the last point. */
void timetell_applied(struct timetell *tell);

/* Sends the point of the present state. */
void timetell_present(struct timetell *tell);

/* Sends the point of the last checkpoint. A raftd that has just started needs
 * it, because its log begins after the checkpoint. */
void timetell_checkpoint(struct timetell *tell);

#endif
