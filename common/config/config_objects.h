/* The rules for the texts of the section `objects`. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H

#include "common/config/config.h"

/* Both normalize the option, and return its fault or NULL. The endpoint then
 * has no trailing slash. The prefix has no leading slash, and has a trailing
 * slash unless it is empty. */
const char *config_objects_settle_endpoint(struct config_objects *objects);
const char *config_objects_settle_prefix(struct config_objects *objects);

/* Returns true if the name needs no encoding in a URL, and no server can
 * mistake it for another name: it has only letters, digits and "._-/", and no
 * part is empty, "." or "..". It may be empty, or end with a slash. */
bool config_objects_is_name(const char *text);

#endif
