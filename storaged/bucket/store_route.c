/* Tries the ways to the store one after the other, and keeps the best error. */
#include "storaged/bucket/store_route.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/object_name.h"

#define TURN_SEC 0.25
/* objectd reports its progress each second. A peer sends only whole ranges. */
#define OWN_SILENCE_NS	(2500 * NS_PER_MS)
#define PEER_SILENCE_NS (10 * NS_PER_SEC)
#define PEER_LOST_NS	(60 * NS_PER_SEC)
#define RECENT_NS	(10 * NS_PER_SEC)

enum own_step { OWN_UNASKED, OWN_ASKED, OWN_ENDED };

/* It is freed when it is answered and all its requests have ended. */
struct routed_read {
	struct routed_read *prev, *next;
	struct store_route *route;
	char name[OBJECT_NAME_BYTES];
	uint64_t offset;
	uint32_t bytes;
	bucket_done *done; /* NULL: it is answered */
	void *ctx;

	enum own_step own;
	char own_fault[BUCKET_FAULT_BYTES];
	struct peer_request {
		struct routed_read *read; /* NULL: this member was not asked */
	} peers[CONFIG_NODES_MAX];
	uint32_t open_peer_count;
	int64_t asked_raw_ns;
	bool came_from_peer;
	enum rfs_err err;
	char reason[BUCKET_FAULT_BYTES];
};

struct store_route {
	const struct objects_deps *deps;
	struct cluster *cluster;
	struct routed_read *reads; /* not answered yet */
	struct ev_timer turn;
	const char *reason;
	uint32_t first_peer; /* the index of the member that last sent data */
	int64_t own_data_raw_ns;
	int64_t peer_data_raw_ns;
	int64_t has_peer_until_raw_ns;
	int64_t detour_until_raw_ns; /* peers are asked first */
	char fault[BUCKET_FAULT_BYTES];
};

static bool ask_next(struct routed_read *read);

/* With a wrong bucket, prefix or key, every object would seem to be lost. */
static bool has_own_store(const struct objects_deps *deps)
{
	return store_probe_is_trusted(deps->store_probe);
}

/* --- answers --- */

static bool has_open_request(const struct routed_read *read)
{
	return read->own == OWN_ASKED || read->open_peer_count > 0;
}

static void answer(struct routed_read *read, enum rfs_err err, struct loan got)
{
	struct store_route *route = read->route;
	bucket_done *done = read->done;

	read->done = NULL;
	DL_DELETE(route->reads, read);
	route->reason = read->reason[0] ? read->reason : read->own_fault;
	done(read->ctx, err, got);
	route->reason = "";
}

/* A missing or short object is the same for every node. */
static bool is_final(enum rfs_err err)
{
	return err == RFS_ERR_NOENT || err == RFS_ERR_CORRUPT;
}

/* A refusal says more about the object than another node's broken way does. */
static bool takes_error(const struct routed_read *read, enum rfs_err err)
{
	return read->err != RFS_ERR_ACCESS || is_final(err);
}

static void end_request(struct routed_read *read, bool has_data,
			struct loan got)
{
	if (read->done != NULL && has_data)
		answer(read, RFS_ERR_OK, got);
	else if (read->done != NULL &&
		 (is_final(read->err) ||
		  (!ask_next(read) && !has_open_request(read))))
		answer(read, read->err, (struct loan){0});
	if (read->done == NULL && !has_open_request(read))
		free(read);
}

static void begin_detour(const struct routed_read *read)
{
	struct store_route *route = read->route;

	route->detour_until_raw_ns = clock_raw_ns() + RECENT_NS;
	memcpy(route->fault, read->own_fault, sizeof(route->fault));
}

static void on_own_answer(void *ctx, enum rfs_err err, struct loan got)
{
	struct routed_read *read = ctx;
	struct store_route *route = read->route;

	read->own = OWN_ENDED;
	if (err == RFS_ERR_OK) {
		route->own_data_raw_ns = clock_raw_ns();
		route->detour_until_raw_ns = 0;
	} else {
		snprintf(read->own_fault, sizeof(read->own_fault), "%s",
			 bucket_fault(route->deps->bucket));
		if (has_own_store(route->deps) && takes_error(read, err))
			read->err = err;
		if (read->came_from_peer)
			begin_detour(read);
	}
	end_request(read, err == RFS_ERR_OK, got);
}

static void on_peer_answer(void *ctx, enum rfs_err err, const void *data,
			   size_t bytes)
{
	const struct peer_request *request = ctx;
	struct routed_read *read = request->read;
	struct store_route *route = read->route;
	const bool has_data = err == RFS_ERR_OK && bytes == read->bytes;

	read->open_peer_count--;
	if (bytes > 0)
		route->has_peer_until_raw_ns = clock_raw_ns() + RECENT_NS;
	if (has_data)
		route->peer_data_raw_ns = clock_raw_ns();
	if (has_data && read->done != NULL) {
		route->first_peer = (uint32_t)(request - read->peers);
		read->came_from_peer = true;
		if (read->own != OWN_UNASKED)
			begin_detour(read);
	} else if (err != RFS_ERR_OK && bytes > 0 && takes_error(read, err)) {
		read->err = err;
		snprintf(read->reason, sizeof(read->reason), "%.*s", (int)bytes,
			 (const char *)data);
	}
	end_request(read, has_data, (struct loan){.data = {data, bytes}});
}

/* --- requests --- */

static bool ask_own(struct routed_read *read)
{
	if (read->own != OWN_UNASKED)
		return false;
	read->own = OWN_ASKED;
	bucket_get(read->route->deps->bucket, read->name, read->offset,
		   read->bytes, on_own_answer, read);
	return true;
}

static bool ask_peer(struct routed_read *read)
{
	const struct store_route *route = read->route;
	const struct members *members = route->deps->members;

	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t at = (route->first_peer + i) % members->count;

		/* This node has no link to itself. */
		if (read->peers[at].read != NULL ||
		    cluster_get_object(
			    route->cluster, members->list[at].node.id,
			    read->name, read->offset, read->bytes,
			    on_peer_answer, &read->peers[at]) != RFS_ERR_OK)
			continue;
		read->peers[at].read = read;
		read->open_peer_count++;
		return true;
	}
	return false;
}

/* False: no way is left. */
static bool ask_next(struct routed_read *read)
{
	const struct store_route *route = read->route;
	const bool is_own_first = has_own_store(route->deps) &&
				  clock_raw_ns() >= route->detour_until_raw_ns;

	if (!(is_own_first && ask_own(read)) && !ask_peer(read) &&
	    !ask_own(read))
		return false;
	read->asked_raw_ns = clock_raw_ns();
	return true;
}

/* objectd ends each request by itself, but a peer may never answer. */
static void watch_silence(struct routed_read *read)
{
	const struct store_route *route = read->route;
	const int64_t own_raw_ns =
		MAX(route->own_data_raw_ns,
		    bucket_progress_raw_ns(route->deps->bucket));
	const int64_t waited_ns = clock_raw_ns() - read->asked_raw_ns;
	const int64_t own_ns = MIN(waited_ns, clock_raw_ns() - own_raw_ns);
	const int64_t peer_ns =
		MIN(waited_ns, clock_raw_ns() - route->peer_data_raw_ns);
	const bool is_lost = waited_ns >= PEER_LOST_NS;

	if ((read->own == OWN_ASKED && own_ns < OWN_SILENCE_NS) ||
	    (read->open_peer_count > 0 && peer_ns < PEER_SILENCE_NS &&
	     !is_lost))
		return;
	if (!ask_next(read) &&
	    (read->own == OWN_ASKED ? read->err == RFS_ERR_ACCESS
				    : is_lost || read->err != RFS_ERR_CLOSED))
		answer(read, read->err, (struct loan){0});
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct store_route *route = timer->data;
	struct routed_read *read, *next;

	(void)events;
	DL_FOREACH_SAFE (route->reads, read, next)
		watch_silence(read);
	if (route->reads == NULL)
		ev_timer_stop(loop, timer);
}

void store_route_get(struct store_route *route, const char *name,
		     uint64_t offset, uint32_t bytes, bucket_done *done,
		     void *ctx)
{
	struct routed_read *read = malloc(sizeof(*read));

	CHECK(read != NULL);
	*read = (struct routed_read){.route = route,
				     .offset = offset,
				     .bytes = bytes,
				     .done = done,
				     .ctx = ctx,
				     .err = RFS_ERR_CLOSED};
	snprintf(read->name, sizeof(read->name), "%s", name);
	DL_APPEND(route->reads, read);
	CHECK(ask_next(read));
	if (!ev_is_active(&route->turn))
		ev_timer_again(route->deps->rt->loop, &route->turn);
}

/* --- requests of peers --- */

struct served_read {
	const struct objects_deps *deps;
	cluster_get_done *done;
	void *ctx;
};

static void on_served(void *ctx, enum rfs_err err, struct loan got)
{
	struct served_read *served = ctx;
	const char *reason = has_own_store(served->deps)
				     ? bucket_fault(served->deps->bucket)
				     : "";

	if (err == RFS_ERR_OK)
		served->done(served->ctx, err, got.data.data, got.data.bytes);
	else
		served->done(served->ctx, err, reason, strlen(reason));
	free(served);
}

void store_route_serve(struct store_route *route, const char *name,
		       uint64_t offset, uint32_t bytes, cluster_get_done *done,
		       void *ctx)
{
	if (!has_own_store(route->deps) || strlen(name) >= OBJECT_NAME_BYTES) {
		done(ctx, RFS_ERR_CLOSED, NULL, 0);
		return;
	}
	struct served_read *served = malloc(sizeof(*served));

	CHECK(served != NULL);
	*served = (struct served_read){route->deps, done, ctx};
	bucket_get(route->deps->bucket, name, offset, bytes, on_served, served);
}

/* --- the module --- */

const char *store_route_reason(const struct store_route *route)
{
	return route->reason;
}

bool store_route_has_peer(const struct store_route *route)
{
	return clock_raw_ns() < route->has_peer_until_raw_ns &&
	       store_probe_is_current(route->deps->store_probe);
}

const char *store_route_fault(const struct store_route *route)
{
	return clock_raw_ns() < route->detour_until_raw_ns ? route->fault : "";
}

struct store_route *store_route_new(const struct objects_deps *deps,
				    struct cluster *cluster)
{
	struct store_route *route = malloc(sizeof(*route));

	if (route == NULL)
		return NULL;
	*route = (struct store_route){
		.deps = deps, .cluster = cluster, .reason = ""};
	ev_timer_init(&route->turn, on_turn, 0., TURN_SEC);
	route->turn.data = route;
	return route;
}

void store_route_free(struct store_route *route)
{
	if (route != NULL)
		ev_timer_stop(route->deps->rt->loop, &route->turn);
	free(route);
}
