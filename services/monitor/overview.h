/* The JSON that the status page draws. It has only the fields that overview.c
 * names, so new fields of the daemons' answers are never exposed by accident.
 */
#ifndef RAFTFS_SERVICES_MONITOR_OVERVIEW_H
#define RAFTFS_SERVICES_MONITOR_OVERVIEW_H

#include "health/fault_history.h"
#include "services/monitor/survey.h"
#include "services/monitor/trend.h"

/* Prints the JSON for the status page to `out`. If `history` is NULL, the
 * history of faults is left out, and the browser goes on showing the history
 * that it received earlier. */
void overview_print(const struct config *config, const struct survey *survey,
		    const struct trend *trend,
		    const struct fault_history *history, FILE *out);

#endif
