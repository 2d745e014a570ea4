/* Tells raftd the points from which `raftfs log` computes cluster time. A point
 * is the meta record as of one entry (storaged/core/meta.h). */
#ifndef RAFTFS_STORAGED_TIMETELL_H
#define RAFTFS_STORAGED_TIMETELL_H

#include "storaged/storaged.h"

/* Entries were applied: tell the present state, if enough of them were. */
void timetell_applied(struct storaged *s);

/* Tell the present state. */
void timetell_present(struct storaged *s);

/* The log of a raftd that has just started begins after this checkpoint. A
 * worker reads it. */
void timetell_checkpoint(struct storaged *s, const struct snapshot_meta *meta);

#endif
