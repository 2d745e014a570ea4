/* Tells the node which files a loss has stopped, for `raftfs status`. A thread
 * repeats the report while there are any, because the node keeps it only with
 * the connection. A node of an earlier release refuses it. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_STOP_REPORTS_H
#define RAFTFS_CLIENT_MOUNT_FILE_STOP_REPORTS_H

#include "client/mount/file/files.h"
#include "proto/request_fields.h"

struct stop_reports {
	struct raftfs *fs;
	struct files *files;
	struct worker_thread
		thread; /* wake it at a loss; the rest is its own */
	struct stop_reports_file {
		uint64_t ino; /* 0: none */
		char path[REQUEST_STOPS_TEXT_BYTES];
	} named[REQUEST_STOPS_PATHS_MAX];
};

void stop_reports_init(struct stop_reports *reports, struct raftfs *fs,
		       struct files *files);

#endif
