/*
 * Writes the advice of `raftfs status` for nodes that are lost for good. The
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

/* Adds advice for the case that the asked host has no log, and therefore cannot
 * know how many other nodes are left. `name` is NULL if the host has no
 * configuration either. */
void recovery_advise_empty_host(struct verdict_fault *fault, const char *name);

/* Returns true if a peer has continued in another cluster, without the node
 * that was asked. In that case the fault's advice is replaced, because starting
 * or rescuing old nodes would create two diverging copies of the files. */
bool recovery_advise_if_given_up(const struct findings *found,
				 struct verdict_fault *fault);

#endif
