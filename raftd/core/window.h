/* Computes the window: the lease setting and hand-over records in force at an
 * index. It depends on the log alone. */
#ifndef RAFTFS_RAFTD_CORE_WINDOW_H
#define RAFTFS_RAFTD_CORE_WINDOW_H

#include "raftd/core/raft.h"

/* Updates the window for the next entry of the log. Returns false if that kind
 * of entry does not affect the window. The caller must have validated the data
 * of a RAFT_ENTRY_LEASE. */
bool window_take(struct raft_window *window, const struct raft_entry *entry);

#endif
