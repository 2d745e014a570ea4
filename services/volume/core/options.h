/* The mount options that the user of a volume may choose. Pure; any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_CORE_OPTIONS_H
#define RAFTFS_SERVICES_VOLUME_CORE_OPTIONS_H

#include <stdbool.h>

#include "services/volume/core/volume.h"

/* Checks options with commas between them; NULL and "" are allowed. Options
 * that choose another directory or cluster are refused. If the result is false,
 * `why` names the option and lists the allowed ones. */
bool volume_options_check(const char *options, char why[VOLUME_OPTIONS_BYTES]);

#endif
