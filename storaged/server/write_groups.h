/* Holds back writes, so that several of them are synced and committed together.
 *
 * A "stream" is a sequence of writes that are held back. A write for which no
 * program waits (FileRequest.may_wait) begins a stream. So does a write of a
 * client that sends many files (FileRequest.shares_syncs). Further writes of
 * the same client to the same file join the stream, so that no write overtakes
 * another. core/copies/grouping.h decides when a group of writes is complete.
 * One group is synced at a time.
 */
#ifndef RAFTFS_STORAGED_SERVER_WRITE_GROUPS_H
#define RAFTFS_STORAGED_SERVER_WRITE_GROUPS_H

#include "storaged/data/group_sync.h"
#include "storaged/request/request.h"

struct write_groups;

/* Called when a write's group has been synced. With OK, the write's command may
 * be proposed. NOT_STORED means that the data was lost before the sync, and
 * must be sent to the nodes again. CLOSED means that the node stops. */
typedef void write_groups_done(struct request *request, enum rfs_err err);

/* Returns NULL if out of memory. */
struct write_groups *write_groups_new(const struct group_sync_deps *deps,
				      write_groups_done *done);
/* Ends the writes that wait for their group's sync, and takes no more writes.
 */
void write_groups_stop(struct write_groups *groups);
void write_groups_free(struct write_groups *groups); /* may be NULL */

/* Returns true if the write is to be held back for a group sync. Either the
 * client allows that, or an earlier write of this client to the same file is
 * held back. */
bool write_groups_is_stream(const struct write_groups *groups,
			    const struct request *request);

/* Adds the write to those that wait to be synced together, and sets
 * request->streamed. If the node is stopping, the function does nothing. The
 * caller then sends the data to the nodes without a sync (data/upload.h).
 * Afterwards it calls write_groups_staged() or write_groups_leave(). */
void write_groups_add(struct write_groups *groups, struct request *request);
/* Call it when the write's data is written, though not synced, and
 * request->command names it. The write_groups_done callback comes later, never
 * from inside this call. */
void write_groups_staged(struct write_groups *groups, struct request *request);
/* Call it when the write's upload has failed. */
void write_groups_leave(struct write_groups *groups, struct request *request);

/* Checks again whether a group must be synced now. Call it when a client's
 * awaited_id has changed, which means that a program waits for more of its
 * writes. */
void write_groups_look(struct write_groups *groups);

#endif
