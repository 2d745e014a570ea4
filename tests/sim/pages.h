/* The two shared-memory pages of a simulated node, in the product's layout and
 * written by its functions. raftd writes the consensus page, and timesyncd the
 * clock page. storaged reads both to check the leader's lease.
 *
 * The invariants do not read these pages. They use node->page and
 * node->clock_page, the values that were to be published.
 */
#ifndef RAFTFS_TESTS_SIM_PAGES_H
#define RAFTFS_TESTS_SIM_PAGES_H

#include "shm/lease.h"
#include "tests/sim/node.h"

/* Empties both pages, as a boot does. */
void pages_boot(struct node *node);

/* pages_start_raftd() gives a starting raftd a new shared page. pages_revoke()
 * invalidates that page, as the supervisor does after raftd has died. */
void pages_start_raftd(struct node *node);
void pages_revoke(struct node *node);

/* Publish node->page, or node->clock_page. */
void pages_write_consensus(struct node *node);
void pages_write_clock(struct node *node);

/* Returns what lease_check() gives a process of this node now. */
bool pages_check_lease(struct world *world, struct node *node,
		       struct lease_point *point);

#endif
