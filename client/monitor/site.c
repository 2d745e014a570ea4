/* Rules for the monitor's address and port. */
#include "client/monitor/site.h"

#include <stdio.h>
#include <string.h>

#include "proto/address.h"

struct site site_of(const struct config *config)
{
	const char *address = config->metrics.address;
	struct site site = {.port = config_metrics_port(config)};

	snprintf(site.address, sizeof(site.address), "%s", address);
	snprintf(site.url, sizeof(site.url),
		 strchr(address, ':') ? "http://[%s]:%u/" : "http://%s:%u/",
		 address, site.port);
	return site;
}

static bool covers(const struct site *site, const char *address, uint16_t port)
{
	return site->port == port && (strcmp(site->address, address) == 0 ||
				      strcmp(site->address, "0.0.0.0") == 0 ||
				      strcmp(site->address, "::") == 0);
}

const char *site_conflict(const struct site *site, const struct config *config)
{
	for (uint32_t i = 0; i < config->node_count; i++) {
		const struct config_node *node = &config->nodes[i];

		if (covers(site, node->address, node->raft_port))
			return "raftd needs it";
		if (covers(site, node->address, node->storage_port))
			return "storaged needs it";
	}
	if (covers(site, config->grpc.address, config->grpc.port))
		return "raftfs-grpc needs it";
	return NULL;
}

static bool is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 ||
	       strncmp(address, "::ffff:127.", 11) == 0 ||
	       strcmp(address, "::1") == 0;
}

bool site_accepts_host(const struct site *site, const char *host)
{
	struct sockaddr_storage where;
	socklen_t bytes;
	char name[64];

	if (host == NULL || !is_loopback(site->address))
		return true;
	/* The port is ignored: a tunnel changes it. */
	if (sscanf(host, host[0] == '[' ? "[%63[^]]" : "%63[^:]", name) != 1)
		return false;
	return strcasecmp(name, "localhost") == 0 ||
	       address_parse(name, 0, &where, &bytes);
}
