/* RFC 5905 packets, to the bit, and what is made of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/prng.h"
#include "common/units.h"
#include "timesyncd/core/bound.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/core/reference.h"

static const int64_t in_2026_ns = INT64_C(1790000000) * NS_PER_SEC;

static void stamps_count_from_1900(void **state)
{
	(void)state;
	assert_int_equal(ntp_stamp(0), UINT64_C(2208988800) << 32);
	assert_int_equal(ntp_stamp(NS_PER_SEC / 2),
			 (UINT64_C(2208988800) << 32) | 0x80000000u);
	assert_int_equal(ntp_unix_ns(UINT64_C(2208988800) << 32), 0);
}

static void instants_survive_the_wire(void **state)
{
	struct prng prng;

	(void)state;
	prng_seed(&prng, 1);
	for (int i = 0; i < 10000; i++) {
		int64_t ns = in_2026_ns +
			     (int64_t)prng_below(&prng, UINT64_C(1) << 60);

		assert_int_equal(ntp_unix_ns(ntp_stamp(ns)), ns);
	}
}

static void the_next_era_begins_in_2036(void **state)
{
	int64_t turn_ns = ((INT64_C(1) << 32) - 2208988800) * NS_PER_SEC;

	(void)state;
	assert_int_equal(ntp_stamp(turn_ns), 0);
	assert_int_equal(ntp_unix_ns(0), turn_ns);
	assert_int_equal(ntp_unix_ns(ntp_stamp(turn_ns - 1)),
			 turn_ns - 1);
}

static void the_era_is_that_of_the_release(void **state)
{
	const int64_t year_ns = 365 * 86400 * NS_PER_SEC;

	(void)state;
	for (int64_t years = -56; years <= 68; years++) {
		int64_t ns = NTP_RELEASE_S * NS_PER_SEC + years * year_ns;

		assert_int_equal(ntp_unix_ns(ntp_stamp(ns)), ns);
	}
}

static void a_packet_is_what_it_was(void **state)
{
	const struct ntp_packet packet = {
		.leap = 3, .version = 4, .mode = 4, .stratum = 2, .poll = 6,
		.precision = -24, .root_delay_ns = NS_PER_SEC,
		.root_dispersion_ns = NS_PER_SEC / 2, .refid = 0x7f7f0101,
		.reference = 1, .origin = 2, .receive = 3, .transmit = 4,
	};
	uint8_t data[NTP_BYTES], again[NTP_BYTES];
	struct ntp_packet got;

	(void)state;
	ntp_encode(&packet, data);
	assert_int_equal(data[0], 0xe4);
	assert_int_equal(data[5], 1); /* root delay 1.0 s: 0x00010000 */
	assert_int_equal(data[12], 0x7f);
	assert_int_equal(ntp_decode(data, sizeof(data), &got), RFS_ERR_OK);
	assert_int_equal(got.root_delay_ns, NS_PER_SEC);
	assert_int_equal(got.precision, -24);
	ntp_encode(&got, again);
	assert_memory_equal(again, data, sizeof(data));
	assert_int_equal(ntp_decode(data, NTP_BYTES - 1, &got),
			 RFS_ERR_INVALID);
}

static const struct timesync_clock synced = {
	.quality = TIMESYNC_SYNCED,
	.epoch = REFERENCE_EPOCH,
	.asof_ns = 1000,
	.offset_ns = INT64_C(1790000000000000000),
	.bound_ns = 300000,
	.growth_ppb = 200000,
	.void_after_ns = INT64_MAX,
	.part_delay_ns = 100000,
	.part_drift_ns = 200000,
};
static const struct ntp_identity self = { .stratum = 10, .refid = 0x01020304,
					  .precision = -24 };

static void an_answer_carries_cluster_time_and_its_bound(void **state)
{
	struct ntp_packet question, answer;
	uint8_t data[NTP_BYTES];

	(void)state;
	ntp_question(77, &question);
	ntp_answer(&question, &synced, &self, 2000, 1000 + NS_PER_SEC, 5,
		   &answer);
	ntp_encode(&answer, data);
	assert_int_equal(ntp_decode(data, sizeof(data), &answer), RFS_ERR_OK);
	assert_int_equal(answer.leap, NTP_LEAP_NONE);
	assert_int_equal(answer.mode, NTP_MODE_SERVER);
	assert_int_equal(answer.stratum, 10);
	assert_int_equal(answer.origin, 77);
	assert_int_equal(ntp_unix_ns(answer.receive),
			 synced.offset_ns + 2000);
	assert_int_equal(ntp_unix_ns(answer.transmit),
			 synced.offset_ns + 1000 + NS_PER_SEC);
	/* 300 us then, and 200 ppm for a second; never rounded down. */
	int64_t distance_ns =
		answer.root_delay_ns / 2 + answer.root_dispersion_ns;
	assert_true(distance_ns >= 500000 && distance_ns < 540000);
}

static void without_a_bound_the_leap_says_so(void **state)
{
	struct timesync_clock clock = synced;
	struct ntp_packet question, answer;

	(void)state;
	ntp_question(77, &question);
	clock.quality = TIMESYNC_DISRUPTED;
	ntp_answer(&question, &clock, &self, 2000, 3000, 5, &answer);
	assert_int_equal(answer.leap, NTP_LEAP_UNKNOWN);
	assert_int_equal(answer.stratum, 0);
	clock.quality = TIMESYNC_SYNCED;
	clock.void_after_ns = 2500;
	ntp_answer(&question, &clock, &self, 2000, 3000, 5, &answer);
	assert_int_equal(answer.leap, NTP_LEAP_UNKNOWN);
}

static void only_clients_are_answered(void **state)
{
	(void)state;
	for (uint8_t mode = 0; mode < 8; mode++)
		for (uint8_t version = 0; version < 8; version++) {
			const struct ntp_packet packet = { .mode = mode,
							   .version = version };

			assert_int_equal(ntp_is_question(&packet),
					 mode == 3 && version >= 1 &&
						 version <= 4);
		}
}

/* A client's view of our own server: what it takes is an exchange that holds
 * the truth. */
static void an_answer_is_an_exchange_with_utc(void **state)
{
	int64_t base_ns = synced.offset_ns - 12345;
	struct ntp_packet question, answer;
	struct timesync_exchange exchange = { .peer = 1 };

	(void)state;
	ntp_question(99, &question);
	ntp_answer(&question, &synced, &self, 2000, 3000, 5, &answer);
	assert_int_equal(ntp_take(&answer, 99, base_ns, &exchange),
			 NTP_TAKEN);
	/* A precision of 2^-24 s is 60 ns. */
	assert_int_equal(exchange.t2_ns, 2000 + 12345 + 60);
	assert_int_equal(exchange.t3_ns, 3000 + 12345 - 60);
	assert_int_equal(exchange.server_clock.epoch, REFERENCE_EPOCH);
	assert_int_equal(exchange.server_clock.offset_ns, base_ns);
	assert_true(exchange.server_clock.bound_ns >= 300000);
	assert_true(exchange.server_clock.bound_ns < 340000);
	assert_int_equal(exchange.peer, 1);
}

static void wrong_answers_are_not_taken(void **state)
{
	struct ntp_packet question, good, bad;
	struct timesync_exchange exchange = { 0 };

	(void)state;
	ntp_question(99, &question);
	ntp_answer(&question, &synced, &self, 2000, 3000, 5, &good);
	assert_int_equal(ntp_take(&good, 98, 0, &exchange),
			 NTP_FOREIGN);
	bad = good;
	bad.mode = 5;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_MALFORMED);
	bad = good;
	bad.leap = 3;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_UNSYNCHRONISED);
	bad = good;
	bad.stratum = 16;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_BAD_STRATUM);
	bad = good;
	bad.root_dispersion_ns = 2900 * NS_PER_MS;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange), NTP_TAKEN);
	bad.root_dispersion_ns = 3100 * NS_PER_MS;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_TOO_FAR);
	bad = good;
	bad.transmit = bad.receive - (1 << 20);
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_BAD_STAMPS);
	bad = good;
	bad.stratum = 0;
	bad.refid = 0x52415445;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_TOO_OFTEN);
	bad.refid = 0x44454e59;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_UNWELCOME);
	bad.refid = 0x494e4954;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_UNSYNCHRONISED);
	bad.refid = 0x41555448;
	assert_int_equal(ntp_take(&bad, 99, 0, &exchange),
			 NTP_KISSED);
}

static void a_leap_announcement_crosses_the_wire(void **state)
{
	struct timesync_clock clock = synced;
	struct ntp_packet question, answer;
	struct timesync_exchange exchange = { 0 };

	(void)state;
	ntp_question(99, &question);
	for (int leap = 0; leap <= TIMESYNC_LEAP_DELETE; leap++) {
		clock.leap = (enum timesync_leap)leap;
		ntp_answer(&question, &clock, &self, 2000, 3000, 5, &answer);
		assert_int_equal(answer.leap, leap);
		assert_int_equal(ntp_take(&answer, 99, 0, &exchange),
				 NTP_TAKEN);
		assert_int_equal(exchange.server_clock.leap, leap);
	}
}

/* Like chronyd, the server fills the bits below its precision at random. */
static void coarse_stamps_are_taken_and_hold_the_truth(void **state)
{
	const struct exchange_limits limits = { .max_rtt_ns = NS_PER_SEC };
	struct ntp_packet question, answer;
	struct prng prng;

	(void)state;
	prng_seed(&prng, 2);
	ntp_question(99, &question);
	ntp_answer(&question, &synced, &self, 2000, 3000, 5, &answer);
	for (int i = 0; i < 10000; i++) {
		int64_t raw_ns = (int64_t)prng_below(&prng, NS_PER_SEC);
		struct timesync_exchange got = { .t1_ns = raw_ns,
						 .t4_ns = raw_ns + 30000 };
		uint64_t tick = UINT64_C(1) << (10 + i % 21);
		struct exchange_sample sample;

		answer.precision = (int8_t)(i % 21 - 22);
		answer.receive = ntp_stamp(in_2026_ns + raw_ns + 10000) ^
				 prng_below(&prng, tick);
		answer.transmit = ntp_stamp(in_2026_ns + raw_ns + 20000) ^
				  prng_below(&prng, tick);
		assert_int_equal(ntp_take(&answer, 99, in_2026_ns, &got),
				 NTP_TAKEN);
		assert_int_equal(exchange_measure(&limits, got.t1_ns, got.t2_ns,
						  got.t3_ns, got.t4_ns, &sample),
				 RFS_ERR_OK);
		assert_true(interval_contains(sample.proven, 0));
	}
}

static void a_precision_of_four_seconds_is_refused(void **state)
{
	struct timesync_exchange exchange = { 0 };
	struct ntp_packet question, answer;

	(void)state;
	ntp_question(99, &question);
	ntp_answer(&question, &synced, &self, 2000, 3000, 5, &answer);
	for (int precision = INT8_MIN; precision <= INT8_MAX; precision++) {
		answer.precision = (int8_t)precision;
		assert_int_equal(ntp_take(&answer, 99, 0, &exchange),
				 precision < 2 ? NTP_TAKEN : NTP_TOO_COARSE);
	}
}

#define JULY_2027_NS (INT64_C(1814400000) * NS_PER_SEC)

/* At raw 0 UTC is second_s from midnight, within 1 ms or up to below_ms
 * earlier. The line is smear_ms behind UTC. False: no answer. */
static bool ask_near_leap(int64_t second_s, int64_t smear_ms, int64_t below_ms,
			  struct ntp_packet *answer)
{
	int64_t utc_ns = JULY_2027_NS + second_s * NS_PER_SEC;
	const struct bound_witness witness = {
		.truth = { utc_ns - (below_ms + 1) * NS_PER_MS,
			   utc_ns + NS_PER_MS },
	};
	struct timesync_clock clock = {
		.quality = TIMESYNC_SYNCED,
		.offset_ns = utc_ns - smear_ms * NS_PER_MS,
		.void_after_ns = INT64_MAX,
		.leap = second_s < 0 ? TIMESYNC_LEAP_INSERT : TIMESYNC_LEAP_NONE,
	};
	struct ntp_packet question;

	bound_fill(&clock, &witness, rate_within(200000));
	ntp_question(99, &question);
	return ntp_answer(&question, &clock, &self, 0, 0, 5, answer);
}

static void a_leap_second_is_announced_and_not_smeared(void **state)
{
	static const int64_t seconds_s[] = { -13, -9, -6, 3, 8 };
	struct ntp_packet answer;

	(void)state;
	for (size_t i = 0; i < sizeof(seconds_s) / sizeof(*seconds_s); i++) {
		int64_t second_s = seconds_s[i];
		int64_t distance_ns;

		assert_true(ask_near_leap(second_s, second_s < 0 ? 400 : -400,
					  0, &answer));
		assert_int_equal(answer.leap, second_s < 0);
		assert_int_equal(ntp_unix_ns(answer.transmit),
				 JULY_2027_NS + second_s * NS_PER_SEC);
		distance_ns = answer.root_delay_ns / 2 +
			      answer.root_dispersion_ns;
		assert_in_range(distance_ns, NS_PER_MS, 2 * NS_PER_MS);
	}
	for (int64_t second_s = -5; second_s <= 3; second_s++)
		assert_false(ask_near_leap(second_s, 500, 1000, &answer));
	/* Without a leap second that midnight is like any other. */
	assert_true(ask_near_leap(0, 0, 0, &answer));
	assert_true(ask_near_leap(-3600, 500, 1000, &answer));
}

static void a_kiss_lengthens_the_gap_within_limits(void **state)
{
	struct ntp_packet kiss = { .poll = -128 };

	(void)state;
	assert_int_equal(ntp_slower_gap_ns(&kiss, 2 * NS_PER_SEC), 4 * NS_PER_SEC);
	kiss.poll = 6;
	assert_int_equal(ntp_slower_gap_ns(&kiss, NS_PER_SEC), 64 * NS_PER_SEC);
	kiss.poll = 127;
	assert_int_equal(ntp_slower_gap_ns(&kiss, NS_PER_SEC), 1024 * NS_PER_SEC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stamps_count_from_1900),
		cmocka_unit_test(instants_survive_the_wire),
		cmocka_unit_test(the_next_era_begins_in_2036),
		cmocka_unit_test(a_packet_is_what_it_was),
		cmocka_unit_test(an_answer_carries_cluster_time_and_its_bound),
		cmocka_unit_test(without_a_bound_the_leap_says_so),
		cmocka_unit_test(only_clients_are_answered),
		cmocka_unit_test(an_answer_is_an_exchange_with_utc),
		cmocka_unit_test(wrong_answers_are_not_taken),
		cmocka_unit_test(a_leap_announcement_crosses_the_wire),
		cmocka_unit_test(the_era_is_that_of_the_release),
		cmocka_unit_test(coarse_stamps_are_taken_and_hold_the_truth),
		cmocka_unit_test(a_precision_of_four_seconds_is_refused),
		cmocka_unit_test(a_leap_second_is_announced_and_not_smeared),
		cmocka_unit_test(a_kiss_lengthens_the_gap_within_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
