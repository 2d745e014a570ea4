/* The two shared pages as raftd uses them: it reads the clock page and writes
 * the consensus page. */
#ifndef RAFTFS_RAFTD_PAGES_H
#define RAFTFS_RAFTD_PAGES_H

#include "common/err.h"
#include "raftd/core/raft.h"

struct pages;

/* Returns NULL if memory is short. */
struct pages *pages_new(uint32_t node, uint64_t incarnation);

/* Map a new page in place of the old one; fd is borrowed. Errors are logged;
 * without a clock page there is no cluster time. */
void pages_set_clock(struct pages *pages, int fd);
RFS_MUST_USE enum rfs_err pages_set_consensus(struct pages *pages, int fd);

/* The current time on all clocks, for the raft core. */
void pages_now(struct pages *pages, struct raft_now *now);

/* Withdraw the lease from the page at once if this view has none. */
void pages_withdraw(struct pages *pages, const struct raft_view *view);
/* Write the page if it differs from this view. */
void pages_publish(struct pages *pages, const struct raft_view *view);
/* Call it when this raftd stops. The page then shows no lease and no leader. */
void pages_retire(struct pages *pages);

/* pages may be NULL. */
void pages_free(struct pages *pages);

#endif
