/* Counts usage in one record for each user who was ever connected, and one for
 * all. */
#include "storaged/auth/user_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/keyhash.h"
#include "common/table.h"
#include "common/units.h"

#define ROOTS_PART     8u /* root alone may take the last eighth of a total */
#define RECOUNT_NS     NS_PER_SEC
#define RECOUNT_ALL_NS (10 * NS_PER_SEC)

struct share {
	struct user_limits *limits;
	struct table_link link;
	uint64_t uid;
	char client[CONFIG_NAME_MAX]; /* a remote one; else empty */
	uint64_t count[SHARE_KINDS];
	int64_t counted_raw_ns[SHARE_KINDS]; /* 0: never */
};

struct user_limits {
	const struct config *config;
	uint64_t clients_max;
	struct share all;     /* uid unused */
	struct table users;   /* by uid */
	struct table clients; /* remote ones, by name */
	uint64_t refused[SHARE_KINDS];
};

/* For messages; options as in raftfs.conf(5). */
static const struct {
	const char *what;
	const char *option;
	const char *advice;
} words[SHARE_KINDS] = {
	[SHARE_CLIENTS] = {"connections to a node", "clients",
			   "end programs that use it"},
	[SHARE_FLIGHT] = {"of requests and answers under way at a node",
			  "flight", "read the answers first"},
	[SHARE_SESSIONS] = {"sessions in the cluster", "sessions",
			    "end programs that use it"},
	[SHARE_FILES] = {"open files in the cluster", "open_files",
			 "close some"},
};

struct user_limits *user_limits_new(const struct config *config,
				    uint64_t clients_max)
{
	struct user_limits *limits = calloc(1, sizeof(*limits));

	if (!limits)
		return NULL;
	limits->config = config;
	limits->clients_max = clients_max;
	limits->all.limits = limits;
	return limits;
}

static void free_shares(struct table *table)
{
	struct share *share;

	while ((share = table_shift(table)))
		free(share);
	table_fini(table);
}

void user_limits_free(struct user_limits *limits)
{
	if (!limits)
		return;
	free_shares(&limits->users);
	free_shares(&limits->clients);
	free(limits);
}

static struct share *new_share(struct user_limits *limits, uint32_t uid)
{
	struct share *share = calloc(1, sizeof(*share));

	CHECK(share != NULL);
	share->limits = limits;
	share->uid = uid;
	return share;
}

struct share *share_of(struct user_limits *limits, uint32_t uid)
{
	struct share *share = table_find(&limits->users, uid);

	if (share)
		return share;
	share = new_share(limits, uid);
	CHECK(table_add(&limits->users, share, &share->link, &share->uid));
	return share;
}

struct share *share_of_client(struct user_limits *limits, const char *name)
{
	const size_t bytes = strnlen(name, CONFIG_NAME_MAX - 1);
	const uint64_t hash = keyhash(name, bytes);
	struct share *share =
		table_find_key(&limits->clients, name, bytes, hash);

	if (share)
		return share;
	share = new_share(limits, UINT32_MAX);
	memcpy(share->client, name, bytes);
	CHECK(table_add_key(&limits->clients, share, &share->link,
			    share->client, bytes, hash));
	return share;
}

struct share *share_of_all(struct user_limits *limits)
{
	return &limits->all;
}

static struct config_limit limit_of(const struct user_limits *limits,
				    enum share_kind kind)
{
	struct config_limit limit;

	switch (kind) {
	case SHARE_CLIENTS:
		limit = limits->config->storage.clients;
		if (limit.total == 0 || limit.total > limits->clients_max)
			limit.total = limits->clients_max;
		return limit;
	case SHARE_FLIGHT:
		return limits->config->storage.flight;
	case SHARE_SESSIONS:
		return limits->config->storage.sessions;
	default:
		return limits->config->storage.open_files;
	}
}

static bool exceeds(uint64_t count, uint64_t more, uint64_t limit)
{
	return limit > 0 && (count > limit || more > limit - count);
}

/* From the section of a remote client; 0: none is set there. */
static uint64_t client_limit(const struct share *share, enum share_kind kind)
{
	const struct config_client *client =
		share->client[0] ? config_client_named(share->limits->config,
						       share->client)
				 : NULL;

	if (!client)
		return 0;
	const uint64_t limits[SHARE_KINDS] = {
		[SHARE_CLIENTS] = client->connections,
		[SHARE_FLIGHT] = client->flight,
		[SHARE_SESSIONS] = client->sessions,
		[SHARE_FILES] = client->open_files,
	};

	return limits[kind];
}

/* One user alone never brings all others to their limit. */
uint64_t share_limit(const struct share *share, enum share_kind kind)
{
	struct config_limit limit = limit_of(share->limits, kind);
	uint64_t own = client_limit(share, kind);

	if (own > 0)
		limit.per_user = own;
	if (limit.total > 0 &&
	    (limit.per_user == 0 || limit.per_user > limit.total / 2))
		return limit.total / 2;
	return limit.per_user;
}

static bool exceeds_own(const struct share *share, enum share_kind kind,
			uint64_t more)
{
	return share->uid != 0 &&
	       exceeds(share->count[kind], more, share_limit(share, kind));
}

/* Up to where this user may bring the total. */
static uint64_t total_for(const struct share *share, enum share_kind kind)
{
	uint64_t total = limit_of(share->limits, kind).total;

	return share->uid == 0 ? total : total - total / ROOTS_PART;
}

bool share_allows(const struct share *share, enum share_kind kind,
		  uint64_t more)
{
	return !exceeds_own(share, kind, more) &&
	       !exceeds(share->limits->all.count[kind], more,
			total_for(share, kind));
}

static void count(uint64_t *counted, int64_t change)
{
	if (change < 0 && *counted < (uint64_t)-change)
		*counted = 0;
	else
		*counted += (uint64_t)change;
}

void share_add(struct share *share, enum share_kind kind, int64_t change)
{
	count(&share->count[kind], change);
	count(&share->limits->all.count[kind], change);
}

uint64_t share_count(const struct share *share, enum share_kind kind)
{
	return share->count[kind];
}

bool share_is_counted(const struct share *share, enum share_kind kind)
{
	return share->counted_raw_ns[kind] != 0;
}

bool share_is_due(const struct share *share, enum share_kind kind,
		  int64_t now_raw_ns)
{
	int64_t every_ns =
		share == &share->limits->all ? RECOUNT_ALL_NS : RECOUNT_NS;

	return !share_is_counted(share, kind) ||
	       now_raw_ns - share->counted_raw_ns[kind] >= every_ns;
}

void share_set(struct share *share, enum share_kind kind, uint64_t counted,
	       int64_t now_raw_ns)
{
	if (share == &share->limits->all)
		share->count[kind] = counted;
	else
		share_add(share, kind, (int64_t)(counted - share->count[kind]));
	share->counted_raw_ns[kind] = now_raw_ns;
}

void share_refuse(struct share *share, enum share_kind kind, uint64_t more,
		  char reason[SHARE_REASON_BYTES])
{
	bool own = exceeds_own(share, kind, more);
	uint64_t limit =
		own ? share_limit(share, kind) : total_for(share, kind);
	char amount[24], whose[32] = "all users together";

	if (kind == SHARE_FLIGHT)
		units_format_size(limit, amount, sizeof(amount));
	else
		snprintf(amount, sizeof(amount), "%" PRIu64, limit);
	if (own)
		snprintf(whose, sizeof(whose), "uid %" PRIu64, share->uid);
	if (own && share->client[0])
		snprintf(reason, SHARE_REASON_BYTES,
			 "client %s may have %s %s (client.%s): %s",
			 share->client, amount, words[kind].what,
			 kind == SHARE_CLIENTS ? "connections"
					       : words[kind].option,
			 words[kind].advice);
	else
		snprintf(reason, SHARE_REASON_BYTES,
			 "%s may have %s %s (storage.%s_%s): %s", whose, amount,
			 words[kind].what, words[kind].option,
			 own ? "per_user" : "max",
			 own ? words[kind].advice : "try again later");
	share->limits->refused[kind]++;
}

uint64_t user_limits_refused(const struct user_limits *limits,
			     enum share_kind kind)
{
	return limits->refused[kind];
}
