/* Lines of the Prometheus text format 0.0.4. "raftfs_" comes before each name.
 */
#ifndef RAFTFS_HEALTH_METRICS_TEXT_H
#define RAFTFS_HEALTH_METRICS_TEXT_H

#include <stdio.h>

#include "common/latency.h"

/* Prints the lines HELP and TYPE. A name that ends in _total is a counter, one
 * that ends in _duration_seconds a histogram, any other a gauge. */
void metrics_text_head(FILE *out, const char *name, const char *help);

/* Prints `NAME{node="NODE"`. The caller adds labels, the closing brace and the
 * value. */
void metrics_text_begin(FILE *out, const char *name, const char *node);
/* Prints `,KEY="VALUE"`, with the escapes that the value needs. */
void metrics_text_label(FILE *out, const char *key, const char *value);

/* Prints the buckets, the sum and the count of a histogram. */
void metrics_text_histogram(FILE *out, const char *name, const char *node,
			    const struct latency *latency);

#endif
