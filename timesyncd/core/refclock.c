/* Averages readings, decodes datagrams of the SOCK protocol, and turns readings
 * into exchanges. */
#include "timesyncd/core/refclock.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/reference.h"

#define YEAR_2000_S INT64_C(946684800)
#define YEAR_2100_S INT64_C(4102444800)

#define SOCK_MAGIC	  0x534f434b
#define SOCK_LEAP_UNKNOWN 3

/* A PPS pulse tells only the fraction of a second, and our UTC clock supplies
 * the whole seconds. A pulse is used only if that clock's error bound plus the
 * pulse's own error is at most this. */
#define PULSE_REACH_NS (400 * NS_PER_MS)

/* The format of chrony's SOCK driver, in the host's byte order. In a datagram,
 * this part follows a struct timeval, which has 64-bit fields, or 32-bit ones
 * on some hosts. */
struct sock_tail {
	double offset_s;
	int32_t pulse;
	int32_t leap;
	int32_t padding;
	int32_t magic;
};

struct refclock_reading refclock_mean(const struct refclock_reading *readings,
				      uint32_t count)
{
	const struct refclock_reading *best = readings;
	__int128 raw_ns = 0, offset_ns = 0, error_ns = 0;
	uint32_t used = 0;

	CHECK(count > 0);
	for (uint32_t i = 1; i < count; i++)
		if (readings[i].error_ns < best->error_ns)
			best = &readings[i];
	for (uint32_t i = 0; i < count; i++) {
		if (readings[i].error_ns > best->error_ns + best->error_ns / 4)
			continue;
		raw_ns += readings[i].raw_ns - best->raw_ns;
		offset_ns += (__int128)readings[i].offset_ns - best->offset_ns;
		error_ns += readings[i].error_ns;
		used++;
	}
	CHECK(used > 0);
	return (struct refclock_reading){
		.raw_ns = best->raw_ns + (int64_t)(raw_ns / used),
		.offset_ns = best->offset_ns + (int64_t)(offset_ns / used),
		/* 2 ns more cover the rounding of the divisions. */
		.error_ns = (int64_t)(error_ns / used) + 2,
	};
}

bool refclock_is_set(int64_t seconds)
{
	return seconds >= YEAR_2000_S && seconds < YEAR_2100_S;
}

static bool read_timeval(const void *data, size_t bytes, int64_t time[2])
{
	int32_t narrow[2];

	if (bytes == 2 * sizeof(*time)) {
		memcpy(time, data, bytes);
		return true;
	}
	if (bytes != sizeof(narrow))
		return false;
	memcpy(narrow, data, bytes);
	time[0] = narrow[0];
	time[1] = narrow[1];
	return true;
}

const char *refclock_decode(const void *data, size_t bytes,
			    struct refclock_sample *sample)
{
	struct sock_tail tail;
	int64_t time[2];

	if (bytes < sizeof(tail) ||
	    !read_timeval(data, bytes - sizeof(tail), time))
		return "a datagram has not the length of a SOCK sample";
	memcpy(&tail, (const uint8_t *)data + bytes - sizeof(tail),
	       sizeof(tail));
	if (tail.magic != SOCK_MAGIC)
		return "a datagram lacks the magic number of a SOCK sample";
	if (tail.leap == SOCK_LEAP_UNKNOWN)
		return "it says that it is not synchronised";
	/* The test of offset_s is negated so that it also refuses NaN. */
	if (time[0] < 0 || time[0] >= YEAR_2100_S || time[1] < 0 ||
	    time[1] >= 1000000 || tail.leap < 0 ||
	    tail.leap > SOCK_LEAP_UNKNOWN ||
	    !(tail.offset_s > (double)-YEAR_2100_S &&
	      tail.offset_s < (double)YEAR_2100_S))
		return "a sample has a field out of range";

	int64_t whole_s = (int64_t)tail.offset_s;
	int64_t offset_ns = whole_s * NS_PER_SEC +
			    (int64_t)((tail.offset_s - (double)whole_s) * 1e9);

	if (tail.pulse == 0 && !refclock_is_set(time[0] + whole_s))
		return "its time is not between the years 2000 and 2100";
	*sample = (struct refclock_sample){
		.wall_ns = time[0] * NS_PER_SEC + time[1] * NS_PER_US,
		/* chronyd reads the offset of a pulse with the opposite sign:
		 * as the fraction of a second that the wall clock shows. */
		.offset_ns =
			tail.pulse != 0 ? -(offset_ns % NS_PER_SEC) : offset_ns,
		.pulse = tail.pulse != 0,
		.leap = (enum timesync_leap)tail.leap,
	};
	return NULL;
}

bool refclock_number_pulse(struct refclock_reading *reading,
			   const struct timesync_clock *utc, int64_t now_ns)
{
	struct interval known = timesync_clock_at(utc, now_ns);

	if (utc->epoch != REFERENCE_EPOCH || interval_is_empty(known))
		return false;

	int64_t half_ns = (known.high_ns - known.low_ns) / 2;
	int64_t apart_ns = known.low_ns + half_ns - now_ns - reading->offset_ns;
	int64_t half_second_ns = (apart_ns < 0 ? -NS_PER_SEC : NS_PER_SEC) / 2;

	if (half_ns + reading->error_ns > PULSE_REACH_NS)
		return false;
	reading->offset_ns +=
		(apart_ns + half_second_ns) / NS_PER_SEC * NS_PER_SEC;
	return true;
}

struct timesync_exchange
refclock_exchange(struct refclock_base *base,
		  const struct refclock_reading *reading, int64_t now_ns,
		  uint32_t rho_ppb)
{
	/* The reading is turned into a simulated NTP exchange, whose last stamp
	 * (T4) must not be in the future. T4 is within error_ns of the reading.
	 * half_ns allows for the drift of the two clocks in that time. */
	int64_t t4_ns = MIN(now_ns, reading->raw_ns + reading->error_ns);
	int64_t half_ns = reading->error_ns +
			  units_scale_ppb(reading->error_ns, rho_ppb) + 1;

	if (base->count == 0 || llabs(reading->offset_ns - base->offset_ns) >
					EXCHANGE_RAW_MAX_NS / 2) {
		base->offset_ns = reading->offset_ns;
		base->count++;
	}

	int64_t t2_ns =
		t4_ns - half_ns + (reading->offset_ns - base->offset_ns);

	return (struct timesync_exchange){
		.t1_ns = t4_ns - 2 * half_ns,
		.t2_ns = t2_ns,
		.t3_ns = t2_ns,
		.t4_ns = t4_ns,
		.server_clock = {.quality = TIMESYNC_SYNCED,
				 .epoch = REFERENCE_EPOCH,
				 .asof_ns = t2_ns,
				 .offset_ns = base->offset_ns,
				 .void_after_ns = INT64_MAX,
				 .stratum = 1},
		.server_boot = base->count,
	};
}
