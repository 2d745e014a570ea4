/* What `raftfs alarm watch` knows: as a report for the other hosts, and as a
 * file from which it continues after a restart. */
#ifndef RAFTFS_CLIENT_CLI_ALARM_ALARM_STATE_H
#define RAFTFS_CLIENT_CLI_ALARM_ALARM_STATE_H

#include "client/cli/alarm/relay.h"

/* Empty when zeroed. */
struct alarm_state {
	struct alarms alarms;
	struct relay relay[HOOKS_MAX]; /* one without a name is free */
};

/* Returns the report, which fits into ALARM_STATUS_BYTES_MAX. If it has to
 * leave messages out, another host may repeat those. The result borrows from
 * *state, and is valid until the next call of a function of this file. */
DistributedFs__AlarmStatus *alarm_state_report(const struct alarm_state *state,
					       int64_t now_ns);

/* Writes the file. Returns false and sets errno if that fails. */
bool alarm_state_save(const struct alarm_state *state, const char *path,
		      int64_t now_ns, int64_t wall_ns);

/* Fills an empty *state from the file. A missing or damaged file leaves it
 * empty, which at worst repeats or omits one message about each alarm. */
void alarm_state_load(struct alarm_state *state, const char *path,
		      int64_t now_ns, int64_t wall_ns);

#endif
