/* The messages with which remote clients spread over the nodes (rules F45,
 * F46). storaged/core/streams.h counts them. */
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

/* Call it before the reply to a read, so that a notice does not wait behind the
 * data. */
void crowding_note_read(struct client *client, uint32_t bytes);

/* Call it when a request with `bytes` of data has arrived. */
void crowding_note_write(const struct crowding_deps *deps,
			 struct client *client, uint32_t bytes);

/* Answers a request with FileRequest.streams_below. */
void crowding_answer_claim(struct request *request);

#endif
