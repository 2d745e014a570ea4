/* Makes a log that has lost entries usable again. */
#ifndef RAFTFS_RAFTD_DISK_MEND_H
#define RAFTFS_RAFTD_DISK_MEND_H

#include "raftd/disk/hardstate.h"
#include "raftd/disk/wal.h"

/* Saves log->floor, the last entry that was ever durable, in the hard state,
 * and then cuts the log to its good part. The order matters: with a cut log and
 * no floor, the node would forget what it has acknowledged. Does nothing if no
 * entry was lost. After IO (logged), the caller must exit. Other errors are
 * NOSPC and NOMEM. */
RFS_MUST_USE enum rfs_err mend_log(struct wal *wal, const struct wal_log *log,
				   struct hardstate_file *file,
				   struct hardstate *state);

#endif
