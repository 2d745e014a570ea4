/* Words of time_sync.refclocks: a kind, a path and options. */
#include "common/config/config_refclocks.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "common/value.h"

#define OFFSET_MAX_NS (86400 * NS_PER_SEC)

/* Returns what follows the prefix; NULL: the text does not begin with it. */
static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0
		       ? text + strlen(prefix)
		       : NULL;
}

/* The functions below return the fault; NULL: none. */
static const char *parse_option(const char *text, struct config_refclock *clock)
{
	const char *value;

	if (strcmp(text, "tai") == 0) {
		clock->tai = true;
	} else if ((value = after(text, "error=")) != NULL) {
		if (!value_duration(value, 1, NS_PER_SEC, &clock->error_ns))
			return "error must be a duration from 1ns to 1s";
	} else if ((value = after(text, "offset=")) != NULL) {
		bool negative = value[0] == '-';

		if (!value_duration(value + negative, 0, OFFSET_MAX_NS,
				    &clock->offset_ns))
			return "offset must be a duration from -1d to 1d";
		if (negative)
			clock->offset_ns = -clock->offset_ns;
	} else {
		return "the options are error=, offset= and tai";
	}
	return NULL;
}

static const char *parse_clock(const char *word, struct config_refclock *clock)
{
	char copy[CONFIG_PATH_MAX];
	char *rest = copy;
	const char *head, *path, *fault = NULL;

	snprintf(copy, sizeof(copy), "%s", word);
	head = strsep(&rest, ",");
	if ((path = after(head, "phc:")) != NULL)
		clock->kind = CONFIG_REFCLOCK_PHC;
	else if ((path = after(head, "sock:")) != NULL)
		clock->kind = CONFIG_REFCLOCK_SOCK;
	else
		return "must begin with phc: or sock:";
	if (path[0] != '/')
		return "the path must be absolute";
	if (strlen(path) >= sizeof(clock->path))
		return "the path is longer than 107 bytes";
	memcpy(clock->path, path, strlen(path) + 1);
	while (rest != NULL && fault == NULL)
		fault = parse_option(strsep(&rest, ","), clock);
	if (fault == NULL && clock->error_ns == 0)
		return "state its largest error, such as ,error=10us";
	return fault;
}

static const char *add_clock(const char *word,
			     struct config_refclocks *refclocks)
{
	struct config_refclock clock = {0};
	const char *fault = parse_clock(word, &clock);

	if (fault != NULL)
		return fault;
	if (refclocks->count == CONFIG_REFCLOCKS_MAX)
		return "more than four reference clocks";
	for (uint32_t i = 0; i < refclocks->count; i++)
		if (strcmp(refclocks->list[i].path, clock.path) == 0)
			return "listed twice";
	refclocks->list[refclocks->count++] = clock;
	return NULL;
}

bool config_refclocks_parse(const char *text,
			    struct config_refclocks *refclocks,
			    char reason[CONFIG_REFCLOCKS_REASON_BYTES])
{
	struct config_refclocks parsed = {0};
	char copy[CONFIG_PATH_MAX];
	char *rest = copy;
	const char *word;

	if (snprintf(copy, sizeof(copy), "%s", text) >= (int)sizeof(copy)) {
		snprintf(reason, CONFIG_REFCLOCKS_REASON_BYTES, "too long");
		return false;
	}
	while ((word = strtok_r(rest, " \t", &rest)) != NULL) {
		const char *fault = add_clock(word, &parsed);

		if (fault == NULL)
			continue;
		snprintf(reason, CONFIG_REFCLOCKS_REASON_BYTES, "%.64s: %s",
			 word, fault);
		return false;
	}
	*refclocks = parsed;
	return true;
}

struct config_refclocks config_refclocks_of(const struct config *config)
{
	struct config_refclocks refclocks = {0};
	char reason[CONFIG_REFCLOCKS_REASON_BYTES];

	if (config->time_sync.reference == CONFIG_REFERENCE_NTP)
		(void)config_refclocks_parse(config->time_sync.refclocks,
					     &refclocks, reason);
	return refclocks;
}
