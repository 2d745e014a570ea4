/* Tells remote clients how crowded this node's network link is, so that they
 * spread over the nodes (rules F45, F46). storaged/core/streams.h counts the
 * clients that compete for the link. */
#ifndef RAFTFS_STORAGED_SERVER_CROWDING_H
#define RAFTFS_STORAGED_SERVER_CROWDING_H

#include "storaged/request/request.h"
#include "storaged/runtime.h"

struct crowding_deps {
	const struct runtime *rt;
	const struct members *nodes;
	const struct applier *applier;
	const struct uploads *uploads;
};

void crowding_init(struct streams *streams);

/* Counts a read of `bytes`, and may send the client a notice that this node is
 * crowded. Call it before the reply to the read, so that the notice does not
 * wait behind the data. */
void crowding_note_read(struct client *client, uint32_t bytes);

/* Counts a write, and may send the client a notice to use another node. Call it
 * when a request with `bytes` of data has arrived. */
void crowding_note_write(const struct crowding_deps *deps,
			 struct client *client, uint32_t bytes);

/* Answers a client that wants to move its heavy reading to this node. The reply
 * has the number of heavy readers here. If that number is below
 * FileRequest.streams_below, the client counts as one of them from now on. */
void crowding_answer_claim(struct request *request);

#endif
