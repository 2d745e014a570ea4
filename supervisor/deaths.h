/* Telling the peers that this node's raftd is dead. */
#ifndef RAFTFS_SUPERVISOR_DEATHS_H
#define RAFTFS_SUPERVISOR_DEATHS_H

#include <stdint.h>

#include "common/config/config.h"
#include "common/os/keys.h"

/* Sends one signed datagram (proto/death.h) to each peer's raft_port. Call it
 * after waitpid() has returned raftd's pid, and raftd's page was revoked. The
 * notice is only a hint, so a failed send is logged and not repeated. Never
 * blocks. */
void deaths_tell(const struct config *config, const struct node_key *key,
		 uint64_t incarnation, uint64_t term_led);

#endif
