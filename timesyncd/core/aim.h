/* The aim is the time that the host's clock follows: UTC, or else a cluster's
 * own time. The aim is an estimate, so it still exists when the clock page has
 * no bound.
 *
 * When the references are lost, the last line of UTC continues at the learnt
 * rate, until a disruption. Hosts that do this drift apart, so they change to
 * the cluster's time after AIM_HOLDOVER_NS. A host without peers never follows
 * its own timeline. Instead, aim_shift() makes that time follow the host.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AIM_H
#define RAFTFS_TIMESYNCD_CORE_AIM_H

#include "common/shiftline.h"
#include "timesyncd/core/dispersion.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"

/* How long the last line of UTC is preferred to the cluster's time. In this
 * time, an error of 1 ppm in the learnt rate adds up to 86 ms. */
#define AIM_HOLDOVER_NS (86400 * NS_PER_SEC)
#define AIM_FOR_EVER	INT64_MAX

enum aim_kind { AIM_NONE, AIM_CLUSTER, AIM_UTC };

/* How long the host's clock stays uncorrected if it is over a second from the
 * aim. The host's clock may be the one that is right. */
struct aim_wait {
	int64_t ns;
	const char *why; /* static text for the user */
};

/* All zero at first. */
struct aim {
	enum aim_kind kind;
	struct timesync_clock line;
	/* `line` has a proven bound, and is not a substitute for lost UTC. */
	bool proven;
	/* With AIM_CLUSTER: the time is that of another cluster (layers.h). */
	bool foreign;
	/* The rate of `line` against the raw clock, without its slew. */
	int64_t rate_ppb;
	int64_t sigma_ns; /* The likely error of `line`. */
	/* Raw time of the newest measurement behind `line`. */
	int64_t measured_ns;

	/* Set by standing_update(). */
	struct aim_wait wait;
	/* Counts the jumps of the line that every host must follow. */
	uint32_t orders;
	uint32_t breaks; /* Counts the jumps of this host's raw clock. */

	/* A clock whose interval contains UTC, however wide the interval has
	 * become. UNSYNCED if there is no such clock. */
	struct timesync_clock utc;
	/* Raw time at which the option void_after ends `utc`. */
	int64_t utc_void_ns;
	struct dispersion dispersion;

	/* `held` is the last line of UTC, and there was no disruption since. */
	bool holds;
	struct timesync_clock held;

	/* The learnt rate of UTC against the raw clock. The shell keeps this
	 * rate across reboots. */
	bool has_learnt;
	int64_t learnt_ppb;
	int64_t learnt_sigma_ppb;
	/* Raw time of the first measurement of UTC since `holds` was last
	 * false. */
	int64_t learning_since_ns;
};

/* Call after each fallback_show(). */
void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns);

/* Returns the clock with a bound to UTC that may be published at raw_ns. Its
 * quality is UNSYNCED if there is no such bound. */
struct timesync_clock aim_utc(const struct aim *aim, int64_t raw_ns);

/* Returns an interval whose middle is the aim at raw_ns. The interval is empty
 * if there is no aim. */
struct interval aim_at(const struct aim *aim, int64_t raw_ns);

/* Computes the shift for the timeline of a single host. With that shift, the
 * host's fall-back continues the last line of UTC at the learnt rate. Returns
 * false, and leaves *line unchanged, if this does not apply. */
bool aim_shift(const struct aim *aim, const struct layers *layers,
	       int64_t raw_ns, struct shiftline *line);

/* Returns true if the references are lost, so that NTP clients can get no
 * stratum from them. */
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

/* Returns the clock to serve to NTP clients. Its bound is true for its epoch.
 * There is one exception: with server->local, a host that has lost its
 * references serves an unproven substitute for UTC, in epoch 0. */
struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 const struct aim_server *server);

#endif
