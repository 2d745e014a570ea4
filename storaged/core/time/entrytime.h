/* Updates cluster time for each log entry. Cluster time, which users see, is
 * the entry's internal time plus an offset, the "shift" (common/filetime.h). */
#ifndef RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H
#define RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H

#include "storaged/core/apply.h"

/* Advances the offset of cluster time (the shift) from the previous log entry's
 * time to the time of this entry. */
void entrytime_advance(struct apply *a, const struct machine_entry *entry);

/* These apply COMMAND_SHIFT_TIME, which sets a target for the offset of cluster
 * time, and COMMAND_STEER_TIME, which steps or slews it (command.h). */
enum rfs_err entrytime_shift(struct apply *a);
enum rfs_err entrytime_steer(struct apply *a);

/* Updates the time fields of *meta for the next entry, as machine_apply()
 * would. So a reader of the log can learn the cluster time of each entry
 * without the state. */
void entrytime_follow(struct meta *meta, const struct machine_entry *entry);

/* Returns how far cluster time still has to be slewed to reach its target, in
 * ns; never negative. */
int64_t entrytime_unslewed_ns(const struct filetime *time);

#endif
