/* Reads the options of a new volume. */
#include "services/docker/create_options.h"

#include <string.h>

#include "services/volume/core/options.h"
#include "services/volume/parameter.h"
#include "services/volume/reason.h"
#include "common/value.h"

static enum rfs_err take_option(const char *key, const char *text,
				struct volume_spec *spec)
{
	const enum rfs_err err = volume_parameter_parse(key, text, spec);
	bool is_valid = err != RFS_ERR_INVALID;

	if (strcmp(key, "size") == 0)
		is_valid =
			value_size(text, 1, VALUE_SIZE_MAX_BYTES, &spec->bytes);
	else if (strcmp(key, "mount") == 0)
		spec->options = text;
	else if (strcmp(key, "path") == 0)
		spec->existing = text;
	else if (strcmp(key, "from") == 0)
		spec->source_id = text;
	else if (err == RFS_ERR_NOENT)
		return volume_fail(
			RFS_ERR_INVALID,
			"unknown option \"%.64s\": use size, " VOLUME_PARAMETERS
			", mount, path or from",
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
