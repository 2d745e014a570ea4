/* The endpoint's URL and the prefix. No fault quotes them: a URL may have been
 * written with a password. */
#include "common/config/config_objects.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/host.h"
#include "common/value.h"

#define NAME_LETTERS                                                           \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

bool config_objects_is_name(const char *text)
{
	while (*text != '\0') {
		const size_t length = strspn(text, NAME_LETTERS);

		if (length <= 2 && strspn(text, ".") == length)
			return false;
		text += length;
		if (*text != '\0' && *text++ != '/')
			return false;
	}
	return true;
}

static size_t drop_last_slashes(char *text)
{
	size_t length = strlen(text);

	while (length > 0 && text[length - 1] == '/')
		text[--length] = '\0';
	return length;
}

/* "HOST" or "[IPV6]", and perhaps ":PORT". */
static bool is_authority(const char *text)
{
	char host[CONFIG_PATH_MAX] = "", canonical[HOST_BYTES];
	const bool is_ipv6 = text[0] == '[';
	const size_t length = strcspn(text + is_ipv6, is_ipv6 ? "]" : ":");
	const char *rest = text + is_ipv6 + length;

	memcpy(host, text + is_ipv6, length);
	if ((is_ipv6 && *rest++ != ']') || !host_canonical(host, canonical))
		return false;
	if (*rest == '\0')
		return true;
	uint64_t port;

	return *rest == ':' &&
	       value_parse_digits(rest + 1, 10, &port) == RFS_ERR_OK &&
	       port >= 1 && port <= UINT16_MAX;
}

const char *config_objects_settle_endpoint(struct config_objects *objects)
{
	char *url = objects->endpoint;

	if (url[0] == '\0')
		return objects->bucket[0] == '\0'
			       ? NULL
			       : "required with objects.bucket";
	if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
		return "must begin with https:// or http://";
	char *authority = strchr(url, '/') + 2;

	drop_last_slashes(authority);
	if (strchr(authority, '@') != NULL)
		return "must not contain credentials; put them into the file "
		       "objects.credentials";
	if (strchr(authority, '/') != NULL)
		return "must not have a path; use objects.bucket and "
		       "objects.prefix";
	return is_authority(authority)
		       ? NULL
		       : "must be like https://HOST or https://HOST:PORT";
}

const char *config_objects_settle_prefix(struct config_objects *objects)
{
	char *prefix = objects->prefix;
	const char *start = prefix + strspn(prefix, "/");

	memmove(prefix, start, strlen(start) + 1);
	const size_t length = drop_last_slashes(prefix);

	if (length + 1 >= sizeof(objects->prefix))
		return "longer than 126 bytes";
	memset(prefix + length, 0, sizeof(objects->prefix) - length);
	if (length > 0)
		prefix[length] = '/';
	return config_objects_is_name(prefix)
		       ? NULL
		       : "must be names of letters, digits, '.', '_' and '-', "
			 "with single slashes between them";
}
