/* Rules for the monitor's address and port. */
#include "services/monitor/site.h"

#include <stdio.h>
#include <string.h>

#include "common/config/ports.h"

struct site site_of(const struct config *config)
{
	struct site site = {.port = config_metrics_port(config)};
	const char *address = site.address;

	site.fault = ports_find_address(config->metrics.address, site.address);
	memcpy(site.host, config->metrics.address, sizeof(site.host));
	snprintf(site.url, sizeof(site.url),
		 strchr(address, ':') ? "http://[%s]:%u/" : "http://%s:%u/",
		 address, site.port);
	return site;
}

static bool covers(const struct site *site, const char *address, uint16_t port)
{
	return site->port == port &&
	       (host_may_overlap(site->address, address) ||
		strcmp(site->address, "0.0.0.0") == 0 ||
		strcmp(site->address, "::") == 0);
}

const char *site_conflict(const struct site *site, const struct config *config)
{
	if (site->fault != NULL)
		return site->fault;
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

bool site_accepts_host(const struct site *site, const char *host)
{
	char name[HOST_BYTES];

	if (host == NULL || !host_is_loopback(site->address))
		return true;
	/* The port is ignored: a tunnel changes it. */
	if (sscanf(host, host[0] == '[' ? "[%255[^]]" : "%255[^:]", name) != 1)
		return false;
	return strcasecmp(name, "localhost") == 0 ||
	       strcasecmp(name, site->host) == 0 || host_is_numeric(name);
}
