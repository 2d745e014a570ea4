/* Prints a configuration as JSON. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_JSON_H
#define RAFTFS_COMMON_CONFIG_CONFIG_JSON_H

#include <stdio.h>

#include "common/config/config.h"

/* One object with the names and sections of raftfs.conf. "node" and "client"
 * have an object for each title. Durations are nanoseconds, sizes are bytes. */
void config_json_print(const struct config *config, FILE *out);

#endif
