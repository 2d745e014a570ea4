/* The files and system calls that raftfs-raftd needs once it runs. */
#ifndef RAFTFS_RAFTD_CALLS_H
#define RAFTFS_RAFTD_CALLS_H

#include "common/config/config.h"

/* Give up the files that it does not need. Call it before threads start. */
void calls_confine_raftd_files(const struct config *config);

/* From now on the kernel refuses all other calls. */
void calls_confine_raftd(void);

#endif
