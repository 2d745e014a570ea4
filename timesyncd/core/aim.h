/* The time that the host's clock follows. It is an estimate, so it outlives the
 * bound. The first row that applies decides:
 *
 *	CLUSTER		the cluster has no external reference
 *	UTC		UTC has a bound, or the references answer and agree
 *	HOLDOVER	the last line of UTC goes on at the learnt rate
 *	FALLBACK	the cluster's own time stands in for UTC (fallback.h)
 *
 * A disruption ends HOLDOVER. Hosts in HOLDOVER drift apart, so they change to
 * the fall-back after AIM_HOLDOVER_NS. A host without peers never follows it:
 * that time follows the host, by aim_shift().
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AIM_H
#define RAFTFS_TIMESYNCD_CORE_AIM_H

#include "common/shiftline.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"

/* An error of 1 ppm in the learnt rate adds up to 86 ms. */
#define AIM_HOLDOVER_NS (86400 * NS_PER_SEC)
/* storaged lets the wall clocks correct a fall-back 20 s after its start. */
#define AIM_VOTE_NS (30 * NS_PER_SEC)

enum aim_kind { AIM_NONE, AIM_CLUSTER, AIM_UTC, AIM_HOLDOVER, AIM_FALLBACK };

/* All zero at first. */
struct aim {
	enum aim_kind kind;
	struct timesync_clock line;
	bool proven;	     /* the kernel may state the bound of the line */
	int64_t rate_ppb;    /* of the line against raw, without its slew */
	int64_t sigma_ns;    /* its likely error */
	int64_t measured_ns; /* raw: the newest measurement of UTC */

	bool holds; /* `held` is a line of UTC, and no disruption followed */
	struct timesync_clock held;
	bool was_synced;      /* CLUSTER, at some update */
	int64_t fell_back_ns; /* raw: the first fall-back began; 0: none yet */
	bool voted;	      /* that was AIM_VOTE_NS ago */

	/* The rate of UTC against raw. The shell keeps it across reboots. */
	bool has_learnt;
	int64_t learnt_ppb;
	int64_t learnt_sigma_ppb;
	int64_t learning_since_ns; /* raw */
};

/* Call after each fallback_show(). */
void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns);

static inline bool aim_is_utc(const struct aim *aim)
{
	return aim->kind == AIM_UTC || aim->kind == AIM_HOLDOVER;
}

/* The middle is the estimate at raw_ns. Empty: there is none. */
struct interval aim_at(const struct aim *aim, int64_t raw_ns);

/* The shift for the timeline of a single host, so that its fall-back continues
 * the last line of UTC at the learnt rate. False: `line` is unchanged. */
bool aim_shift(const struct aim *aim, const struct layers *layers,
	       int64_t raw_ns, struct shiftline *line);

/* True: NTP clients get a local clock in the place of UTC. */
static inline bool aim_serves_local(const struct aim *aim,
				    const struct fallback *fallback)
{
	return fallback->lost && aim->kind != AIM_UTC;
}

/* The clock for NTP clients; wall_offset_ns is the wall clock minus raw. Before
 * the vote, they get no fall-back that this host's clock contradicts. */
struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 int64_t wall_offset_ns);

#endif
