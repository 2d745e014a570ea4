/* Constants for units of time and size, conversions from and to text, and
 * saturating arithmetic.
 *
 * Within the programs, a time is int64_t nanoseconds and a size is uint64_t
 * bytes. The functions here convert values from user input and for output.
 */
#ifndef RAFTFS_COMMON_UNITS_H
#define RAFTFS_COMMON_UNITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "common/err.h"

#define NS_PER_US  INT64_C(1000)
#define NS_PER_MS  INT64_C(1000000)
#define NS_PER_SEC INT64_C(1000000000)
#define PPB        INT64_C(1000000000)

#define KIB UINT64_C(1024)
#define MIB (1024 * KIB)
#define GIB (1024 * MIB)

/* a * ppb / 1e9 without overflow for |a| < 2^62 and |ppb| < 2^31. */
static inline int64_t units_scale_ppb(int64_t a_ns, int64_t ppb)
{
	int64_t product;

	/* Avoid a 128-bit division if possible, because it is slow. */
	if (!__builtin_mul_overflow(a_ns, ppb, &product))
		return product / PPB;
	return (int64_t)((__int128)a_ns * ppb / PPB);
}

/* Returns a_ns + b_ns, clamped to the range of int64_t. So an age or a limit
 * that overflows means "for ever". */
static inline int64_t units_add_sat(int64_t a_ns, int64_t b_ns)
{
	int64_t sum;

	if (__builtin_add_overflow(a_ns, b_ns, &sum))
		return b_ns > 0 ? INT64_MAX : INT64_MIN;
	return sum;
}

/* Converts a timespec to nanoseconds. A time that does not fit into 64 bits
 * (before 1677, after 2262) is clamped, as file systems do. */
static inline int64_t units_from_timespec(struct timespec time)
{
	int64_t ns;

	if (__builtin_mul_overflow((int64_t)time.tv_sec, NS_PER_SEC, &ns))
		return time.tv_sec > 0 ? INT64_MAX : INT64_MIN;
	return units_add_sat(ns, time.tv_nsec);
}

/* Returns true if the time fits into int64_t nanoseconds: 1677 to 2262. */
static inline bool units_hold_timespec(struct timespec time)
{
	const int64_t ns = units_from_timespec(time);

	return ns != INT64_MAX && ns != INT64_MIN;
}

static inline struct timespec units_to_timespec(int64_t ns)
{
	const bool borrows = ns % NS_PER_SEC < 0;

	return (struct timespec){ns / NS_PER_SEC - borrows,
				 ns % NS_PER_SEC + (borrows ? NS_PER_SEC : 0)};
}

/* Parses a duration such as "250ms", "1.5s", "2min", "1h" or "60" (seconds)
 * into nanoseconds. Returns INVALID for a missing or negative number or an
 * unknown unit, and RANGE above 100 years. */
RFS_MUST_USE enum rfs_err units_parse_duration(const char *text, int64_t *ns);

/* Parses a size such as "4MiB", "64KiB", "10GB" or "512" (bytes) into bytes.
 * Returns INVALID for a missing or negative number or an unknown unit, and
 * RANGE if the size is too large. */
RFS_MUST_USE enum rfs_err units_parse_size(const char *text, uint64_t *bytes);

/* Writes a duration such as "+12.3 us", "1.50 ms" or "3.2 s" into buf, and
 * returns buf. `size` must be at least 24. */
const char *units_format_duration(int64_t ns, char *buf, size_t size);

/* Writes a size such as "1.5 MiB" into buf, and returns buf. `size` must be at
 * least 24. */
const char *units_format_size(uint64_t bytes, char *buf, size_t size);

#endif
