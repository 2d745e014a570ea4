/* Prints the status of the daemons as metrics for Prometheus. */
#ifndef RAFTFS_HEALTH_METRICS_H
#define RAFTFS_HEALTH_METRICS_H

#include <stdio.h>

#include "health/collect.h"

/* Prints all series from the nodes' answers, in the text format 0.0.4. A daemon
 * that did not answer has the value 0 in raftfs_up, and is missing from the
 * other series. */
void metrics_print(const struct collect_nodes *nodes, FILE *out);

/* Prints only the clock's series, for a host that runs only timesyncd. */
void metrics_print_clock(const struct collect_node *node, FILE *out);

#endif
