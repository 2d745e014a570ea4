/* The effect of an entry on cluster time (common/filetime.h). */
#ifndef RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H
#define RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H

#include "storaged/core/apply.h"

/* Advances the shift from the previous entry's stamp to the stamp of this
 * entry. */
void entrytime_advance(struct apply *a, const struct machine_entry *entry);

/* COMMAND_SHIFT_TIME, _STEER_TIME: see command.h. */
enum rfs_err entrytime_shift(struct apply *a);
enum rfs_err entrytime_steer(struct apply *a);

/* Updates the time fields of *meta for the next entry, as machine_apply()
 * would. So a reader of the log can learn the cluster time of each entry
 * without the state. */
void entrytime_follow(struct meta *meta, const struct machine_entry *entry);

/* Returns the size of the correction that the shift has not slewed yet. */
int64_t entrytime_unslewed_ns(const struct filetime *time);

#endif
