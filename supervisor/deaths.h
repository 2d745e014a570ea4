/* Tells the other nodes that this node's raftd has died, so that they need not
 * wait for a timeout; and that its disk has failed. */
#ifndef RAFTFS_SUPERVISOR_DEATHS_H
#define RAFTFS_SUPERVISOR_DEATHS_H

#include <stdint.h>

#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/control.pb-c.h"

/* Sends one signed datagram (proto/death.h) to each peer's raft_port. Call it
 * after waitpid() has returned raftd's pid, and after pages_revoke_lease().
 * `incarnation` identifies the run of raftd that has ended, and term_led is the
 * term that it led, or 0. The notice is only a hint, so a failed send is logged
 * and not repeated. Never blocks. */
void deaths_tell(const struct config *config, const struct node_key *key,
		 uint64_t incarnation, uint64_t term_led);

/* Sends one disk notice (proto/disk_notice.h) to each peer. Never blocks. */
void deaths_tell_of_disk(const struct config *config,
			 const struct node_key *key,
			 const DistributedFs__SupervisorStatus *status);

#endif
