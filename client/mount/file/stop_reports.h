/* Tells the node, for `raftfs status`, that the whole mount has stopped, or on
 * which files calls fail because data was lost. A thread repeats the report as
 * long as it is true, because the node forgets it when the connection closes.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_STOP_REPORTS_H
#define RAFTFS_CLIENT_MOUNT_FILE_STOP_REPORTS_H

#include "client/mount/file/files.h"
#include "proto/request_fields.h"

struct stop_reports {
	struct raftfs *fs;
	struct files *files;
	/* Wake this thread when the mount or a file stops. Only this thread
	 * uses `named`, which has the paths of the reported files. */
	struct worker_thread thread;
	struct stop_reports_file {
		uint64_t ino; /* 0 if this entry is unused */
		char path[REQUEST_STOPS_TEXT_BYTES];
	} named[REQUEST_STOPS_PATHS_MAX];
};

void stop_reports_init(struct stop_reports *reports, struct raftfs *fs,
		       struct files *files);

/* Returns what a user must do to get the stopped mount working again. */
enum request_repair stop_reports_repair(void);

/* Reports the stop to the node. Call it once, when the whole mount has stopped
 * by a fault. */
void stop_reports_tell_stop(struct stop_reports *reports);

#endif
