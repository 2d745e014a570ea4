/* Views: the whole tree as it was at one log index, for a client that reads it
 * at length (a backup) while others write.
 *
 * A view is the newest base, opened as an environment of its own: a long read
 * holds up neither commits nor the growth of the live state. The snapshot file
 * may lose its name meanwhile; the open environment keeps its blocks. A node
 * that cannot write a base copies its state into memory instead.
 *
 * While a view is open, the chunks that it names stay on this node's disk
 * (chunk_gc_hold()), unless writers need their room (STORAGE.md F13a). A view
 * ends with the connection that opened it, and with this process.
 *
 * The loop's thread only.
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
/* Call it after read_barrier_stop(). Requests for a view end with CLOSED.
 * Accepts NULL. */
void views_stop(struct views *views);
/* No request may be under way. Accepts NULL. */
void views_free(struct views *views);

/* Set status->backup to static memory, if a view is open. */
void views_report(const struct views *views,
		  DistributedFs__StorageStatus *status);

/* Answers OP_OPEN_VIEW, and replaces the client's earlier view. Refusals: PERM
 * for all but root and the user that storaged runs as; NOTSUP on a witness;
 * NOT_WHOLE while this node lacks data, unless VIEW_PARTIAL is set. */
void backup_view_open(struct views *views, struct request *request);

/* Sets *view to the view that the request names, or to NULL if it names none.
 * Returns STALE, and sets *reason, if that view is not open on this
 * connection. */
RFS_MUST_USE enum rfs_err backup_view_find(const struct request *request,
					   struct backup_view **view,
					   const char **reason);

/* Returns true if the request's view no longer keeps deleted data. */
bool backup_view_has_let_go(const struct request *request);

/* Call it when the client's connection is closed. It ends the client's view. */
void backup_view_drop(struct client *client);

/* Keep the view until backup_view_release(). Accepts NULL. */
struct backup_view *backup_view_hold(struct backup_view *view);
void backup_view_release(struct backup_view *view);

/* Read from a view, or with NULL from the state as it is now. */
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
