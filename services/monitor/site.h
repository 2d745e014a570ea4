/* The monitor's address, and the host names that it accepts. */
#ifndef RAFTFS_SERVICES_MONITOR_SITE_H
#define RAFTFS_SERVICES_MONITOR_SITE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/config/names.h"

struct site {
	char host[HOST_BYTES];		   /* as configured */
	char address[NAMES_ADDRESS_BYTES]; /* numeric, canonical */
	/* Why `host` has no address; NULL if it has an address. */
	const char *fault;
	uint16_t port;
	char url[96]; /* "http://[::1]:7103/" */
};

struct site site_of(const struct config *config);

/* Returns why the monitor cannot listen on the site: site->fault, or a text
 * such as "raftd needs it" if a daemon of this cluster needs the port. Returns
 * NULL if nothing is in the way. */
const char *site_conflict(const struct site *site, const struct config *config);

/* Whether to answer a request with this Host header (NULL if the request has
 * none). On loopback only "localhost", site->host and numeric addresses pass:
 * the owner of any other name can point it at 127.0.0.1 and read the answers
 * through a local browser (DNS rebinding). */
bool site_accepts_host(const struct site *site, const char *host);

#endif
