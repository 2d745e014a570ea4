/* One estimate from the few answers of all public servers.
 *
 * Every server measures the same oscillator, so one Kalman filter takes them
 * all. Its states are the drift, and the two walls (corridor.h) of each server.
 * A direction of an exchange measures its wall, plus an exponential queue, plus
 * normal noise. The filter continues with the mean and variance of the
 * posterior, as the tracker does.
 *
 * The wander and the shape of the noise are unknown. Several models run, and
 * are weighted by their likelihood. Each fit starts again from the stored
 * points, so a server that is left out leaves no trace.
 *
 * A change of route (routes.h) moves no clock. The shortest stored route is
 * taken to be symmetric. One that is longer by d shifts all offsets by up to
 * d / 2. That bias is one more state of the server, so a detour still shows how
 * our clock wanders.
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

#include "timesyncd/core/exchange.h"

#define ENSEMBLE_MEMBERS 8u
#define ENSEMBLE_POINTS	 64u
/* Fewer points say too little about the noise. */
#define ENSEMBLE_POINTS_LEAST 6u

/* One server. All zero: no point yet. */
struct ensemble_member {
	struct ensemble_point {
		int64_t at_ns; /* our raw */
		int64_t offset_ns, delay_ns;
		int64_t route_ns; /* its route's usual delay, by the last fit */
		bool suspect;	  /* too slow to be a new route (guard.h) */
	} points[ENSEMBLE_POINTS]; /* oldest first */
	uint32_t count;
	bool has_news; /* a point is newer than the fit */
	bool fitted;   /* the rest is valid */
	int64_t at_ns;
	int64_t offset_ns; /* the server's clock minus ours */
	double drift_ppb;
	double offset_sigma_ns, drift_sigma_ppb;
	double wander_ppb;   /* per square root of a second */
	double jitter_ns;    /* of one direction */
	int64_t shortest_ns; /* the least route_ns */
};

/* A sample that is not later than the last one is ignored. */
void ensemble_add(struct ensemble_member *member,
		  const struct exchange_sample *sample, bool suspect);

/* Fits 1 to ENSEMBLE_MEMBERS members, each with ENSEMBLE_POINTS_LEAST points or
 * more. The drift and its sigma are a first guess. Takes milliseconds. */
void ensemble_fit(struct ensemble_member *const *members, uint32_t count,
		  double drift_ppb, double sigma_ppb);

/* These three are only for a member that is fitted. */
int64_t ensemble_offset_at(const struct ensemble_member *member,
			   int64_t raw_ns);
double ensemble_sigma_at_ns(const struct ensemble_member *member,
			    int64_t raw_ns);

/* The time in which the wander of our clock grows to the noise of the path. It
 * is shorter while the drift is in doubt. */
double ensemble_memory_s(const struct ensemble_member *member);

#endif
