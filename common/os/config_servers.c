/* Words of time_sync.servers: a scheme, a host and a port. */
#include "common/os/config_servers.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NTP_PORT   123
#define NTSKE_PORT 4460
#define LABEL_MAX  63

/* By nts and pool. */
static const char *const schemes[2][2] = {{"", "pool://"},
					  {"nts://", "nts-pool://"}};

static uint16_t default_port(const struct config_server *server)
{
	return server->nts ? NTSKE_PORT : NTP_PORT;
}

static char *take_scheme(char *word, struct config_server *server)
{
	for (int kind = 1; kind < 4; kind++) {
		const char *scheme = schemes[kind / 2][kind % 2];

		if (strncmp(word, scheme, strlen(scheme)) != 0)
			continue;
		server->nts = kind / 2;
		server->pool = kind % 2;
		return word + strlen(scheme);
	}
	return word;
}

/* Cuts "HOST", "HOST:PORT" or "[IPV6]:PORT" and returns the host. NULL: a
 * bracket is wrong. */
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
		return text + 1;
	}
	if (colon != NULL && strchr(colon + 1, ':') == NULL) {
		*colon = '\0';
		*port_text = colon + 1;
	}
	return text;
}

static bool take_port(const char *text, uint16_t *port)
{
	char *end;
	unsigned long value = strtoul(text, &end, 10);

	*port = (uint16_t)value;
	return isdigit((unsigned char)text[0]) && *end == '\0' && value >= 1 &&
	       value <= UINT16_MAX;
}

static bool take_address(const char *host, struct config_server *server)
{
	int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	uint8_t raw[16];

	return inet_pton(family, host, raw) == 1 &&
	       inet_ntop(family, raw, server->address,
			 sizeof(server->address)) != NULL;
}

/* RFC 1123. A last label of digits makes it a mistyped address. */
static bool take_name(const char *host, struct config_server *server)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789-_";
	const char *label = server->address;

	snprintf(server->address, sizeof(server->address), "%s", host);
	for (char *at = server->address; *at != '\0'; at++)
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

/* Returns the fault; NULL: none. */
static const char *parse_server(const char *word, struct config_server *server)
{
	char copy[CONFIG_PATH_MAX];
	char *host, *port_text;

	snprintf(copy, sizeof(copy), "%s", word);
	host = take_scheme(copy, server);
	if (strstr(host, "://") != NULL)
		return "may begin with nts://, pool:// or nts-pool://";
	host = cut_port(host, &port_text);
	server->numeric = host != NULL && take_address(host, server);
	if (!server->numeric && (host == NULL || strchr(word, '[') != NULL ||
				 !take_name(host, server)))
		return "must be a host name or an address, with an optional "
		       ":PORT ([ADDRESS]:PORT for IPv6)";
	server->port = default_port(server);
	if (port_text != NULL && !take_port(port_text, &server->port))
		return "the port must be 1 to 65535";
	if (server->pool && server->numeric)
		return "a pool needs a name, not an address";
	return NULL;
}

/* Returns the length that all of it needs. The port of a plain address is
 * always printed, as scripts know it. */
static size_t print_servers(const struct config_servers *servers, char *text,
			    size_t size)
{
	size_t used = 0;

	text[0] = '\0';
	for (uint32_t i = 0; i < servers->count && used < size; i++) {
		const struct config_server *server = &servers->list[i];
		bool six = strchr(server->address, ':') != NULL;
		char port[8] = "";

		if (server->port != default_port(server) ||
		    (server->numeric && !server->nts))
			snprintf(port, sizeof(port), ":%u", server->port);
		used += (size_t)snprintf(
			text + used, size - used, "%s%s%s%s%s%s",
			i > 0 ? " " : "", schemes[server->nts][server->pool],
			six ? "[" : "", server->address, six ? "]" : "", port);
	}
	return used;
}

/* A repeated plain server only loses its second vote. With NTS that vote would
 * still be needed for a majority. */
static bool repeats_nts(const struct config_servers *servers,
			const struct config_server *server)
{
	for (const struct config_server *other = servers->list; other < server;
	     other++)
		if (other->nts && server->nts && other->port == server->port &&
		    strcmp(other->address, server->address) == 0)
			return true;
	return false;
}

static bool refuse(char *reason, const char *word, const char *fault)
{
	snprintf(reason, CONFIG_SERVERS_REASON_BYTES, "%.48s%s%s", word,
		 word[0] != '\0' ? ": " : "", fault);
	return false;
}

bool config_servers_parse(const char *text, struct config_servers *place,
			  char reason[CONFIG_SERVERS_REASON_BYTES])
{
	struct config_servers servers = {0};
	char copy[CONFIG_PATH_MAX];
	char *rest = copy;
	const char *word;

	if (snprintf(copy, sizeof(copy), "%s", text) >= (int)sizeof(copy))
		return refuse(reason, "", "too long");
	while ((word = strtok_r(rest, " ,\t", &rest)) != NULL) {
		struct config_server *server;
		const char *fault;

		if (servers.count == CONFIG_SERVERS_MAX)
			return refuse(reason, "", "more than four servers");
		server = &servers.list[servers.count++];
		fault = parse_server(word, server);
		if (fault == NULL && repeats_nts(&servers, server))
			fault = "listed twice";
		if (fault != NULL)
			return refuse(reason, word, fault);
	}
	if (print_servers(&servers, copy, sizeof(copy)) >= sizeof(copy))
		return refuse(reason, "", "too long");
	*place = servers;
	return true;
}

void config_servers_format(const struct config_servers *servers,
			   char text[CONFIG_SERVERS_TEXT_BYTES])
{
	char words[CONFIG_PATH_MAX];

	print_servers(servers, words, sizeof(words));
	snprintf(text, CONFIG_SERVERS_TEXT_BYTES, "\"%s\"", words);
}

static uint32_t count_nts(const struct config_servers *servers)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < servers->count; i++)
		count += servers->list[i].nts;
	return count;
}

bool config_servers_are_mixed(const struct config_servers *servers)
{
	return count_nts(servers) > 0 && count_nts(servers) < servers->count;
}

bool config_uses_nts(const struct config *config)
{
	return config->time_sync.reference == CONFIG_REFERENCE_NTP &&
	       (count_nts(&config->time_sync.servers) > 0 ||
		config->time_sync.nts_ca[0] != '\0');
}
