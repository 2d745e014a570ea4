/* The syntax of host names, addresses and ports. */
#include "common/os/host.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/value.h"

#define LABEL_MAX      63
#define NAME_BYTES_MAX 254 /* with a dot at the end */

static bool take_address(const char *text, char host[HOST_BYTES])
{
	int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
	uint8_t raw[16];

	return inet_pton(family, text, raw) == 1 &&
	       inet_ntop(family, raw, host, HOST_BYTES) != NULL;
}

/* RFC 1123. A last label of digits makes it a mistyped address. */
static bool take_name(const char *text, char host[HOST_BYTES])
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-_";
	const char *label = host;

	if (snprintf(host, HOST_BYTES, "%s", text) > NAME_BYTES_MAX)
		return false;
	for (char *at = host; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	for (;;) {
		size_t length = strspn(label, letters);
		const char *end = label + length;

		if (length == 0 || length > LABEL_MAX || label[0] == '-' ||
		    (end[0] != '\0' && end[0] != '.'))
			return false;
		if (end[0] == '\0' || end[1] == '\0')
			return strspn(label, "0123456789") < length;
		label = end + 1;
	}
}

bool host_is_numeric(const char *text)
{
	char host[HOST_BYTES];

	return take_address(text, host);
}

bool host_is_loopback(const char *address)
{
	return host_is_numeric(address) &&
	       (strncmp(address, "127.", 4) == 0 ||
		strncmp(address, "::ffff:127.", 11) == 0 ||
		strcmp(address, "::1") == 0);
}

bool host_needs_zone(const char *text)
{
	struct in6_addr address;

	return inet_pton(AF_INET6, text, &address) == 1 &&
	       IN6_IS_ADDR_LINKLOCAL(&address);
}

bool host_may_overlap(const char *a, const char *b)
{
	return strcmp(a, b) == 0 || !host_is_numeric(a) || !host_is_numeric(b);
}

bool host_canonical(const char *text, char host[HOST_BYTES])
{
	return take_address(text, host) || take_name(text, host);
}

/* Cuts the port off and returns the host. NULL: a bracket is wrong. */
static char *cut_port(char *text, char **port_text)
{
	char *colon = strchr(text, ':');
	char *end = strchr(text, ']');

	*port_text = NULL;
	if (text[0] == '[') {
		if (end == NULL || (end[1] != '\0' && end[1] != ':'))
			return NULL;
		*port_text = end[1] == ':' ? end + 2 : NULL;
		*end = '\0';
		return host_is_numeric(text + 1) ? text + 1 : NULL;
	}
	if (colon != NULL && strchr(colon + 1, ':') == NULL) {
		*colon = '\0';
		*port_text = colon + 1;
	}
	return text;
}

static bool take_port(const char *text, uint16_t *port)
{
	uint64_t value;

	if (value_parse_digits(text, 10, &value) != RFS_ERR_OK || value < 1 ||
	    value > UINT16_MAX)
		return false;
	*port = (uint16_t)value;
	return true;
}

const char *host_split(const char *text, char host[HOST_BYTES], uint16_t *port)
{
	char copy[HOST_BYTES + sizeof(":65535")];
	char *bare = NULL, *port_text = NULL;

	if (snprintf(copy, sizeof(copy), "%s", text) < (int)sizeof(copy))
		bare = cut_port(copy, &port_text);
	if (bare == NULL || !host_canonical(bare, host))
		return "must be a host name or an address, with an optional "
		       ":PORT ([ADDRESS]:PORT for IPv6)";
	if (port_text != NULL && !take_port(port_text, port))
		return "the port must be 1 to 65535";
	return NULL;
}
