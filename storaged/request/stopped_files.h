/* A stopped mount, or the files that a loss has stopped on one (rule F38). The
 * mount reports them, and the node shows them in its status while the
 * connection lasts. The node looks no path up, so a report reveals nothing
 * about the tree to its sender. */
#ifndef RAFTFS_STORAGED_REQUEST_STOPPED_FILES_H
#define RAFTFS_STORAGED_REQUEST_STOPPED_FILES_H

#include "proto/control.pb-c.h"
#include "proto/request_fields.h"
#include "storaged/request/request.h"

#define STOPPED_FILES_MOUNTS_MAX 8u /* the most in one node's status */

struct stopped_files {
	DistributedFs__StoppedFiles status; /* points into the fields below */
	char *paths[REQUEST_STOPS_PATHS_MAX];
	char reason[REQUEST_STOPS_TEXT_BYTES];
	char texts[];
};

/* Answers OP_REPORT_STOPS, and replaces client->stopped_files. */
void stopped_files_take(struct request *request);

#endif
