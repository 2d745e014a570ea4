/* Words of time_sync.servers: a scheme, a host, a port and options. */
#include "common/config/config_servers.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "common/value.h"

#define SEPARATORS " ,\t\r"
#define POLL	   "poll="
#define NTP_PORT   123
#define NTSKE_PORT 4460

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

static bool is_option(const char *text)
{
	return text[strcspn(text, SEPARATORS "=")] == '=';
}

const char *config_servers_next_word(char **rest)
{
	char *word = *rest + strspn(*rest, SEPARATORS);
	char *end = word + strcspn(word, SEPARATORS);

	while (*end == ',' && is_option(end + 1))
		end += 1 + strcspn(end + 1, SEPARATORS);
	*rest = end + (*end != '\0');
	*end = '\0';
	return end > word ? word : NULL;
}

/* The next three functions return the fault; NULL: none. */
static const char *parse_option(const char *text, struct config_server *server)
{
	if (strncmp(text, POLL, strlen(POLL)) != 0)
		return "the only option is poll=";
	if (server->poll_ns != 0)
		return "poll is given twice";
	if (!value_duration(text + strlen(POLL), CONFIG_POLL_LEAST_NS,
			    CONFIG_POLL_MOST_NS, &server->poll_ns))
		return "poll must be a duration from 2s to 1024s";
	if (server->pool && server->poll_ns < CONFIG_POLL_POOL_LEAST_NS)
		return "poll must be 64s or more for a pool; list your own "
		       "servers one by one";
	return NULL;
}

/* The interface need not exist yet, so only the zone's form is checked. */
static const char *parse_host(char *text, struct config_server *server)
{
	char zone[1 + IF_NAMESIZE] = "";
	char *mark = strchr(text, '%');
	const char *fault;

	if (mark != NULL) {
		const size_t bytes = strcspn(mark, "]");

		if (bytes == 1 || bytes >= sizeof(zone) ||
		    strcspn(mark + 1, "%:/") < bytes - 1 ||
		    (text[0] == '[') != (mark[bytes] == ']'))
			return "a zone is the name or number of an interface: "
			       "fe80::1%eth0 or [fe80::1%eth0]:123";
		memcpy(zone, mark, bytes);
		memmove(mark, mark + bytes, strlen(mark + bytes) + 1);
	}
	fault = host_split(text, server->address, &server->port);
	if (fault != NULL)
		return fault;
	if (mark != NULL && !host_needs_zone(server->address))
		return "only an address of fe80::/10 takes a zone";
	server->numeric = host_is_numeric(server->address);
	strcat(server->address, zone);
	return NULL;
}

static const char *parse_server(const char *word, struct config_server *server)
{
	char copy[CONFIG_PATH_MAX];
	char *rest = copy, *host;
	const char *fault;

	if (is_option(word))
		return "an option follows its server after a comma, without a "
		       "space: HOST,poll=16s";
	snprintf(copy, sizeof(copy), "%s", word);
	host = take_scheme(strsep(&rest, ","), server);
	if (strstr(host, "://") != NULL)
		return "may begin with nts://, pool:// or nts-pool://";
	server->port = default_port(server);
	fault = parse_host(host, server);
	if (fault != NULL)
		return fault;
	if (server->pool && server->numeric)
		return "a pool needs a name, not an address";
	while (rest != NULL && fault == NULL)
		fault = parse_option(strsep(&rest, ","), server);
	return fault;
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
		char port[8] = "", poll[VALUE_TEXT_BYTES];

		if (server->port != default_port(server) ||
		    (server->numeric && !server->nts))
			snprintf(port, sizeof(port), ":%u", server->port);
		used += (size_t)snprintf(
			text + used, size - used, "%s%s%s%s%s%s",
			i > 0 ? " " : "", schemes[server->nts][server->pool],
			six ? "[" : "", server->address, six ? "]" : "", port);
		if (server->poll_ns != 0 && used < size)
			used += (size_t)snprintf(
				text + used, size - used, "," POLL "%s",
				value_format_duration(server->poll_ns, poll));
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
	while ((word = config_servers_next_word(&rest)) != NULL) {
		struct config_server *server;
		const char *fault;

		if (servers.count == CONFIG_SERVERS_MAX)
			return refuse(reason, "", "more than eight servers");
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
