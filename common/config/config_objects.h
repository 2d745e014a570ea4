/* The rules for the texts of the section `objects`. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H

#include "common/config/config.h"

/* Both bring the option into its one spelling, and return the fault or NULL.
 * The endpoint then has no slash at its end. The prefix has none at its start,
 * and one at its end unless it is empty. */
const char *config_objects_settle_endpoint(struct config_objects *objects);
const char *config_objects_settle_prefix(struct config_objects *objects);

/* The name needs no encoding in a URL, and no server takes it for another: it
 * has only letters, digits and "._-/", and no part is empty, "." or "..". It
 * may be empty, or end with a slash. */
bool config_objects_is_name(const char *text);

#endif
