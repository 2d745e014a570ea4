/* Checks the text options of the section `objects`, which configures the S3
 * object store. */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_OBJECTS_H

#include "common/config/config.h"

/* These two normalize objects->endpoint and objects->prefix. They return an
 * error text, or NULL on success. The endpoint then has no trailing slash. The
 * prefix has no leading slash, and has a trailing slash unless it is empty. */
const char *config_objects_settle_endpoint(struct config_objects *objects);
const char *config_objects_settle_prefix(struct config_objects *objects);

/* Returns true if the text needs no encoding in a URL, and no server can
 * mistake it for another name. For that it must have only letters, digits and
 * "._-/", and no component between slashes may be empty, "." or "..". The whole
 * text may be empty, or end with a slash. */
bool config_objects_is_name(const char *text);

#endif
