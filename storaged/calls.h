/* The files and system calls that raftfs-storaged needs once it runs. */
#ifndef RAFTFS_STORAGED_CALLS_H
#define RAFTFS_STORAGED_CALLS_H

#include "common/config/config.h"

/* Forbids the files that storaged does not need. Call it before threads
 * start. */
void calls_confine_files(const struct config *config);

/* Makes the kernel refuse all system calls that storaged does not need. */
void calls_confine(void);

#endif
