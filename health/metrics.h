/* The status of daemons as Prometheus reads it. */
#ifndef RAFTFS_HEALTH_METRICS_H
#define RAFTFS_HEALTH_METRICS_H

#include <stdio.h>

#include "health/collect.h"

/* All series of what the nodes answered, in the text format 0.0.4. A daemon
 * that did not answer is 0 in raftfs_up and missing in the rest. */
void metrics_print(const struct collect_nodes *nodes, FILE *out);

/* Only the series of the clock, for a host that runs nothing but timesyncd. */
void metrics_print_clock(const struct collect_node *node, FILE *out);

#endif
