/* The list of mount options for volumes. */
#include "services/volume/core/options.h"

#include <stdio.h>
#include <string.h>

#define VALUE_CHARS                                                            \
	"0123456789.abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Each name has a blank before and after it. */
#define ALLOWED                                                                \
	" ro rw exec noexec suid nosuid dev nodev sync async dirsync"          \
	" nosymfollow atime noatime nodiratime relatime strictatime lease"     \
	" nolease nosuspend inotify sync_dio hard soft"                        \
	" exclusive fast attr_timeout= cache= commit= session= timeout= "

static bool is_allowed(const char *option)
{
	const char *sign = strchr(option, '=');
	const size_t bytes =
		sign ? (size_t)(sign - option) + 1 : strlen(option);
	bool is_listed = false;

	for (const char *at = ALLOWED; at[1] != '\0'; at = strchr(at + 1, ' '))
		is_listed |= strchr(at + 1, ' ') == at + 1 + bytes &&
			     memcmp(at + 1, option, bytes) == 0;
	if (!is_listed || sign == NULL)
		return is_listed;
	/* raftfs-mount judges the value; it only must not hide other options.
	 */
	for (const char *c = sign + 1; *c != '\0'; c++)
		if (strchr(VALUE_CHARS, *c) == NULL)
			return false;
	return sign[1] >= '0' && sign[1] <= '9';
}

bool volume_options_check(const char *options, char why[VOLUME_OPTIONS_BYTES])
{
	char copy[VOLUME_OPTIONS_BYTES];

	if (options == NULL || options[0] == '\0')
		return true;
	if ((size_t)snprintf(copy, sizeof(copy), "%s", options) >=
	    sizeof(copy)) {
		snprintf(why, VOLUME_OPTIONS_BYTES,
			 "the mount options are too long");
		return false;
	}
	for (char *option = copy, *next; option != NULL; option = next) {
		next = strchr(option, ',');
		if (next != NULL)
			*next++ = '\0';
		if (is_allowed(option))
			continue;
		snprintf(why, VOLUME_OPTIONS_BYTES,
			 "the mount option \"%.64s\" is not allowed, or has a "
			 "bad value; volumes take:%.*s",
			 option, (int)strlen(ALLOWED) - 1, ALLOWED);
		return false;
	}
	return true;
}
