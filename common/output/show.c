/* Formats file attributes as text and JSON. */
#include "common/output/show.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/units.h"

const char *show_type(uint32_t mode)
{
	switch (mode & S_IFMT) {
	case S_IFREG:
		return "regular file";
	case S_IFDIR:
		return "directory";
	case S_IFLNK:
		return "symbolic link";
	case S_IFIFO:
		return "fifo";
	case S_IFSOCK:
		return "socket";
	case S_IFCHR:
		return "character device";
	case S_IFBLK:
		return "block device";
	default:
		return "unknown type";
	}
}

const char *show_time(int64_t ns, char text[SHOW_TIME_BYTES])
{
	const struct timespec time = units_to_timespec(ns);
	struct tm tm;
	char day[24], zone[8];

	if (localtime_r(&time.tv_sec, &tm) == NULL) {
		snprintf(text, SHOW_TIME_BYTES, "?");
		return text;
	}
	strftime(day, sizeof(day), "%Y-%m-%d %H:%M:%S", &tm);
	strftime(zone, sizeof(zone), "%z", &tm);
	snprintf(text, SHOW_TIME_BYTES, "%s.%09ld %s", day, time.tv_nsec, zone);
	return text;
}

const char *show_span(int64_t ns, char text[SHOW_SPAN_BYTES])
{
	static const struct {
		const char *name;
		long long seconds;
	} units[] = {{"d", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}};
	long long seconds = ns / NS_PER_SEC;
	size_t i = 0;

	while (units[i].seconds > 1 && seconds < 2 * units[i].seconds)
		i++;
	snprintf(text, SHOW_SPAN_BYTES, "%lld %s", seconds / units[i].seconds,
		 units[i].name);
	return text;
}

const char *show_size(uint64_t bytes, bool human, char text[SHOW_SIZE_BYTES])
{
	const char *letter = "KMGTPE";
	uint64_t unit = 1024;

	if (!human || bytes < unit) {
		snprintf(text, SHOW_SIZE_BYTES, "%" PRIu64, bytes);
		return text;
	}
	for (; (bytes - 1) / unit >= 1023; unit *= 1024)
		letter++;
	const unsigned int tenths =
		(unsigned int)(bytes / unit * 10 +
			       (bytes % unit * 10 + unit - 1) / unit);

	if (tenths < 100)
		snprintf(text, SHOW_SIZE_BYTES, "%u.%u%c", tenths / 10,
			 tenths % 10, *letter);
	else
		snprintf(text, SHOW_SIZE_BYTES, "%u%c", (tenths + 9) / 10,
			 *letter);
	return text;
}

const char *show_mode(uint32_t mode, char text[SHOW_MODE_BYTES])
{
	static const char types[] = "?pc?d?b?-?l?s???";
	static const char bits[] = "rwxrwxrwx";

	text[0] = types[(mode & S_IFMT) >> 12];
	for (int i = 0; i < 9; i++)
		text[1 + i] = mode & (0400u >> i) ? bits[i] : '-';
	if (mode & S_ISUID)
		text[3] = mode & 0100 ? 's' : 'S';
	if (mode & S_ISGID)
		text[6] = mode & 0010 ? 's' : 'S';
	if (mode & S_ISVTX)
		text[9] = mode & 0001 ? 't' : 'T';
	text[10] = '\0';
	return text;
}
