/* The parts of a configuration that travel to other hosts. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SHARE_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SHARE_H

#include <stdio.h>

#include "common/config/config.h"

/* Print the sections for a host that joins: all options that concern the
 * cluster and differ from their defaults. Paths, users and listening ports of
 * this host are left out, and so are the options outside of sections. */
void config_share_print(const struct config *config, FILE *out);

/* The same for one section without a title. */
void config_share_print_section(const struct config *config,
				const char *section, FILE *out);

/* The options that a node's new configuration takes from the present file. */
enum config_carry {
	CONFIG_CARRY_NOTHING,
	/* All but what the cluster decides: options on which nodes must agree,
	 * raft.readers, clients, and the bucket if the cluster names another.
	 */
	CONFIG_CARRY_HOST,
	/* For a new cluster: all but the members, what `text` sets, and
	 * raft.readers if it names members. */
	CONFIG_CARRY_ALL,
};

/* Print `text`, a node's new configuration, merged with the options that the
 * file `path` sets. The top level and cluster.id are always those of `text`.
 * What conf.d beside `path` sets stays in force there, and is left out. Prints
 * the faults and returns false on failure. */
RFS_MUST_USE bool config_share_merge(const char *text, const char *path,
				     enum config_carry carry, FILE *out);

/* May a node, a client or a cluster have this name? */
bool config_share_is_name(const char *text);

/* A client with defaults for all but its name, which must fit. */
void config_share_new_client(struct config_client *client, const char *name);

/* Set one option of a client section from its text. Returns NULL, or the fault,
 * which is valid until the next call. */
const char *config_share_set(struct config_client *client, const char *option,
			     const char *text);

/* The text of one option, without quotes. */
#define CONFIG_SHARE_VALUE_BYTES (CONFIG_PATH_MAX + 8)
void config_share_get(const struct config_client *client, const char *option,
		      char text[CONFIG_SHARE_VALUE_BYTES]);

#endif
