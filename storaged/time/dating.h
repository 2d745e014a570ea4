/* Proposes COMMAND_DATE_MOMENTS once all nodes can apply it, and a moment needs
 * it. */
#ifndef RAFTFS_STORAGED_TIME_DATING_H
#define RAFTFS_STORAGED_TIME_DATING_H

#include "storaged/log/submit.h"
#include "storaged/storaged.h"

/* True: this command makes a moment and must wait until done is called. */
bool dating_before(struct storaged *s, const struct command *command,
		   submit_done *done, void *ctx);

/* For a window that an earlier release has set. Call on the leader, about once
 * a second. */
void dating_tick(struct storaged *s);

#endif
