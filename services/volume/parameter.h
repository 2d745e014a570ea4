/* The settings of a new volume that all drivers take as text. Any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_PARAMETER_H
#define RAFTFS_SERVICES_VOLUME_PARAMETER_H

#include "services/volume/core/volume.h"

#define VOLUME_PARAMETERS "files, uid, gid, mode"

/* Sets the field of `spec` that `key` names. Returns NOENT if `key` is not one
 * of VOLUME_PARAMETERS. Returns INVALID for a bad value; value_expected() then
 * describes the right form. */
RFS_MUST_USE enum rfs_err volume_parameter_parse(const char *key,
						 const char *text,
						 struct volume_spec *spec);

#endif
