/* Prints a configuration as JSON. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_JSON_H
#define RAFTFS_COMMON_CONFIG_CONFIG_JSON_H

#include <stdio.h>

#include "common/config/config.h"

/* Prints one JSON object with the option names and sections of raftfs.conf. Its
 * members "node" and "client" contain one object for each node or client, under
 * that one's name. Durations are nanoseconds, sizes are bytes. */
void config_json_print(const struct config *config, FILE *out);

#endif
