/* Answers the requests of the other nodes' storaged: forwarded commands, chunks
 * that this node must store, and chunks that it must send. */
#ifndef RAFTFS_STORAGED_SERVE_PEERS_H
#define RAFTFS_STORAGED_SERVE_PEERS_H

#include <stdbool.h>

#include "proto/links.h"
#include "storaged/data/read_back.h"
#include "storaged/runtime.h"

struct serve_peers_deps {
	const struct runtime *rt;
	const struct members *members;
	struct raftd_link *raftd_link;
	struct arrivals *arrivals;
	struct staging *staging;
	const struct readchunk_deps *readchunk;
	const struct salvage_deps *salvage;
	struct control_deps *control;
	struct store_route *store_route;
	const struct cache *cache;
	struct read_back_server read_back;
};

/* Callbacks for struct cluster_events. serve_peers_hello() checks the first
 * frame of a connection. serve_peers_frame() answers a request of a peer that
 * was accepted. */
struct link *serve_peers_hello(const struct serve_peers_deps *deps,
			       struct inbound *in, const struct frame *frame);
void serve_peers_frame(const struct serve_peers_deps *deps, struct inbound *in,
		       const struct frame *frame);

#endif
