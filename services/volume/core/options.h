/* The mount options that the user of a volume may choose. Pure; any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_CORE_OPTIONS_H
#define RAFTFS_SERVICES_VOLUME_CORE_OPTIONS_H

#include <stdbool.h>

#include "services/volume/core/volume.h"

/* Returns true if all options in this comma-separated list are allowed; the
 * list may be NULL or "". Options that choose another directory or cluster are
 * refused. After a refusal, `why` names the option and lists the allowed
 * ones. */
bool volume_options_check(const char *options, char why[VOLUME_OPTIONS_BYTES]);

#endif
