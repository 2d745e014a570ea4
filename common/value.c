/* Parses values within limits, and says what a refused value should be. */
#include "common/value.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/units.h"

static _Thread_local char expected[200];

const char *value_expected(void)
{
	return expected;
}

bool value_refuse(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(expected, sizeof(expected), format, args);
	va_end(args);
	return false;
}

enum rfs_err value_parse_digits(const char *text, int base, uint64_t *number)
{
	bool is_too_large = false;
	uint64_t sum = 0;

	do {
		if (*text < '0' || *text >= '0' + base)
			return RFS_ERR_INVALID;
		is_too_large |= __builtin_mul_overflow(sum, base, &sum);
		is_too_large |= __builtin_add_overflow(sum, *text - '0', &sum);
	} while (*++text != '\0');
	if (is_too_large)
		return RFS_ERR_RANGE;
	*number = sum;
	return RFS_ERR_OK;
}

static const char *skip_sign(const char *text)
{
	text += strspn(text, " \t");
	return text + (*text == '+');
}

bool value_number(const char *text, uint64_t min, uint64_t max,
		  uint64_t *number)
{
	uint64_t read;

	if (value_parse_digits(skip_sign(text), 10, &read) != RFS_ERR_OK ||
	    read < min || read > max)
		return value_refuse("a whole number from %" PRIu64
				    " to %" PRIu64,
				    min, max);
	*number = read;
	return true;
}

bool value_mode(const char *text, uint32_t *mode)
{
	uint64_t read;

	if (value_parse_digits(skip_sign(text), 8, &read) != RFS_ERR_OK ||
	    read > 07777)
		return value_refuse("an octal mode from 0 to 7777");
	*mode = (uint32_t)read;
	return true;
}

bool value_duration(const char *text, int64_t min_ns, int64_t max_ns,
		    int64_t *ns)
{
	char min[VALUE_TEXT_BYTES], max[VALUE_TEXT_BYTES];
	int64_t read_ns;
	const enum rfs_err err = units_parse_duration(text, &read_ns);

	if (err == RFS_ERR_INVALID)
		return value_refuse(VALUE_DURATION_FORMS);
	if (err != RFS_ERR_OK || read_ns < min_ns || read_ns > max_ns)
		return value_refuse("a duration from %s to %s",
				    value_format_duration(min_ns, min),
				    value_format_duration(max_ns, max));
	*ns = read_ns;
	return true;
}

bool value_size(const char *text, uint64_t min_bytes, uint64_t max_bytes,
		uint64_t *bytes)
{
	char min[VALUE_TEXT_BYTES], max[VALUE_TEXT_BYTES];
	uint64_t read;
	const enum rfs_err err = units_parse_size(text, &read);

	if (err == RFS_ERR_INVALID)
		return value_refuse(VALUE_SIZE_FORMS);
	if (err != RFS_ERR_OK || read < min_bytes || read > max_bytes)
		return value_refuse("a size from %s to %s",
				    value_format_size(min_bytes, min),
				    value_format_size(max_bytes, max));
	*bytes = read;
	return true;
}

struct exact_unit {
	const char *name;
	uint64_t factor; /* the last one of a list is 1 */
};

static const char *format_exact(uint64_t value, const struct exact_unit *unit,
				char text[VALUE_TEXT_BYTES])
{
	while (value % unit->factor != 0)
		unit++;
	snprintf(text, VALUE_TEXT_BYTES, "%" PRIu64 "%s", value / unit->factor,
		 value != 0 ? unit->name : "");
	return text;
}

const char *value_format_duration(int64_t ns, char text[VALUE_TEXT_BYTES])
{
	static const struct exact_unit units[] = {
		{"h", 3600 * NS_PER_SEC}, {"s", NS_PER_SEC}, {"ms", NS_PER_MS},
		{"us", NS_PER_US},	  {"ns", 1},
	};

	return format_exact((uint64_t)ns, units, text);
}

const char *value_format_size(uint64_t bytes, char text[VALUE_TEXT_BYTES])
{
	static const struct exact_unit units[] = {
		{"TiB", 1024 * GIB}, {"GiB", GIB}, {"MiB", MIB},
		{"KiB", KIB},	     {"", 1},
	};

	return format_exact(bytes, units, text);
}

bool value_path(const char *text, char *path, size_t bytes)
{
	/* A relative path grows by a slash. */
	if (strlen(text) + 1 >= bytes)
		return false;
	while (*(text += strspn(text, "/")) != '\0') {
		const size_t length = strcspn(text, "/");

		if (length == 2 && memcmp(text, "..", 2) == 0)
			return false;
		if (length != 1 || *text != '.') {
			*path++ = '/';
			path = mempcpy(path, text, length);
		}
		text += length;
	}
	*path = '\0';
	return true;
}
