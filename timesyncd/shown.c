/* Promises in, cluster time out. */
#include "timesyncd/shown.h"

#include "common/os/clock.h"

/* A promise is renewed when less is left: two packets every 48 s. The rest is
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
	struct shiftline_promise promise = {.epoch = timeline->epoch,
					    .until_ts_ns = INT64_MAX};

	if (!shown->plain &&
	    (shown->page == NULL || !shiftpage_read(shown->page, &promise)))
		return false;
	return scale_learn(&shown->scale, timeline, &promise);
}

const struct timesync_clock *shown_update(struct shown *shown,
					  const struct timesync_clock *timeline)
{
	(void)shown_look(shown, timeline);
	return scale_show(&shown->scale, timeline, clock_raw_ns());
}

const char *shown_why(const struct shown *shown,
		      const struct timesync_clock *timeline,
		      const char *otherwise)
{
	if (shown->scale.waiting)
		return "no storaged has told this epoch's shift yet";
	if (shown_clock(shown)->quality == TIMESYNC_UNSYNCED &&
	    timeline->quality != TIMESYNC_UNSYNCED)
		return "the leader's storaged has not confirmed the shift for "
		       "too long";
	return otherwise;
}

static bool is_peer(const struct timesync_peer_view *views, uint32_t count,
		    uint32_t id)
{
	for (uint32_t i = 0; i < count; i++)
		if (views[i].id == id)
			return true;
	return false;
}

/* Its own place, or that of a former source. The core has no more peers than
 * there are places. */
static uint32_t place_of(const struct shown *shown, uint32_t source,
			 const struct timesync_peer_view *views, uint32_t count)
{
	uint32_t place = 0;

	for (uint32_t i = 0; i < TIMESYNC_PEERS_MAX; i++) {
		if (shown->told_by[i] == source)
			return i;
		if (!is_peer(views, count, shown->told_by[i]))
			place = i;
	}
	return place;
}

bool shown_hear(struct shown *shown, const struct timesync *timesync,
		uint32_t source, struct bytes image)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	struct shiftline_promise votes[TIMESYNC_PEERS_MAX] = {{0}}, promise;
	const uint32_t count = timesync_peers(timesync, views);
	const uint32_t place = place_of(shown, source, views, count);
	uint32_t voters = 0;

	if (!is_peer(views, count, source) ||
	    !shiftline_promise_decode(image, &promise))
		return false;
	shown->told_by[place] = source;
	shown->told[place] = promise;
	for (uint32_t i = 0; i < count; i++) {
		const uint32_t at = place_of(shown, views[i].id, views, count);

		if (views[i].truechimer && shown->told_by[at] == views[i].id)
			votes[voters] = shown->told[at];
		voters += views[i].truechimer;
	}
	return scale_agreed(votes, voters, &promise) &&
	       scale_learn(&shown->scale, timesync_clock(timesync), &promise);
}

/* The first second without a line is left to this node's own storaged. */
bool shown_wants_promise(struct shown *shown,
			 const struct timesync_clock *timeline, int64_t raw_ns)
{
	const struct shiftline_promise *held = &shown->scale.held;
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
