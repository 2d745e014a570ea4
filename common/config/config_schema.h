/* The table of all options of raftfs.conf (the schema). Each row has name,
 * kind, range, default, and offset in struct config. Parsing, checking,
 * printing, the digest and the reload rules all use this one table, so they all
 * know the same options. Only config*.c include this. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SCHEMA_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/config/config.h"

enum option_kind {
	OPTION_TEXT,	  /* char[], printable */
	OPTION_NAME,	  /* char[], letters, digits and . _ - */
	OPTION_PATH,	  /* char[], absolute; or empty where min is 0 */
	OPTION_ADDRESS,	  /* char[], a host name or an address, canonical */
	OPTION_KEY,	  /* uint8_t[32], base64 in the file */
	OPTION_U32,	  /* uint32_t */
	OPTION_I32,	  /* int32_t */
	OPTION_U64,	  /* uint64_t, a count */
	OPTION_PORT,	  /* uint16_t */
	OPTION_DURATION,  /* int64_t nanoseconds */
	OPTION_SIZE,	  /* uint64_t bytes */
	OPTION_DOUBLE,	  /* double */
	OPTION_BOOL,	  /* bool */
	OPTION_LEVEL,	  /* enum log_level */
	OPTION_REFERENCE, /* enum config_reference */
	OPTION_SERVERS,	  /* struct config_servers */
	OPTION_ALLOW,	  /* struct config_allow */
	OPTION_SQUASH,	  /* enum config_squash */
	OPTION_ROLE,	  /* enum role */
};

enum option_flags {
	OPTION_REQUIRED = 1,
	/* All nodes must have the same value, so it is hashed into
	 * config.digest. */
	OPTION_AGREED = 2,
	/* A reload may not change the option. OPTION_AGREED implies this flag.
	 */
	OPTION_FIXED = 4,
	/* a duration that may be written without a unit, in seconds */
	OPTION_SECONDS = 8,
	OPTION_ANY = 16,    /* an address that may be 0.0.0.0 or :: */
	OPTION_EMPTY = 256, /* an address that may be "" */
	/* While the option has its default value, it is not printed in node
	 * sections, nor hashed into their digest. Releases that do not know the
	 * option must still be able to read those sections. */
	OPTION_RARE = 512,
};

struct option {
	const char *section; /* "" for the top level */
	const char *name;
	enum option_kind kind;
	unsigned int flags;
	size_t offset; /* in struct config, config_node or config_client */
	size_t bytes;
	/* The allowed range is min to max: in ns for a duration, in bytes for a
	 * size, otherwise a plain number. */
	double min;
	double max;
	const char *fallback; /* text of the default; NULL for zero */
};

/* All options, in the order of printing: those outside of sections first, then
 * section by section. */
extern const struct option config_options[];
extern const size_t config_option_count;

/* The two sections that have a title, as in node "n1" { ... }. They occur once
 * for each node or client. */
#define CONFIG_NODE_SECTION   "node"
#define CONFIG_CLIENT_SECTION "client"
bool option_section_is_titled(const char *section);

/* Returns the option with this name in the section; NULL if there is none. */
const struct option *option_find(const char *section, const char *name);
bool option_section_exists(const char *section);

/* For some options it matters whether a file sets them, even to the default
 * value. For these, returns the offset of the bool in struct config that
 * records that. Returns 0 for other options. */
size_t option_set_offset(const struct option *option);

/* Returns true if the option is not to be printed: it has the flag OPTION_RARE,
 * and its value in the struct at `base` is zero. */
bool option_is_left_out(const struct option *option, const void *base);

#define OPTION_REASON_MAX 160
#define OPTION_VALUE_MAX  (CONFIG_PATH_MAX + 8)

/* Parses the text, and stores the value in the option's field of `base`, a
 * struct config or a struct config_node. On failure it writes only `reason`,
 * and returns false. */
bool option_parse(const struct option *option, const char *text, void *base,
		  char reason[OPTION_REASON_MAX]);

/* The value as text that option_parse() reads back to the same value. */
void option_format(const struct option *option, const void *base,
		   char text[OPTION_VALUE_MAX]);

/* Like option_format(), but for people. It uses the largest unit that is exact
 * ("60s"), and the fewest digits ("0.1"). Digests and scripts need
 * option_format(). */
void option_show(const struct option *option, const void *base,
		 char text[OPTION_VALUE_MAX]);

/* Whether text can be a node's name: 1 to 31 letters, digits, . _ and -. */
bool option_is_title(const char *text);

/* Returns true if node b's value of `option` conflicts with node `a`, which may
 * be `b` itself. A conflict is the same id, name or key, or the same port and
 * protocol at one address. raft_port is used for TCP and UDP, storage_port for
 * TCP, and time_port for UDP. */
bool option_clashes(const struct config_node *a, const struct config_node *b,
		    const char *option);

/* Returns the known name that is nearest to a mistyped one, for a hint; NULL if
 * none is near. It searches the options of `section`, or the names of sections
 * if `sections` is true. */
const char *option_nearest(const char *section, const char *name,
			   bool sections);

#endif
