/* Keeps a new release from starting beside a member that is too old. The
 * daemons would convert the data, and could then not work with that member. */
#ifndef RAFTFS_SUPERVISOR_OLD_PEERS_H
#define RAFTFS_SUPERVISOR_OLD_PEERS_H

#include "common/config/config.h"
#include "common/os/keys.h"

/* Unless this release has run on data_dir, asks each member for its release.
 * Returns false if the node must not start (logged). It writes no file, and
 * waits 2 s for a silent member. Call it before the data directory is
 * locked. */
bool old_peers_allow_start(const struct config *config,
			   const struct node_key *key);

/* Notes this release in the lock file, behind the pid. From then on, an old
 * member that returns prevents no restart. lock_fd may be -1. */
void old_peers_note_start(int lock_fd);

#endif
