/* One lookup for each name and one fetch for each seat, at most. */
#include "timesyncd/servers.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/resolver.h"
#include "timesyncd/keyfetch.h"

_Static_assert(CONFIG_SERVERS_MAX == ROSTER_SEATS &&
		       CONFIG_PATH_MAX == ROSTER_HOST_BYTES &&
		       RESOLVER_ADDRESS_BYTES == ROSTER_ADDRESS_BYTES,
	       "the roster holds what is configured and resolved");

/* For the entry and the seat with this index. */
struct jobs {
	struct servers *servers;
	uint32_t index;
	struct resolver_lookup *lookup;
	struct keyfetch *fetch;
};

struct servers {
	struct ev_loop *loop;
	const struct config *config;
	struct servers_host host;
	struct roster roster;
	struct resolver *resolver;
	struct keyfetch_trust *trust; /* NULL: no NTS so far */
	struct jobs jobs[ROSTER_SEATS];
	int64_t passed_s; /* the last cluster time with a bound; 0: none */
};

static void announce(struct servers *servers)
{
	servers->host.changed(servers->host.ctx);
	servers_tend(servers);
}

static void on_resolved(void *ctx, const struct resolver_answer *answer)
{
	struct jobs *jobs = ctx;
	struct roster *roster = &jobs->servers->roster;

	jobs->lookup = NULL;
	if (answer->count > 0)
		roster_resolved(roster, jobs->index, answer->addresses,
				answer->count);
	else
		roster_unresolved(roster, jobs->index, answer->why);
	announce(jobs->servers);
}

static void on_fetched(void *ctx, const struct keyring_keys *keys,
		       const struct roster_endpoint *target, const char *why)
{
	struct jobs *jobs = ctx;
	struct servers *servers = jobs->servers;
	struct roster_seat *seat = &servers->roster.seats[jobs->index];

	jobs->fetch = NULL;
	if (keys == NULL) {
		roster_fetch_failed(&servers->roster, seat, why);
	} else {
		roster_fetched(&servers->roster, seat, keys, target,
			       clock_raw_ns());
		if (seat->ring.keys.not_before_s < servers->passed_s)
			seat->ring.keys.not_before_s = servers->passed_s;
	}
	announce(servers);
}

static void begin_lookup(struct servers *servers, struct jobs *jobs)
{
	jobs->lookup =
		resolver_lookup(servers->resolver,
				servers->roster.entries[jobs->index].name.host,
				on_resolved, jobs);
	if (jobs->lookup == NULL)
		roster_unresolved(&servers->roster, jobs->index,
				  "out of memory");
}

/* now: cluster time; empty without a bound. */
static void begin_fetch(struct servers *servers, struct jobs *jobs,
			struct interval now)
{
	struct roster_seat *seat = &servers->roster.seats[jobs->index];
	struct keyfetch_order order = {
		.host = servers->roster.entries[seat->entry].name.host,
		.where = seat->where,
		.clock = KEYFETCH_CLUSTER_TIME,
		.unix_ns = now.high_ns,
		.attempt = seat->ring.attempts - 1,
		.done = on_fetched,
		.ctx = jobs,
	};

	if (interval_is_empty(now)) {
		order.clock = servers->config->time_sync.nts_bootstrap
				      ? KEYFETCH_NO_CLOCK
				      : KEYFETCH_WALL_CLOCK;
		order.unix_ns = clock_wall_ns();
	}
	if (servers->trust != NULL)
		jobs->fetch = keyfetch_begin(servers->loop, servers->trust,
					     servers->resolver, &order);
	if (jobs->fetch == NULL)
		roster_fetch_failed(&servers->roster, seat,
				    "cannot set up TLS");
}

void servers_tend(struct servers *servers)
{
	struct roster *roster = &servers->roster;
	int64_t raw_ns = clock_raw_ns();
	struct interval now = timesync_clock_at(
		servers->host.clock(servers->host.ctx), raw_ns);

	if (!interval_is_empty(now))
		servers->passed_s = now.low_ns / NS_PER_SEC;
	for (uint32_t i = 0; i < roster->entry_count; i++)
		if (roster_begin_lookup(roster, i, raw_ns))
			begin_lookup(servers, &servers->jobs[i]);
	for (uint32_t i = 0; i < ROSTER_SEATS; i++)
		if (roster_begin_fetch(roster, &roster->seats[i], raw_ns))
			begin_fetch(servers, &servers->jobs[i], now);
}

void servers_configure(struct servers *servers)
{
	const struct config_servers *list = &servers->config->time_sync.servers;
	struct roster_name names[ROSTER_SEATS] = {0};

	if (servers->trust == NULL && config_uses_nts(servers->config))
		servers->trust =
			keyfetch_trust_new(servers->config->time_sync.nts_ca);
	for (uint32_t i = 0; i < list->count; i++) {
		const struct config_server *server = &list->list[i];

		names[i] = (struct roster_name){.port = server->port,
						.numeric = server->numeric,
						.pool = server->pool,
						.nts = server->nts};
		memcpy(names[i].host, server->address, sizeof(names[i].host));
	}
	roster_configure(&servers->roster, names, list->count);
	for (uint32_t i = 0; i < ROSTER_SEATS; i++) {
		struct jobs *jobs = &servers->jobs[i];

		resolver_cancel(jobs->lookup);
		jobs->lookup = NULL;
		if (servers->roster.seats[i].ring.fetching)
			continue;
		keyfetch_cancel(jobs->fetch);
		jobs->fetch = NULL;
	}
}

struct roster *servers_roster(struct servers *servers)
{
	return &servers->roster;
}

static void story_line(void *ctx, const char *text)
{
	(void)ctx;
	log_notice("%s", text);
}

struct servers *servers_new(struct ev_loop *loop, const struct config *config,
			    const struct servers_host *host)
{
	struct servers *servers = calloc(1, sizeof(*servers));

	if (servers == NULL)
		return NULL;
	servers->loop = loop;
	servers->config = config;
	servers->host = *host;
	servers->roster.story.line = story_line;
	servers->resolver = resolver_new(loop);
	if (servers->resolver == NULL) {
		free(servers);
		return NULL;
	}
	for (uint32_t i = 0; i < ROSTER_SEATS; i++)
		servers->jobs[i] =
			(struct jobs){.servers = servers, .index = i};
	servers_configure(servers);
	return servers;
}

void servers_free(struct servers *servers)
{
	if (servers == NULL)
		return;
	for (uint32_t i = 0; i < ROSTER_SEATS; i++)
		keyfetch_cancel(servers->jobs[i].fetch);
	resolver_free(servers->resolver);
	keyfetch_trust_free(servers->trust);
	explicit_bzero(servers, sizeof(*servers));
	free(servers);
}
