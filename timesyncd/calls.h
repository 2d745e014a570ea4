/* The system calls that raftfs-timesyncd needs once it runs. */
#ifndef RAFTFS_TIMESYNCD_CALLS_H
#define RAFTFS_TIMESYNCD_CALLS_H

#include "common/config/config.h"

/* Confines the process: forbids all system calls that it does not need, and all
 * files outside data_dir/timesyncd. Call it after the clock page and the
 * control socket in run_dir are made. adjtimex(2) stays allowed if the
 * configuration needs it. */
void calls_confine_timesyncd(const struct config *config);

/* Like calls_confine_timesyncd(), for a follower: a host that keeps cluster
 * time but is no node, and runs without the supervisor process. A follower may
 * also read the directory of its configuration at a reload, and may wait by
 * poll(2). */
void calls_confine_follower(const struct config *config);

#endif
