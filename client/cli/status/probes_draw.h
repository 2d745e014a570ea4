/* Prints the counts of one node's probes, as text or JSON. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_PROBES_DRAW_H
#define RAFTFS_CLIENT_CLI_STATUS_PROBES_DRAW_H

#include "common/output/json.h"
#include "client/cli/status/probes_read.h"

/* Prints histograms, and tables of rates. */
void probes_draw(FILE *out, const char *node,
		 const struct probes_reading *reading);

/* Prints one JSON object with the totals, as an element of an array. */
void probes_draw_json(struct json *json, const char *node,
		      const struct probes_reading *reading);

#endif
