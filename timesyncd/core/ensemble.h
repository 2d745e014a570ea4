/* One estimate from several servers whose answers are few, or have come by
 * several routes.
 *
 * Every server measures the same oscillator, so one Kalman filter takes them
 * all. Its states are the drift, and the two walls (corridor.h) of each server.
 * Each direction of an exchange measures its wall, plus an exponential queue,
 * plus normal noise. The filter continues with the mean and variance of the
 * posterior, as the tracker does.
 *
 * The wander and the shape of the noise are unknown. Several models run, and
 * are weighted by their likelihood. Each fit starts again from the stored
 * points, so a server that is left out leaves no trace.
 *
 * A change of route (routes.h) moves no clock. The shortest stored route is
 * taken to be symmetric. A route that is longer by d (a "detour") shifts all
 * offsets by up to d / 2. That bias is one more state of the server, so a
 * detour still shows how our clock wanders. Only the points around a change
 * show the bias. So they are stored for ENSEMBLE_DETOUR_NS, however often the
 * server is asked.
 *
 * The walls of a server begin anew when a packet comes impossibly early on the
 * same route. Its clock or our rate has changed then.
 *
 * Statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_ENSEMBLE_H
#define RAFTFS_TIMESYNCD_CORE_ENSEMBLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/exchange.h"

#define ENSEMBLE_MEMBERS 8u
#define ENSEMBLE_POINTS	 64u
/* A server needs this many points, because fewer say too little about the
 * noise. */
#define ENSEMBLE_POINTS_LEAST 6u
/* A detour that has lasted for this time becomes the normal route. */
#define ENSEMBLE_DETOUR_NS (18 * 3600 * NS_PER_SEC)

/* The points and the fit of one server. All zero before the first point. */
struct ensemble_member {
	struct ensemble_point {
		int64_t at_ns; /* Our raw time of the point. */
		int64_t offset_ns, delay_ns;
		/* The usual round trip of the point's route. */
		int64_t route_ns;
		/* The exchange was too slow to count as a new route
		 * (guard.h). */
		bool suspect;
	} points[ENSEMBLE_POINTS]; /* oldest first */
	uint32_t count;
	uint32_t news_count; /* points that are newer than the fit */
	/* jitter_ns, shortest_ns and the points' route_ns are 0 until there are
	 * ENSEMBLE_POINTS_LEAST points. */
	double jitter_ns; /* The mean time in queues in one direction. */
	/* The least route_ns of a route that has lasted, or is the current
	 * one. */
	int64_t shortest_ns;
	/* The following fields, the result of the fit, are valid. */
	bool fitted;
	int64_t at_ns;
	/* The server's clock minus ours, at the raw time at_ns. */
	int64_t offset_ns;
	double drift_ppb;
	double offset_sigma_ns, drift_sigma_ppb;
	double wander_ppb; /* per square root of a second */
};

/* A sample that is not later than the last one is ignored. */
void ensemble_add(struct ensemble_member *member,
		  const struct exchange_sample *sample, bool suspect);

/* Returns true if the stored points have come by routes of clearly different
 * lengths. */
bool ensemble_has_detour(const struct ensemble_member *member);

/* Fits 1 to ENSEMBLE_MEMBERS members, each with ENSEMBLE_POINTS_LEAST points or
 * more. drift_ppb and sigma_ppb are a first guess of the drift and its error.
 * The call takes milliseconds. */
void ensemble_fit(struct ensemble_member *const *members, uint32_t count,
		  double drift_ppb, double sigma_ppb);

/* The next three functions need a member whose `fitted` is true. */
int64_t ensemble_offset_at(const struct ensemble_member *member,
			   int64_t raw_ns);
double ensemble_sigma_at_ns(const struct ensemble_member *member,
			    int64_t raw_ns);

/* Returns the time in which the wander of our clock grows to the noise of the
 * path. The time is shorter while the drift is uncertain. */
double ensemble_memory_s(const struct ensemble_member *member);

#endif
