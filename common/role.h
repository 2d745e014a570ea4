/* The role of a member: which file data it must keep (STORAGE.md, "Roles").
 * Every role has the log and the state, and votes. */
#ifndef RAFTFS_COMMON_ROLE_H
#define RAFTFS_COMMON_ROLE_H

#include <stdbool.h>
#include <stdint.h>

/* The values are stored in the log. All but a witness are data nodes. */
enum role {
	ROLE_DATA = 0,	   /* all data, except what the object store has */
	ROLE_WITNESS = 1,  /* only data that a data node lacks */
	ROLE_KEEP_ALL = 2, /* all data, also with an object store */
};

#define ROLE_COUNT 3u
#define ROLE_NAMES "data, witness or keep-all" /* for messages */

/* Static text; "unknown" for the role of a later release. */
const char *role_name(uint32_t role);

/* Returns false if no role has this name. */
bool role_parse(const char *name, enum role *role);

/* Returns true if every majority of these voters has a data node (N1). */
bool role_set_is_sound(uint32_t data_count, uint32_t witness_count);

#endif
