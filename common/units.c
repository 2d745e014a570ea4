/* Text to numbers and back, for people. */
#include "common/units.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The last row of a table has no names: it is for a number without a unit. */
struct unit {
	const char *names; /* with spaces between */
	uint64_t factor;
};

#define DAY_NS		(86400 * NS_PER_SEC)
#define DURATION_MAX_NS (36500 * DAY_NS)

/* A month has no fixed length, and so no unit. */
static const struct unit durations[] = {
	{"ns nsec nanosecond nanoseconds", 1},
	{"us \u00b5s \u03bcs usec microsecond microseconds", NS_PER_US},
	{"ms msec millisecond milliseconds", NS_PER_MS},
	{"s S sec secs second seconds", NS_PER_SEC},
	{"m min mins minute minutes", 60 * NS_PER_SEC},
	{"h H hr hrs hour hours", 3600 * NS_PER_SEC},
	{"d D day days", DAY_NS},
	{"w W week weeks", 7 * DAY_NS},
	{"y Y year years", 365 * DAY_NS},
	{NULL, NS_PER_SEC},
};

/* Also as ls -h prints them, and as Docker and Kubernetes take them. */
static const struct unit sizes[] = {
	{"B b", 1},
	{"KiB Ki K k", KIB},
	{"MiB Mi M m", MIB},
	{"GiB Gi G g", GIB},
	{"TiB Ti T t", GIB << 10},
	{"PiB Pi P p", GIB << 20},
	{"EiB Ei E", GIB << 30},
	{"KB", 1e3},
	{"MB", 1e6},
	{"GB", 1e9},
	{"TB", 1e12},
	{NULL, 1},
};

/* Plain, no-break and narrow no-break ones: editors put them before units. */
static const char *skip_spaces(const char *at)
{
	for (;;) {
		if (*at == ' ')
			at++;
		else if (strncmp(at, "\xc2\xa0", 2) == 0)
			at += 2;
		else if (strncmp(at, "\xe2\x80\xaf", 3) == 0)
			at += 3;
		else
			return at;
	}
}

/* Case counts only in a single letter: "1M" may mean a month. */
static bool has_name(const char *names, const char *word, size_t length)
{
	while (*names != '\0') {
		const size_t bytes = strcspn(names, " ");

		if (bytes == length &&
		    (length == 1 ? *names == *word
				 : strncasecmp(names, word, length) == 0))
			return true;
		names += bytes + (names[bytes] == ' ');
	}
	return false;
}

/* Reads a number and its unit, and moves *text behind them. */
static enum rfs_err take_term(const char **text, const struct unit *unit,
			      bool needs_unit, uint64_t max, uint64_t *value)
{
	char *end, *whole_end;
	const double number = strtod(*text, &end);
	const uint64_t whole = strtoull(*text, &whole_end, 10);
	const char *word = skip_spaces(end);
	const size_t length = strcspn(word, " 0123456789");

	while (unit->names != NULL && !has_name(unit->names, word, length))
		unit++;
	if (end == *text || !(number >= 0) ||
	    (unit->names == NULL && (needs_unit || *word != '\0')))
		return RFS_ERR_INVALID;
	const double product = number * (double)unit->factor;

	if (product > (double)max ||
	    (whole_end == end && whole > max / unit->factor))
		return RFS_ERR_RANGE;
	/* A double would round whole numbers above 2^53. */
	*value = whole_end == end ? whole * unit->factor
				  : (uint64_t)llround(product);
	*text = word + length;
	return RFS_ERR_OK;
}

enum rfs_err units_parse_duration(const char *text, int64_t *ns)
{
	const char *at = text;
	uint64_t sum_ns = 0, term_ns;

	do {
		const enum rfs_err err = take_term(&at, durations, at != text,
						   DURATION_MAX_NS, &term_ns);

		if (err != RFS_ERR_OK)
			return err;
		sum_ns += term_ns;
		if (sum_ns > DURATION_MAX_NS)
			return RFS_ERR_RANGE;
	} while (*at != '\0');
	*ns = (int64_t)sum_ns;
	return RFS_ERR_OK;
}

enum rfs_err units_parse_size(const char *text, uint64_t *bytes)
{
	uint64_t read;
	const enum rfs_err err =
		take_term(&text, sizes, false, UINT64_C(1) << 62, &read);

	if (err != RFS_ERR_OK)
		return err;
	if (*text != '\0')
		return RFS_ERR_INVALID;
	*bytes = read;
	return RFS_ERR_OK;
}

const char *units_format_duration(int64_t ns, char *buf, size_t size)
{
	double a = fabs((double)ns);

	if (a < 1e3)
		snprintf(buf, size, "%lld ns", (long long)ns);
	else if (a < 1e6)
		snprintf(buf, size, "%.1f us", (double)ns / 1e3);
	else if (a < 1e9)
		snprintf(buf, size, "%.2f ms", (double)ns / 1e6);
	else
		snprintf(buf, size, "%.2f s", (double)ns / 1e9);
	return buf;
}

const char *units_format_size(uint64_t bytes, char *buf, size_t size)
{
	static const char *const names[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	double value = (double)bytes;
	size_t i = 0;

	while (value >= 1024 && i + 1 < sizeof(names) / sizeof(*names)) {
		value /= 1024;
		i++;
	}
	snprintf(buf, size, i == 0 ? "%.0f %s" : "%.1f %s", value, names[i]);
	return buf;
}
