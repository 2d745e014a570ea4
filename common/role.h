/* The role of a cluster member says which file data it must keep (STORAGE.md,
 * "Roles"). In every role a member votes, and keeps the Raft log and the
 * metadata. */
#ifndef RAFTFS_COMMON_ROLE_H
#define RAFTFS_COMMON_ROLE_H

#include <stdbool.h>
#include <stdint.h>

/* These values are stored in the log. A member with any role but ROLE_WITNESS
 * is called a data node. */
enum role {
	ROLE_DATA = 0,	   /* all data, except what the object store has */
	ROLE_WITNESS = 1,  /* only data that a data node lacks */
	ROLE_KEEP_ALL = 2, /* all data, even what the object store has */
};

#define ROLE_COUNT 3u
#define ROLE_NAMES "data, witness or keep-all" /* for messages */

/* Static text; "unknown" for the role of a later release. */
const char *role_name(uint32_t role);

/* Returns false if no role has this name. */
bool role_parse(const char *name, enum role *role);

/* Returns true if, with these numbers of data nodes and witnesses, every
 * majority contains a data node (N1). */
bool role_set_is_sound(uint32_t data_count, uint32_t witness_count);

#endif
