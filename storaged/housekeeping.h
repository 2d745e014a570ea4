/* Tasks of every second: watch disk space and the first catching up, end
 * sessions and grants that have run out, compact packs, make checkpoints that
 * free disk space, and feed the supervisor's watchdog. */
#ifndef RAFTFS_STORAGED_HOUSEKEEPING_H
#define RAFTFS_STORAGED_HOUSEKEEPING_H

#include "storaged/storaged.h"

struct housekeeping;

struct housekeeping *housekeeping_new(struct storaged *s);
void housekeeping_free(struct housekeeping *housekeeping);

/* The state was replaced: catch up, sweep and backfill once more. */
void housekeeping_restart(struct housekeeping *housekeeping);

#endif
