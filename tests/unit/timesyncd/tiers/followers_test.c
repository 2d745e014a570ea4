/* The server's side of the followers' packets, without a socket: who is
 * answered, how often, and with how many bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "proto/address.h"
#include "timesyncd/tiers/followers.h"

static struct config config;
static struct node_key server_key, keys[3]; /* the last is a stranger's */
static struct auth auths[3];
static struct followers *server;
static int64_t now_ns;
static uint8_t sent[TIERPACKET_BYTES];
static size_t sent_bytes;
static uint32_t sent_count;

struct asker {
	uint32_t key, boot;
	uint16_t port;
	uint64_t counter;
	uint8_t cookie[TIMEPACKET_BOOT_BYTES];
	struct udp_datagram last;
};

static const struct timesync_clock *host_clock(void *ctx)
{
	static const struct timesync_clock clock = {.epoch = 7};

	(void)ctx;
	return &clock;
}

static const struct shiftline_guarantee *host_guarantee(void *ctx)
{
	static const struct shiftline_guarantee guarantee = {.epoch = 7};

	(void)ctx;
	return &guarantee;
}

/* The largest that there is. */
static struct follower_offer host_offer(void *ctx)
{
	(void)ctx;
	return (struct follower_offer){.tier = 2,
				       .quality = TIMESYNC_SYNCED,
				       .epoch = 7,
				       .carrier = UINT32_MAX,
				       .site = 1,
				       .distance_ns = INT64_MAX,
				       .above_count = FOLLOWER_ABOVE_MAX};
}

static void host_describe(void *ctx, DistributedFs__TimeHost *host)
{
	(void)ctx;
	distributed_fs__time_host__init(host);
}

static void host_send(void *ctx, const uint8_t *packet, size_t bytes,
		      const struct sockaddr_storage *to, socklen_t to_bytes,
		      bool stamped)
{
	(void)ctx, (void)to, (void)to_bytes, (void)stamped;
	assert_true(bytes <= TIERPACKET_BYTES);
	memcpy(sent, packet, bytes);
	sent_bytes = bytes;
	sent_count++;
}

static int begin(void **state)
{
	const struct followers_host host = {.clock = host_clock,
					    .guarantee = host_guarantee,
					    .offer = host_offer,
					    .describe = host_describe,
					    .send = host_send};

	(void)state;
	keys_init();
	config = (struct config){
		.self = "n1", .cluster_id = "c", .client_count = 2};
	assert_int_equal(keys_generate(&server_key), RFS_ERR_OK);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(keys_generate(&keys[i]), RFS_ERR_OK);
		assert_int_equal(auth_init(&auths[i], &keys[i],
					   server_key.public_key, "c"),
				 RFS_ERR_OK);
		snprintf(config.clients[i].name, CONFIG_NAME_MAX, "client%d",
			 i);
		memcpy(config.clients[i].key, keys[i].public_key,
		       KEY_PUBLIC_BYTES);
	}
	server = followers_new(&server_key, &host);
	now_ns = clock_raw_ns() + 60 * NS_PER_SEC;
	followers_configure(server, &config, now_ns);
	return 0;
}

static int end(void **state)
{
	(void)state;
	followers_free(server);
	return 0;
}

/* The kind of the one packet that comes back; 0: silence. */
static int deliver(struct asker *asker)
{
	struct udp_datagram *datagram = &asker->last;
	struct timepacket_head head;

	assert_true(address_parse("127.0.0.1", asker->port, &datagram->from,
				  &datagram->from_bytes));
	assert_true(tierpacket_head(datagram->data, TIERPACKET_BYTES, &head));
	sent_count = 0;
	followers_take(server, &head, datagram, now_ns);
	if (sent_count == 0)
		return 0;
	assert_int_equal(sent_count, 1);
	assert_true(tierpacket_head(sent, sent_bytes, &head));
	if (head.kind == TIERPACKET_COOKIE) {
		DistributedFs__TierBody *body = tierpacket_open(sent, &head);

		assert_true(tierpacket_is_authentic(sent, &auths[asker->key],
						    &head));
		memcpy(asker->cookie, body->cookie.data, sizeof(asker->cookie));
		tierpacket_free(body);
	}
	return head.kind;
}

static int request(struct asker *asker, int kind, uint32_t place)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	DistributedFs__TimeHost host = DISTRIBUTED_FS__TIME_HOST__INIT;
	struct timepacket_head head = {
		.kind = (uint8_t)kind,
		.from = tierpacket_key_tag(keys[asker->key].public_key),
		.to = tierpacket_tag("c", "n1"),
		.counter = ++asker->counter,
		.nonce = 1,
	};

	memcpy(head.from_boot, &asker->boot, sizeof(asker->boot));
	memcpy(head.to_boot, asker->cookie, sizeof(head.to_boot));
	host.poll_ns = NS_PER_SEC;
	body.host = &host;
	body.place = place;
	tierpacket_seal(asker->last.data, &auths[asker->key], &head, &body);
	return deliver(asker);
}

static int ask(struct asker *asker)
{
	return request(asker, TIERPACKET_ASK, 0);
}

static void join(struct asker *asker)
{
	assert_int_equal(ask(asker), TIERPACKET_COOKIE);
	assert_int_equal(ask(asker), TIERPACKET_ANSWER);
}

static void a_request_gets_the_time_once(void **state)
{
	struct asker asker = {.port = 1};

	(void)state;
	join(&asker);
	assert_int_equal(deliver(&asker), 0);
	now_ns += FOLLOWERS_COOKIE_NS - 1;
	followers_expire(server, now_ns);
	assert_int_equal(deliver(&asker), 0);
	now_ns += FOLLOWERS_COOKIE_NS;
	followers_expire(server, now_ns);
	assert_int_equal(deliver(&asker), TIERPACKET_COOKIE);
	assert_int_equal(followers_counters(server).following, 0);
}

static void a_cookie_holds_for_one_address(void **state)
{
	struct asker asker = {.port = 1};

	(void)state;
	join(&asker);
	asker.port = 2;
	join(&asker);
	assert_int_equal(followers_counters(server).following, 1);
}

static void no_changed_byte_gets_the_time(void **state)
{
	struct asker asker = {.port = 1};

	(void)state;
	join(&asker);
	for (size_t at = 8; at < TIERPACKET_BYTES; at++) {
		int kind;

		asker.last.data[at] ^= 1;
		kind = deliver(&asker);
		assert_true(kind == 0 || kind == TIERPACKET_REFUSAL);
		asker.last.data[at] ^= 1;
	}
	assert_int_equal(followers_counters(server).refused_replay, 0);
}

static void strangers_get_a_few_short_refusals(void **state)
{
	struct asker asker = {.key = 2, .port = 1};
	uint32_t refusals = 0;

	(void)state;
	for (int i = 0; i < 100; i++)
		refusals += ask(&asker) == TIERPACKET_REFUSAL;
	assert_int_equal(refusals, 20);
	assert_int_equal(sent_bytes, TIERPACKET_REFUSAL_BYTES);
}

static void a_follower_that_floods_costs_the_others_nothing(void **state)
{
	struct asker flooder = {.port = 1}, other = {.boot = 1, .port = 2};
	uint32_t answers = 0;

	(void)state;
	join(&flooder);
	for (int i = 0; i < 200; i++)
		answers += ask(&flooder) != 0;
	assert_int_equal(answers, 64);
	join(&other);
}

static void a_request_earns_one_nudge(void **state)
{
	struct asker asker = {.port = 1};

	(void)state;
	join(&asker);
	sent_count = 0;
	followers_nudge(server);
	followers_nudge(server);
	assert_int_equal(sent_count, 1);
}

static void a_reload_ends_only_the_sessions_of_removed_keys(void **state)
{
	struct asker stays = {.port = 1}, goes = {.key = 1, .port = 2};

	(void)state;
	join(&stays);
	join(&goes);
	config.client_count = 1;
	followers_configure(server, &config, now_ns);
	assert_int_equal(followers_counters(server).following, 1);
	assert_int_equal(ask(&stays), TIERPACKET_ANSWER);
	assert_int_equal(ask(&goes), TIERPACKET_REFUSAL);
}

static uint32_t count_listed(struct asker *asker)
{
	uint32_t place = 0, count = 0;
	struct timepacket_head head;

	do {
		DistributedFs__TierBody *body;

		now_ns += 5 * NS_PER_MS;
		assert_int_equal(request(asker, TIERPACKET_LIST, place),
				 TIERPACKET_HOSTS);
		assert_true(tierpacket_head(sent, sent_bytes, &head));
		body = tierpacket_open(sent, &head);
		count += (uint32_t)body->n_entries;
		place = body->place;
		tierpacket_free(body);
	} while (place != 0);
	return count;
}

static void one_key_cannot_fill_the_table_against_another(void **state)
{
	struct asker late = {.boot = FOLLOWERS_MAX, .port = 1};
	struct asker other = {.key = 1, .port = 2};

	(void)state;
	for (uint32_t i = 0; i < FOLLOWERS_MAX; i++, now_ns += 3 * NS_PER_MS)
		join(&(struct asker){.boot = i, .port = 1});
	assert_int_equal(ask(&late), TIERPACKET_COOKIE);
	assert_int_equal(ask(&late), TIERPACKET_REFUSAL);
	join(&other);
	assert_int_equal(count_listed(&other), FOLLOWERS_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_request_gets_the_time_once),
		TEST(a_cookie_holds_for_one_address),
		TEST(no_changed_byte_gets_the_time),
		TEST(strangers_get_a_few_short_refusals),
		TEST(a_follower_that_floods_costs_the_others_nothing),
		TEST(a_request_earns_one_nudge),
		TEST(a_reload_ends_only_the_sessions_of_removed_keys),
		TEST(one_key_cannot_fill_the_table_against_another),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
