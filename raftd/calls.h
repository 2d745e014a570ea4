/* The files and system calls that raftfs-raftd needs once it runs. */
#ifndef RAFTFS_RAFTD_CALLS_H
#define RAFTFS_RAFTD_CALLS_H

#include "common/config/config.h"

/* Gives up access to all files that raftd does not need. Call it before threads
 * start. */
void calls_confine_raftd_files(const struct config *config);

/* Makes the kernel refuse all system calls that the running raftd does not
 * need. */
void calls_confine_raftd(void);

#endif
