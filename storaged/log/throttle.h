/* Slows writers while a long checkpoint runs, so that the log does not fill up.
 *
 * A full log stops all writers until the checkpoint ends, and with millions of
 * files their requests would time out. Nobody knows when it will end. So the
 * room that is left must last as long as the checkpoint has taken so far. A
 * steady load is not slowed before it has used half of the room.
 *
 * No I/O and no clock. A zeroed struct throttle delays nothing.
 */
#ifndef RAFTFS_STORAGED_LOG_THROTTLE_H
#define RAFTFS_STORAGED_LOG_THROTTLE_H

#include <stdint.h>

#include "common/units.h"

#define THROTTLE_BURST_NS     (20 * NS_PER_MS) /* commands may be so much early */
#define THROTTLE_DELAY_MAX_NS NS_PER_SEC

struct throttle {
	uint64_t full_index; /* the log is full at about this entry */
	int64_t since_raw_ns;
	int64_t next_raw_ns; /* the turn of the next command */
};

/* A checkpoint runs, and the log waits for it. Only the first call counts. */
void throttle_begin(struct throttle *throttle, uint64_t full_index,
		    int64_t now_raw_ns);
void throttle_end(struct throttle *throttle);

/* Give a command its turn: how long it has to wait. */
int64_t throttle_delay_ns(struct throttle *throttle, uint64_t applied_index,
			  int64_t now_raw_ns);

#endif
