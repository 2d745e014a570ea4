/* Keeps a mount's report that it is "stopped": its calls fail with EIO, for all
 * files or for some, because changes were lost (rule F38).
 *
 * The node shows the report in its status while the mount's connection lasts.
 * The node does not look up the reported paths, so a report reveals nothing
 * about the tree to its sender.
 */
#ifndef RAFTFS_STORAGED_REQUEST_STOPPED_FILES_H
#define RAFTFS_STORAGED_REQUEST_STOPPED_FILES_H

#include "proto/control.pb-c.h"
#include "proto/request_fields.h"
#include "storaged/request/request.h"

/* The most mounts whose reports one node's status lists. */
#define STOPPED_FILES_MOUNTS_MAX 8u

struct stopped_files {
	DistributedFs__StoppedFiles status; /* points into the fields below */
	char *paths[REQUEST_STOPS_PATHS_MAX];
	char reason[REQUEST_STOPS_TEXT_BYTES];
	char texts[];
};

/* Answers OP_REPORT_STOPS, and replaces client->stopped_files. */
void stopped_files_take(struct request *request);

#endif
