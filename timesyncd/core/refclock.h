/* A reading of a reference clock, as an exchange for the core.
 *
 * A reference clock is read against the wall clock or the raw clock of this
 * host, so there is no round trip. Its error is put into the exchange as a
 * round trip of twice that length. Readings that scatter within the error then
 * agree, and the core reports one beyond it as a contradiction.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_REFCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_REFCLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

/* Ids among the core's peers, beyond those of NTP servers. */
#define REFCLOCK_ID(index) (3000000u + (index))

static inline bool refclock_is_id(uint32_t id)
{
	return id >= REFCLOCK_ID(0);
}

/* At raw_ns, the reference minus the raw clock is offset_ns -+ error_ns. */
struct refclock_reading {
	int64_t raw_ns;
	int64_t offset_ns;
	int64_t error_ns;
};

/* Returns the mean of count > 0 readings that were taken within a moment.
 * Interrupted ones, which have a much larger error than the best, are left out.
 */
struct refclock_reading refclock_mean(const struct refclock_reading *readings,
				      uint32_t count);

/* True if a clock with this Unix time has been set: from 2000 to 2100. */
bool refclock_is_set(int64_t seconds);

/* One datagram of chrony's SOCK protocol. */
struct refclock_sample {
	int64_t wall_ns;   /* when it was taken */
	int64_t offset_ns; /* the reference minus the wall clock */
	bool pulse;	   /* offset_ns is right only up to whole seconds */
	enum timesync_leap leap;
};

/* Returns static text on why the datagram is refused; NULL: *sample is set. */
const char *refclock_decode(const void *data, size_t bytes,
			    struct refclock_sample *sample);

/* Adds the whole seconds to the reading of a pulse. False: `utc` is no clock of
 * UTC, or its bound leaves more than one second possible. */
bool refclock_number_pulse(struct refclock_reading *reading,
			   const struct timesync_clock *utc, int64_t now_ns);

/* Keeps the numbers of one clock's exchanges small. All zero at the start. */
struct refclock_base {
	int64_t offset_ns;
	uint64_t count; /* of bases so far */
};

/* Returns the exchange for a reading of UTC, without its peer and leap. now_ns
 * is the raw clock after the reading. */
struct timesync_exchange
refclock_exchange(struct refclock_base *base,
		  const struct refclock_reading *reading, int64_t now_ns,
		  uint32_t rho_ppb);

#endif
