/* Reads leap-seconds.list: comments, and rows of an NTP time and an offset. */
#include "timesyncd/disk/leaplist.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/check.h"

#define NTP_TO_UNIX_S INT64_C(2208988800)
#define DAY_S	      86400

static bool add_row(struct leaplist *list, const char *line)
{
	char *end;
	int64_t ntp_s = strtoll(line, &end, 10);
	long tai_s = strtol(end, NULL, 10);
	uint32_t at = list->count;

	if (at == LEAPLIST_ROWS_MAX || ntp_s < NTP_TO_UNIX_S ||
	    ntp_s > 4 * NTP_TO_UNIX_S || tai_s < 1 || tai_s > 1000)
		return false;
	list->rows[at].since_s = ntp_s - NTP_TO_UNIX_S;
	list->rows[at].tai_s = (int32_t)tai_s;
	list->count++;
	return at == 0 ||
	       (list->rows[at].since_s > list->rows[at - 1].since_s &&
		labs(tai_s - list->rows[at - 1].tai_s) == 1);
}

bool leaplist_load(const char *path, struct leaplist *list)
{
	struct leaplist read = {0};
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t bytes = 0;
	int64_t expires_s = 0;
	bool sound = true;

	if (file == NULL)
		return false;
	while (sound && getline(&line, &bytes, file) > 0) {
		/* "#@" has the expiry, and "#h" is the last line. */
		if (line[0] == '#' && line[1] == '@')
			expires_s = strtoll(line + 2, NULL, 10);
		if (line[0] == '#' && line[1] == 'h' &&
		    expires_s > NTP_TO_UNIX_S)
			read.expires_s = expires_s - NTP_TO_UNIX_S;
		sound = line[0] == '#' || line[0] == '\n' ||
			add_row(&read, line);
	}
	sound = sound && read.count > 0 && !ferror(file);
	free(line);
	fclose(file);
	if (sound)
		*list = read;
	return sound;
}

int32_t leaplist_at_tai(const struct leaplist *list, int64_t tai_s,
			enum timesync_leap *leap)
{
	uint32_t next = 1;

	CHECK(list->count > 0);
	while (next < list->count &&
	       tai_s >= list->rows[next].since_s + list->rows[next].tai_s)
		next++;

	int32_t offset_s = list->rows[next - 1].tai_s;

	*leap = TIMESYNC_LEAP_NONE;
	if (next < list->count &&
	    tai_s - offset_s >= list->rows[next].since_s - DAY_S)
		*leap = list->rows[next].tai_s > offset_s
				? TIMESYNC_LEAP_INSERT
				: TIMESYNC_LEAP_DELETE;
	return offset_s;
}

int32_t leaplist_for_kernel(const struct leaplist *list, int64_t unix_s,
			    int32_t kernel_s)
{
	int32_t offset_s = kernel_s;

	if (unix_s >= list->expires_s && kernel_s != 0)
		return kernel_s;
	for (uint32_t i = 0; i < list->count; i++)
		if (list->rows[i].since_s <= unix_s)
			offset_s = list->rows[i].tai_s;
	return offset_s;
}
