/* Values of options: the parsers that all programs share, with limits and with
 * the text for a refusal. raftfs(7), VALUES, has the forms.
 *
 * Each parser takes the whole text or nothing, and writes its result only if
 * it returns true. Times are in client/lib/when.h. Any thread.
 */
#ifndef RAFTFS_COMMON_VALUE_H
#define RAFTFS_COMMON_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define VALUE_DURATION_FORMS                                                   \
	"a duration: a number and ns, us, ms, s, min, h, d or w"
#define VALUE_SIZE_FORMS                                                       \
	"a size: a number and B, KiB, MiB, GiB, TiB, KB, MB, GB or TB"

/* The limits of units_parse_duration() and units_parse_size(). */
#define VALUE_DURATION_MAX_NS (INT64_C(36500) * 86400 * 1000000000)
#define VALUE_SIZE_MAX_BYTES  (UINT64_C(1) << 62)

#define VALUE_TEXT_BYTES 24

/* Reads digits of base 8 or 10, and nothing else. Returns RFS_ERR_INVALID if
 * the text is empty or has another character, and RFS_ERR_RANGE if the number
 * exceeds 64 bits. */
RFS_MUST_USE enum rfs_err value_parse_digits(const char *text, int base,
					     uint64_t *number);

/* These four set value_expected() if they fail. The limits are inclusive.
 * Blanks and a plus sign may precede a number or mode. */
bool value_duration(const char *text, int64_t min_ns, int64_t max_ns,
		    int64_t *ns);
bool value_size(const char *text, uint64_t min_bytes, uint64_t max_bytes,
		uint64_t *bytes);
bool value_number(const char *text, uint64_t min, uint64_t max,
		  uint64_t *number);
bool value_mode(const char *text, uint32_t *mode);

/* Returns the form that this thread's last refused value lacked, such as "a
 * whole number from 1 to 9". It is empty before the first refusal. */
const char *value_expected(void);

/* Sets value_expected(), for a parser of another kind. Returns false. */
bool value_refuse(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

/* Print without rounding, such as "90s" and "64MiB". Return `text`. */
const char *value_format_duration(int64_t ns, char text[VALUE_TEXT_BYTES]);
const char *value_format_size(uint64_t bytes, char text[VALUE_TEXT_BYTES]);

/* Normalizes the path of a directory of the tree: each name after one slash,
 * without ".". The root is "". Returns false, and leaves `path` undefined, if
 * the path has a "..", or is not shorter than `bytes` - 1. */
bool value_path(const char *text, char *path, size_t bytes);

#endif
