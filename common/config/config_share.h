/* Prints and merges the parts of a configuration that are copied to other
 * hosts, such as a host that joins the cluster. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SHARE_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SHARE_H

#include <stdio.h>

#include "common/config/config.h"

/* Print the sections for a host that joins: all options that concern the
 * cluster and differ from their defaults. Paths, users and listening ports of
 * this host are left out, and so are the options outside of sections. */
void config_share_print(const struct config *config, FILE *out);

/* Like config_share_print(), but prints only the named section, which must not
 * be a node or client section. */
void config_share_print_section(const struct config *config,
				const char *section, FILE *out);

/* Says which options of a node's present configuration file are kept when it
 * gets a new configuration. */
enum config_carry {
	CONFIG_CARRY_NOTHING,
	/* Keep the options that concern only this host. The cluster decides the
	 * others: the options on which nodes must agree, raft.readers, and the
	 * client sections. It also decides the object store's bucket, if it
	 * uses another bucket than this file names. */
	CONFIG_CARRY_HOST,
	/* For a new cluster: keep all options, with three exceptions. These are
	 * the node sections, the options that the new configuration sets, and
	 * raft.readers if it names nodes. */
	CONFIG_CARRY_ALL,
};

/* Prints a node's new configuration `text`, merged with the options of its
 * present file `path` that `carry` selects. The options outside of sections,
 * and cluster.id, always come from `text`. Options in the conf.d beside `path`
 * are not printed, because they stay in force there. On failure it prints the
 * errors and returns false. */
RFS_MUST_USE bool config_share_merge(const char *text, const char *path,
				     enum config_carry carry, FILE *out);

/* May a node, a client or a cluster have this name? */
bool config_share_is_name(const char *text);

/* Fills *client with the default values and `name`, which must fit into
 * client->name. */
void config_share_new_client(struct config_client *client, const char *name);

/* Set one option of a client section from its text. Returns NULL, or the fault,
 * which is valid until the next call. */
const char *config_share_set(struct config_client *client, const char *option,
			     const char *text);

/* config_share_get() writes the value of one option of a client section as
 * text, without quotes. */
#define CONFIG_SHARE_VALUE_BYTES (CONFIG_PATH_MAX + 8)
void config_share_get(const struct config_client *client, const char *option,
		      char text[CONFIG_SHARE_VALUE_BYTES]);

#endif
