/* Decides which peers' times to believe. After every event it collects the
 * interval in which each peer says that the time lies, and selects among those
 * (select.h). It then marks each peer as right or wrong, and publishes the
 * clock. */
#ifndef RAFTFS_TIMESYNCD_CORE_JUDGE_H
#define RAFTFS_TIMESYNCD_CORE_JUDGE_H

#include "timesyncd/core/state.h"

/* The published clock is updated at least this often, because each correction
 * of its rate (slew) is computed for one second. */
#define JUDGE_REFRESH_NS NS_PER_SEC

void judge_clock(struct timesync *t, int64_t raw_ns);

/* Returns true if the last source selection has outvoted this peer. */
bool judge_is_falseticker(const struct peer *peer);

#endif
