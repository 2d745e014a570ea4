/* Recognizes the configuration of a single host that runs raftfs only to
 * synchronize its clock.
 *
 * Such a file names an external time source, but has no `self` and no node or
 * client section. config_load_any() completes it to a cluster of one node,
 * which has no key and no time port.
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SOLO_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SOLO_H

#include <string.h>

#include "common/config/config.h"

static inline bool config_is_solo(const struct config *config)
{
	static const uint8_t no_key[CONFIG_KEY_BYTES];

	return config->node_count == 1 && config->nodes[0].time_port == 0 &&
	       memcmp(config->nodes[0].key, no_key, sizeof(no_key)) == 0;
}

#endif
