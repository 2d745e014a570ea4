/* The effect of an entry on cluster time (common/filetime.h). */
#ifndef RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H
#define RAFTFS_STORAGED_CORE_TIME_ENTRYTIME_H

#include "storaged/core/apply.h"

/* Move the shift from the last entry's stamp to this one's. */
void entrytime_advance(struct apply *a, const struct machine_entry *entry);

/* COMMAND_SHIFT_TIME, _STEER_TIME: see command.h. */
enum rfs_err entrytime_shift(struct apply *a);
enum rfs_err entrytime_steer(struct apply *a);

/* Move *meta past the next entry as machine_apply() would, but only as far as
 * time is concerned. So a reader of the log learns the cluster time of each
 * entry. */
void entrytime_follow(struct meta *meta, const struct machine_entry *entry);

/* The size of the correction that the shift has still to make. */
int64_t entrytime_unslewed_ns(const struct filetime *time);

#endif
