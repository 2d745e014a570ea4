/* The questions of other nodes' storaged: forwarded commands, chunks to store,
 * chunks to send. */
#ifndef RAFTFS_STORAGED_PEER_SERVE_PEERS_H
#define RAFTFS_STORAGED_PEER_SERVE_PEERS_H

#include "proto/links.h"

/* For struct cluster_events: judge the first frame of a connection, and answer
 * a question of an accepted peer. */
struct link *serve_peers_hello(struct inbound *in, const struct frame *frame);
void serve_peers_frame(struct inbound *in, const struct frame *frame);

#endif
