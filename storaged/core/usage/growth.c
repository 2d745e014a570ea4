/* Estimates how fast disk usage grows. It keeps hourly samples, and compares
 * the present usage with that of a day ago and a week ago. */
#include "storaged/core/usage/growth.h"

#include "common/units.h"

#define VERSION 1u
#define HOUR_NS (3600 * NS_PER_SEC)
#define DAY_NS	(24 * HOUR_NS)
#define WEEK_NS (7 * DAY_NS)

/* A sample that is over a week old or in the future is ignored. It comes from a
 * long outage, or from a step of the clock. */
static bool is_usable(const struct growth_sample *sample, int64_t now_wall_ns)
{
	return sample->wall_ns <= now_wall_ns &&
	       sample->wall_ns > now_wall_ns - WEEK_NS - HOUR_NS;
}

bool growth_add(struct growth *growth, const struct growth_sample *now)
{
	struct growth_sample *samples = growth->samples;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < growth->count; i++)
		if (is_usable(&samples[i], now->wall_ns))
			samples[kept++] = samples[i];
	growth->count = kept;
	if (kept == GROWTH_SAMPLES_MAX ||
	    (kept > 0 && now->wall_ns - samples[kept - 1].wall_ns < HOUR_NS))
		return false;
	samples[growth->count++] = *now;
	return true;
}

/* Returns the mean rate since the newest sample that is at least span_ns old,
 * or else since the oldest sample. */
static struct growth_rate mean_over(const struct growth *growth,
				    const struct growth_sample *now,
				    enum growth_kind kind, int64_t span_ns)
{
	const struct growth_sample *then = NULL;

	for (uint32_t i = 0; i < growth->count; i++) {
		const struct growth_sample *sample = &growth->samples[i];

		if (is_usable(sample, now->wall_ns) &&
		    (then == NULL || now->wall_ns - sample->wall_ns >= span_ns))
			then = sample;
	}
	if (then == NULL || now->wall_ns - then->wall_ns < HOUR_NS)
		return (struct growth_rate){.span_ns = 0};
	const int64_t age_ns = now->wall_ns - then->wall_ns;
	const int64_t change = (int64_t)(now->used[kind] - then->used[kind]);
	const double days = (double)age_ns / (double)DAY_NS;

	return (struct growth_rate){(int64_t)((double)change / days), age_ns};
}

struct growth_rate growth_rate(const struct growth *growth,
			       const struct growth_sample *now,
			       enum growth_kind kind)
{
	const struct growth_rate day = mean_over(growth, now, kind, DAY_NS);
	const struct growth_rate week = mean_over(growth, now, kind, WEEK_NS);

	return day.per_day > week.per_day ? day : week;
}

void growth_write(const struct growth *growth, struct writer *writer)
{
	writer_u32le(writer, VERSION);
	for (uint32_t i = 0; i < growth->count; i++) {
		const struct growth_sample *sample = &growth->samples[i];

		writer_u64le(writer, (uint64_t)sample->wall_ns);
		writer_u64le(writer, sample->used[GROWTH_BYTES]);
		writer_u64le(writer, sample->used[GROWTH_INODES]);
	}
}

void growth_read(struct growth *growth, struct reader *reader)
{
	growth->count = 0;
	if (reader_u32le(reader) != VERSION)
		return;
	while (growth->count < GROWTH_SAMPLES_MAX &&
	       reader_left(reader) >= 3 * sizeof(uint64_t)) {
		struct growth_sample *sample =
			&growth->samples[growth->count++];

		sample->wall_ns = (int64_t)reader_u64le(reader);
		sample->used[GROWTH_BYTES] = reader_u64le(reader);
		sample->used[GROWTH_INODES] = reader_u64le(reader);
	}
}
