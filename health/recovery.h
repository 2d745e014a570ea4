/* Writes the advice of `raftfs status` for nodes that are lost for good. The
 * functions do no I/O.
 *
 * Only the administrator knows whether a disk is dead or just not mounted. So
 * an advice lists choices, each with its condition. These functions append such
 * choices to a fault's advice, in this form:
 *
 *	FIRST CHOICE; if CONDITION, on HOST: COMMAND; then on HOST: COMMAND
 *
 * tests/system/members/owner.py follows such advice word for word.
 */
#ifndef RAFTFS_HEALTH_RECOVERY_H
#define RAFTFS_HEALTH_RECOVERY_H

#include "health/findings.h"

/* Adds advice for the node `name`, about which another node has reported. Adds
 * nothing without a leader, because replacing a member needs a leader. */
void recovery_advise_peer(const struct findings *found,
			  struct verdict_fault *fault, const char *name);

/* Adds advice for the case that `raftfs status` runs on a host without a Raft
 * log. Such a host cannot know how many other nodes are left. `name` is the
 * host's node name, or NULL if the host has no configuration either. */
void recovery_advise_empty_host(struct verdict_fault *fault, const char *name);

/* Handles the case that a peer has given up the first node of found->nodes. The
 * peer then refuses that node, and runs in another cluster, as after a rescue.
 * Starting or rescuing old nodes would now create two diverging copies of the
 * files. So this replaces the fault's advice, and returns true. In any other
 * case it returns false. */
bool recovery_advise_if_given_up(const struct findings *found,
				 struct verdict_fault *fault);

#endif
