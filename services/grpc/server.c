/* The wiring: door, services, signals, the supervisor's channel. */
#include "services/grpc/server.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "services/grpc/callers.h"
#include "services/grpc/calls.h"
#include "services/grpc/expiry.h"
#include "services/grpc/keeper.h"
#include "services/grpc/services.h"
#include "common/os/log.h"
#include "common/config/ports.h"
#include "common/os/process.h"
#include "common/os/refusals.h"

/* Connections that are still open by then are closed. */
#define LEAVE_S 4.0
#define DAY_S	(24 * 60 * 60.)

static const struct h2_method methods[] = {
	{"/distributed_fs.TimeSyncService/GetTime", gettime_handle},
	{"/distributed_fs.RaftStatusService/GetStatus", getstatus_handle},
	{"/grpc.health.v1.Health/Check", health_handle},
};

struct server {
	struct ev_loop *loop;
	struct config config;
	struct supervised *supervised; /* NULL: alone */
	struct services services;
	struct h2_service service;
	struct callers *callers;
	char address[NAMES_ADDRESS_BYTES]; /* where it listens */
	uint16_t port;
	bool awaits_address;
	SSL_CTX *context;	      /* in force */
	struct config context_config; /* that it was loaded by */
	ev_timer daily;
	char status[160]; /* as last told to the supervisor */
	ev_timer second;
	ev_timer leave_by;
	ev_signal terminated;
	ev_signal interrupted;
	ev_signal hung_up;
};

/* ---- certificates ---- */

/* Wrong dates are only logged: this host's clock may be the one at fault. */
static enum rfs_err load_certificates(struct server *server,
				      const struct config *config)
{
	SSL_CTX *context;
	enum rfs_err err = keeper_load_credentials(config, &context);

	if (err != RFS_ERR_OK)
		return err;
	callers_set_context(server->callers, context);
	SSL_CTX_free(server->context);
	server->context = context;
	server->context_config = *config;
	expiry_check(context, config);
	return RFS_ERR_OK;
}

static void on_day(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct server *server = timer->data;

	(void)loop;
	(void)events;
	expiry_check(server->context, &server->context_config);
}

/* ---- reloads ---- */

/* An address that this host lacks is no error: on_second() tries again. */
static enum rfs_err listen_at(struct server *server,
			      const struct config_grpc *grpc)
{
	char address[NAMES_ADDRESS_BYTES];
	const char *fault = ports_find_address(grpc->address, address);
	enum rfs_err err;

	if (fault == NULL && !ports_address_is_local(address))
		fault = "this host does not have the address";
	if (fault != NULL && !server->awaits_address)
		log_warn("grpc.address: %s: %s; waiting for an address",
			 grpc->address, fault);
	server->awaits_address = fault != NULL;
	if (fault != NULL || (strcmp(address, server->address) == 0 &&
			      grpc->port == server->port))
		return RFS_ERR_OK;
	err = callers_listen(server->callers, address, grpc->port);
	if (err != RFS_ERR_OK)
		return err;
	memcpy(server->address, address, sizeof(address));
	server->port = grpc->port;
	return RFS_ERR_OK;
}

/* All or nothing, but for the door, which may stay where it was. */
static enum rfs_err apply(struct server *server, const struct config *fresh)
{
	enum rfs_err err = load_certificates(server, fresh);

	if (err != RFS_ERR_OK)
		return err;
	if (fresh->grpc.port != 0)
		err = listen_at(server, &fresh->grpc);
	if (err != RFS_ERR_OK)
		return err;
	server->config = *fresh;
	log_set_level(fresh->log_level);
	return RFS_ERR_OK;
}

static bool reload(struct server *server, const struct config *fresh)
{
	const char *blocker = config_reload_blocker(&server->config, fresh);
	const bool applies =
		blocker == NULL && apply(server, fresh) == RFS_ERR_OK;

	if (blocker != NULL)
		log_error("%s: cannot change without a restart", blocker);
	else if (applies)
		log_notice("reloaded: configuration and certificates");
	else
		log_error("reload refused: continuing with the old "
			  "configuration");
	return applies;
}

static void on_hung_up(struct ev_loop *loop, ev_signal *watcher, int events)
{
	static struct config fresh;
	struct server *server = watcher->data;

	(void)loop;
	(void)events;
	fresh = server->config;
	if (server->supervised == NULL &&
	    keeper_load_config(&fresh) != RFS_ERR_OK)
		log_error("reload refused: continuing with the old "
			  "configuration");
	else
		reload(server, &fresh);
}

/* ---- the end ---- */

static void on_left(void *ctx)
{
	struct server *server = ctx;

	ev_break(server->loop, EVBREAK_ALL);
}

static void on_leave_by(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)timer;
	(void)events;
	log_warn("some clients did not disconnect in time: closing their "
		 "connections");
	ev_break(loop, EVBREAK_ALL);
}

static void leave(struct server *server)
{
	if (ev_is_active(&server->leave_by))
		return;
	process_notify("STOPPING=1");
	ev_now_update(server->loop);
	ev_timer_start(server->loop, &server->leave_by);
	callers_leave(server->callers, on_left, server);
}

static void on_stop(struct ev_loop *loop, ev_signal *watcher, int events)
{
	(void)loop;
	(void)events;
	log_notice("stopping: %s", strsignal(watcher->signum));
	leave(watcher->data);
}

/* ---- the supervisor ---- */

static void on_reloaded(void *ctx, const struct config *fresh)
{
	struct server *server = ctx;

	if (!reload(server, fresh))
		supervised_tell_applied(
			server->supervised,
			"cannot use its port or its certificates");
	else if (!server->awaits_address)
		supervised_tell_applied(server->supervised, NULL);
	else if (!names_is_pending(fresh->grpc.address))
		supervised_tell_applied(server->supervised,
					"this host does not have grpc.address");
}

static void on_supervisor_left(void *ctx)
{
	leave(ctx);
}

static const struct supervised_events events_of_supervisor = {
	.reloaded = on_reloaded,
	.left = on_supervisor_left,
};

static void tell_status(struct server *server, const char *first)
{
	struct callers_counters counters = callers_counters(server->callers);
	char status[sizeof(server->status)];

	snprintf(status, sizeof(status),
		 "STATUS=%.45s port %u: %u clients, %" PRIu64
		 " calls answered, %" PRIu64 " connections refused",
		 server->config.grpc.address, server->config.grpc.port,
		 counters.present, server->services.answered, counters.refused);
	if (strcmp(status, server->status) == 0 && first[0] == '\0')
		return;
	memcpy(server->status, status, sizeof(status));
	process_notify(status);
	if (first[0] != '\0')
		process_notify(first);
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct server *server = timer->data;

	(void)loop;
	(void)events;
	if (server->config.grpc.port != 0 && !ev_is_active(&server->leave_by))
		(void)listen_at(server, &server->config.grpc); /* logged */
	process_notify("WATCHDOG=1");
	refusals_tell();
	tell_status(server, "");
}

/* ---- life ---- */

static void watch_signal(struct server *server, ev_signal *watcher,
			 void (*callback)(struct ev_loop *, ev_signal *, int),
			 int number)
{
	ev_signal_init(watcher, callback, number);
	watcher->data = server;
	ev_signal_start(server->loop, watcher);
}

static void watch(struct server *server)
{
	watch_signal(server, &server->terminated, on_stop, SIGTERM);
	watch_signal(server, &server->interrupted, on_stop, SIGINT);
	watch_signal(server, &server->hung_up, on_hung_up, SIGHUP);
	ev_timer_init(&server->second, on_second, 1., 1.);
	server->second.data = server;
	ev_timer_start(server->loop, &server->second);
	ev_timer_init(&server->daily, on_day, DAY_S, DAY_S);
	server->daily.data = server;
	ev_timer_start(server->loop, &server->daily);
	ev_timer_init(&server->leave_by, on_leave_by, LEAVE_S, 0.);
	if (server->supervised == NULL)
		return;
	supervised_attend(server->supervised, &events_of_supervisor, server);
	supervised_watch(server->supervised, server->loop);
}

static enum rfs_err open_all(struct server *server)
{
	enum rfs_err err =
		services_init(&server->services, server->loop, &server->config);

	if (err != RFS_ERR_OK)
		return err;
	server->service = (struct h2_service){
		.methods = methods,
		.method_count = sizeof(methods) / sizeof(*methods),
		.ctx = &server->services,
		.request_bytes_max = H2_REQUEST_BYTES_MAX,
		.call_ns_max = H2_CALL_NS_MAX,
	};
	server->callers = callers_new(server->loop, &server->service);
	if (server->callers == NULL)
		return RFS_ERR_NOMEM;
	err = load_certificates(server, &server->config);
	if (err != RFS_ERR_OK)
		return err;
	return listen_at(server, &server->config.grpc);
}

int server_run(const struct config *config, struct supervised *supervised)
{
	static struct server server;
	int status = EXIT_FAILURE;

	server.config = *config;
	server.supervised = supervised;
	if (keeper_start(config) != RFS_ERR_OK)
		return EXIT_FAILURE;
	server.loop = ev_loop_new(EVFLAG_AUTO);
	if (server.loop == NULL) {
		log_error("cannot create an event loop");
		return EXIT_FAILURE;
	}
	if (supervised == NULL) {
		names_await(config);
		names_serve(server.loop, NULL, NULL);
	}
	if (open_all(&server) == RFS_ERR_OK) {
		watch(&server);
		calls_confine_server(config, supervised == NULL);
		log_notice("serving gRPC on %s port %u", config->grpc.address,
			   config->grpc.port);
		tell_status(&server, "READY=1");
		ev_run(server.loop, 0);
		status = EXIT_SUCCESS;
	}
	names_stop();
	callers_free(server.callers);
	SSL_CTX_free(server.context);
	services_fini(&server.services);
	ev_loop_destroy(server.loop);
	return status;
}
