/* Reports the progress of one pass of a scrub on the control socket. */
#ifndef RAFTFS_STORAGED_COPIES_PASS_STATUS_H
#define RAFTFS_STORAGED_COPIES_PASS_STATUS_H

#include "proto/scrub.pb-c.h"
#include "storaged/core/copies/pass.h"

/* Fills in all of *status. Ages are counted up to the present time. */
void pass_status(const struct pass *pass, const struct pass_limits *limits,
		 DistributedFs__ScrubPass *status);

#endif
