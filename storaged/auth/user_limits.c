/* One small record for each user who was ever connected, and one for all. */
#include "storaged/auth/user_limits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/units.h"

#define BUCKETS	       256u
#define ROOTS_PART     8u /* root alone may take the last eighth of a total */
#define RECOUNT_NS     NS_PER_SEC
#define RECOUNT_ALL_NS (10 * NS_PER_SEC)

struct share {
	struct user_limits *limits;
	struct share *next;
	uint32_t uid;
	char client[CONFIG_NAME_MAX]; /* a remote one; else empty */
	uint64_t count[SHARE_KINDS];
	int64_t counted_raw_ns[SHARE_KINDS]; /* 0: never */
};

struct user_limits {
	const struct config *config;
	uint64_t clients_max;
	struct share all; /* uid unused */
	struct share *buckets[BUCKETS];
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

void user_limits_free(struct user_limits *limits)
{
	if (!limits)
		return;
	for (uint32_t i = 0; i < BUCKETS; i++) {
		while (limits->buckets[i]) {
			struct share *share = limits->buckets[i];

			limits->buckets[i] = share->next;
			free(share);
		}
	}
	free(limits);
}

static struct share *find_or_add(struct user_limits *limits, uint32_t uid,
				 const char *client)
{
	struct share **bucket = &limits->buckets[uid % BUCKETS];

	for (struct share *share = *bucket; share; share = share->next)
		if (share->uid == uid && strcmp(share->client, client) == 0)
			return share;

	struct share *made = calloc(1, sizeof(*made));

	CHECK(made != NULL);
	made->limits = limits;
	made->uid = uid;
	snprintf(made->client, sizeof(made->client), "%s", client);
	made->next = *bucket;
	*bucket = made;
	return made;
}

struct share *share_of(struct user_limits *limits, uint32_t uid)
{
	return find_or_add(limits, uid, "");
}

struct share *share_of_client(struct user_limits *limits, const char *name)
{
	return find_or_add(limits, UINT32_MAX, name);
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
		snprintf(whose, sizeof(whose), "uid %" PRIu32, share->uid);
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
