/* Tells the log of a remote mount why -o commit has no effect. */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_REMOTE_REFUSAL_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_REMOTE_REFUSAL_H

#include <stdint.h>

#include "common/err.h"

/* Call after an attempt to hold the directory, in the thread that made it. Each
 * lasting reason is logged once; other errors and OK are not. Thread-safe. */
void remote_refusal_log(uint64_t dir, enum rfs_err err);

#endif
