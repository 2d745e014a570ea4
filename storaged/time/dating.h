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

/* NULL: out of memory. */
struct dating *dating_new(const struct dating_deps *deps);
void dating_free(struct dating *dating); /* may be NULL */

/* True: this command makes a moment and must wait until done is called. */
bool dating_before(struct dating *dating, const struct command *command,
		   submit_done *done, void *ctx);

/* For moments that exist already. Call on the leader, about once a second. */
void dating_tick(struct dating *dating);

#endif
