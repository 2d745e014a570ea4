/* A scrub's pass as the control socket shows it. */
#ifndef RAFTFS_STORAGED_COPIES_PASS_STATUS_H
#define RAFTFS_STORAGED_COPIES_PASS_STATUS_H

#include "proto/scrub.pb-c.h"
#include "storaged/core/copies/pass.h"

/* Fill all of *status, with ages as of now. */
void pass_status(const struct pass *pass, const struct pass_limits *limits,
		 DistributedFs__ScrubPass *status);

#endif
