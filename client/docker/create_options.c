/* Reads the options of a new volume. */
#include "client/docker/create_options.h"

#include <string.h>

#include "client/volume/core/options.h"
#include "client/volume/reason.h"
#include "common/value.h"

static bool take_owner(const char *text, uint32_t *id)
{
	uint64_t number;

	if (!value_number(text, 0, UINT32_MAX - 1, &number))
		return false;
	*id = (uint32_t)number;
	return true;
}

static enum rfs_err take_option(const char *key, const char *text,
				struct volume_spec *spec)
{
	bool is_valid = true;

	if (strcmp(key, "size") == 0)
		is_valid =
			value_size(text, 1, VALUE_SIZE_MAX_BYTES, &spec->bytes);
	else if (strcmp(key, "files") == 0)
		is_valid = value_number(text, 1, INT64_MAX, &spec->files);
	else if (strcmp(key, "uid") == 0)
		is_valid = spec->has_uid = take_owner(text, &spec->uid);
	else if (strcmp(key, "gid") == 0)
		is_valid = spec->has_gid = take_owner(text, &spec->gid);
	else if (strcmp(key, "mode") == 0)
		is_valid = spec->has_mode = value_mode(text, &spec->mode);
	else if (strcmp(key, "mount") == 0)
		spec->options = text;
	else if (strcmp(key, "path") == 0)
		spec->existing = text;
	else if (strcmp(key, "from") == 0)
		spec->source_id = text;
	else
		return volume_fail(RFS_ERR_INVALID,
				   "unknown option \"%.64s\": use size, files, "
				   "uid, gid, mode, mount, path or from",
				   key);
	if (!is_valid)
		return volume_fail(RFS_ERR_INVALID, "%s=%.64s: expected %s",
				   key, text, value_expected());
	return RFS_ERR_OK;
}

enum rfs_err create_options_parse(const char *name, json_t *options,
				  struct volume_spec *spec)
{
	struct volume_spec parsed = {.name = name};
	char why[VOLUME_OPTIONS_BYTES];

	if (options && !json_is_null(options) && !json_is_object(options))
		return volume_fail(RFS_ERR_INVALID, "Opts is not an object");
	for (void *at = json_object_iter(options); at != NULL;
	     at = json_object_iter_next(options, at)) {
		const char *key = json_object_iter_key(at);
		const char *text =
			json_string_value(json_object_iter_value(at));

		if (text == NULL)
			return volume_fail(
				RFS_ERR_INVALID,
				"the option \"%.64s\" is not a string", key);
		if (take_option(key, text, &parsed) != RFS_ERR_OK)
			return RFS_ERR_INVALID;
	}
	const char *fault = volume_options_check(parsed.options, why)
				    ? volume_spec_fault(&parsed)
				    : why;

	if (fault != NULL)
		return volume_fail(RFS_ERR_INVALID, "%s", fault);
	*spec = parsed;
	return RFS_ERR_OK;
}
