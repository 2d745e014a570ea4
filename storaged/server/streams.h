/* Holds the writes of streams, to sync and commit them in groups.
 *
 * A write for which no program waits (FileRequest.streams) begins a stream.
 * Further writes of that client and file join it, so that none overtakes
 * another. core/copies/grouping.h decides when a group closes. One group is
 * synced at a time.
 */
#ifndef RAFTFS_STORAGED_SERVER_STREAMS_H
#define RAFTFS_STORAGED_SERVER_STREAMS_H

#include "storaged/data/group_sync.h"
#include "storaged/request/request.h"

struct streams;

/* OK: the command may be proposed. NOT_STORED: staged data was lost, and must
 * be stored again. CLOSED: the node stops. */
typedef void streams_done(struct request *request, enum rfs_err err);

/* NULL: out of memory. */
struct streams *streams_new(const struct group_sync_deps *deps,
			    streams_done *done);
/* Ends the writes that are staged, and takes no more. */
void streams_stop(struct streams *streams);
void streams_free(struct streams *streams); /* may be NULL */

/* Sets request->streamed if the write belongs to a stream. Its upload is then
 * staged (upload_stage()), and one of the next two calls follows. */
void streams_offer(struct streams *streams, struct request *request);
/* request->command has its content. done follows, never from inside. */
void streams_staged(struct streams *streams, struct request *request);
/* Its upload has failed. */
void streams_leave(struct streams *streams, struct request *request);

/* A client's awaited_id has changed. */
void streams_look(struct streams *streams);

#endif
