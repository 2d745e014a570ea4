/* Computes struct raft_window, which is what the log says about leases up to
 * one index. It has the lease setting, and the records that convert timestamps
 * of earlier leaders. It depends on the log alone. */
#ifndef RAFTFS_RAFTD_CORE_WINDOW_H
#define RAFTFS_RAFTD_CORE_WINDOW_H

#include "raftd/core/raft.h"

/* Updates *window, the log's information about leases, with the next entry of
 * the log. Returns false if that kind of entry does not affect *window. The
 * caller must have validated the data of a RAFT_ENTRY_LEASE. */
bool window_take(struct raft_window *window, const struct raft_entry *entry);

#endif
