/* Passes messages between this node's storaged and other nodes' (relay.proto).
 *
 * storaged uses this when its own connections are blocked and raftd's are not.
 * No message is kept here. A question that cannot be passed on is answered with
 * CLOSED. An answer that cannot be passed on is dropped; the asking storaged
 * has a time limit.
 */
#ifndef RAFTFS_RAFTD_RELAY_H
#define RAFTFS_RAFTD_RELAY_H

#include <stdint.h>

#include "raftd/storage.h"
#include "raftd/peers.h"
#include "relay.pb-c.h"

/* Forwards a message from this node's storaged to the raftd of the node that
 * the message names. */
void relay_out(struct peers *peers, struct storage *storage, uint32_t self,
	       DistributedFs__Relay *relay);

/* Delivers a message that came from the raftd of node `from` to this node's
 * storaged. */
void relay_in(struct peers *peers, struct storage *storage, uint32_t from,
	      DistributedFs__Relay *relay);

#endif
