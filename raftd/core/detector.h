/* Learns how long a live leader may be silent, from the arrival times of its
 * messages.
 *
 * A heartbeat can be delayed by the leader's loop, the network, this node's own
 * loop or a busy host. All of these show in the silence between two messages of
 * the leader. Time is cut into blocks, and only the longest silence of each
 * block counts. So a stream of data does not hide a delay that occurs once a
 * second.
 *
 * The limit is twice the 99th percentile of the blocks. That percentile covers
 * about 999 of 1000 heartbeats (phi accrual, Hayashibara 2004, without assuming
 * a distribution). The detector forgets a silence within a minute.
 *
 * All durations are on the raw clock, so a wrong cluster clock cannot affect
 * elections (I12).
 */
#ifndef RAFTFS_RAFTD_CORE_DETECTOR_H
#define RAFTFS_RAFTD_CORE_DETECTOR_H

#include <stdint.h>

#include "common/latency.h"

struct detector {
	/* The longest silence of the leader in each block of 100 ms. */
	struct latency longest;
	uint64_t term; /* the term whose leader was heard last */
	int64_t heard_raw_ns;
	int64_t block_from_raw_ns;
	int64_t block_longest_ns;
	/* The usual and the announced heartbeat interval, from
	 * detector_expect(). */
	int64_t usual_ns, interval_ns;
	/* The 99th percentile of `longest`; 0 while there are too few
	 * blocks. */
	int64_t high_ns;
	/* the present leader's longest silence */
	int64_t most_ns;
};

/* Records a message from the leader of `term`, and the silence since its
 * previous message. The time before a leader's first message does not count. A
 * silence counts even if it was so long that this node began an election. */
void detector_heard(struct detector *detector, uint64_t term, int64_t raw_ns);

/* Call it when the leader has announced that its next heartbeat may be rest_ns
 * late. That time does not count as silence. */
void detector_excuse(struct detector *detector, int64_t rest_ns);

/* Records that the leader announced heartbeats every interval_ns. The excess
 * over usual_ns does not count as silence. If it did, detector_limit_ns() would
 * stay high for a minute after the interval has become short again. */
void detector_expect(struct detector *detector, int64_t usual_ns,
		     int64_t interval_ns);

/* Returns the longest silence to expect of a live leader; 0 if that is not
 * known yet. */
int64_t detector_limit_ns(const struct detector *detector);

#endif
