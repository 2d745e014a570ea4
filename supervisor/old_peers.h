/* Keeps a node from starting with a new release while another member runs a
 * release that is too old for it. The daemons would convert this node's data,
 * and could then not work with that member. */
#ifndef RAFTFS_SUPERVISOR_OLD_PEERS_H
#define RAFTFS_SUPERVISOR_OLD_PEERS_H

#include "common/config/config.h"
#include "common/os/keys.h"

/* Asks each member for its release, unless a release with the same oldest
 * peer has run on data_dir. Returns false (logged) if a member is too old, so
 * that the node must not start. It writes no file, and waits 2 s for a member
 * that does not answer. Call it before the data directory is locked. */
bool old_peers_allow_start(const struct config *config,
			   const struct node_key *key);

/* Writes the oldest peer into the data directory's lock file, after the pid.
 * old_peers_allow_start() then skips its check, so a too old member that comes
 * back cannot prevent a restart. lock_fd may be -1. */
void old_peers_note_start(int lock_fd);

#endif
