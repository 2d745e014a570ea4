/* A survey: one round in which the monitor asks all daemons for their status.
 * It holds their answers, and the result of the same health check as `raftfs
 * status`. */
#ifndef RAFTFS_SERVICES_MONITOR_SURVEY_H
#define RAFTFS_SERVICES_MONITOR_SURVEY_H

#include "health/verdict.h"

/* Empty when zeroed. */
struct survey {
	struct collect_nodes nodes; /* this node is the first */
	struct verdict verdict;
	int64_t raw_ns; /* when the survey began */
};

/* Prepares the next survey: drops the previous answers, and reads from the
 * configuration which nodes to ask. */
void survey_aim(struct survey *survey, const struct config *config);

/* Asks the daemons, and computes the verdict. Blocks for two seconds if a
 * daemon hangs. */
void survey_refresh(struct survey *survey);

/* Prints the Prometheus series of `raftfs metrics`, followed by series for the
 * result of the health check. */
void survey_print_metrics(const struct survey *survey, FILE *out);

#endif
