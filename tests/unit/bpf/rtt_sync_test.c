/* What the probe believes a time packet looks like is what is sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "bpf/sync_stamps.h"
#include "bpf/rtt_sync.h"
#include "proto/timepacket.h"
#include "timesyncd/net/packet.h"

static void the_probe_finds_every_field_of_the_header(void **state)
{
	const struct timepacket_head head = {
		.kind = TIMEPACKET_REPLY,
		.body_bytes = 17,
		.from = 2,
		.to = 3,
		.counter = 0x1122334455667788u,
		.nonce = 0x99aabbccddeeff00u,
	};
	uint8_t packet[TIMEPACKET_BYTES] = { 0 };
	struct sync_packet seen;

	(void)state;
	timepacket_head_encode(&head, packet);
	memcpy(&seen, packet, sizeof(seen));

	assert_int_equal(seen.magic, SYNC_PACKET_MAGIC);
	assert_int_equal(seen.version, SYNC_PACKET_VERSION);
	assert_int_equal(seen.kind, SYNC_PACKET_REPLY);
	assert_int_equal(seen.from, 2);
	assert_int_equal(seen.to, 3);
	assert_int_equal(seen.counter, head.counter);
	assert_int_equal(seen.nonce, head.nonce);
}

static struct sync_stamps stamps_of(const uint8_t *packet, uint32_t body_bytes)
{
	struct sync_stamps stamps = { 0 };
	struct sync_field field;

	for (uint32_t i = 0, at = 0; i < SYNC_FIELDS && at < body_bytes; i++) {
		memcpy(&field, packet + SYNC_PACKET_BODY_AT + at, sizeof(field));
		at += sync_stamps_take(&stamps, &field);
	}
	return stamps;
}

static void the_probe_finds_the_stamps_of_a_request(void **state)
{
	struct timepacket_head head = { .kind = TIMEPACKET_REQUEST };
	uint8_t packet[TIMEPACKET_BYTES];
	struct sync_stamps stamps;

	(void)state;
	packet_request(packet, &head, -1, 77, 35000, true, true, 0, NULL);
	stamps = stamps_of(packet, head.body_bytes);
	assert_int_equal(stamps.last_nonce, 77);
	assert_int_equal(stamps.last_elapsed_ns, 35000);
	assert_int_equal(stamps.received_ns, 0);
}

static void the_probe_finds_the_stamps_of_a_reply(void **state)
{
	/* A varint that is absent, shortest, usual and longest. */
	static const int64_t times[] = { 0, 1, INT64_C(1) << 60, -1 };

	(void)state;
	for (size_t t = 0; t < sizeof(times) / sizeof(*times); t++) {
		const struct packet_answer answer = {
			.cluster_ns = times[t],
			.rtt_ns = 30000,
			.clock = { .offset_ns = -5, .drift_ppb = 7, .stratum = 2 },
			.t2_ns = 0x8182838485,
			.t3_ns = 0x8182838486,
			.previous_nonce = UINT64_MAX,
			.previous_t3_ns = 99,
		};
		struct timepacket_head head = { .kind = TIMEPACKET_REPLY };
		uint8_t packet[TIMEPACKET_BYTES];
		struct sync_stamps stamps;

		packet_reply(packet, &head, &answer);
		stamps = stamps_of(packet, head.body_bytes);
		assert_int_equal(stamps.received_ns, answer.t2_ns);
		assert_int_equal(stamps.sealed_ns, answer.t3_ns);
		assert_int_equal(stamps.previous_nonce, answer.previous_nonce);
		assert_int_equal(stamps.previous_sent_ns, answer.previous_t3_ns);
	}
}

static void constants_agree(void **state)
{
	(void)state;
	assert_int_equal(SYNC_PACKET_BYTES, TIMEPACKET_BYTES);
	assert_int_equal(SYNC_PACKET_MAGIC, TIMEPACKET_MAGIC);
	assert_int_equal(SYNC_PACKET_VERSION, TIMEPACKET_VERSION);
	assert_int_equal(SYNC_PACKET_REQUEST, TIMEPACKET_REQUEST);
	assert_int_equal(SYNC_PACKET_REPLY, TIMEPACKET_REPLY);
	assert_int_equal(offsetof(struct sync_packet, nonce),
			 TIMEPACKET_NONCE_AT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_probe_finds_every_field_of_the_header),
		cmocka_unit_test(the_probe_finds_the_stamps_of_a_reply),
		cmocka_unit_test(the_probe_finds_the_stamps_of_a_request),
		cmocka_unit_test(constants_agree),
	};

	return cmocka_run_group_tests_name("rtt_sync", tests, NULL, NULL);
}
