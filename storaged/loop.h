/* The life of the daemon: open everything, run, close everything. */
#ifndef RAFTFS_STORAGED_LOOP_H
#define RAFTFS_STORAGED_LOOP_H

#include "proto/supervised.h"
#include "storaged/storaged.h"

/* s->config and s->key must be set. Returns the exit code, which is 0 after an
 * orderly stop. */
int loop_run(struct storaged *s, struct supervised *supervised);

/* These open and close the parts of storaged that need no supervisor. That is
 * everything in *s except the configuration, the key and the shared-memory
 * pages. loop_run() and tests use them. Errors are logged. */
RFS_MUST_USE enum rfs_err loop_open(struct storaged *s);
void loop_close(struct storaged *s, bool clean);

#endif
