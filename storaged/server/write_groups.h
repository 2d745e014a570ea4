/* Holds the writes of streams, to sync and commit them in groups.
 *
 * A write for which no program waits (FileRequest.may_wait) begins a stream. So
 * does a write to one of many files (FileRequest.shares_syncs). Further writes
 * of that client and file join the stream, so that none overtakes another.
 * core/copies/grouping.h decides when a group closes. One group is synced at a
 * time.
 */
#ifndef RAFTFS_STORAGED_SERVER_WRITE_GROUPS_H
#define RAFTFS_STORAGED_SERVER_WRITE_GROUPS_H

#include "storaged/data/group_sync.h"
#include "storaged/request/request.h"

struct write_groups;

/* With OK, the command may be proposed. NOT_STORED means that staged data was
 * lost, and must be stored again. CLOSED means that the node stops. */
typedef void write_groups_done(struct request *request, enum rfs_err err);

/* Returns NULL if out of memory. */
struct write_groups *write_groups_new(const struct group_sync_deps *deps,
				      write_groups_done *done);
/* Ends the writes that are staged, and takes no more. */
void write_groups_stop(struct write_groups *groups);
void write_groups_free(struct write_groups *groups); /* may be NULL */

/* Returns true if the write begins a stream, or must join a stream. */
bool write_groups_is_stream(const struct write_groups *groups,
			    const struct request *request);

/* Sets request->streamed, unless the node stops. The write's upload is then
 * staged (data/upload.h), and one of the next two calls follows. */
void write_groups_add(struct write_groups *groups, struct request *request);
/* Call it when request->command has its content. done() is called later, never
 * from inside this call. */
void write_groups_staged(struct write_groups *groups, struct request *request);
/* Call it when the write's upload has failed. */
void write_groups_leave(struct write_groups *groups, struct request *request);

/* Call it when a client's awaited_id has changed. */
void write_groups_look(struct write_groups *groups);

#endif
