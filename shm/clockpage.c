/* Reading and publishing the clock page. */
#include "shm/clockpage.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "shm/seqlock.h"

/* The largest rate that a multiplier of 2^-64 can express. */
#define RATE_MAX_PPB (PPB / 2)

/* Of one end: a product is cut to whole nanoseconds. */
#define ROUNDING_NS 2

static void read_tsc(const struct clockpage *page, struct clock_tsc *tsc)
{
	tsc->error_ns = SEQLOCK_GET(page->tsc_error_ns);
	tsc->shift = SEQLOCK_GET(page->tsc_shift) % 64;
	tsc->base = SEQLOCK_GET(page->tsc_base);
	tsc->life = SEQLOCK_GET(page->tsc_life);
	tsc->cluster_ns = SEQLOCK_GET(page->tsc_cluster_ns);
	tsc->half_ns = SEQLOCK_GET(page->tsc_half_ns);
	tsc->mult = SEQLOCK_GET(page->tsc_mult);
	tsc->growth = SEQLOCK_GET(page->tsc_growth);
	tsc->raw_ns = SEQLOCK_GET(page->tsc_raw_ns);
	tsc->raw_mult = SEQLOCK_GET(page->tsc_raw_mult);
}

static void read_utc(const struct clockpage *page, struct clock_utc *utc)
{
	utc->quality = (enum clock_quality)SEQLOCK_GET(page->utc_quality);
	utc->offset_ns = SEQLOCK_GET(page->utc_offset_ns);
	utc->bound_ns = SEQLOCK_GET(page->utc_bound_ns);
	utc->growth_ppb = SEQLOCK_GET(page->utc_growth_ppb);
	utc->life_ms = SEQLOCK_GET(page->utc_life_ms);
}

static void read_second(const struct clockpage *page, struct clock_second *s)
{
	s->quality = (enum clock_quality)SEQLOCK_GET(page->second_quality);
	s->disruptions = SEQLOCK_GET(page->second_disruptions);
	s->epoch = SEQLOCK_GET(page->second_epoch);
	s->asof_ns = SEQLOCK_GET(page->second_asof_ns);
	s->offset_ns = SEQLOCK_GET(page->second_offset_ns);
	s->bound_ns = SEQLOCK_GET(page->second_bound_ns);
	s->drift_ppb = SEQLOCK_GET(page->second_drift_ppb);
	s->growth_ppb = SEQLOCK_GET(page->second_growth_ppb);
	s->void_after_ns = SEQLOCK_GET(page->second_void_after_ns);
}

static void read_fields(const struct clockpage *page, struct clock_sample *s)
{
	s->quality = (enum clock_quality)SEQLOCK_GET(page->quality);
	s->epoch = SEQLOCK_GET(page->epoch);
	s->asof_ns = SEQLOCK_GET(page->asof_ns);
	s->offset_ns = SEQLOCK_GET(page->offset_ns);
	s->bound_ns = SEQLOCK_GET(page->bound_ns);
	s->drift_ppb = SEQLOCK_GET(page->drift_ppb);
	s->growth_ppb = SEQLOCK_GET(page->growth_ppb);
	s->void_after_ns = SEQLOCK_GET(page->void_after_ns);
	s->disruptions = SEQLOCK_GET(page->disruptions);
	s->wall_offset_ns = SEQLOCK_GET(page->wall_offset_ns);
	s->slept_ns = SEQLOCK_GET(page->slept_ns);
	s->pause.cycles = SEQLOCK_GET(page->pause_cycles);
	s->pause.raw_ns = SEQLOCK_GET(page->pause_raw_ns);
	s->pause.khz = SEQLOCK_GET(page->pause_khz);
	s->vm_marker = SEQLOCK_GET(page->vm_marker);
	s->part_delay_ns = SEQLOCK_GET(page->part_delay_ns);
	s->part_dispersion_ns = SEQLOCK_GET(page->part_dispersion_ns);
	s->part_drift_ns = SEQLOCK_GET(page->part_drift_ns);
	s->part_unslewed_ns = SEQLOCK_GET(page->part_unslewed_ns);
	s->low_inset_ns = SEQLOCK_GET(page->low_inset_ns);
	s->high_inset_ns = SEQLOCK_GET(page->high_inset_ns);
	s->low_inset_ppb = SEQLOCK_GET(page->low_inset_ppb);
	s->high_inset_ppb = SEQLOCK_GET(page->high_inset_ppb);
	read_tsc(page, &s->tsc);
	read_utc(page, &s->utc);
	s->learnt_ppb = SEQLOCK_GET(page->learnt_ppb);
	s->host = (enum clock_steering)SEQLOCK_GET(page->host);
	s->date.worth = SEQLOCK_GET(page->date_worth);
	s->date.count_offset_ns = SEQLOCK_GET(page->date_count_ns);
	s->date.is_guess = SEQLOCK_GET(page->date_is_guess);
	s->date.offset_ns = SEQLOCK_GET(page->date_offset_ns);
	s->date.set_raw_ns = SEQLOCK_GET(page->date_set_raw_ns);
	s->has_rival = SEQLOCK_GET(page->has_rival) != 0;
	read_second(page, &s->second);
}

enum rfs_err clockpage_read(const struct clockpage *page,
			    struct clock_sample *sample)
{
	struct clock_sample seen;
	uint32_t before;

	if (page->head.magic != CLOCKPAGE_MAGIC ||
	    page->head.version != CLOCKPAGE_VERSION)
		return RFS_ERR_VERSION;

	for (int tries = 0; tries < CLOCKPAGE_RETRY_MAX; tries++) {
		if (!seqlock_read_begin(&page->seq, &before))
			continue;
		read_fields(page, &seen);
		if (!seqlock_read_end(&page->seq, before))
			continue;
		*sample = seen;
		return RFS_ERR_OK;
	}
	return RFS_ERR_BUSY;
}

/* In 2^-64, rounded towards zero. */
static int64_t in_two_to_64(int64_t ppb)
{
	return (int64_t)(ppb * ((__int128)1 << 64) / PPB);
}

static void write_tsc(struct clockpage *page, const struct clock_tsc *tsc)
{
	SEQLOCK_PUT(page->tsc_error_ns, tsc->error_ns);
	SEQLOCK_PUT(page->tsc_shift, (uint32_t)tsc->shift);
	SEQLOCK_PUT(page->tsc_base, tsc->base);
	SEQLOCK_PUT(page->tsc_life, tsc->life);
	SEQLOCK_PUT(page->tsc_cluster_ns, tsc->cluster_ns);
	SEQLOCK_PUT(page->tsc_half_ns, tsc->half_ns);
	SEQLOCK_PUT(page->tsc_mult, tsc->mult);
	SEQLOCK_PUT(page->tsc_growth, tsc->growth);
	SEQLOCK_PUT(page->tsc_raw_ns, tsc->raw_ns);
	SEQLOCK_PUT(page->tsc_raw_mult, tsc->raw_mult);
}

static void write_utc(struct clockpage *page, const struct clock_utc *utc)
{
	SEQLOCK_PUT(page->utc_quality, (uint32_t)utc->quality);
	SEQLOCK_PUT(page->utc_offset_ns, utc->offset_ns);
	SEQLOCK_PUT(page->utc_bound_ns, utc->bound_ns);
	SEQLOCK_PUT(page->utc_growth_ppb, utc->growth_ppb);
	SEQLOCK_PUT(page->utc_life_ms, utc->life_ms);
}

static void write_second(struct clockpage *page, const struct clock_second *s)
{
	SEQLOCK_PUT(page->second_quality, (uint32_t)s->quality);
	SEQLOCK_PUT(page->second_disruptions, s->disruptions);
	SEQLOCK_PUT(page->second_epoch, s->epoch);
	SEQLOCK_PUT(page->second_asof_ns, s->asof_ns);
	SEQLOCK_PUT(page->second_offset_ns, s->offset_ns);
	SEQLOCK_PUT(page->second_bound_ns, s->bound_ns);
	SEQLOCK_PUT(page->second_drift_ppb, s->drift_ppb);
	SEQLOCK_PUT(page->second_growth_ppb, s->growth_ppb);
	SEQLOCK_PUT(page->second_void_after_ns, s->void_after_ns);
}

void clockpage_write(struct clockpage *page, const struct clock_sample *s)
{
	int64_t slowest_ppb = s->drift_ppb - (int64_t)s->growth_ppb;
	int64_t fastest_ppb = s->drift_ppb + (int64_t)s->growth_ppb;

	CHECK(slowest_ppb > -RATE_MAX_PPB);
	CHECK(fastest_ppb < RATE_MAX_PPB);

	uint32_t odd = seqlock_write_begin(&page->seq);

	SEQLOCK_PUT(page->quality, (uint32_t)s->quality);
	SEQLOCK_PUT(page->epoch, s->epoch);
	SEQLOCK_PUT(page->asof_ns, s->asof_ns);
	SEQLOCK_PUT(page->offset_ns, s->offset_ns);
	SEQLOCK_PUT(page->bound_ns, s->bound_ns);
	SEQLOCK_PUT(page->drift_ppb, s->drift_ppb);
	SEQLOCK_PUT(page->growth_ppb, s->growth_ppb);
	SEQLOCK_PUT(page->void_after_ns, s->void_after_ns);
	SEQLOCK_PUT(page->disruptions, s->disruptions);
	SEQLOCK_PUT(page->wall_offset_ns, s->wall_offset_ns);
	SEQLOCK_PUT(page->slept_ns, s->slept_ns);
	SEQLOCK_PUT(page->pause_cycles, s->pause.cycles);
	SEQLOCK_PUT(page->pause_raw_ns, s->pause.raw_ns);
	SEQLOCK_PUT(page->pause_khz, s->pause.khz);
	SEQLOCK_PUT(page->vm_marker, s->vm_marker);
	SEQLOCK_PUT(page->part_delay_ns, s->part_delay_ns);
	SEQLOCK_PUT(page->part_dispersion_ns, s->part_dispersion_ns);
	SEQLOCK_PUT(page->part_drift_ns, s->part_drift_ns);
	SEQLOCK_PUT(page->part_unslewed_ns, s->part_unslewed_ns);
	SEQLOCK_PUT(page->low_ns, s->offset_ns - s->bound_ns - ROUNDING_NS);
	SEQLOCK_PUT(page->high_ns, s->offset_ns + s->bound_ns + ROUNDING_NS);
	SEQLOCK_PUT(page->low_mult, in_two_to_64(slowest_ppb) - 1);
	SEQLOCK_PUT(page->high_mult, in_two_to_64(fastest_ppb) + 1);
	SEQLOCK_PUT(page->low_inset_ns, s->low_inset_ns);
	SEQLOCK_PUT(page->high_inset_ns, s->high_inset_ns);
	SEQLOCK_PUT(page->low_inset_ppb, s->low_inset_ppb);
	SEQLOCK_PUT(page->high_inset_ppb, s->high_inset_ppb);
	write_tsc(page, &s->tsc);
	write_utc(page, &s->utc);
	SEQLOCK_PUT(page->learnt_ppb, s->learnt_ppb);
	SEQLOCK_PUT(page->host, (uint32_t)s->host);
	SEQLOCK_PUT(page->date_worth, s->date.worth);
	SEQLOCK_PUT(page->date_count_ns, s->date.count_offset_ns);
	SEQLOCK_PUT(page->date_is_guess, s->date.is_guess);
	SEQLOCK_PUT(page->date_offset_ns, s->date.offset_ns);
	SEQLOCK_PUT(page->date_set_raw_ns, s->date.set_raw_ns);
	SEQLOCK_PUT(page->has_rival, s->has_rival);
	write_second(page, &s->second);
	seqlock_write_end(&page->seq, odd);
}

/* units_scale_ppb() without a 128-bit division where the product fits: ages up
 * to 18 minutes, rates up to 0.8 %. */
static int64_t scale(int64_t age_ns, int64_t ppb)
{
	if (age_ns < INT64_C(1) << 40 && ppb < 1 << 23 && ppb > -(1 << 23))
		return age_ns * ppb / PPB;
	return units_scale_ppb(age_ns, ppb);
}

struct interval clock_sample_at(const struct clock_sample *s, int64_t raw_ns)
{
	const struct interval none = { .low_ns = INT64_MAX,
				       .high_ns = INT64_MIN };
	int64_t age_ns = raw_ns - s->asof_ns;

	if (s->quality != CLOCK_SYNCED && s->quality != CLOCK_HOLDOVER)
		return none;
	if (age_ns < 0 || raw_ns >= s->void_after_ns)
		return none;

	int64_t at_ns = raw_ns + s->offset_ns + scale(age_ns, s->drift_ppb);
	int64_t bound_ns = s->bound_ns + scale(age_ns, s->growth_ppb) +
			   ROUNDING_NS;

	return (struct interval){ at_ns - bound_ns, at_ns + bound_ns };
}

struct interval clock_sample_ends_at(const struct clock_sample *s,
				     int64_t raw_ns)
{
	struct interval at = clock_sample_at(s, raw_ns);
	int64_t age_ns = raw_ns - s->asof_ns;

	if (interval_is_empty(at))
		return at;
	at.low_ns += s->low_inset_ns + scale(age_ns, s->low_inset_ppb);
	at.high_ns -= s->high_inset_ns + scale(age_ns, s->high_inset_ppb);
	return at;
}

struct clock_sample clock_sample_second(const struct clock_sample *s)
{
	return (struct clock_sample){
		.quality = s->second.quality,
		.disruptions = s->second.disruptions,
		.epoch = s->second.epoch,
		.asof_ns = s->second.asof_ns,
		.offset_ns = s->second.offset_ns,
		.bound_ns = s->second.bound_ns,
		.drift_ppb = s->second.drift_ppb,
		.growth_ppb = s->second.growth_ppb,
		.void_after_ns = s->second.void_after_ns,
		.slept_ns = s->slept_ns,
		.pause = s->pause,
		.vm_marker = s->vm_marker,
	};
}

static int64_t line_at(const struct clock_sample *s, int64_t raw_ns)
{
	return raw_ns + s->offset_ns + scale(raw_ns - s->asof_ns, s->drift_ppb);
}

/* The two samples are compared at the later asof. The bound grows from the
 * sample's own, so it is true from that later one on. */
void clock_sample_set_utc(struct clock_sample *s, const struct clock_sample *utc)
{
	const int64_t raw_ns = MAX(s->asof_ns, utc->asof_ns);
	const struct interval at = clock_sample_at(utc, raw_ns);
	const int64_t growth_ppb =
		utc->growth_ppb + llabs((int64_t)utc->drift_ppb - s->drift_ppb);

	s->utc = (struct clock_utc){.quality = CLOCK_UNSYNCED};
	if (interval_is_empty(at) ||
	    (at.high_ns - at.low_ns) / 2 > UINT32_MAX - ROUNDING_NS)
		return;
	const int64_t half_ns = (at.high_ns - at.low_ns) / 2;
	const int64_t bound_ns =
		half_ns + ROUNDING_NS - scale(raw_ns - s->asof_ns, growth_ppb);
	const int64_t life_ms = (utc->void_after_ns - s->asof_ns) / NS_PER_MS;

	s->utc = (struct clock_utc){
		.quality = utc->quality,
		.offset_ns = at.low_ns + half_ns - line_at(s, raw_ns),
		.bound_ns = (uint32_t)MAX(bound_ns, 0),
		.growth_ppb = (uint32_t)growth_ppb,
		.life_ms = (uint32_t)MIN(life_ms, UINT32_MAX),
	};
}

struct interval clock_sample_utc_at(const struct clock_sample *s, int64_t raw_ns)
{
	const struct clock_sample utc = {
		.quality = s->utc.quality,
		.asof_ns = s->asof_ns,
		.offset_ns = units_add_sat(s->offset_ns, s->utc.offset_ns),
		.bound_ns = s->utc.bound_ns,
		.drift_ppb = s->drift_ppb,
		.growth_ppb = s->utc.growth_ppb,
		.void_after_ns =
			units_add_sat(s->asof_ns, s->utc.life_ms * NS_PER_MS),
	};

	return clock_sample_at(&utc, raw_ns);
}
