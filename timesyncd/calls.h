/* The system calls that raftfs-timesyncd needs once it runs. */
#ifndef RAFTFS_TIMESYNCD_CALLS_H
#define RAFTFS_TIMESYNCD_CALLS_H

#include "common/config/config.h"

/* Forbids all other system calls, and all files outside data_dir/timesyncd.
 * Call it when the page and the control socket in run_dir are made. adjtimex(2)
 * stays if the configuration needs it. */
void calls_confine_timesyncd(const struct config *config);

/* Like calls_confine_timesyncd(), for a follower, which has no supervisor. A
 * follower also reads the directory of its configuration at a reload, and may
 * wait by poll(2). */
void calls_confine_follower(const struct config *config);

#endif
