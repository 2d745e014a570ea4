/* Estimates clock offset and drift from several NTP servers together. That
 * helps if their answers are few, or have come by several network routes.
 *
 * Every server measures the same oscillator, ours, so one Kalman filter takes
 * them all. Its states are the drift, and two "walls" for each server: the
 * values of T2 - T1 and T3 - T4 without queueing (corridor.h). Each direction
 * of an exchange measures its wall, plus an exponential queueing delay, plus
 * normal noise. The filter continues with the mean and variance of the
 * posterior, as in tracker.h.
 *
 * The random walk of our rate and the shape of the noise are unknown. So
 * several models run, and are weighted by their likelihood. Each fit starts
 * again from the stored exchanges ("points"), so a server that is left out
 * leaves no trace.
 *
 * A change of route (routes.h) must not move the estimate. The shortest stored
 * route is taken to be symmetric. A route that is longer by d (a "detour")
 * shifts all offsets by up to d / 2. That bias is one more state of the server,
 * so points on a detour still show how our clock wanders. Only the points
 * around a change show the bias. So they are stored for ENSEMBLE_DETOUR_NS,
 * however often the server is asked.
 *
 * The walls of a server are estimated anew when a packet comes impossibly early
 * on the same route. The server's clock or our rate has changed then.
 *
 * This is statistics only. No proven error bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ENSEMBLE_H
#define RAFTFS_TIMESYNCD_CORE_ENSEMBLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/exchange.h"

#define ENSEMBLE_MEMBERS 8u
#define ENSEMBLE_POINTS	 64u
/* A server is used only once it has this many stored exchanges, because fewer
 * say too little about the noise. */
#define ENSEMBLE_POINTS_LEAST 6u
/* A longer network route that has lasted for this time counts as the normal
 * route. */
#define ENSEMBLE_DETOUR_NS (18 * 3600 * NS_PER_SEC)

/* The stored exchanges (points) with one server, and the estimate that is
 * fitted to them. All zero before the first point. */
struct ensemble_member {
	struct ensemble_point {
		int64_t at_ns; /* Our raw time in the middle of the exchange. */
		int64_t offset_ns, delay_ns;
		/* The usual round trip of the network route that this exchange
		 * took. */
		int64_t route_ns;
		/* True if the exchange was so slow that an attacker may have
		 * delayed it (guard.h). It does not count as a sign of a new
		 * route. */
		bool suspect;
	} points[ENSEMBLE_POINTS]; /* oldest first */
	uint32_t count;
	uint32_t news_count; /* points that were added since the last fit */
	/* jitter_ns, shortest_ns and the points' route_ns are 0 until there are
	 * ENSEMBLE_POINTS_LEAST points. */
	double jitter_ns; /* The mean time in queues in one direction. */
	/* The usual round trip of the shortest network route to this server. An
	 * earlier route is considered only if several exchanges in a row have
	 * taken it. */
	int64_t shortest_ns;
	/* True if the following fields, the result of the fit, are valid. */
	bool fitted;
	int64_t at_ns;
	/* The server's clock minus ours, at the raw time at_ns. */
	int64_t offset_ns;
	double drift_ppb;
	double offset_sigma_ns, drift_sigma_ppb;
	/* The random walk of our rate, in ppb per square root of a second. */
	double wander_ppb;
};

/* Stores an exchange with this server. `suspect` marks one that was
 * suspiciously slow. A sample that is not later than the last one is ignored.
 */
void ensemble_add(struct ensemble_member *member,
		  const struct exchange_sample *sample, bool suspect);

/* Returns true if the stored exchanges have taken network routes with clearly
 * different round trips. */
bool ensemble_has_detour(const struct ensemble_member *member);

/* Estimates offset and drift for 1 to ENSEMBLE_MEMBERS servers together, and
 * writes the result into each member. Each needs at least ENSEMBLE_POINTS_LEAST
 * stored exchanges. drift_ppb and sigma_ppb are a first guess of the drift and
 * its error. The call takes milliseconds. */
void ensemble_fit(struct ensemble_member *const *members, uint32_t count,
		  double drift_ppb, double sigma_ppb);

/* The next three functions need a member whose `fitted` is true. */
int64_t ensemble_offset_at(const struct ensemble_member *member,
			   int64_t raw_ns);
double ensemble_sigma_at_ns(const struct ensemble_member *member,
			    int64_t raw_ns);

/* Returns for how many seconds a measurement stays useful: the time in which
 * our clock's random walk grows as large as the network's jitter. The time is
 * shorter while the drift is uncertain. */
double ensemble_memory_s(const struct ensemble_member *member);

#endif
