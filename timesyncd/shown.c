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
