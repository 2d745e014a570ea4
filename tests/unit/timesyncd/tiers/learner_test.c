/* A follower fetches the members from a server, without sockets. The follower
 * knows the node n1 and the relay r1; one server plays either. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "timesyncd/tiers/followers.h"
#include "timesyncd/tiers/learner.h"
#include "timesyncd/tiers/rollfeed.h"

#define N1 1u

static struct config file, config;
static struct node_key own_key, server_key;
static struct ev_loop *loop;
static struct followers *server;
static struct sources *sources;
static struct learner learner;
static struct membership members;
static struct membership_image image;
static struct udp_datagram in_flight;
static char own_dir[CONFIG_PATH_MAX + 16];

static void send_packet(void *ctx, const uint8_t *packet, size_t bytes,
			const struct sockaddr_storage *to, socklen_t to_bytes,
			bool stamped)
{
	(void)ctx, (void)stamped;
	memcpy(in_flight.data, packet, bytes);
	in_flight.bytes = bytes;
	in_flight.from = *to; /* and so the answer comes from there */
	in_flight.from_bytes = to_bytes;
}

static struct follower_offer make_offer(void *ctx)
{
	(void)ctx;
	return (struct follower_offer){.tier = 1, .quality = TIMESYNC_SYNCED};
}

static void on_fetched(void *ctx, uint32_t id,
		       const DistributedFs__TierBody *body)
{
	learner_fetched(ctx, id, body);
}

/* Returns how many packets have travelled. */
static int deliver(int packets_max)
{
	struct timepacket_head head;
	int count = 0;

	for (; in_flight.bytes > 0 && count < packets_max; count++) {
		const struct udp_datagram datagram = in_flight;

		in_flight.bytes = 0;
		assert_true(
			tierpacket_head(datagram.data, datagram.bytes, &head));
		if (head.kind == TIERPACKET_LIST)
			followers_take(server, &head, &datagram,
				       clock_raw_ns());
		else
			(void)sources_take(sources, &head, &datagram,
					   clock_raw_ns());
	}
	return count;
}

static void tell(uint64_t index)
{
	members.index = index;
	membership_encode(&members, "c", &image);
	followers_set_members(server, &members,
			      (struct bytes){image.data, image.bytes});
}

static void configure(void)
{
	config = file;
	learner_configure(&learner, sources, &config);
	sources_configure(sources, &config);
}

/* The server's file has no client section: the follower has joined. */
static void admit(size_t client_count)
{
	static struct config node;
	DistributedFs__RollClient client = {
		.name = "web", .key = {KEY_PUBLIC_BYTES, own_key.public_key}};
	DistributedFs__RollClient *clients[] = {&client};
	DistributedFs__Roll roll = {.n_clients = client_count,
				    .clients = clients};

	node = (struct config){.self = "n1", .cluster_id = "c"};
	rollfeed_add_clients(&(struct rollfeed){.roll = &roll}, &node);
	followers_configure(server, &node, clock_raw_ns());
}

static void make_members(void)
{
	members = (struct membership){.count = CONFIG_NODES_MAX};
	for (uint32_t i = 0; i < members.count; i++) {
		struct config_node *node = &members.nodes[i];

		*node = (struct config_node){.id = i + 1,
					     .raft_port = 1,
					     .storage_port = 2,
					     .time_port = 3};
		snprintf(node->name, sizeof(node->name), "n%u", i + 1);
		snprintf(node->address, sizeof(node->address), "127.0.0.%u",
			 i + 1);
		assert_int_equal(keys_generate(&server_key), RFS_ERR_OK);
		memcpy(node->key, server_key.public_key, sizeof(node->key));
	}
	assert_int_equal(keys_generate(&server_key), RFS_ERR_OK);
	memcpy(members.nodes[0].key, server_key.public_key, KEY_PUBLIC_BYTES);
}

static int begin(void **state)
{
	(void)state;
	keys_init();
	assert_int_equal(keys_generate(&own_key), RFS_ERR_OK);
	make_members();
	file = (struct config){
		.self = "web",
		.cluster_id = "c",
		.data_dir = "/tmp/learner-XXXXXX",
		.nodes = {members.nodes[0]},
		.node_count = 1,
		.clients = {{.name = "r1",
			     .address = "127.0.0.99",
			     .time_port = 3}},
		.client_count = 1,
	};
	assert_non_null(mkdtemp(file.data_dir));
	snprintf(own_dir, sizeof(own_dir), "%s/timesyncd", file.data_dir);
	assert_int_equal(mkdir(own_dir, 0700), 0);
	loop = ev_loop_new(EVFLAG_AUTO);
	server = followers_new(&server_key,
			       &(struct followers_host){.offer = make_offer,
							.send = send_packet});
	sources = sources_new(loop, &own_key,
			      &(struct sources_host){.ctx = &learner,
						     .send = send_packet,
						     .fetched = on_fetched});
	learner = (struct learner){.asked = 0};
	admit(1);
	configure();
	tell(7);
	return 0;
}

static int end(void **state)
{
	(void)state;
	sources_free(sources);
	followers_free(server);
	ev_loop_destroy(loop);
	(void)unlink(learner.path);
	return rmdir(own_dir) | rmdir(file.data_dir);
}

static void nine_members_come_in_parts_and_stay(void **state)
{
	(void)state;
	learner_hinted(&learner, N1, 7, 0);
	assert_true(deliver(100) > 4);
	assert_true(learner.has_news);
	learner = (struct learner){.asked = 0}; /* a restart */
	configure();
	assert_int_equal(config.node_count, CONFIG_NODES_MAX);
	learner_hinted(&learner, N1, 7, 0);
	assert_int_equal(deliver(100), 0);
}

static void a_change_between_two_parts_is_noticed(void **state)
{
	(void)state;
	learner_hinted(&learner, N1, 7, 0);
	assert_int_equal(deliver(4), 4); /* the cookie and one part */
	tell(8);
	assert_true(deliver(100) > 0);
	assert_false(learner.has_news);
}

static void the_hint_of_a_relay_is_checked_with_a_node(void **state)
{
	(void)state;
	learner_hinted(&learner, sources_at(sources, 1)->id, 1000, 0);
	assert_int_equal(learner.asked, N1);
	deliver(100);
	assert_int_equal(learner.learned.index, 7);
}

static void a_client_that_left_the_roll_is_refused(void **state)
{
	(void)state;
	admit(0);
	learner_hinted(&learner, N1, 7, 0);
	deliver(100);
	assert_false(learner.has_news);
	assert_non_null(sources_find(sources, N1)->refusal);
}

static void a_relay_that_names_the_founders_costs_no_packet(void **state)
{
	(void)state;
	learner_hinted(&learner, sources_at(sources, 1)->id, 0, 5);
	assert_int_equal(deliver(100), 0);
}

/* The relay hints every 2 s for a day, and the node lacks the leaf's key. */
static void a_leaf_that_is_refused_asks_ever_less_often(void **state)
{
	int fetches = 0;

	(void)state;
	for (int s = 0; s < 86400; s += 2) {
		learner_hinted(&learner, sources_at(sources, 1)->id, 7, 0);
		if (learner.asked != 0) {
			fetches++;
			learner_fetched(&learner, N1, NULL);
		}
		learner.failed_raw_ns -= 2 * NS_PER_SEC;
	}
	assert_in_range(fetches, 24, 40);
	learner_hinted(&learner, N1, 7, 0);
	assert_int_equal(learner.asked, N1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(nine_members_come_in_parts_and_stay),
		TEST(a_change_between_two_parts_is_noticed),
		TEST(the_hint_of_a_relay_is_checked_with_a_node),
		TEST(a_relay_that_names_the_founders_costs_no_packet),
		TEST(a_leaf_that_is_refused_asks_ever_less_often),
		TEST(a_client_that_left_the_roll_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
