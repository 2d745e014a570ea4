/* Weighs UTC, the administrator's word and the hosts' clocks. */
#include "common/evidence.h"

#include <stddef.h>
#include <sys/param.h>

#include "common/check.h"

/* The clocks of one worth and all better ones. */
struct panel {
	const struct evidence *evidence;
	enum evidence_worth least;
};

bool evidence_is_lost(const struct evidence_clock *c, int64_t past_ns)
{
	if (c->worth == EVIDENCE_ABSENT)
		return false;
	return c->worth == EVIDENCE_LOST ||
	       !evidence_is_date(c->date.high_ns) ||
	       (c->worth == EVIDENCE_BOOTED &&
		units_add_sat(c->date.high_ns, EVIDENCE_FAR_NS) < past_ns);
}

/* False: clock i tells this panel no date. A steered clock would only repeat
 * the error of the cluster's time, so it tells no more than the date. */
static bool date_of(struct panel panel, uint32_t i, struct interval *date)
{
	const struct evidence_clock *c = &panel.evidence->clocks[i];
	const int64_t by_ns =
		c->worth == EVIDENCE_STEERED ? EVIDENCE_SAME_NS : 0;

	*date = (struct interval){units_add_sat(c->date.low_ns, -by_ns),
				  units_add_sat(c->date.high_ns, by_ns)};
	if (c->worth == EVIDENCE_UNDONE && panel.least != EVIDENCE_SET)
		return false;
	return c->worth >= panel.least &&
	       !evidence_is_lost(c, panel.evidence->past_ns);
}

static uint32_t size_of(struct panel panel)
{
	struct interval date;
	uint32_t size = 0;

	for (uint32_t i = 0; i < panel.evidence->count; i++)
		size += date_of(panel, i, &date);
	return size;
}

/* `needed` clocks are surely at or after the low end, and as many at or before
 * the high end. With fewer clocks the range is unlimited. */
static struct interval allowed_by(struct panel panel, uint32_t needed)
{
	struct interval range = {INT64_MIN, INT64_MAX}, own, other;

	for (uint32_t i = 0; i < panel.evidence->count; i++) {
		uint32_t later = 0, earlier = 0;

		if (!date_of(panel, i, &own))
			continue;
		for (uint32_t k = 0; k < panel.evidence->count; k++) {
			if (!date_of(panel, k, &other))
				continue;
			later += other.low_ns >= own.low_ns;
			earlier += other.high_ns <= own.high_ns;
		}
		if (later >= needed)
			range.low_ns = MAX(range.low_ns, own.low_ns);
		if (earlier >= needed)
			range.high_ns = MIN(range.high_ns, own.high_ns);
	}
	return range;
}

/* Returns true if `needed` clocks are within room_ns of each other. */
static bool are_alike(struct panel panel, uint32_t needed, int64_t room_ns)
{
	struct interval own, other;

	for (uint32_t i = 0; i < panel.evidence->count; i++) {
		uint32_t near = 0;

		if (!date_of(panel, i, &own))
			continue;
		own.high_ns = units_add_sat(own.high_ns, room_ns);
		for (uint32_t k = 0; k < panel.evidence->count; k++)
			near += date_of(panel, k, &other) &&
				!interval_is_empty(
					interval_intersect(own, other));
		if (near >= needed)
			return true;
	}
	return false;
}

static struct evidence_verdict by_authority(enum evidence_rank rank,
					    struct interval date)
{
	return (struct evidence_verdict){
		.rank = rank,
		.date = date,
		.floor_ns = EVIDENCE_LEAST_NS,
		.guess_ns = MAX(date.low_ns, EVIDENCE_LEAST_NS),
	};
}

static bool tells_date(const struct interval *date)
{
	return date != NULL && !interval_is_empty(*date) &&
	       evidence_is_date(date->high_ns);
}

static struct evidence_verdict by_clocks(const struct evidence *e)
{
	const struct panel all = {e, EVIDENCE_BOOTED};
	const struct panel kept = {e, EVIDENCE_KEPT};
	const uint32_t most = e->host_count / 2 + 1, size = size_of(all);
	struct evidence_verdict verdict = {.date = {INT64_MIN, INT64_MAX},
					   .floor_ns = e->past_ns};

	if (are_alike(all, most, EVIDENCE_FAR_NS)) {
		verdict.rank = EVIDENCE_MAJORITY;
		verdict.date = allowed_by(all, most);
	}
	if (allowed_by(kept, most).high_ns < e->past_ns)
		verdict.floor_ns = EVIDENCE_LEAST_NS;
	verdict.guess_ns =
		MAX(allowed_by(all, size / 2 + 1).low_ns, verdict.floor_ns);
	return verdict;
}

struct evidence_verdict evidence_weigh(const struct evidence *e)
{
	const struct panel set = {e, EVIDENCE_SET};
	const uint32_t most = e->host_count / 2 + 1;

	CHECK(e->count <= e->host_count);
	if (tells_date(e->utc))
		return by_authority(EVIDENCE_UTC, *e->utc);
	if (tells_date(e->word))
		return by_authority(EVIDENCE_WORD, *e->word);
	/* Settings to different dates are separate slips, and no word. */
	if (are_alike(set, most, EVIDENCE_SETTING_NS))
		return by_authority(EVIDENCE_WORD, allowed_by(set, most));
	return by_clocks(e);
}

bool evidence_backs(const struct evidence_verdict *verdict, int64_t date_ns)
{
	return evidence_is_date(date_ns) &&
	       verdict->date.low_ns >= date_ns - EVIDENCE_FAR_NS &&
	       verdict->date.high_ns <= units_add_sat(date_ns, EVIDENCE_FAR_NS);
}
