/* The shared pages of a node, in the product's layout and by its functions:
 * raftd and timesyncd write them, and storaged checks its lease on them.
 *
 * The invariants do not read them. They use node->page and node->clock_page,
 * the values that were to be published.
 */
#ifndef RAFTFS_TESTS_SIM_PAGES_H
#define RAFTFS_TESTS_SIM_PAGES_H

#include "shm/lease.h"
#include "tests/sim/node.h"

/* After a boot: both pages are empty. */
void pages_boot(struct node *node);

/* raftd starts with a new page; the supervisor revokes it after its death. */
void pages_start_raftd(struct node *node);
void pages_revoke(struct node *node);

/* Publish node->page, or node->clock_page. */
void pages_write_consensus(struct node *node);
void pages_write_clock(struct node *node);

/* Returns what lease_check() gives a process of this node now. */
bool pages_check_lease(struct world *world, struct node *node,
		       struct lease_point *point);

#endif
