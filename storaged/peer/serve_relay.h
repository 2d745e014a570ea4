/* Answers questions that other nodes' storaged sent by way of both raftds
 * (relay.h). */
#ifndef RAFTFS_STORAGED_PEER_SERVE_RELAY_H
#define RAFTFS_STORAGED_PEER_SERVE_RELAY_H

#include "relay.pb-c.h"
#include "storaged/storaged.h"

void serve_relay(struct storaged *s, const DistributedFs__Relay *asked);

#endif
