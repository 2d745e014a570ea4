/* The messages with which remote readers spread over the nodes (rule F45).
 * storaged/core/streams.h counts them. */
#ifndef RAFTFS_STORAGED_SERVER_CROWDING_H
#define RAFTFS_STORAGED_SERVER_CROWDING_H

#include "storaged/request/request.h"

void crowding_init(struct streams *streams);

/* Call it before the reply to a read, so that a notice does not wait behind the
 * data. */
void crowding_note_read(struct client *client, uint32_t bytes);

/* Answers a request with FileRequest.streams_below. */
void crowding_answer_claim(struct request *request);

#endif
