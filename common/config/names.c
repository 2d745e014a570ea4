/* The table of names, and the lookups that fill it. */
#include "common/config/names.h"

#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"

/* When the table is full, the name that was looked up longest ago leaves. */
#define NAMES_MAX     (CONFIG_CLIENTS_MAX + 64)
#define LOOKUP_GAP_NS NS_PER_SEC
#define AWAIT_SEC     1.0
#define TABLE_VERSION 1

struct name {
	char host[HOST_BYTES];
	char fault[64];			  /* of the last lookup; "": none */
	char listen[NAMES_ADDRESS_BYTES]; /* "": every address */
	uint16_t count;
	char addresses[NAMES_ADDRESSES_MAX][NAMES_ADDRESS_BYTES];
};

/* Exported as it is, up to the last name in use. */
static struct table {
	uint32_t version;
	uint32_t count;
	struct name names[NAMES_MAX];
} table;

static struct {
	struct resolver *resolver; /* NULL: another process looks names up */
	void (*changed)(void *ctx);
	void *ctx;
	uint64_t generation;
	uint32_t under_way;
	struct job {
		struct resolver_lookup *lookup;
		int64_t began_raw_ns; /* 0: never */
	} jobs[NAMES_MAX];	      /* one for each name of the table */
} server;

static struct name *find(const char *host)
{
	for (uint32_t i = 0; i < table.count; i++)
		if (strcmp(table.names[i].host, host) == 0)
			return &table.names[i];
	return NULL;
}

/* name->count: the name does not have this address. */
static uint32_t place_of(const struct name *name, const char *address)
{
	uint32_t at = 0;

	while (at < name->count && strcmp(name->addresses[at], address) != 0)
		at++;
	return at;
}

/* -- lookups --------------------------------------------------------------- */

static void cancel(struct job *job)
{
	server.under_way -= job->lookup != NULL;
	resolver_cancel(job->lookup);
	*job = (struct job){0};
}

static struct name *find_or_add(const char *host)
{
	struct name *name = find(host);
	uint32_t at = table.count;

	if (name != NULL)
		return name;
	if (at < NAMES_MAX) {
		table.count++;
	} else {
		at = 0;
		for (uint32_t i = 1; i < NAMES_MAX; i++)
			if (table.names[i].listen[0] == '\0' &&
			    server.jobs[i].began_raw_ns <
				    server.jobs[at].began_raw_ns)
				at = i;
	}
	cancel(&server.jobs[at]);
	name = memset(&table.names[at], 0, sizeof(*name));
	snprintf(name->host, sizeof(name->host), "%s", host);
	return name;
}

static bool take_fault(struct name *name, const char *why)
{
	if (strncmp(name->fault, why, sizeof(name->fault) - 1) == 0)
		return false;
	snprintf(name->fault, sizeof(name->fault), "%s", why);
	log_warn("cannot resolve %s: %s%s", name->host, why,
		 name->count > 0 ? "; its last address stays in use" : "");
	return true;
}

/* Name servers rotate their answers, so another order is no change. */
static bool take_addresses(struct name *name,
			   const struct resolver_answer *answer)
{
	const uint32_t count = answer->count < NAMES_ADDRESSES_MAX
				       ? answer->count
				       : NAMES_ADDRESSES_MAX;
	const bool is_first = name->count == 0 && name->fault[0] == '\0';
	uint32_t known = 0;

	for (uint32_t i = 0; i < answer->count; i++)
		known += place_of(name, answer->addresses[i]) < name->count;
	if (known == count && name->count == count && name->fault[0] == '\0')
		return false;
	name->fault[0] = '\0';
	name->count = (uint16_t)count;
	memcpy(name->addresses, answer->addresses,
	       count * sizeof(name->addresses[0]));
	if (!is_first)
		log_notice("%s resolves to %s%s now", name->host,
			   name->addresses[0], count > 1 ? " and others" : "");
	return true;
}

static void on_answer(void *ctx, const struct resolver_answer *answer)
{
	struct name *name = ctx;

	server.jobs[name - table.names].lookup = NULL;
	server.under_way--;
	if (answer->count == 0) {
		server.generation += take_fault(name, answer->why);
	} else if (take_addresses(name, answer)) {
		server.generation++;
		if (server.changed != NULL)
			server.changed(server.ctx);
	}
}

static void look_up(struct name *name)
{
	struct job *job = &server.jobs[name - table.names];
	const int64_t now_ns = clock_raw_ns();

	if (job->lookup != NULL || (job->began_raw_ns != 0 &&
				    now_ns - job->began_raw_ns < LOOKUP_GAP_NS))
		return;
	job->began_raw_ns = now_ns;
	job->lookup =
		resolver_lookup(server.resolver, name->host, on_answer, name);
	server.under_way += job->lookup != NULL;
}

static void ask_supervisor(const char *host)
{
	char text[HOST_BYTES + 16];

	snprintf(text, sizeof(text), "X_LOOKUP=%s", host);
	process_notify(text);
}

static void (*ask_elsewhere)(const char *host) = ask_supervisor;

void names_ask_by(void (*ask)(const char *host))
{
	ask_elsewhere = ask;
}

void names_ask(const char *host)
{
	if (host[0] == '\0' || host_is_numeric(host))
		return;
	if (server.resolver != NULL)
		look_up(find_or_add(host));
	else
		ask_elsewhere(host);
}

static void ask_if_missing(const char *host)
{
	if (names_address(host, 0) == NULL)
		names_ask(host);
}

void names_ask_missing(const struct config *config)
{
	for (uint32_t i = 0; i < config->node_count; i++)
		ask_if_missing(config->nodes[i].address);
	if (config->is_client) {
		for (uint32_t i = 0; i < config->client_count; i++)
			ask_if_missing(config->clients[i].address);
		return;
	}
	if (config->grpc.port != 0)
		ask_if_missing(config->grpc.address);
	if (config->metrics.enabled)
		ask_if_missing(config->metrics.address);
}

void names_serve(struct ev_loop *loop, void (*changed)(void *ctx), void *ctx)
{
	server.resolver = resolver_new(loop);
	if (server.resolver == NULL)
		log_error("cannot resolve host names: out of memory");
	server.changed = changed;
	server.ctx = ctx;
}

void names_stop(void)
{
	for (uint32_t i = 0; i < table.count; i++)
		cancel(&server.jobs[i]);
	resolver_free(server.resolver);
	server.resolver = NULL;
	server.changed = NULL;
}

static void on_patience_ended(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
}

void names_await(const struct config *config)
{
	struct ev_loop *loop = ev_loop_new(EVFLAG_NOENV);
	ev_timer patience;

	if (loop == NULL)
		return;
	names_serve(loop, NULL, NULL);
	names_ask_missing(config);
	ev_timer_init(&patience, on_patience_ended, AWAIT_SEC, 0.);
	ev_timer_start(loop, &patience);
	while (server.under_way > 0 && ev_is_active(&patience))
		ev_run(loop, EVRUN_ONCE);
	names_stop();
	ev_loop_destroy(loop);
}

/* -- answers --------------------------------------------------------------- */

const char *names_address(const char *host, uint32_t i)
{
	const struct name *name = find(host);

	if (name == NULL)
		return i == 0 && host_is_numeric(host) ? host : NULL;
	return i < name->count ? name->addresses[i] : NULL;
}

bool names_is_pending(const char *host)
{
	const struct name *name = find(host);

	return names_address(host, 0) == NULL &&
	       (name == NULL || name->fault[0] == '\0');
}

const char *names_fault(const char *host)
{
	const struct name *name = find(host);

	if (name != NULL && name->fault[0] != '\0')
		return name->fault;
	return names_address(host, 0) == NULL
		       ? "no name server has answered yet"
		       : NULL;
}

bool names_pick(const char *host, bool failed,
		char address[NAMES_ADDRESS_BYTES])
{
	const struct name *name = find(host);
	const char *next;
	uint32_t at = 0;

	CHECK(host != NULL);
	if (name != NULL && (at = place_of(name, address)) < name->count)
		at += failed;
	next = names_address(host, at);
	if (next == NULL)
		next = names_address(host, 0);
	snprintf(address, NAMES_ADDRESS_BYTES, "%s", next != NULL ? next : "");
	if (failed || next == NULL)
		names_ask(host);
	return address[0] != '\0';
}

/* "::" takes IPv4 too, unless the host lacks IPv6 or has set bindv6only. */
static const char *every_address(void)
{
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int only = 1;
	socklen_t bytes = sizeof(only);

	if (fd < 0)
		return "0.0.0.0";
	(void)getsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only, &bytes);
	close(fd);
	return only ? "0.0.0.0" : "::";
}

const char *names_listen(const char *host)
{
	const struct name *name = find(host);

	if (name != NULL && name->listen[0] != '\0')
		return name->listen;
	return host_is_numeric(host) ? host : every_address();
}

bool names_set_listen(const char *host, const char *address)
{
	struct name *name = find(host);

	if (name == NULL || strcmp(name->listen, address) == 0)
		return false;
	snprintf(name->listen, sizeof(name->listen), "%s", address);
	server.generation++;
	return true;
}

/* -- from the supervisor to its daemons ------------------------------------ */

static size_t table_bytes(void)
{
	return offsetof(struct table, names) +
	       table.count * sizeof(struct name);
}

uint64_t names_generation(void)
{
	return server.generation;
}

int names_export(void)
{
	int fd = memfd_create("names", MFD_CLOEXEC);

	table.version = TABLE_VERSION;
	if (fd >= 0 &&
	    write(fd, &table, table_bytes()) == (ssize_t)table_bytes())
		return fd;
	log_errno("addresses for the daemons");
	if (fd >= 0)
		close(fd);
	return -1;
}

static bool is_sound(struct name *name)
{
	name->host[HOST_BYTES - 1] = '\0';
	name->fault[sizeof(name->fault) - 1] = '\0';
	name->listen[NAMES_ADDRESS_BYTES - 1] = '\0';
	for (uint32_t i = 0; i < NAMES_ADDRESSES_MAX; i++)
		name->addresses[i][NAMES_ADDRESS_BYTES - 1] = '\0';
	return name->count <= NAMES_ADDRESSES_MAX;
}

void names_import(int fd)
{
	ssize_t bytes = pread(fd, &table, sizeof(table), 0);
	bool sound = table.version == TABLE_VERSION &&
		     table.count <= NAMES_MAX &&
		     bytes == (ssize_t)table_bytes();

	for (uint32_t i = 0; sound && i < table.count; i++)
		sound = is_sound(&table.names[i]);
	if (sound)
		return;
	table.count = 0;
	log_error("cannot read the supervisor's addresses of host names; "
		  "restart the node");
}
