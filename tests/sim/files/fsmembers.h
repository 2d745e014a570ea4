/* The operator of the scenario `copies`. It adds nodes with empty disks, and
 * removes or replaces living and dead ones, one at a time. Another node is
 * often full or down just before, and the node that is to leave often has the
 * last copy of some chunks. As `raftfs members remove` does, the operator asks
 * raftd only after a storaged has judged the removal
 * (storaged/copies/removal.h). It uses force only for a dead node beside chunks
 * that are lost anyway.
 *
 *  block-kept      E4: see fschunks.h
 *  promoted-early  E4: a new voter has each chunk file that was named before it
 *                  was added, unless that has decayed somewhere
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSMEMBERS_H
#define RAFTFS_TESTS_SIM_FILES_FSMEMBERS_H

#include "storaged/core/copies/copy_count.h"
#include "tests/sim/files/fsdecay.h"

struct fsmembers;

struct fsmembers *fsmembers_new(struct world *world, struct fsorder *order,
				struct fsdecay *decay);

/* Returns true while a change of the members is under way. A change is
 * completed even after the faults have ended. */
bool fsmembers_is_busy(const struct fsmembers *members);

/* Draws any member but `except`, which may be NULL. */
struct node *fsmembers_draw(struct world *world, const struct node *except);

void fsmembers_switch_off(struct node *node);
void fsmembers_switch_on(struct node *node);

/* fsmembers_ask_judge() asks the storaged of `judge` whether `leaver` can be
 * removed without losing data. fsmembers_verdict() returns the answer
 * (storaged/copies/removal.h). That storaged must be running. */
void fsmembers_ask_judge(const struct node *judge, const struct node *leaver,
			 bool is_replaced);
enum copy_count_verdict fsmembers_verdict(const struct node *judge,
					  const struct node *leaver,
					  bool is_replaced);

#endif
