/* --check: tries each permission that raftfs needs on a probe object. */
#ifndef RAFTFS_OBJECTD_TRIAL_H
#define RAFTFS_OBJECTD_TRIAL_H

#include "common/os/config.h"

/* Prints one line for each step. True: all have worked. */
bool trial_run(const struct config_objects *config);

#endif
