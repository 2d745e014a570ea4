/* Logs why the clock is not synchronised, for a standalone daemon whose status
 * nobody can query. The first line comes after 10 s. The pause between lines
 * then doubles, up to an hour. */
#ifndef RAFTFS_TIMESYNCD_PEERS_COMPLAINTS_H
#define RAFTFS_TIMESYNCD_PEERS_COMPLAINTS_H

#include <stdint.h>

#include "common/story.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/peers/peers.h"

struct complaints {
	/* Raw time since which the clock has had `quality`; 0 while it is
	 * SYNCED. */
	int64_t since_ns;
	int64_t after_ns; /* the next line is due this long after since_ns */
	enum timesync_quality quality;
};

/* Logs why the clock is not synchronised, if a line is due. Call it about once
 * a second. */
void complaints_look(struct complaints *complaints, int64_t raw_ns,
		     const struct timesync *timesync,
		     const struct peers_counters *counters,
		     const struct story *to);

#endif
