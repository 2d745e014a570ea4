/* One lookup for each name and one fetch for each seat, at most. */
#include "timesyncd/references/servers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/resolver.h"
#include "timesyncd/references/keyfetch.h"
#include "timesyncd/references/opener.h"
#include "timesyncd/references/server_files.h"

_Static_assert(CONFIG_SERVERS_MAX == LINEUP_SEATS &&
		       CONFIG_PATH_MAX == LINEUP_HOST_BYTES &&
		       RESOLVER_ADDRESS_BYTES == LINEUP_ADDRESS_BYTES,
	       "the lineup holds what is configured and resolved");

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
	struct lineup lineup;
	struct resolver *resolver;
	struct keyfetch_trust *trust; /* NULL: no NTS so far */
	struct jobs jobs[LINEUP_SEATS];
	ev_timer due;
	int64_t passed_s; /* the last cluster time with a bound; 0: none */
	char dir_words[SERVER_FILES_BYTES]; /* as last read */
	int dir_error;			    /* as last logged */
};

static void announce(struct servers *servers)
{
	servers->host.changed(servers->host.ctx);
	servers_tend(servers);
}

static void on_resolved(void *ctx, const struct resolver_answer *answer)
{
	struct jobs *jobs = ctx;
	struct lineup *lineup = &jobs->servers->lineup;

	jobs->lookup = NULL;
	if (answer->count > 0)
		lineup_resolved(lineup, jobs->index, answer->addresses,
				answer->count);
	else
		lineup_unresolved(lineup, jobs->index, answer->why);
	announce(jobs->servers);
}

static void on_fetched(void *ctx, const struct keyring_keys *keys,
		       const struct lineup_endpoint *target, const char *why)
{
	struct jobs *jobs = ctx;
	struct servers *servers = jobs->servers;
	struct lineup_seat *seat = &servers->lineup.seats[jobs->index];

	jobs->fetch = NULL;
	if (keys == NULL) {
		lineup_fetch_failed(&servers->lineup, seat, why);
	} else {
		lineup_fetched(&servers->lineup, seat, keys, target,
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
				servers->lineup.entries[jobs->index].name.host,
				on_resolved, jobs);
	if (jobs->lookup == NULL)
		lineup_unresolved(&servers->lineup, jobs->index,
				  "out of memory");
}

/* now: cluster time; empty without a bound. */
static void begin_fetch(struct servers *servers, struct jobs *jobs,
			struct interval now)
{
	struct lineup_seat *seat = &servers->lineup.seats[jobs->index];
	struct keyfetch_order order = {
		.host = servers->lineup.entries[seat->entry].name.host,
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
		lineup_fetch_failed(&servers->lineup, seat,
				    "cannot set up TLS");
}

/* Servers may be asked only every few minutes, so lookups do not wait for that.
 */
static void set_timer(struct servers *servers, int64_t raw_ns)
{
	int64_t due_ns = lineup_due_ns(&servers->lineup);

	ev_timer_stop(servers->loop, &servers->due);
	if (due_ns == INT64_MAX)
		return;
	ev_timer_set(&servers->due,
		     (due_ns > raw_ns ? (double)(due_ns - raw_ns) / 1e9 : 0) +
			     1e-3,
		     0);
	ev_timer_start(servers->loop, &servers->due);
}

static void on_due(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	servers_tend(timer->data);
}

void servers_tend(struct servers *servers)
{
	struct lineup *lineup = &servers->lineup;
	int64_t raw_ns = clock_raw_ns();
	struct interval now = timesync_clock_at(
		servers->host.clock(servers->host.ctx), raw_ns);

	if (!interval_is_empty(now))
		servers->passed_s = now.low_ns / NS_PER_SEC;
	for (uint32_t i = 0; i < lineup->entry_count; i++)
		if (lineup_begin_lookup(lineup, i, raw_ns))
			begin_lookup(servers, &servers->jobs[i]);
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (lineup_begin_fetch(lineup, &lineup->seats[i], raw_ns))
			begin_fetch(servers, &servers->jobs[i], now);
	set_timer(servers, raw_ns);
}

void servers_configure(struct servers *servers)
{
	const struct config *config = servers->config;
	struct config_servers list = config->time_sync.servers;
	struct lineup_name names[LINEUP_SEATS] = {0};

	if (servers->trust == NULL && config_uses_nts(servers->config))
		servers->trust =
			keyfetch_trust_new(servers->config->time_sync.nts_ca);
	server_files_append(servers->dir_words, &list);
	for (uint32_t i = 0; i < list.count; i++) {
		const struct config_server *server = &list.list[i];

		names[i] = (struct lineup_name){.port = server->port,
						.numeric = server->numeric,
						.pool = server->pool,
						.nts = server->nts,
						.poll_ns = server->poll_ns};
		memcpy(names[i].host, server->address, sizeof(names[i].host));
	}
	servers->lineup.min_seats = config->time_sync.min_peers_set
					    ? config->time_sync.min_peers
					    : 0;
	servers->lineup.max_seats = config->time_sync.max_peers_set
					    ? config->time_sync.max_peers
					    : 0;
	lineup_configure(&servers->lineup, names, list.count);
	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		struct jobs *jobs = &servers->jobs[i];

		resolver_cancel(jobs->lookup);
		jobs->lookup = NULL;
		if (servers->lineup.seats[i].ring.fetching)
			continue;
		keyfetch_cancel(jobs->fetch);
		jobs->fetch = NULL;
	}
	set_timer(servers, clock_raw_ns());
}

/* True: the servers of time_sync.servers_dir have changed. */
static bool read_dir(struct servers *servers)
{
	const char *dir = servers->config->time_sync.servers_dir;
	char words[SERVER_FILES_BYTES] = "";

	if (dir[0] == '\0')
		return false;
	const int fd = opener_open(servers->config, OPENER_SERVERS);

	if (fd < 0 && errno != EINPROGRESS && errno != servers->dir_error) {
		servers->dir_error = errno;
		log_warn("time_sync.servers_dir: cannot read all files in %s: "
			 "%s; the servers stay as they are",
			 dir, strerror(errno));
	}
	if (fd < 0)
		return false;
	const ssize_t bytes = pread(fd, words, sizeof(words) - 1, 0);

	close(fd);
	servers->dir_error = 0;
	if (bytes < 0 || strcmp(words, servers->dir_words) == 0)
		return false;
	memcpy(servers->dir_words, words, sizeof(words));
	return true;
}

bool servers_dir_row(const struct servers *servers, struct references_row *row)
{
	const char *words = servers->dir_words;
	const int error = servers->dir_error;

	*row = (struct references_row){
		.name = servers->config->time_sync.servers_dir};
	snprintf(row->why, sizeof(row->why), "servers_dir: %s",
		 error != 0 ? strerror(error) : "it names no server");
	return row->name[0] != '\0' &&
	       (error != 0 || words[strspn(words, " ")] == '\0');
}

void servers_look(struct servers *servers)
{
	if (read_dir(servers))
		servers_configure(servers);
	else if (!lineup_seat_spare(&servers->lineup, clock_raw_ns()))
		return;
	announce(servers);
}

struct lineup *servers_lineup(struct servers *servers)
{
	return &servers->lineup;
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
	ev_init(&servers->due, on_due);
	servers->due.data = servers;
	servers->lineup.story.line = story_line;
	servers->resolver = resolver_new(loop);
	if (servers->resolver == NULL) {
		free(servers);
		return NULL;
	}
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		servers->jobs[i] =
			(struct jobs){.servers = servers, .index = i};
	(void)read_dir(servers);
	servers_configure(servers);
	return servers;
}

void servers_free(struct servers *servers)
{
	if (servers == NULL)
		return;
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		keyfetch_cancel(servers->jobs[i].fetch);
	ev_timer_stop(servers->loop, &servers->due);
	resolver_free(servers->resolver);
	keyfetch_trust_free(servers->trust);
	explicit_bzero(servers, sizeof(*servers));
	free(servers);
}
