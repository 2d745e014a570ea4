/* Reads the owner, the mode and the limit of files. */
#include "services/volume/parameter.h"

#include <string.h>

#include "common/value.h"

static bool parse_owner(const char *text, uint32_t *id)
{
	uint64_t number;

	if (!value_number(text, 0, UINT32_MAX - 1, &number))
		return false;
	*id = (uint32_t)number;
	return true;
}

enum rfs_err volume_parameter_parse(const char *key, const char *text,
				    struct volume_spec *spec)
{
	bool is_valid;

	if (strcmp(key, "files") == 0)
		is_valid = value_number(text, 1, INT64_MAX, &spec->files);
	else if (strcmp(key, "uid") == 0)
		is_valid = spec->has_uid = parse_owner(text, &spec->uid);
	else if (strcmp(key, "gid") == 0)
		is_valid = spec->has_gid = parse_owner(text, &spec->gid);
	else if (strcmp(key, "mode") == 0)
		is_valid = spec->has_mode = value_mode(text, &spec->mode);
	else
		return RFS_ERR_NOENT;
	return is_valid ? RFS_ERR_OK : RFS_ERR_INVALID;
}
