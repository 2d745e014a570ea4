/* Logs one line when a fault has lasted, and one when it has ended. */
#ifndef RAFTFS_SERVICES_MONITOR_FAULT_LOG_H
#define RAFTFS_SERVICES_MONITOR_FAULT_LOG_H

#include "services/monitor/survey.h"

/* Takes each survey. Returns true if the next one should follow after
 * ALARMS_STEP_NS, because a fault has just appeared or vanished. */
bool fault_log_take(const struct survey *survey);

#endif
