/* Chooses the "aim": the time to which the host's system clock is steered. That
 * is UTC, or else a cluster's own time. The aim is an estimate, so it exists
 * even when the published clock has no error bound.
 *
 * When the references are lost, the last estimate of UTC continues at the rate
 * that was learnt from them, until the raw clock jumps. Hosts that do this
 * drift apart, so they change to the cluster's time after AIM_HOLDOVER_NS. A
 * host without peers never follows its own cluster time. Instead, aim_shift()
 * makes that time follow the host.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AIM_H
#define RAFTFS_TIMESYNCD_CORE_AIM_H

#include "common/shiftline.h"
#include "timesyncd/core/dispersion.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/core/layers.h"

/* How long a host that has lost its references continues its last estimate of
 * UTC, before it follows the cluster's time. In this time, an error of 1 ppm in
 * the learnt rate adds up to 86 ms. */
#define AIM_HOLDOVER_NS (86400 * NS_PER_SEC)
#define AIM_FOR_EVER	INT64_MAX

enum aim_kind { AIM_NONE, AIM_CLUSTER, AIM_UTC };

/* A wait before the host's system clock is corrected. It applies if that clock
 * is more than a second from the time that it should follow. The reason is that
 * the host's clock may be the one that is right. */
struct aim_wait {
	int64_t ns;
	const char *why; /* the reason to wait, as static text for the user */
};

/* The time that the host's system clock should follow. `line` gives it as an
 * offset and a drift against the raw clock. All zero at first. */
struct aim {
	enum aim_kind kind;
	struct timesync_clock line;
	/* True if `line` has a proven error bound. False if `line` is only a
	 * guess, or a substitute for UTC after the references were lost. */
	bool proven;
	/* True if the date has no evidence. standing_update() sets it. */
	bool is_guess;
	/* True if the log holds a date that the administrator has set.
	 * standing_update() sets it. */
	bool has_word;
	/* With AIM_CLUSTER: true if the time comes from another raftfs cluster,
	 * which is our NTP server but has no UTC (layers.h). */
	bool foreign;
	/* The rate of `line` against the raw clock, without the slew that
	 * currently corrects its offset. */
	int64_t rate_ppb;
	int64_t sigma_ns; /* The likely error of `line`. */
	/* Raw time of the newest measurement from which `line` was computed. */
	int64_t measured_ns;

	/* How long to wait before a large correction of the host's clock.
	 * standing_update() sets it. */
	struct aim_wait wait;
	/* Counts the deliberate moves of the cluster's date, which the clock of
	 * every host must follow. */
	uint32_t orders;
	uint32_t breaks; /* Counts the jumps of this host's raw clock. */

	/* A clock whose interval contains UTC, however wide the interval has
	 * become. Its quality is UNSYNCED if no such interval is known. */
	struct timesync_clock utc;
	/* Raw time at which the clock `utc` expires. The option void_after sets
	 * its lifetime. */
	int64_t utc_void_ns;
	struct dispersion dispersion;

	/* True if `held` is the last estimate of UTC, and the raw clock has not
	 * jumped since. */
	bool holds;
	struct timesync_clock held;

	/* True if learnt_ppb is valid: the measured rate of UTC against the raw
	 * clock. The daemon saves this rate across reboots. */
	bool has_learnt;
	int64_t learnt_ppb;
	int64_t learnt_sigma_ppb;
	/* Raw time at which the present unbroken series of UTC measurements
	 * began. A measurement begins a new series if `holds` was false before
	 * it. */
	int64_t learning_since_ns;
};

/* Chooses the time that the host's clock follows from now on. Call it after
 * each fallback_show(). */
void aim_update(struct aim *aim, const struct layers *layers,
		const struct fallback *fallback, int64_t raw_ns);

/* Returns UTC with its error bound, as it may be published at raw_ns. The
 * result's quality is UNSYNCED if there is no such bound. */
struct timesync_clock aim_utc(const struct aim *aim, int64_t raw_ns);

/* Returns an interval whose middle is the time that the host's clock should
 * show at raw_ns. The interval is empty if there is no time to follow. */
struct interval aim_at(const struct aim *aim, int64_t raw_ns);

/* Prepares a host without peers for the loss of UTC. Users then read cluster
 * time, which is the cluster's internal time plus an offset. This function sets
 * that offset in *line, so that cluster time continues the last estimate of UTC
 * at the learnt rate. Returns false, and leaves *line unchanged, if the host
 * has peers, no reference or no learnt rate. */
bool aim_shift(const struct aim *aim, const struct layers *layers,
	       int64_t raw_ns, struct shiftline *line);

/* Returns true if the external references are lost, so that this host cannot
 * offer NTP clients a time that derives from them. */
static inline bool aim_is_orphan(const struct aim *aim,
				 const struct fallback *fallback)
{
	return fallback->lost && !aim->proven;
}

struct aim_server {
	int64_t wall_offset_ns; /* the wall clock minus raw */
	/* True if this daemon refuses to correct the host's wall clock to the
	 * time that struct aim holds. */
	bool refuses;
	/* The option serve_local: serve NTP even after UTC is lost. */
	bool local;
};

/* Returns the clock to serve to NTP clients. Its field `epoch` says which time
 * it is: UTC, or the cluster's own time. The error bound is proven for that
 * time. The exception is a host with server->local that has lost its
 * references. It serves an unproven substitute for UTC, with epoch 0. */
struct timesync_clock aim_served(const struct aim *aim,
				 const struct fallback *fallback,
				 const struct aim_server *server);

#endif
