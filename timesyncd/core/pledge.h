/* One rising clock near the wall clocks of all nodes, without a leader (I25).
 *
 * Each node pledges that a rising clock of its own stays between two lines for
 * PLEDGE_LIFE_NS. The lines begin at its wall clock, unless that would break an
 * earlier pledge. A host's interval covers the pledges of a majority. Two
 * majorities share a node, so any two readings are in order.
 *
 * `timeline` gives the list of nodes and the limits of their clocks. See
 * "The bound among nodes" in CLOCK.md.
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

/* Instants, offsets and rates refer to this host's raw clock. */
struct pledge {
	uint32_t node; /* of a pledge that was heard */
	int64_t asof_ns, until_ns;
	struct interval offset;
	struct rate_range rate;
	int64_t wall_offset_ns; /* of the node's wall clock; not pledged */
};

/* The rate of another node's raw clock. The timeline may not know it for a
 * minute after that node's start, because a carrier asks rarely. */
struct pledge_gauge {
	int64_t started_raw_ns; /* of that node */
	struct exchange_sample last;
	struct rate_gauge rate;
};

/* All zero, and then pledge_restart(). */
struct pledges {
	int64_t started_raw_ns;
	int64_t floor_ns;   /* some node's lower line has reached this time */
	int64_t dropped_ns; /* lower lines from before a disruption end here */
	struct pledge own[PLEDGE_KEPT];
	uint32_t newest;
	struct pledge heard[TIMESYNC_PEERS_MAX];
	struct pledge_gauge gauges[TIMESYNC_PEERS_MAX];
};

/* Call it at the start, and after each disruption of the raw clock. */
void pledge_restart(struct pledges *pledges, int64_t raw_ns);

/* Call it every PLEDGE_EVERY_NS, and then ask all nodes. rate_ppb is the likely
 * rate of the wall clock. A wrong time or rate only widens intervals. */
void pledge_renew(struct pledges *pledges, const struct timesync *timeline,
		  int64_t raw_ns, int64_t wall_ns, int64_t rate_ppb);

/* Answers a question that had arrived by t2_ns. The answer leaves after t3_ns.
 * False: there is no pledge. */
bool pledge_tell(const struct pledges *pledges, int64_t t2_ns, int64_t t3_ns,
		 uint8_t image[PLEDGE_BYTES]);

/* The question left after t1_ns, and the answer had arrived by t4_ns. A bad
 * image is dropped. Later releases may append to the image. */
void pledge_hear(struct pledges *pledges, const struct timesync *timeline,
		 uint32_t node, int64_t t1_ns, int64_t t4_ns,
		 struct bytes image);

/* The interval as of raw_ns. It holds for as long as ClockBound's client
 * believes a segment. UNSYNCED: no majority has pledged that far. */
struct timesync_clock pledge_clock(const struct pledges *pledges,
				   const struct timesync *timeline,
				   int64_t raw_ns);

#endif
