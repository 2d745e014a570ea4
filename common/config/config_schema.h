/* Every option of raftfs.conf, once: name, kind, range, default, place in
 * struct config. Scanning, checking, printing, the digest and the reload rules
 * all walk this one table, so that an option cannot be known to one of them and
 * not to another. Only config*.c include this. */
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
	OPTION_AGREED = 2,  /* part of the digest: the same on all nodes */
	OPTION_FIXED = 4,   /* a reload may not change it; AGREED implies it */
	OPTION_SECONDS = 8, /* a duration that needs no unit */
	OPTION_ANY = 16,    /* an address that may be 0.0.0.0 or :: */
	OPTION_EMPTY = 256, /* an address that may be "" */
	/* While the option has its default, it is left out of node sections and
	 * of their digest, because releases without this option read them
	 * too. */
	OPTION_RARE = 512,
};

struct option {
	const char *section; /* "" for the top level */
	const char *name;
	enum option_kind kind;
	unsigned int flags;
	size_t offset; /* in struct config, config_node or config_client */
	size_t bytes;
	double min; /* ns, bytes or plain, as the kind says */
	double max;
	const char *fallback; /* text of the default; NULL for zero */
};

/* In the order of printing: top level first, then section by section. */
extern const struct option config_options[];
extern const size_t config_option_count;

/* The sections with a title: one instance for each node, or client. */
#define CONFIG_NODE_SECTION   "node"
#define CONFIG_CLIENT_SECTION "client"
bool option_section_is_titled(const char *section);

/* NULL when there is none. */
const struct option *option_find(const char *section, const char *name);
bool option_section_exists(const char *section);

/* Some options mean more when a file sets them, even to the default. Returns
 * the offset of the bool in struct config that records this; 0 for others. */
size_t option_set_offset(const struct option *option);

/* The option is OPTION_RARE, and its value under base is zero. */
bool option_is_left_out(const struct option *option, const void *base);

#define OPTION_REASON_MAX 160
#define OPTION_VALUE_MAX  (CONFIG_PATH_MAX + 8)

/* Parse text into the option's place under base (a struct config, or one struct
 * config_node). On failure it writes only `reason`, and returns false. */
bool option_parse(const struct option *option, const char *text, void *base,
		  char reason[OPTION_REASON_MAX]);

/* The value as text that option_parse() reads back to the same value. */
void option_format(const struct option *option, const void *base,
		   char text[OPTION_VALUE_MAX]);

/* Like option_format(), for people: in the largest unit that is exact, "60s",
 * and with the fewest digits, "0.1". Digests and scripts need
 * option_format(). */
void option_show(const struct option *option, const void *base,
		 char text[OPTION_VALUE_MAX]);

/* Whether text can be a node's name: 1 to 31 letters, digits, . _ and -. */
bool option_is_title(const char *text);

/* Returns true if b's value of `option` clashes with node a, which may be b
 * itself. That is the same id, name or key, or the same port at one address.
 * raft and storage listen on TCP; time listens on UDP, and so does raft for
 * death notices. */
bool option_clashes(const struct config_node *a, const struct config_node *b,
		    const char *option);

/* The known name nearest to a mistyped one, for a hint: an option of the
 * section, or (sections = true) a section. NULL when none is near. */
const char *option_nearest(const char *section, const char *name,
			   bool sections);

#endif
