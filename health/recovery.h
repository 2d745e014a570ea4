/* Writes the advice of `raftfs status` for nodes that are lost for good. The
 * functions do no I/O.
 *
 * An advice has the commands for the case that the answers show. But only the
 * administrator knows whether a silent host or a missing disk will come back.
 * So these functions may append the other case, with its condition:
 *
 *	FIRST CHOICE; if CONDITION, on HOST: COMMAND; then on HOST: COMMAND
 *
 * tests/system/members/owner.py follows such advice word for word.
 */
#ifndef RAFTFS_HEALTH_RECOVERY_H
#define RAFTFS_HEALTH_RECOVERY_H

#include "health/findings.h"

#define RECOVERY_SEE_MANUAL "see RECOVERY in raftfs(7)"

/* Adds advice for the node `name`, about which another node has reported. Adds
 * nothing without a leader, because replacing a member needs a leader. */
void recovery_advise_peer(const struct findings *found,
			  struct verdict_fault *fault, const char *name);

/* Writes the steps that replace the failed disk of `dir` on fault->node.
 * `supervisor` is NULL if none runs there. */
void recovery_advise_disk(const struct findings *found,
			  struct verdict_fault *fault,
			  const DistributedFs__SupervisorStatus *supervisor,
			  const char *dir);

/* Adds advice for the case that `raftfs status` runs on a node without a Raft
 * log. Such a node knows of the others only if they refuse it. */
void recovery_advise_empty_host(const struct findings *found,
				struct verdict_fault *fault);

/* Handles the case that a peer has given up the first node of found->nodes. The
 * peer then refuses that node, and runs in another cluster, as after a rescue.
 * Starting or rescuing old nodes would now create two diverging copies of the
 * files. So this replaces the fault's advice, and returns true. In any other
 * case it returns false. */
bool recovery_advise_if_given_up(const struct findings *found,
				 struct verdict_fault *fault);

#endif
