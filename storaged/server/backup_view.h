/* A view is the whole file tree as it was at one log index. A backup reads from
 * a view for a long time, while other clients write.
 *
 * A view is the newest snapshot file, opened as a separate LMDB environment. So
 * a long read delays neither commits nor the growth of the live state. The
 * snapshot file may be unlinked meanwhile; the open environment keeps its
 * blocks. A node that cannot write a snapshot copies its state into memory
 * instead.
 *
 * While a view is open, the chunks that it uses stay on this node's disk
 * (chunk_gc_hold()), unless writers need their room (STORAGE.md F13a). A view
 * ends with the connection that opened it, and with this process.
 *
 * Only the event loop's thread may call these functions.
 */
#ifndef RAFTFS_STORAGED_SERVER_BACKUP_VIEW_H
#define RAFTFS_STORAGED_SERVER_BACKUP_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct client;
struct members;
struct request;
struct backup_view;
struct state;
struct views;

struct views_deps {
	const struct runtime *rt;
	const struct members *nodes;
	struct state *state;
	struct snapshots *snapshots;
	struct checkpoint *checkpoint;
	struct read_barrier *read_barrier;
	struct chunk_gc *chunk_gc;
	struct backfill *backfill;
	struct recalls *recalls;
	struct cache *cache;
	const bool *restoring;
};

/* Returns NULL if out of memory. */
struct views *views_new(const struct views_deps *deps);
/* Ends the waiting requests to open a view with CLOSED. Call it after
 * read_barrier_stop(). Accepts NULL. */
void views_stop(struct views *views);
/* No request may be under way. Accepts NULL. */
void views_free(struct views *views);

/* Describes a running backup in status->backup, which then points to static
 * memory. Among the open views that still protect their chunks from deletion,
 * it reports the one that has been idle longest. Without such a view it does
 * nothing. */
void views_report(const struct views *views,
		  DistributedFs__StorageStatus *status);

/* Answers OP_OPEN_VIEW: gives the client a frozen state of the tree for a
 * backup, in place of its earlier one. Refusals: PERM for all but root and the
 * user that storaged runs as; NOTSUP on a witness, which keeps no full copy of
 * the data; NOT_WHOLE while this node lacks data, unless VIEW_PARTIAL is set.
 */
void backup_view_open(struct views *views, struct request *request);

/* Sets *view to the view that the request names, or to NULL if it names none.
 * Returns STALE, and sets *reason, if that view is not open on this
 * connection. */
RFS_MUST_USE enum rfs_err backup_view_find(const struct request *request,
					   struct backup_view **view,
					   const char **reason);

/* Returns true if the request's view no longer protects its chunks from
 * deletion, because writers needed the room. */
bool backup_view_has_let_go(const struct request *request);

/* Call it when the client's connection is closed. It ends the client's view. */
void backup_view_drop(struct client *client);

/* backup_view_hold() takes a reference that keeps the view open, and
 * backup_view_release() drops it. `view` may be NULL. */
struct backup_view *backup_view_hold(struct backup_view *view);
void backup_view_release(struct backup_view *view);

/* Begins a read in *kv: of `view`, or of the present state if `view` is NULL.
 */
RFS_MUST_USE enum rfs_err backup_view_begin_read(struct state *state,
						 struct backup_view *view,
						 struct kv *kv);
void backup_view_end_read(struct state *state, struct backup_view *view,
			  struct kv *kv);

/* Returns the log index of the view, or that of the present state if `view` is
 * NULL. */
uint64_t backup_view_index(const struct state *state,
			   const struct backup_view *view);

#endif
