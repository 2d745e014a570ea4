/* The list of callers, its cap, and the listening socket. */
#include "services/grpc/callers.h"

#include <stdlib.h>
#include <unistd.h>

#include "services/grpc/caller.h"
#include "common/list.h"
#include "common/os/log.h"
#include "proto/conn.h"

struct callers {
	struct ev_loop *loop;
	const struct h2_service *service;
	struct caller_host host;
	SSL_CTX *context;
	struct listener *door;
	struct caller_link *all;
	struct callers_counters counters;
	ev_timer empty; /* fires when all have left */
	void (*gone)(void *ctx);
	void *gone_ctx;
};

static void forget(struct callers *callers, struct caller *caller)
{
	struct caller_link *link = caller_link(caller);

	DL_DELETE(callers->all, link);
	callers->counters.present--;
	if (callers->gone != NULL && callers->counters.present == 0)
		ev_timer_start(callers->loop, &callers->empty);
}

static void on_gone(void *ctx, struct caller *caller, const char *why)
{
	struct callers *callers = ctx;

	if (!caller_is_known(caller))
		callers->counters.refused++;
	/* Anybody can make us say this: not by default. */
	if (why != NULL)
		log_info("disconnected a client: %s", why);
	forget(callers, caller);
}

static void on_empty(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct callers *callers = timer->data;

	(void)loop;
	(void)events;
	callers->gone(callers->gone_ctx);
}

/* Strangers before callers, and of these the one silent the longest. */
static struct caller *least_missed(const struct callers *callers)
{
	struct caller *least = NULL;
	struct caller_link *at;

	DL_FOREACH (callers->all, at) {
		struct caller *caller = at->caller;

		if (least == NULL ||
		    caller_is_known(caller) < caller_is_known(least) ||
		    (caller_is_known(caller) == caller_is_known(least) &&
		     caller_active_ns(caller) < caller_active_ns(least)))
			least = caller;
	}
	return least;
}

static void make_room(struct callers *callers)
{
	struct caller *caller = least_missed(callers);

	forget(callers, caller);
	caller_free(caller);
}

void callers_accept(void *ctx, int fd)
{
	struct callers *callers = ctx;
	struct caller *caller;
	struct caller_link *link;

	if (callers->counters.present == CALLERS_MAX)
		make_room(callers);
	caller = caller_new(callers->loop, callers->context, fd,
			    callers->service, &callers->host);
	if (caller == NULL) {
		log_warn("out of memory for another client");
		return;
	}
	link = caller_link(caller);
	DL_APPEND(callers->all, link);
	callers->counters.present++;
}

struct callers *callers_new(struct ev_loop *loop,
			    const struct h2_service *service)
{
	struct callers *callers = calloc(1, sizeof(*callers));

	if (callers == NULL)
		return NULL;
	callers->loop = loop;
	callers->service = service;
	callers->host = (struct caller_host){callers, on_gone};
	ev_timer_init(&callers->empty, on_empty, 0., 0.);
	callers->empty.data = callers;
	return callers;
}

void callers_free(struct callers *callers)
{
	struct caller_link *at, *next;

	if (callers == NULL)
		return;
	listener_free(callers->door);
	DL_FOREACH_SAFE (callers->all, at, next) {
		caller_free(at->caller);
	}
	ev_timer_stop(callers->loop, &callers->empty);
	SSL_CTX_free(callers->context);
	free(callers);
}

void callers_set_context(struct callers *callers, SSL_CTX *context)
{
	SSL_CTX_up_ref(context);
	SSL_CTX_free(callers->context);
	callers->context = context;
}

static enum rfs_err replace_door(struct callers *callers, struct listener *door)
{
	if (door == NULL)
		return RFS_ERR_IO;
	listener_free(callers->door);
	callers->door = door;
	return RFS_ERR_OK;
}

enum rfs_err callers_listen(struct callers *callers, const char *address,
			    uint16_t port)
{
	return replace_door(callers, listener_tcp(callers->loop, address, port,
						  callers_accept, callers));
}

enum rfs_err callers_listen_unix(struct callers *callers, const char *path)
{
	return replace_door(callers, listener_unix(callers->loop, path, 0600,
						   callers_accept, callers));
}

void callers_leave(struct callers *callers, void (*gone)(void *ctx), void *ctx)
{
	struct caller_link *at, *next;

	listener_free(callers->door);
	callers->door = NULL;
	callers->gone = gone;
	callers->gone_ctx = ctx;
	DL_FOREACH_SAFE (callers->all, at, next) {
		struct caller *caller = at->caller;

		if (caller_is_known(caller)) {
			caller_leave(caller);
			continue;
		}
		forget(callers, caller);
		caller_free(caller);
	}
	if (callers->counters.present == 0)
		ev_timer_start(callers->loop, &callers->empty);
}

struct callers_counters callers_counters(const struct callers *callers)
{
	return callers->counters;
}
