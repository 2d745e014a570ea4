/* Text to numbers and back, for people. */
#include "common/units.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct unit {
	const char *name;
	uint64_t factor;
};

static const struct unit durations[] = {
	{ "ns", 1 },	 { "us", 1e3 },	   { "ms", 1e6 },  { "s", 1e9 },
	{ "", 1e9 },	 { "min", 60e9 },  { "h", 3600e9 }, { "d", 86400e9 },
	{ "sec", 1e9 },	 { "secs", 1e9 },  { "second", 1e9 }, { "seconds", 1e9 },
};

static const struct unit sizes[] = {
	{ "", 1 },	  { "B", 1 },	    { "KiB", 1024.0 },
	{ "MiB", 0x1p20 }, { "GiB", 0x1p30 }, { "TiB", 0x1p40 },
	{ "KB", 1e3 },	  { "MB", 1e6 },    { "GB", 1e9 },
	{ "TB", 1e12 },
	/* As ls -h and du -h print them. */
	{ "K", 0x1p10 },  { "M", 0x1p20 },  { "G", 0x1p30 },
	{ "T", 0x1p40 },  { "P", 0x1p50 },  { "E", 0x1p60 },
	/* As users of Docker and Kubernetes write them. */
	{ "k", 0x1p10 },  { "m", 0x1p20 },  { "g", 0x1p30 },
	{ "t", 0x1p40 },  { "p", 0x1p50 },  { "Ki", 0x1p10 },
	{ "Mi", 0x1p20 }, { "Gi", 0x1p30 }, { "Ti", 0x1p40 },
	{ "Pi", 0x1p50 }, { "Ei", 0x1p60 }, { "b", 1 },
	{ "kB", 1e3 },	  { "kb", 1e3 },    { "mb", 1e6 },
	{ "gb", 1e9 },	  { "tb", 1e12 },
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

static enum rfs_err parse(const char *text, const struct unit *units,
			  size_t unit_count, uint64_t max, uint64_t *value)
{
	char *end, *whole_end;
	const double number = strtod(text, &end);
	const uint64_t whole = strtoull(text, &whole_end, 10);
	const char *unit = skip_spaces(end);

	if (end == text || !(number >= 0))
		return RFS_ERR_INVALID;
	for (size_t i = 0; i < unit_count; i++) {
		const uint64_t factor = units[i].factor;
		const double product = number * (double)factor;

		if (strcmp(unit, units[i].name) != 0)
			continue;
		if (product > (double)max ||
		    (whole_end == end && whole > max / factor))
			return RFS_ERR_RANGE;
		/* A double would round whole numbers above 2^53. */
		*value = whole_end == end ? whole * factor
					  : (uint64_t)llround(product);
		return RFS_ERR_OK;
	}
	return RFS_ERR_INVALID;
}

enum rfs_err units_parse_duration(const char *text, int64_t *ns)
{
	uint64_t value;
	enum rfs_err err = parse(text, durations,
				 sizeof(durations) / sizeof(*durations),
				 NS_PER_SEC * 86400 * 365 * 100, &value);

	if (err == RFS_ERR_OK)
		*ns = (int64_t)value;
	return err;
}

enum rfs_err units_parse_size(const char *text, uint64_t *bytes)
{
	return parse(text, sizes, sizeof(sizes) / sizeof(*sizes),
		     UINT64_C(1) << 62, bytes);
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
