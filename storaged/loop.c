/* Opens the disk, starts the modules, and runs the loop until a signal. */
#include "storaged/loop.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "proto/control_server.h"
#include "proto/sockets.h"
#include "storaged/calls.h"
#include "storaged/data/chunk_disk.h"
#include "storaged/handouts.h"
#include "storaged/parts.h"
#include "storaged/server/serve.h"
#include "storaged/status/control.h"
#include "storaged/wiring.h"

#define ROOM_WAIT_SEC 5u
#define STOP_LOOK_SEC 0.01

/* --- opening and closing --- */

static enum rfs_err open_disk(struct storaged *s)
{
	char base[CONFIG_PATH_MAX + 16];
	char path[CONFIG_PATH_MAX + 32];

	snprintf(base, sizeof(base), "%s/storaged", s->config.data_dir);
	enum rfs_err err = process_make_dir(base);
	if (err != RFS_ERR_OK)
		return err;
	err = chunk_disk_open(&s->config, &s->chunk_disk, &s->chunks);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/packs", base);
	err = packs_open(path, PACKS_FULL_BYTES, &s->packs);
	if (err != RFS_ERR_OK)
		return err;
	err = rebuild_resume(base);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/snapshots", base);
	err = snapshots_open(path, &s->snapshots);
	if (err != RFS_ERR_OK)
		return err;
	err = state_open(base, s->config.storage.map_bytes, s->packs,
			 s->snapshots, &wiring_state, s, &s->state);
	if (err != RFS_ERR_OK)
		return err;
	return state_keep_journal(s->state, s->config.storage.journal_bytes);
}

static void close_disk(struct storaged *s, bool clean)
{
	state_close(s->state, clean);
	snapshots_close(s->snapshots);
	if (clean && s->packs)
		packs_finish(s->packs);
	packs_close(s->packs);
	chunk_disk_close(s->chunk_disk);
	chunks_close(s->chunks);
	s->chunk_disk = NULL;
	s->state = NULL;
	s->snapshots = NULL;
	s->packs = NULL;
	s->chunks = NULL;
}

/* A state that has to be restored needs room. To exit would change nothing,
 * and after some restarts the supervisor would give up. */
static enum rfs_err open_disk_with_room(struct storaged *s)
{
	enum rfs_err err;

	while ((err = open_disk(s)) == RFS_ERR_NOSPC) {
		close_disk(s, false);
		log_warn("%s/storaged: disk full; trying again in %u s",
			 s->config.data_dir, ROOM_WAIT_SEC);
		process_notify("STATUS=disk full: waiting for room to start");
		sleep(ROOM_WAIT_SEC);
	}
	return err;
}

enum rfs_err loop_open(struct storaged *s)
{
	s->rt = (struct runtime){
		.loop = s->loop,
		.config = &s->config,
		.cons = &s->cons,
		.clock = &s->clock,
		.failed = &s->failed,
		.on_fail = wiring_fail,
		.ctx = s,
	};
	enum rfs_err err = open_disk_with_room(s);

	if (err != RFS_ERR_OK) {
		log_error("open %s/storaged: %s", s->config.data_dir,
			  rfs_err_text(err));
		return err;
	}
	if (!parts_make(s)) {
		log_error("not all parts could be started");
		return RFS_ERR_IO;
	}
	log_info("state at %" PRIu64, state_applied(s->state));
	return RFS_ERR_OK;
}

void loop_close(struct storaged *s, bool clean)
{
	parts_free(s);
	close_disk(s, clean && !s->failed);
}

/* --- running --- */

struct running {
	struct storaged *s;
	struct supervised *supervised;
	struct ev_signal term;
	struct ev_signal interrupt;
	struct ev_timer stopping;
	int64_t stop_raw_ns; /* at the latest */
};

static void on_stopping(struct ev_loop *loop, struct ev_timer *timer,
			int events)
{
	struct running *running = timer->data;
	const uint32_t mounts = serve_announce_stop(running->s->serve);

	(void)events;
	if (mounts > 0 && clock_raw_ns() < running->stop_raw_ns)
		return;
	if (mounts > 0)
		log_warn("stopping, although %" PRIu32 " mounts have not "
			 "committed all their changes; see "
			 "supervisor.stop_timeout",
			 mounts);
	ev_break(loop, EVBREAK_ALL);
}

/* Mounts first commit what they keep back. They get half of the time until the
 * supervisor kills this process; the rest is for closing the state. */
static void on_stop(struct ev_loop *loop, struct ev_signal *watcher, int events)
{
	struct running *running = watcher->data;

	(void)events;
	if (ev_is_active(&running->stopping))
		return;
	running->stop_raw_ns =
		clock_raw_ns() +
		running->s->config.supervisor.stop_timeout_ns / 2;
	ev_timer_start(loop, &running->stopping);
}

static void start_watchers(struct running *running)
{
	struct ev_loop *loop = running->s->loop;

	ev_timer_init(&running->stopping, on_stopping, 0, STOP_LOOK_SEC);
	running->stopping.data = running;
	running->term.data = running;
	running->interrupt.data = running;
	ev_signal_init(&running->term, on_stop, SIGTERM);
	ev_signal_start(loop, &running->term);
	ev_signal_init(&running->interrupt, on_stop, SIGINT);
	ev_signal_start(loop, &running->interrupt);
	supervised_attend(running->supervised, &handouts_events, running->s);
	supervised_watch(running->supervised, loop);
}

static void stop_watchers(struct running *running)
{
	struct ev_loop *loop = running->s->loop;

	ev_timer_stop(loop, &running->stopping);
	ev_signal_stop(loop, &running->term);
	ev_signal_stop(loop, &running->interrupt);
	supervised_unwatch(running->supervised, loop);
	control_server_free(running->s->control.server);
}

static int run(struct running *running)
{
	struct storaged *s = running->s;
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", s->config.run_dir,
		 SOCKETS_STORAGED);
	s->control.server =
		control_server_new(s->loop, path, control_reply, &s->control);
	if (!s->control.server)
		return 1;
	start_watchers(running);
	stall_start(&s->stall, s->loop);
	/* Each request waits for this thread. The workers run already, and
	 * keep their long slices. */
	process_wake_soon();
	calls_confine();
	process_notify("READY=1\nSTATUS=serving");
	ev_run(s->loop, 0);
	process_notify("STOPPING=1");
	stall_stop(&s->stall, s->loop);
	stop_watchers(running);
	return s->failed ? 1 : 0;
}

int loop_run(struct storaged *s, struct supervised *supervised)
{
	struct running running = {.s = s, .supervised = supervised};
	int code = 1;

	/* The default loop would call wait4(2) for the child of a start. */
	s->loop = ev_loop_new(EVFLAG_AUTO);
	CHECK(s->loop != NULL);
	if (loop_open(s) == RFS_ERR_OK)
		code = run(&running);
	/* An orderly end would send the answers that wait, and they may come
	 * from a damaged state. */
	if (s->failed)
		_exit(code);
	loop_close(s, code == 0);
	ev_loop_destroy(s->loop);
	return code;
}
