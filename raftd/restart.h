/* Restores the raft core from the disk. */
#ifndef RAFTFS_RAFTD_RESTART_H
#define RAFTFS_RAFTD_RESTART_H

#include "raftd/disk/disk.h"
#include "raftd/disk/snapfile.h"

struct loop;

/* Opens the log, the saved term and vote, and the description of the newest
 * snapshot. Then starts the raft core and the log's writer. *noted gets the
 * snapshot's description; its index is 0 if there is no snapshot. Returns
 * CORRUPT if the files do not belong together (logged). */
RFS_MUST_USE enum rfs_err restart_from_disk(struct loop *loop,
					    disk_persisted *persisted,
					    struct snapfile_meta *noted);

#endif
