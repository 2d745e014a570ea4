/* Gives all nodes intervals near their wall clocks that are in order, without a
 * leader: no node's interval ends before an earlier interval of any node began
 * (I25).
 *
 * Each node makes a "pledge": for PLEDGE_LIFE_NS, a rising clock of its own
 * stays between a lower and an upper line. The lines begin at the node's wall
 * clock, unless that would break an earlier pledge. A host's interval covers
 * the pledges of a majority. Two majorities share a node, so any two readings
 * are in order.
 *
 * The argument `timeline` gives the list of nodes and the limits of their
 * clocks. See "The bound among nodes" in CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PLEDGE_H
#define RAFTFS_TIMESYNCD_CORE_PLEDGE_H

#include "common/bytes.h"
#include "common/units.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/timesync.h"

#define PLEDGE_EVERY_NS (200 * NS_PER_MS)
#define PLEDGE_LIFE_NS	(10 * NS_PER_SEC)
#define PLEDGE_KEPT	64
#define PLEDGE_BYTES	72u

/* A node's promise that a private clock, which never goes back, stays between
 * two limits until until_ns. At asof_ns the limits are the two ends of
 * `offset`. They then move at the two rates of `rate`. Instants, offsets and
 * rates refer to this host's raw clock. */
struct pledge {
	/* The id of the node that made the pledge; 0 in our own pledges. */
	uint32_t node;
	int64_t asof_ns, until_ns;
	struct interval offset;
	struct rate_range rate;
	/* The wall clock of the node that made the pledge, minus our raw clock.
	 * This value is only a hint, and no part of the promise. */
	int64_t wall_offset_ns;
};

/* Measures the rate of another node's raw clock against ours. The clock core
 * measures that rate too, but may need a minute after the node's start, because
 * the leader polls its peers rarely. */
struct pledge_gauge {
	/* The other node's raw time at its last pledge_restart(), as that node
	 * has reported it. If the node reports another value, we begin to
	 * measure its rate anew. */
	int64_t started_raw_ns;
	struct exchange_sample last;
	struct rate_gauge rate;
};

/* To initialise it, set all to zero and call pledge_restart(). */
struct pledges {
	int64_t started_raw_ns;
	/* Each node promises (pledges) a lower and an upper limit for its
	 * clock. This is the highest time that any node's lower limit is known
	 * to have reached. Our next upper limit must not begin below it. */
	int64_t floor_ns;
	/* A pledge promises that a node's clock stays between a lower and an
	 * upper limit. This node drops its own pledges when its raw clock
	 * jumps. This field is the highest time that the lower limits of the
	 * dropped pledges can reach. */
	int64_t dropped_ns;
	struct pledge own[PLEDGE_KEPT];
	uint32_t newest;
	struct pledge heard[TIMESYNC_PEERS_MAX];
	struct pledge_gauge gauges[TIMESYNC_PEERS_MAX];
};

/* Call it at the start, and after each disruption of the raw clock. */
void pledge_restart(struct pledges *pledges, int64_t raw_ns);

/* Makes this node's next pledge: the limits within which its clock will stay.
 * Call it every PLEDGE_EVERY_NS, and then ask all nodes for their pledges.
 * rate_ppb is the likely rate of the wall clock. A wrong time or rate only
 * widens intervals. */
void pledge_renew(struct pledges *pledges, const struct timesync *timeline,
		  int64_t raw_ns, int64_t wall_ns, int64_t rate_ppb);

/* Encodes this node's newest pledge into `image`, as the answer to a question
 * that had arrived by t2_ns. The answer must leave after t3_ns. Returns false
 * if this node has no valid pledge. */
bool pledge_tell(const struct pledges *pledges, int64_t t2_ns, int64_t t3_ns,
		 uint8_t image[PLEDGE_BYTES]);

/* Records the pledge of `node`, which pledge_tell() there has encoded into
 * `image`. Our question left after t1_ns, and the answer had arrived by t4_ns.
 * A malformed image is dropped. Later releases may append to the image. */
void pledge_hear(struct pledges *pledges, const struct timesync *timeline,
		 uint32_t node, int64_t t1_ns, int64_t t4_ns,
		 struct bytes image);

/* Returns a clock whose interval contains the limits that a majority of the
 * nodes has pledged for their clocks. The clock is valid from raw_ns on, for as
 * long as a ClockBound client may use one bound (about 5 s). Its quality is
 * UNSYNCED if no majority has pledged for that long. */
struct timesync_clock pledge_clock(const struct pledges *pledges,
				   const struct timesync *timeline,
				   int64_t raw_ns);

#endif
