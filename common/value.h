/* Parsers for the values of options, shared by all programs. They check limits,
 * and provide the text for an error message. The section VALUES of raftfs(7)
 * describes the syntax.
 *
 * A parser accepts a text only if all of it is valid, and writes its result
 * only on success. Points in time are parsed by client/lib/when.h. Any thread
 * may call these functions.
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

/* These four parsers return false for a malformed text or a value outside the
 * limits, which are inclusive. value_expected() then describes the valid
 * values. Blanks and a plus sign may precede a number or a file mode. */
bool value_duration(const char *text, int64_t min_ns, int64_t max_ns,
		    int64_t *ns);
bool value_size(const char *text, uint64_t min_bytes, uint64_t max_bytes,
		uint64_t *bytes);
bool value_number(const char *text, uint64_t min, uint64_t max,
		  uint64_t *number);
bool value_mode(const char *text, uint32_t *mode);

/* Returns what the parser expected when it last refused a value in this thread,
 * such as "a whole number from 1 to 9". The text is empty before the first
 * refusal. */
const char *value_expected(void);

/* Sets the text that value_expected() returns, for parsers outside this file.
 * Always returns false. */
bool value_refuse(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

/* These two write a value into `text` without rounding, such as "90s" or
 * "64MiB". They return `text`. */
const char *value_format_duration(int64_t ns, char text[VALUE_TEXT_BYTES]);
const char *value_format_size(uint64_t bytes, char text[VALUE_TEXT_BYTES]);

/* Normalizes the path of a directory in the cluster's file tree. In the result,
 * exactly one slash precedes each name, and "." is dropped. The root is "".
 * Returns false, and leaves `path` undefined, if the path has a "..", or is not
 * shorter than `bytes` - 1. */
bool value_path(const char *text, char *path, size_t bytes);

#endif
