/* Opens a view in three steps: the read barrier gives an index that contains
 * all acknowledged changes, a base or a copy in memory reaches that index, and
 * it is opened. */
#include "storaged/server/backup_view.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysinfo.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/data/backfill.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/core/query.h"
#include "storaged/data/cache.h"
#include "storaged/log/read_barrier.h"
#include "storaged/peer/members.h"
#include "storaged/request/recalls.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/request/request.h"
#include "storaged/server/who.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/snapshot.h"
#include "storaged/disk/state.h"

#define LOOK_SEC     0.02 /* for the checkpoint */
#define IDLE_MAX     250u /* looks at a checkpoint that does not begin */
#define WATCH_SEC    1.0  /* the disk */
#define STALLED_NS   (300 * NS_PER_SEC) /* without a read */
#define MEMORY_SHARE 4u /* all copies take at most this part of the memory */

struct backup_view {
	struct views *views;
	struct backup_view *prev, *next;
	struct lmdbkv *env;
	struct chunk_gc_hold chunks;
	uint64_t index;
	int64_t opened_raw_ns;
	int64_t used_raw_ns;
	uint32_t pid;	 /* of the client */
	uint32_t refs;	 /* the client, and the reads under way */
	bool had_room;	 /* the disk, when the view was opened */
	bool has_let_go; /* of its chunks */
	bool is_in_memory;
};

struct views {
	struct views_deps deps;
	struct backup_view *first;
	struct opening *openings;
	struct opening *copying; /* it waits for a copy in memory; or NULL */
	struct ev_timer watch;	 /* active while there are views */
};

/* An OP_OPEN_VIEW that waits for its checkpoint. */
struct opening {
	struct opening *prev, *next;
	struct views *views;
	struct request *request;
	struct ev_timer look;
	uint64_t index; /* the view must contain this entry */
	bool complete;	/* and with it everything acknowledged before */
	uint32_t idle;
};

/* --- the views there are --- */

/* On a disk that was full before, the view takes nothing from writers. Its
 * owner is probably deleting files, and wants them in the backup. */
static bool must_let_go(const struct backup_view *view)
{
	return (view->had_room && view->chunks.kept.count > 0) ||
	       clock_raw_ns() - view->used_raw_ns > STALLED_NS;
}

static void let_go(struct backup_view *view)
{
	log_warn("disk full: the view at %" PRIu64
		 " no longer keeps deleted data",
		 view->index);
	view->has_let_go = true;
	chunk_gc_release(view->views->deps.chunk_gc, &view->chunks);
}

static bool is_full(const struct views *views)
{
	return cache_admit(views->deps.cache, 0) == ROOM_NO;
}

static void on_watch(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct views *views = timer->data;
	struct backup_view *view;

	(void)events;
	DL_FOREACH (views->first, view)
		if (!view->has_let_go && is_full(views) && must_let_go(view))
			let_go(view);
	if (!views->first)
		ev_timer_stop(loop, timer);
}

struct views *views_new(const struct views_deps *deps)
{
	struct views *views = calloc(1, sizeof(*views));

	if (!views)
		return NULL;
	views->deps = *deps;
	ev_init(&views->watch, on_watch);
	views->watch.repeat = WATCH_SEC;
	views->watch.data = views;
	return views;
}

static void free_view(struct backup_view *view)
{
	DL_DELETE(view->views->first, view);
	chunk_gc_release(view->views->deps.chunk_gc, &view->chunks);
	lmdbkv_close(view->env);
	free(view);
}

void views_free(struct views *views)
{
	struct backup_view *view, *next;

	if (!views)
		return;
	DL_FOREACH_SAFE (views->first, view, next)
		free_view(view);
	ev_timer_stop(views->deps.rt->loop, &views->watch);
	free(views);
}

void views_report(const struct views *views,
		  DistributedFs__StorageStatus *status)
{
	static DistributedFs__RunningBackup backup =
		DISTRIBUTED_FS__RUNNING_BACKUP__INIT;
	const struct backup_view *view, *idlest = NULL;

	DL_FOREACH (views->first, view)
		if (!view->has_let_go &&
		    (!idlest || view->used_raw_ns < idlest->used_raw_ns))
			idlest = view;
	if (!idlest)
		return;
	backup.pid = idlest->pid;
	backup.idle_ns = clock_raw_ns() - idlest->used_raw_ns;
	backup.age_ns = clock_raw_ns() - idlest->opened_raw_ns;
	status->backup = &backup;
}

struct backup_view *backup_view_hold(struct backup_view *view)
{
	if (view)
		view->refs++;
	return view;
}

void backup_view_release(struct backup_view *view)
{
	if (view && --view->refs == 0)
		free_view(view);
}

void backup_view_drop(struct client *client)
{
	if (client->view)
		log_info("view at %" PRIu64 " closed", client->view->index);
	backup_view_release(client->view);
	client->view = NULL;
}

enum rfs_err backup_view_find(const struct request *request,
			      struct backup_view **view, const char **reason)
{
	const struct client *client = request->client;

	*view = NULL;
	*reason = NULL;
	if (request->message->view == 0)
		return RFS_ERR_OK;
	if (!client->view || client->view->index != request->message->view) {
		*reason = "the view ended when its connection to this node or "
			  "the node's storaged did";
		return RFS_ERR_STALE;
	}
	client->view->used_raw_ns = clock_raw_ns();
	*view = client->view;
	return RFS_ERR_OK;
}

bool backup_view_has_let_go(const struct request *request)
{
	const struct backup_view *view = request->client->view;

	return request->message->view != 0 && view && view->has_let_go;
}

enum rfs_err backup_view_begin_read(struct state *state,
				    struct backup_view *view, struct kv *kv)
{
	return view ? lmdbkv_begin_read(view->env, kv)
		    : state_begin_read(state, kv);
}

void backup_view_end_read(struct state *state, struct backup_view *view,
			  struct kv *kv)
{
	if (view)
		lmdbkv_end_read(view->env, kv);
	else
		state_end_read(state, kv);
}

uint64_t backup_view_index(const struct state *state,
			   const struct backup_view *view)
{
	return view ? view->index : state_applied(state);
}

/* --- opening --- */

static void opening_end(struct opening *opening)
{
	ev_timer_stop(opening->views->deps.rt->loop, &opening->look);
	DL_DELETE(opening->views->openings, opening);
	if (opening->views->copying == opening)
		opening->views->copying = NULL;
	free(opening);
}

static void refuse(struct opening *opening, enum rfs_err err,
		   const char *reason)
{
	request_fail(opening->request, err, reason);
	opening_end(opening);
}

/* Data that peers may delete before it was fetched cannot be promised. Data
 * that no node has must not keep the rest from being saved. */
static bool is_whole(const struct views_deps *deps)
{
	return backfill_is_whole(deps->backfill) &&
	       backfill_lacks_only_lost(deps->backfill);
}

static bool has_enough_data(const struct views_deps *deps,
			    const struct request *request)
{
	const bool may_lack = request->message->flags &
			      DISTRIBUTED_FS__VIEW_FLAG__VIEW_PARTIAL;

	return !*deps->restoring && (may_lack || is_whole(deps));
}

static enum rfs_err describe(struct backup_view *view,
			     struct query_state *state)
{
	struct kv kv;
	enum rfs_err err = lmdbkv_begin_read(view->env, &kv);

	if (err != RFS_ERR_OK)
		return err;
	err = query_state(&kv, state);
	lmdbkv_end_read(view->env, &kv);
	if (err == RFS_ERR_OK && state->applied_index != view->index)
		err = RFS_ERR_CORRUPT;
	return err;
}

/* The view takes env, also if this fails. */
static enum rfs_err make_view(struct views *views, struct lmdbkv *env,
			      uint64_t index, struct backup_view **out,
			      struct query_state *state)
{
	struct backup_view *view = calloc(1, sizeof(*view));

	CHECK(view != NULL);
	view->views = views;
	view->env = env;
	view->index = index;
	view->had_room = !is_full(views);
	view->refs = 1;
	DL_PREPEND(views->first, view);
	view->chunks = (struct chunk_gc_hold){
		.index = view->index, .env = view->env, .is_view = true};
	chunk_gc_hold(views->deps.chunk_gc, &view->chunks);
	const enum rfs_err err = describe(view, state);

	if (err != RFS_ERR_OK) {
		backup_view_release(view);
		return err;
	}
	ev_timer_again(views->deps.rt->loop, &views->watch);
	*out = view;
	return RFS_ERR_OK;
}

static void name_unsent(const struct backup_view *view,
			char text[WHO_TEXT_BYTES])
{
	struct kv kv;

	if (lmdbkv_begin_read(view->env, &kv) != RFS_ERR_OK)
		return;
	who_name_unsent(&kv, view->views->deps.nodes, 0, "a backup", text);
	lmdbkv_end_read(view->env, &kv);
}

static void give_view(struct opening *opening, struct lmdbkv *env,
		      uint64_t index)
{
	const struct views_deps *deps = &opening->views->deps;
	struct client *client = opening->request->client;
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct query_state state;
	struct backup_view *view;
	char unsent[WHO_TEXT_BYTES] = "";

	if (!client->conn) {
		lmdbkv_close(env);
		refuse(opening, RFS_ERR_CLOSED, NULL);
		return;
	}
	enum rfs_err err = make_view(opening->views, env, index, &view, &state);
	if (err != RFS_ERR_OK) {
		refuse(opening, err, "the checkpoint cannot be opened");
		return;
	}
	backup_view_drop(client);
	client->view = view;
	view->pid = client->pid;
	view->opened_raw_ns = view->used_raw_ns = clock_raw_ns();
	view->is_in_memory = opening->views->copying == opening;
	if (view->is_in_memory)
		log_notice("view at %" PRIu64 " opened in memory", view->index);
	else
		log_info("view at %" PRIu64 " opened", view->index);
	name_unsent(view, unsent);
	reply.reason = unsent;
	reply.raft_index = view->index;
	reply.ts_ns = filetime_at(state.filetime, state.ts_ns, state.ts_ns);
	reply.stamp_ns = state.ts_ns;
	reply.files = state.inode_count;
	reply.data.data = (uint8_t *)deps->rt->config->cluster_id;
	reply.data.len = strlen(deps->rt->config->cluster_id);
	request_reply(opening->request, &reply);
	opening_end(opening);
}

static void give_base(struct opening *opening, const struct snapshot_meta *base)
{
	struct lmdbkv *env;
	const enum rfs_err err =
		snapshots_open_env(opening->views->deps.snapshots, base, &env);

	if (err == RFS_ERR_OK)
		give_view(opening, env, base->index);
	else
		refuse(opening, err, "the checkpoint cannot be opened");
}

static void on_copied(void *ctx, struct lmdbkv *env, uint64_t index)
{
	struct views *views = ctx;

	if (!views->copying)
		lmdbkv_close(env);
	else if (env)
		give_view(views->copying, env, index);
	else
		refuse(views->copying, RFS_ERR_IO,
		       "this node cannot copy its state; its log says why");
}

static bool fits_into_memory(const struct views *views)
{
	const uint64_t copy_bytes =
		deltas_tail(state_deltas(views->deps.state))->live_bytes;
	const struct backup_view *view;
	uint64_t bytes = copy_bytes;
	struct sysinfo host;

	DL_FOREACH (views->first, view)
		bytes += view->is_in_memory ? copy_bytes : 0;
	return sysinfo(&host) == 0 &&
	       bytes <= (uint64_t)host.totalram * host.mem_unit / MEMORY_SHARE;
}

static void copy_to_memory(struct opening *opening)
{
	struct views *views = opening->views;

	if (!fits_into_memory(views)) {
		refuse(opening, RFS_ERR_NOSPC,
		       "a copy of the metadata fits neither on this node's "
		       "disk nor into a quarter of its memory; use another "
		       "node");
		return;
	}
	const enum rfs_err err = checkpoint_copy_to_memory(
		views->deps.checkpoint, opening->index, on_copied, views);

	if (err == RFS_ERR_OK) {
		views->copying = opening;
		ev_timer_stop(views->deps.rt->loop, &opening->look);
	} else if (err != RFS_ERR_BUSY) {
		refuse(opening, err, NULL);
	}
}

/* Changes that clients made under holds enter the log first. Holds that begin
 * meanwhile have nothing older. */
static enum rfs_err look_at_holds(struct opening *opening)
{
	const struct views_deps *deps = &opening->views->deps;
	struct kv kv;
	enum rfs_err err = state_went_back(deps->state)
				   ? RFS_ERR_NOT_WHOLE
				   : state_begin_read(deps->state, &kv);

	if (err != RFS_ERR_OK)
		return err;
	opening->complete = !recalls_older(deps->recalls, &kv, opening->index);
	state_end_read(deps->state, &kv);
	if (opening->complete)
		opening->index = state_applied(deps->state);
	return RFS_ERR_OK;
}

/* There is no base if it fails, or if it cannot begin because the disk has not
 * taken all data. */
static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct opening *opening = timer->data;
	struct checkpoint *checkpoint = opening->views->deps.checkpoint;
	struct snapshot_meta base;

	(void)loop;
	(void)events;
	enum rfs_err err =
		opening->complete ? RFS_ERR_OK : look_at_holds(opening);

	if (err != RFS_ERR_OK) {
		refuse(opening, err, NULL);
		return;
	}
	if (!opening->complete)
		return;
	err = checkpoint_base_with_chunks(checkpoint, opening->index, &base);
	if (err == RFS_ERR_OK)
		give_base(opening, &base);
	else if (err == RFS_ERR_NOSPC ||
		 (err != RFS_ERR_BUSY && ++opening->idle > IDLE_MAX))
		copy_to_memory(opening);
}

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct opening *opening = ctx;

	if (err != RFS_ERR_OK) {
		refuse(opening, err, NULL);
		return;
	}
	opening->index = state_applied(opening->views->deps.state);
	ev_timer_again(opening->views->deps.rt->loop, &opening->look);
}

/* A view pins chunks only on its own node, and a witness has none to pin. */
static bool refuse_as_witness(const struct views_deps *deps,
			      struct request *request)
{
	const struct members *nodes = deps->nodes;
	const struct member *self = members_find(nodes, runtime_self(deps->rt));
	char reason[CONFIG_NAME_MAX + 96];
	const char *name = "";

	if (!self || self->node.role != ROLE_WITNESS)
		return false;
	for (uint32_t i = nodes->count; i-- > 0;)
		if (nodes->list[i].voter &&
		    nodes->list[i].node.role != ROLE_WITNESS)
			name = nodes->list[i].node.name;
	snprintf(reason, sizeof(reason),
		 "a witness has no file data to back up; use a data node, such "
		 "as %s",
		 name);
	request_fail(request, RFS_ERR_NOTSUP, reason);
	return true;
}

void backup_view_open(struct views *views, struct request *request)
{
	const struct views_deps *deps = &views->deps;

	if (request->client->who.uid != 0) {
		request_fail(request, RFS_ERR_PERM,
			     "only root and the user that storaged runs as "
			     "may read everything");
		return;
	}
	if (refuse_as_witness(deps, request))
		return;
	if (!has_enough_data(deps, request)) {
		request_fail(request, RFS_ERR_NOT_WHOLE, NULL);
		return;
	}
	struct opening *opening = calloc(1, sizeof(*opening));
	CHECK(opening != NULL);
	opening->views = views;
	opening->request = request;
	ev_init(&opening->look, on_look);
	opening->look.repeat = LOOK_SEC;
	opening->look.data = opening;
	DL_APPEND(views->openings, opening);
	read_barrier_pass(deps->read_barrier, NULL, 0, on_fresh, opening);
}

void views_stop(struct views *views)
{
	struct opening *opening, *next;

	if (!views)
		return;
	DL_FOREACH_SAFE (views->openings, opening, next)
		refuse(opening, RFS_ERR_CLOSED, NULL);
}
