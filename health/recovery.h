/* Advice for nodes that are lost for good. Pure.
 *
 * Only the owner knows whether a disk is dead or just not mounted. So each
 * choice of an advice has its condition, and these functions append choices:
 *
 *	FIRST CHOICE; if CONDITION, on HOST: COMMAND; then on HOST: COMMAND
 *
 * tests/system/members/owner.py follows such advice word for word. */
#ifndef RAFTFS_HEALTH_RECOVERY_H
#define RAFTFS_HEALTH_RECOVERY_H

#include "health/findings.h"

/* Another node speaks of the node `name`. Nothing is added without a leader,
 * because no member can be replaced then. */
void recovery_advise_peer(const struct findings *found,
			  struct verdict_fault *fault, const char *name);

/* The host that was asked has no log, so it cannot know how many other nodes
 * are left. name: NULL if the host has no configuration either. */
void recovery_advise_empty_host(struct verdict_fault *fault, const char *name);

/* Has a peer gone on in another cluster, without the node that was asked? Then
 * this replaces the advice: to start or rescue old nodes would split the files.
 */
bool recovery_advise_if_given_up(const struct findings *found,
				 struct verdict_fault *fault);

#endif
