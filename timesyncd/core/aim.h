/* The time that the host's clock follows: UTC, or else a cluster's own time. It
 * is an estimate, so it outlives the bound of the clock page.
 *
 * Without references, the last line of UTC is held at the learnt rate, until a
 * disruption. Such hosts drift apart, so they change to the cluster's time
 * after AIM_HOLDOVER_NS. A host without peers never follows its own timeline:
 * that time follows the host, by aim_shift().
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AIM_H
#define RAFTFS_TIMESYNCD_CORE_AIM_H

#include "common/shiftline.h"
#include "timesyncd/core/dispersion.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"

/* An error of 1 ppm in the learnt rate adds up to 86 ms. */
#define AIM_HOLDOVER_NS (86400 * NS_PER_SEC)
#define AIM_FOR_EVER	INT64_MAX

enum aim_kind { AIM_NONE, AIM_CLUSTER, AIM_UTC };

/* How long a host's clock that is over a second off keeps its rate. */
struct aim_wait {
	int64_t ns;
	const char *why; /* static text for the user */
};

/* All zero at first. */
struct aim {
	enum aim_kind kind;
	struct timesync_clock line;
	bool proven;	     /* the line has a bound, and is no stand-in */
	bool foreign;	     /* CLUSTER: it is another cluster (layers.h) */
	int64_t rate_ppb;    /* of the line against raw, without its slew */
	int64_t sigma_ns;    /* its likely error */
	int64_t measured_ns; /* raw: its newest measurement */

	/* Set by standing_update(). */
	struct aim_wait wait;
	uint32_t orders; /* jumps of the line that every host is to make */
	uint32_t breaks; /* jumps of this host's raw clock */

	/* Contains UTC, however wide it has become; or is UNSYNCED. */
	struct timesync_clock utc;
	int64_t utc_void_ns; /* raw: void_after ends it then */
	struct dispersion dispersion;

	bool holds; /* `held` is a line of UTC, and no disruption followed */
	struct timesync_clock held;

	/* The rate of UTC against raw. The shell keeps it across reboots. */
	bool has_learnt;
	int64_t learnt_ppb;
	int64_t learnt_sigma_ppb;
	int64_t learning_since_ns; /* raw */
};

/* Call after each fallback_show(). */
void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns);

/* The bound to UTC that may be published at raw_ns; UNSYNCED: none. */
struct timesync_clock aim_utc(const struct aim *aim, int64_t raw_ns);

/* The middle is the estimate at raw_ns. Empty: there is none. */
struct interval aim_at(const struct aim *aim, int64_t raw_ns);

/* The shift for the timeline of a single host, so that its fall-back continues
 * the last line of UTC at the learnt rate. False: `line` is unchanged. */
bool aim_shift(const struct aim *aim, const struct layers *layers,
	       int64_t raw_ns, struct shiftline *line);

/* True: the references are lost, so they give NTP clients no stratum. */
static inline bool aim_is_orphan(const struct aim *aim,
				 const struct fallback *fallback)
{
	return fallback->lost && !aim->proven;
}

struct aim_server {
	int64_t wall_offset_ns; /* the wall clock minus raw */
	bool refuses;		/* the host's clock does not follow the aim */
	bool local;		/* the option serve_local */
};

/* The clock for NTP clients. Its bound is true for its epoch. With `local`, an
 * orphan serves a stand-in for UTC instead, in epoch 0. */
struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 const struct aim_server *server);

#endif
