/* Requests that nodes answer for a remote client only from release 0.6.0 on:
 * watches, quotas, snapshots and earlier times. */
#ifndef RAFTFS_CLIENT_LIB_CONFINED_H
#define RAFTFS_CLIENT_LIB_CONFINED_H

#include "client/lib/session.h"

/* As session_run(), for a request that changes nothing. Only an earlier release
 * refuses that with PERM. */
static inline enum rfs_err confined_run(struct raftfs *fs, struct call *call)
{
	const enum rfs_err err = session_run(fs, call);

	if (err == RFS_ERR_PERM && session_is_remote(fs))
		session_set_reason(
			"the node runs a release before 0.6.0, which "
			"does not offer this to remote clients: "
			"upgrade it, or do this on a node");
	return err;
}

#endif
