/* Finds the data of a large write in a request that is still arriving. This
 * node can then pass the data on to its peers while the rest arrives
 * (upload_preview()). No node stores the data before the whole request has
 * passed the usual checks. */
#ifndef RAFTFS_STORAGED_SERVER_PREVIEW_H
#define RAFTFS_STORAGED_SERVER_PREVIEW_H

#include "proto/conn.h"
#include "storaged/data/upload.h"

/* Call it from conn_events.grown, when more of a large request has arrived.
 * arrived_bytes says how much of the frame is there. */
void preview_request(struct uploads *uploads, const struct frame *frame,
		     uint32_t arrived_bytes);

#endif
