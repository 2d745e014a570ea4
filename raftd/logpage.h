/* The committed log in pages, for `raftfs log`: the entries in memory, with
 * their stamps and the error of each stamp on the present timeline.
 *
 * A stamp is on the timeline of its epoch. A hand-over (rule I3) starts the
 * next timeline at the upper bound of the old one, or later. So on the new
 * timeline an entry may be later than its stamp, but never earlier. The
 * difference is at most the width of the hand-over record: the new timeline's
 * start minus the old one's lower bound. The widths of several hand-overs add
 * up. If a record does not know the epoch before it, no comparison is possible.
 */
#ifndef RAFTFS_RAFTD_LOGPAGE_H
#define RAFTFS_RAFTD_LOGPAGE_H

#include "common/err.h"
#include "proto/control.pb-c.h"
#include "raftd/core/raft.h"
#include "raftd/timepoints.h"

#define LOGPAGE_ENTRIES_MAX 1024
#define LOGPAGE_TEXT_BYTES  1024 /* for the text of one membership */
/* A page ends with the entry that exceeds this size. */
#define LOGPAGE_BYTES_MAX   (256u * 1024)

/* A buffer for one page of the output of `raftfs log`. It is made once and
 * filled many times. logpage_new() returns NULL if memory is short. */
struct logpage;
struct logpage *logpage_new(void);
void logpage_free(struct logpage *logpage); /* may be NULL */

/* Returns the records that convert the stamps of log entries to cluster time
 * (timepoints.h). Each record gives the offset between the two at one entry.
 * logpage_fill() adds a few of these records to each page of its output. */
struct timepoints *logpage_points(struct logpage *logpage);

/* Returns a page of committed entries from request->from_index on. Entries
 * stamped before request->since_ns are left out. The result belongs to
 * `logpage`. Its pointers into the log are valid until the next raft_step(). */
DistributedFs__RaftLog *
logpage_fill(struct logpage *logpage, const struct raft *raft,
	     const struct raft_now *now,
	     const DistributedFs__ControlRequest *request);

#endif
