/* Proposes two log commands that upgrade how past states of the tree
 * ("moments", such as snapshots) are recorded. After COMMAND_DATE_MOMENTS,
 * moments are dated by the time that users see, instead of log timestamps.
 * After COMMAND_KEEP_QUOTAS, they also keep the limits of directory quotas. The
 * commands are proposed only when a moment needs them. */
#ifndef RAFTFS_STORAGED_TIME_DATING_H
#define RAFTFS_STORAGED_TIME_DATING_H

#include <stdbool.h>

#include "storaged/log/submit.h"

struct dating;

struct dating_deps {
	struct state *state;
	struct submit *submit;
};

/* Returns NULL if out of memory. */
struct dating *dating_new(const struct dating_deps *deps);
void dating_free(struct dating *dating); /* may be NULL */

/* Returns true if `command` saves a state of the tree, such as a snapshot, and
 * COMMAND_DATE_MOMENTS or COMMAND_KEEP_QUOTAS must be applied first. The caller
 * must then hold `command` back until done() is called. */
bool dating_before(struct dating *dating, const struct command *command,
		   submit_done *done, void *ctx);

/* Proposes COMMAND_DATE_MOMENTS or COMMAND_KEEP_QUOTAS if the cluster already
 * keeps past states that need it. Call it on the leader, about once a second.
 */
void dating_tick(struct dating *dating);

#endif
