/* Reads one part of a configuration, such as a single file, and tells which
 * options it sets. The checks that need the whole configuration are skipped.
 * Only config*.c include this. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_GIVEN_H
#define RAFTFS_COMMON_CONFIG_CONFIG_GIVEN_H

#include "common/config/config_text.h"

struct config_given {
	/* options that the part does not set have their defaults */
	struct config values;
	/* Whether the part sets each option, by its index in the schema. Always
	 * false for options of node and client sections. */
	bool is_set[CONFIG_OPTIONS_MAX];
};

enum config_part {
	CONFIG_PART_TEXT,   /* `from` is the text itself */
	CONFIG_PART_FILE,   /* the file `from`, without conf.d */
	CONFIG_PART_CONF_D, /* only conf.d beside that file */
};

/* Reads one part of a configuration into *given. On failure it prints the
 * errors and returns false. */
RFS_MUST_USE bool config_given_read(enum config_part part, const char *from,
				    struct config_given *given);

#endif
