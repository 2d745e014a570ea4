/* raftd's access to two pieces of shared memory. It reads the clock page, in
 * which timesyncd publishes the time. It writes the consensus page, which tells
 * other daemons the leader and its lease. */
#ifndef RAFTFS_RAFTD_PAGES_H
#define RAFTFS_RAFTD_PAGES_H

#include "common/err.h"
#include "raftd/core/raft.h"

struct pages;

/* Returns NULL if memory is short. */
struct pages *pages_new(uint32_t node, uint64_t incarnation);

/* These two map the shared memory in `fd` in place of the old mapping; `fd` is
 * borrowed. Errors are logged. Until the clock page is mapped, raftd does not
 * know the cluster's time. */
void pages_set_clock(struct pages *pages, int fd);
RFS_MUST_USE enum rfs_err pages_set_consensus(struct pages *pages, int fd);

/* The current time on all clocks, for the raft core. */
void pages_now(struct pages *pages, struct raft_now *now);

/* If `view` has no lease for answering reads, removes the lease from the shared
 * consensus page at once. */
void pages_withdraw(struct pages *pages, const struct raft_view *view);
/* Writes `view` to the shared consensus page, unless the page already shows it.
 */
void pages_publish(struct pages *pages, const struct raft_view *view);
/* Call it when this raftd stops. The page then shows no lease and no leader. */
void pages_retire(struct pages *pages);

/* pages may be NULL. */
void pages_free(struct pages *pages);

#endif
