/* Turns a reading of a reference clock into an exchange for the core.
 *
 * A reference clock is read against the wall clock or the raw clock of this
 * host, so there is no round trip. The reading's error is put into the exchange
 * as a round trip of twice that length. Readings that scatter within the error
 * then agree, and the core reports a reading beyond the error as a
 * contradiction.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_REFCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_REFCLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

/* The id of a reference clock among the core's peers. These ids are above those
 * of NTP servers. */
#define REFCLOCK_ID(index) (3000000u + (index))

static inline bool refclock_is_id(uint32_t id)
{
	return id >= REFCLOCK_ID(0);
}

/* At raw_ns, the reference minus the raw clock is within error_ns of
 * offset_ns. */
struct refclock_reading {
	int64_t raw_ns;
	int64_t offset_ns;
	int64_t error_ns;
};

/* Returns the mean of count > 0 readings that were taken in quick succession.
 * Readings with a much larger error than the best one were interrupted, and are
 * left out. */
struct refclock_reading refclock_mean(const struct refclock_reading *readings,
				      uint32_t count);

/* Returns true if a clock with this Unix time has been set, which means a year
 * from 2000 to 2099. */
bool refclock_is_set(int64_t seconds);

/* One datagram of chrony's SOCK protocol. */
struct refclock_sample {
	int64_t wall_ns;   /* the wall clock when the sample was taken */
	int64_t offset_ns; /* the reference minus the wall clock */
	/* The sample is a pulse, so offset_ns lacks the whole seconds. */
	bool pulse;
	enum timesync_leap leap;
};

/* Sets *sample and returns NULL, or returns static text that says why the
 * datagram is refused. */
const char *refclock_decode(const void *data, size_t bytes,
			    struct refclock_sample *sample);

/* Adds the whole seconds to the reading of a pulse, from the clock `utc`.
 * Returns false if that clock is not UTC, or if its bound is too wide to tell
 * the second. */
bool refclock_number_pulse(struct refclock_reading *reading,
			   const struct timesync_clock *utc, int64_t now_ns);

/* An offset that is subtracted from one reference clock's readings, to keep the
 * stamps of its exchanges small. All zero at the start. */
struct refclock_base {
	int64_t offset_ns;
	uint64_t count; /* how often offset_ns was set */
};

/* Returns the exchange for a reading of UTC. The caller must fill in the peer
 * and the leap second. now_ns is the raw time after the reading. */
struct timesync_exchange
refclock_exchange(struct refclock_base *base,
		  const struct refclock_reading *reading, int64_t now_ns,
		  uint32_t rho_ppb);

#endif
