/* Signals, heartbeats and reloads around the service. */
#include "services/objectd/loop.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/process.h"
#include "common/os/refusals.h"
#include "services/objectd/calls.h"
#include "services/objectd/secrets_reader.h"
#include "services/objectd/service.h"
#include "proto/conn.h"
#include "proto/sockets.h"
#include "proto/supervised.h"

static struct {
	struct ev_loop *loop;
	struct config config;
	bool is_in_force; /* if not, its files are tried each second */
	struct supervised supervised;
	ev_timer second;
	ev_signal terminated;
} life;

static void configure(void)
{
	life.is_in_force = service_configure(&life.config.objects);
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	if (!life.is_in_force)
		configure();
	service_tick();
	process_notify("WATCHDOG=1");
	refusals_tell();
}

/* The supervisor stops this process if the section is gone. */
static void on_reloaded(void *ctx, const struct config *fresh)
{
	(void)ctx;
	if (fresh->objects.endpoint[0] == '\0')
		return;
	life.config = *fresh;
	configure();
	supervised_tell_applied(
		&life.supervised,
		life.is_in_force ? NULL
				 : "cannot use the files of its section");
}

static void on_left(void *ctx)
{
	(void)ctx;
	ev_break(life.loop, EVBREAK_ALL);
}

static void on_terminated(struct ev_loop *loop, ev_signal *watcher, int events)
{
	(void)watcher;
	(void)events;
	ev_break(loop, EVBREAK_ALL);
}

static void on_accepted(void *ctx, int fd)
{
	(void)ctx;
	service_adopt(fd, false);
}

static bool start(const char *run_dir)
{
	if (!secrets_reader_start())
		return false;
	calls_confine_objectd_files(run_dir);
	life.loop = ev_loop_new(EVFLAG_NOENV);
	if (life.loop == NULL) {
		log_error("cannot create an event loop");
		return false;
	}
	ev_timer_init(&life.second, on_second, 1., 1.);
	ev_timer_start(life.loop, &life.second);
	ev_signal_init(&life.terminated, on_terminated, SIGTERM);
	ev_signal_start(life.loop, &life.terminated);
	if (!service_open(life.loop))
		return false;
	configure();
	return true;
}

static void run(void)
{
	calls_confine_objectd();
	process_notify("READY=1");
	ev_run(life.loop, 0);
	service_stop();
}

int loop_serve_node(void)
{
	static const struct supervised_events events = {.reloaded = on_reloaded,
							.left = on_left};
	char path[CONFIG_PATH_MAX + 32];

	if (supervised_begin(&life.supervised, &life.config) != RFS_ERR_OK ||
	    !start(life.config.run_dir))
		return EXIT_FAILURE;
	snprintf(path, sizeof(path), "%s/" SOCKETS_OBJECTS,
		 life.config.run_dir);
	struct listener *listener =
		listener_unix(life.loop, path, 0600, on_accepted, NULL);

	if (listener == NULL)
		return EXIT_FAILURE;
	signal(SIGHUP, SIG_IGN);
	signal(SIGINT,
	       SIG_IGN); /* the supervisor knows the order of stopping */
	supervised_attend(&life.supervised, &events, NULL);
	supervised_watch(&life.supervised, life.loop);
	run();
	listener_free(listener);
	return EXIT_SUCCESS;
}

int loop_serve_socket(const struct config *config, int fd)
{
	life.config = *config;
	unsetenv("NOTIFY_SOCKET"); /* it is the caller's */
	if (fcntl(fd, F_SETFL, O_NONBLOCK) != 0) {
		log_errno("--serve-fd %d", fd);
		return EXIT_FAILURE;
	}
	if (!start(NULL))
		return EXIT_FAILURE;
	service_adopt(fd, true);
	run();
	return EXIT_SUCCESS;
}
