/* RFC 3339, a little relaxed, and times ago. */
#include "client/lib/when.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"

/* Decimals of a second: as many as there are count, nine are kept. */
static const char *parse_fraction(const char *at, int64_t *ns)
{
	int64_t unit_ns = NS_PER_SEC;

	*ns = 0;
	if (*at != '.' || !isdigit((unsigned char)at[1]))
		return at;
	for (at++; isdigit((unsigned char)*at); at++) {
		unit_ns /= 10;
		*ns += unit_ns * (*at - '0');
	}
	return at;
}

static bool parse_two_digits(const char *at, int max, int *number)
{
	if (!isdigit((unsigned char)at[0]) || !isdigit((unsigned char)at[1]))
		return false;
	*number = (at[0] - '0') * 10 + at[1] - '0';
	return *number <= max;
}

/* "Z", " UTC", "+01:00", " +0100", or nothing: local. NULL: a wrong offset. */
static const char *parse_zone(const char *at, bool *local, int64_t *east_s)
{
	int hours, minutes;

	*local = *at == '\0';
	*east_s = 0;
	if (*at == 'Z' || *at == 'z')
		return at + 1;
	if (strcmp(at, " UTC") == 0)
		return at + 4;
	const char *sign = at + (*at == ' ');

	if (*sign != '+' && *sign != '-')
		return at;
	if (!parse_two_digits(sign + 1, 23, &hours))
		return NULL;
	at = sign + 3 + (sign[3] == ':');
	if (!parse_two_digits(at, 59, &minutes))
		return NULL;
	*east_s = (*sign == '-' ? -1 : 1) * (hours * 3600 + minutes * 60);
	return at + 2;
}

/* strptime() takes 31 days for each month; timegm() moves the excess on. */
static bool is_in_calendar(const struct tm *tm)
{
	struct tm day = {.tm_year = tm->tm_year,
			 .tm_mon = tm->tm_mon,
			 .tm_mday = tm->tm_mday};

	timegm(&day);
	return day.tm_mday == tm->tm_mday && tm->tm_sec <= 60;
}

static const char *parse_clock(const char *at, struct tm *tm,
			       int64_t *fraction_ns)
{
	const char *end;

	*fraction_ns = 0;
	if (*at != 'T' && *at != 't' && *at != ' ')
		return at;
	at++;
	end = strptime(at, "%H:%M:%S", tm);
	if (end != NULL)
		return parse_fraction(end, fraction_ns);
	return strptime(at, "%H:%M", tm);
}

static enum rfs_err parse_absolute(const char *text, int64_t *ns)
{
	struct tm tm = {.tm_isdst = -1};
	int64_t fraction_ns, east_s;
	bool local;
	const char *at = strptime(text, "%Y-%m-%d", &tm);

	if (at != NULL)
		at = parse_clock(at, &tm, &fraction_ns);
	if (at != NULL)
		at = parse_zone(at, &local, &east_s);
	if (at == NULL || *at != '\0' || !is_in_calendar(&tm))
		return RFS_ERR_INVALID;

	const bool is_before_1970 = tm.tm_year < 70;
	const struct timespec time = {
		.tv_sec = local ? mktime(&tm) : timegm(&tm) - east_s,
		.tv_nsec = fraction_ns,
	};

	/* West of Greenwich, time 0 is printed with a date in 1969. */
	if ((is_before_1970 && time.tv_sec < 0) || !units_hold_timespec(time))
		return RFS_ERR_INVALID;
	*ns = units_from_timespec(time);
	return RFS_ERR_OK;
}

enum rfs_err when_parse(const char *text, struct when *when)
{
	int64_t ago_ns = 0;

	if (strcmp(text, "now") != 0 && text[0] != '-') {
		when->relative = false;
		return parse_absolute(text, &when->ns);
	}
	if (text[0] == '-' &&
	    units_parse_duration(text + 1, &ago_ns) != RFS_ERR_OK)
		return RFS_ERR_INVALID;
	*when = (struct when){.relative = true, .ns = -ago_ns};
	return RFS_ERR_OK;
}
