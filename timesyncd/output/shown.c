/* Shift guarantees in, cluster time out. */
#include "timesyncd/output/shown.h"

#include "common/os/clock.h"
#include "common/os/log.h"
#include "timesyncd/core/reference.h"

/* A guarantee is renewed when less is left: two packets every 48 s. The rest is
 * for the tiers of followers below this node. */
#define RENEW_BELOW_NS (80 * NS_PER_SEC)
#define ASK_GAP_NS     (4 * NS_PER_SEC)

enum rfs_err shown_take_page(struct shown *shown, int fd)
{
	const void *map;
	enum rfs_err err =
		page_map_reader(fd, SHIFTPAGE_MAGIC, SHIFTPAGE_VERSION, &map);

	if (err != RFS_ERR_OK)
		return err;
	page_unmap(shown->page);
	shown->page = map;
	return RFS_ERR_OK;
}

void shown_fini(struct shown *shown)
{
	page_unmap(shown->page);
	shown->page = NULL;
}

bool shown_look(struct shown *shown, const struct timesync_clock *timeline)
{
	struct shiftline_guarantee guarantee = {.epoch = timeline->epoch,
						.until_ts_ns = INT64_MAX};

	if (!shown->plain &&
	    (shown->page == NULL || !shiftpage_read(shown->page, &guarantee)))
		return false;
	return scale_learn(&shown->scale, timeline, &guarantee);
}

/* The line may move only while nobody reads it, or at the start of an epoch. */
static void shift_alone(struct shown *shown, const struct layers *layers,
			int64_t raw_ns)
{
	struct shiftline *line = &shown->scale.held.line;

	if (line->serial != 0 && (shown->fallback.on || !shown->aim.holds))
		return;
	if (aim_shift(&shown->aim, layers, raw_ns, line))
		shown->scale.shown.quality = TIMESYNC_UNSYNCED;
}

static enum shiftline_word word_of(const struct shown *shown)
{
	const struct shiftline *line = &shown->scale.held.line;

	if (shown->by_word)
		return SHIFTLINE_WORD_SET;
	return line->steps == shown->scale.steps ? shiftline_word(line)
						 : SHIFTLINE_WORD_NONE;
}

static void weigh_date(struct shown *shown, const struct timesync *timeline)
{
	const int64_t log_ns =
		shown->page != NULL ? shiftpage_read_past(shown->page) : 0;
	const struct standing_facts facts = {
		.past_ns =
			log_ns != 0 ? log_ns : hostdate_past_ns(&shown->date),
		.steps = shown->scale.steps + shown->moves,
		.word = word_of(shown),
		.own = &shown->scale.shown,
		.is_old = shown->scale.waiting,
		.meshed = shown->plain,
		.open = shown->open,
		.abstains = shown->abstains,
		.steers = shown->steers,
	};

	standing_update(&shown->standing, &shown->aim, &shown->date, timeline,
			&facts);
}

static void tell_change(bool lacks_utc)
{
	if (lacks_utc)
		log_warn("no bound to UTC: cluster time goes on by the "
			 "cluster's own timeline");
	else
		log_notice("cluster time follows its reference again");
}

const struct timesync_clock *shown_update(struct shown *shown,
					  const struct layers *layers)
{
	const struct timesync_clock *timeline =
		timesync_clock(layers->timeline);
	const int64_t raw_ns = clock_raw_ns();
	const bool lacked_utc = shown_lacks_utc(shown);
	const struct timesync_clock *clock;
	struct timesync_clock counted = *timeline;

	counted.steps_back += shown->moves;
	(void)shown_look(shown, timeline);
	if (shown->plain)
		shift_alone(shown, layers, raw_ns);
	clock = fallback_show(
		&shown->fallback, scale_show(&shown->scale, &counted, raw_ns),
		layers_utc(layers), layers_utc_is_stepping(layers), raw_ns);
	aim_update(&shown->aim, layers, &shown->fallback, raw_ns);
	weigh_date(shown, layers->timeline);
	if (shown_is_guess(shown))
		fallback_doubt(&shown->fallback);
	if (shown_lacks_utc(shown) != lacked_utc)
		tell_change(!lacked_utc);
	shown->utc = aim_utc(&shown->aim, raw_ns);
	if (shown->utc.quality == TIMESYNC_UNSYNCED)
		shown->utc = (struct timesync_clock){
			.epoch = REFERENCE_EPOCH,
			.asof_ns = raw_ns,
			.offset_ns = clock->offset_ns,
			.drift_ppb = clock->drift_ppb,
			.void_after_ns = raw_ns,
		};
	shown->utc.disruptions = clock->disruptions;
	return clock;
}

static bool shows_utc_layer(const struct shown *shown,
			    const struct layers *layers)
{
	return layers->utc != NULL && !shown->fallback.on;
}

const char *shown_why(const struct shown *shown, const struct layers *layers)
{
	const enum timesync_quality quality = shown->scale.shown.quality;

	if (shown_clock(shown)->quality == TIMESYNC_SYNCED &&
	    timesync_clock(layers->timeline)->quality == TIMESYNC_UNSYNCED)
		return "the cluster's own timeline has no bound here";
	if (shows_utc_layer(shown, layers))
		return timesync_why(layers->utc);
	if (shown->scale.waiting)
		return "no storaged has told this epoch's shift yet";
	if (quality == TIMESYNC_UNSYNCED &&
	    timesync_clock(layers->timeline)->quality != TIMESYNC_UNSYNCED)
		return "the leader's storaged has not confirmed the shift for "
		       "too long";
	if (shown_is_guess(shown))
		return "the date is a guess";
	if (shown->fallback.on && quality == TIMESYNC_SYNCED)
		return "no bound to UTC: the nodes keep a time of their own";
	return timesync_why(layers->timeline);
}

const struct shiftline_guarantee *
shown_served_guarantee(const struct shown *shown, const struct layers *layers)
{
	static const struct shiftline_guarantee no_shift = {
		.epoch = REFERENCE_EPOCH, .until_ts_ns = INT64_MAX};

	return shows_utc_layer(shown, layers) ? &no_shift : &shown->scale.held;
}

/* The first second without a line is left to this node's own storaged. */
bool shown_wants_guarantee(struct shown *shown,
			   const struct timesync_clock *timeline,
			   int64_t raw_ns)
{
	const struct shiftline_guarantee *held = &shown->scale.held;
	const struct interval stamp = timesync_clock_at(timeline, raw_ns);

	if (interval_is_empty(stamp) ||
	    (held->epoch == timeline->epoch &&
	     held->until_ts_ns >
		     units_add_sat(stamp.high_ns, RENEW_BELOW_NS))) {
		shown->ask_raw_ns = raw_ns + 3 * NS_PER_SEC / 2;
		return false;
	}
	if (raw_ns < shown->ask_raw_ns)
		return false;
	shown->ask_raw_ns = raw_ns + ASK_GAP_NS;
	return true;
}
