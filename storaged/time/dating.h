/* Proposes COMMAND_DATE_MOMENTS or COMMAND_KEEP_QUOTAS when a moment needs it.
 */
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

/* Returns true if `command` makes a moment, and one of those two commands must
 * come first. The caller must then wait until done() is called. */
bool dating_before(struct dating *dating, const struct command *command,
		   submit_done *done, void *ctx);

/* Proposes those commands for moments that already exist. Call it on the
 * leader, about once a second. */
void dating_tick(struct dating *dating);

#endif
