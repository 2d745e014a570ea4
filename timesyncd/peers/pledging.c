/* The timer and the packets of pledges. */
#include "timesyncd/peers/pledging.h"

#include "common/os/clock.h"

/* False: the raw clock is broken at present. */
static bool check_raw_clock(struct pledging *pledging)
{
	const struct timesync_clock *clock =
		pledging->host.clock(pledging->host.ctx);

	if (clock->disruptions != pledging->disruptions)
		pledge_restart(&pledging->pledges, clock_raw_ns());
	pledging->disruptions = clock->disruptions;
	return clock->quality != TIMESYNC_DISRUPTED;
}

static uint16_t tell_pledge(void *ctx, int64_t t2_ns, uint8_t *body)
{
	struct pledging *pledging = ctx;

	if (!check_raw_clock(pledging) ||
	    !pledge_tell(&pledging->pledges, t2_ns, clock_raw_ns(), body))
		return 0;
	return PLEDGE_BYTES;
}

static void hear_pledge(void *ctx, uint32_t peer, int64_t t1_ns, int64_t t4_ns,
			struct bytes body)
{
	struct pledging *pledging = ctx;

	if (check_raw_clock(pledging))
		pledge_hear(&pledging->pledges, pledging->host.timeline, peer,
			    t1_ns, t4_ns, body);
}

static void on_round(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct pledging *pledging = timer->data;
	struct stamps now;

	(void)loop;
	(void)events;
	if (!check_raw_clock(pledging))
		return;
	stamps_read(&now);
	pledge_renew(&pledging->pledges, pledging->host.timeline, now.raw_ns,
		     now.wall_ns, pledging->host.aim->rate_ppb);
	peers_ask_pledges(pledging->host.peers);
}

void pledging_start(struct pledging *pledging, struct ev_loop *loop,
		    const struct pledging_host *host)
{
	const struct peers_pledger pledger = {pledging, tell_pledge,
					      hear_pledge};

	*pledging = (struct pledging){.host = *host};
	pledge_restart(&pledging->pledges, clock_raw_ns());
	peers_set_pledger(host->peers, &pledger);
	ev_timer_init(&pledging->round, on_round, 0,
		      (double)PLEDGE_EVERY_NS / 1e9);
	pledging->round.data = pledging;
	ev_timer_start(loop, &pledging->round);
}

struct timesync_clock pledging_clock(struct pledging *pledging, int64_t raw_ns)
{
	if (pledging->host.timeline == NULL)
		return (struct timesync_clock){.quality = TIMESYNC_UNSYNCED};
	if (!check_raw_clock(pledging))
		return (struct timesync_clock){.quality = TIMESYNC_DISRUPTED};
	return pledge_clock(&pledging->pledges, pledging->host.timeline,
			    raw_ns);
}
