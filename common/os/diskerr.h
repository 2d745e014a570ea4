/* Tells a full disk from a broken one after a failed write, sync or rename. */
#ifndef RAFTFS_COMMON_OS_DISKERR_H
#define RAFTFS_COMMON_OS_DISKERR_H

#include <errno.h>

#include "common/err.h"

/* Classifies errno. Returns NOSPC if the disk or a quota is full, so that a
 * later attempt may succeed, and IO for anything else. */
static inline enum rfs_err diskerr(void)
{
	return rfs_err_from_errno(errno) == RFS_ERR_NOSPC ? RFS_ERR_NOSPC :
							    RFS_ERR_IO;
}

#endif
