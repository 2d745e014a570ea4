/* Tells raftd the points from which `raftfs log` computes cluster time. A point
 * is the meta record as of one entry (storaged/core/record/meta.h). */
#ifndef RAFTFS_STORAGED_TIME_TIMETELL_H
#define RAFTFS_STORAGED_TIME_TIMETELL_H

#include "storaged/storaged.h"

/* A point as of entry `index`; it is borrowed. */
typedef void timetell_send(struct storaged *s, uint64_t index,
			   struct bytes point);

/* Entries were applied: tell the present state, if enough of them were. */
void timetell_applied(struct storaged *s, timetell_send *send);

/* Tell the present state. */
void timetell_present(struct storaged *s, timetell_send *send);

/* The log of a raftd that has just started begins after this checkpoint. A
 * worker reads it. */
void timetell_checkpoint(struct storaged *s, const struct snapshot_meta *meta,
			 timetell_send *send);

#endif
