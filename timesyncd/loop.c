/* Opens the parts of timesyncd, and turns their callbacks into events. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/config/config_solo.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "common/os/process.h"
#include "common/os/refusals.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "proto/sockets.h"
#include "timesyncd/calls.h"
#include "timesyncd/core/polling.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/tierline.h"
#include "timesyncd/daemon.h"
#include "timesyncd/net/lookups.h"
#include "timesyncd/disk/driftfile.h"
#include "timesyncd/disk/epochfile.h"
#include "timesyncd/identity.h"
#include "timesyncd/output/source_names.h"
#include "timesyncd/step.h"

#define LOOK_S		   0.020
/* While nothing is committed, and the kernel reports suspends. */
#define LOOK_CALM_S	   0.100
/* Alone there is no consensus page to watch; breaks show on each answer. */
#define LOOK_ALONE_S	   0.250
#define DRIFT_SAVE_EVERY_NS (300 * NS_PER_SEC)
/* The correction of an oscillator that is 10 % slow. */
#define RATE_LIMIT_PPB 112000000
/* The probes are loaded beside us at start, and may take a while. */
#define PATHS_PATIENCE_NS (30 * NS_PER_SEC)

/* Set by the handler of SIGTERM and SIGINT: nothing else wakes the loop. */
static volatile sig_atomic_t stop_asked;

/* -- callbacks of the parts ---------------------------------------------- */

/* Peers and NTP clients may ask right after a suspend, before the core knows of it.
 * They get the clock as it will be after that disruption. */
static const struct timesync_clock *awake(struct daemon *daemon,
					  const struct timesync_clock *clock)
{
	if (!clock_slept_since(daemon->last.slept_ns) &&
	    !vmclock_moved_since(daemon->last.vm_marker))
		return clock;
	daemon->after_suspend = *clock;
	daemon->after_suspend.quality = TIMESYNC_DISRUPTED;
	daemon->after_suspend.disruptions++;
	return &daemon->after_suspend;
}

static const struct timesync_clock *host_clock(void *ctx)
{
	struct daemon *daemon = ctx;

	return awake(daemon, timesync_clock(daemon->timesync));
}

static const struct timesync_clock *host_timeline(void *ctx)
{
	struct daemon *daemon = ctx;

	return awake(daemon, timesync_clock(daemon->layers.timeline));
}

static const struct timesync_clock *host_served_clock(void *ctx)
{
	struct daemon *daemon = ctx;

	daemon->served = fallback_served(&daemon->shown.fallback,
					 timesync_clock(daemon->layers.timeline),
					 layers_utc(&daemon->layers));
	return awake(daemon, &daemon->served);
}

static const struct timesync_clock *host_served_timeline(void *ctx)
{
	struct daemon *daemon = ctx;

	daemon->served = ordering_confirmed(daemon->timeline);
	return awake(daemon, &daemon->served);
}

static const struct shiftline_guarantee *host_served_guarantee(void *ctx)
{
	struct daemon *daemon = ctx;

	return shown_served_guarantee(&daemon->shown, &daemon->layers);
}

static const struct timesync_clock *host_shown_utc(void *ctx)
{
	struct daemon *daemon = ctx;

	return awake(daemon, shown_utc_clock(&daemon->shown));
}

static const struct timesync_clock *host_ntp_clock(void *ctx)
{
	struct daemon *daemon = ctx;
	const bool refuses = daemon->steer.on && daemon->steer.sysclock.too_far;
	/* In place of UTC, a clock is served only if it has had evidence. */
	const bool is_guess = refuses && daemon->shown.aim.kind == AIM_UTC &&
			      daemon->shown.date.record.worth < EVIDENCE_STEERED;
	const struct aim_server server = {
		.wall_offset_ns = clock_wall_ns() - clock_raw_ns(),
		.refuses = refuses,
		.local = daemon->config.time_sync.serve_local && !is_guess,
	};

	daemon->served = aim_served(&daemon->shown.aim, &daemon->shown.fallback,
				    &server);
	return awake(daemon, &daemon->served);
}

static const struct timesync_clock *host_shown(void *ctx)
{
	struct daemon *daemon = ctx;

	return awake(daemon, shown_clock(&daemon->shown));
}

static const struct shiftline_guarantee *host_guarantee(void *ctx)
{
	struct daemon *daemon = ctx;

	return &daemon->shown.scale.held;
}

static void host_learn(void *ctx, const struct shiftline_guarantee *guarantee)
{
	struct daemon *daemon = ctx;

	if (scale_learn(&daemon->shown.scale,
			timesync_clock(daemon->layers.timeline), guarantee))
		step_publish(daemon);
}

static uint32_t host_hears(void *ctx)
{
	struct daemon *daemon = ctx;

	return (daemon->meshed ? carrier_hears(&daemon->carrier) : 0) |
	       standing_for_nodes(&daemon->shown.standing);
}

static uint32_t host_tells_followers(void *ctx)
{
	const struct daemon *daemon = ctx;
	const struct timesync_clock *served = host_ntp_clock(ctx);

	return standing_for_followers(&daemon->shown.standing,
				      shown_clock(&daemon->shown), served,
				      clock_raw_ns());
}

static void host_asked_by(void *ctx, uint32_t peer, bool unsynced)
{
	struct daemon *daemon = ctx;

	timesync_asked_by(daemon->layers.timeline, peer, unsynced);
}

static const struct meshdate_ballot *host_ballot(void *ctx)
{
	struct daemon *daemon = ctx;

	return daemon->meshed ? step_ballot(daemon) : NULL;
}

static void host_voted(void *ctx, uint32_t peer,
		       const struct meshdate_ballot *ballot, int64_t raw_ns)
{
	struct daemon *daemon = ctx;

	if (!daemon->meshed)
		return;
	step_poll_clocks(daemon);
	carrier_asked(&daemon->carrier, peer, ballot, raw_ns);
	step_poll_mesh(daemon);
}

static bool host_warns(void *ctx)
{
	const struct daemon *daemon = ctx;

	return polling_warns(daemon->timesync, clock_raw_ns());
}

static void host_warned_by(void *ctx, uint32_t peer)
{
	struct daemon *daemon = ctx;

	if (polling_warned_by(daemon->timesync, peer, clock_raw_ns()))
		step_tick(daemon);
}

static uint32_t host_reader_s(void *ctx)
{
	const struct daemon *daemon = ctx;

	return polling_reader_s(daemon->timesync, clock_raw_ns());
}

static void host_read_for(void *ctx, uint32_t for_s)
{
	struct daemon *daemon = ctx;

	polling_note_reader(daemon->timesync, for_s, clock_raw_ns());
}

/* The round trip without the time that the peer took to answer. The peer's
 * stamps are not checked yet, and may be any numbers. */
static void count_round_trip(struct daemon *daemon,
			     const struct timesync_exchange *exchange)
{
	uint64_t whole_ns = (uint64_t)(exchange->t4_ns - exchange->t1_ns);
	uint64_t held_ns =
		(uint64_t)exchange->t3_ns - (uint64_t)exchange->t2_ns;

	if (exchange->peer != REFERENCE_SYSTEM_ID && held_ns <= whole_ns)
		latency_add(&daemon->exchange_rtt,
			    (int64_t)(whole_ns - held_ns));
}

static void host_replied(void *ctx, const struct timesync_exchange *exchange)
{
	struct daemon *daemon = ctx;
	struct timesync_event event = { .type = TIMESYNC_EV_REPLY,
					.reply = *exchange };

	count_round_trip(daemon, exchange);
	paths_least(&daemon->paths, exchange->peer, &event.reply.tcp_rtt_ns,
		    &event.reply.tcp_age_ns);
	step_poll_clocks(daemon);
	step_poll_consensus(daemon);
	if (daemon->meshed)
		carrier_heard(&daemon->carrier, exchange->peer,
			      &exchange->server_clock, exchange->server_hears);
	step_core(daemon, &event);
}

static void host_refined(void *ctx, const struct timesync_exchange *exchange)
{
	struct daemon *daemon = ctx;
	struct timesync_event event = { .type = TIMESYNC_EV_REFINED,
					.reply = *exchange };

	step_core(daemon, &event);
}

static bool host_wants_follow_up(void *ctx, uint32_t peer)
{
	const struct daemon *daemon = ctx;

	return timesync_wants_follow_up(daemon->layers.timeline, peer) ||
	       timesync_wants_follow_up(daemon->timesync, peer);
}

static void host_followed_up(void *ctx,
			     const struct timesync_exchange *exchange)
{
	step_core(ctx, &(struct timesync_event){.type = TIMESYNC_EV_FOLLOW_UP,
						.reply = *exchange});
}

static void host_served(void *ctx, const struct timesync_exchange *exchange)
{
	struct daemon *daemon = ctx;
	struct timesync_event event = { .type = TIMESYNC_EV_SERVED,
					.reply = *exchange };

	step_core(daemon, &event);
}

static void host_timed_out(void *ctx, uint32_t peer)
{
	struct daemon *daemon = ctx;
	struct timesync_event event = { .type = TIMESYNC_EV_TIMEOUT,
					.peer = peer };

	step_core(daemon, &event);
}

static void host_refused(void *ctx, uint32_t peer, const char *why)
{
	step_core(ctx, &(struct timesync_event){.type = TIMESYNC_EV_TIMEOUT,
						.refusal = why,
						.peer = peer});
}

static void host_references_changed(void *ctx)
{
	struct daemon *daemon = ctx;

	references_settings(daemon->references, &daemon->settings);
	timesync_configure(daemon->timesync, &daemon->settings);
	ev_feed_event(daemon->loop, &daemon->tick, EV_TIMER);
}

static void host_identify(void *ctx, struct ntp_identity *identity)
{
	identity_fill(ctx, identity);
}

/* -- the drift file ------------------------------------------------------ */

static void load_rate(struct daemon *daemon)
{
	struct driftfile_row row;

	if (driftfile_load(daemon->rate_path, RATE_LIMIT_PPB, &row, 1) == 0)
		return;
	daemon->shown.aim.has_learnt = true;
	daemon->shown.aim.learnt_ppb = row.drift_ppb;
	references_expect_rate(daemon->references, row.drift_ppb);
	references_settings(daemon->references, &daemon->settings);
}

static void save_rate(struct daemon *daemon)
{
	const struct aim *aim = &daemon->shown.aim;
	const struct driftfile_row row = { 0, (int32_t)aim->learnt_ppb };

	if (!aim->has_learnt)
		return;
	references_expect_rate(daemon->references, row.drift_ppb);
	if (driftfile_save(daemon->rate_path, &row, 1) != RFS_ERR_OK)
		log_warn("the clock's rate will be learnt anew after a reboot");
}

/* More often at first, so that a host that soon loses power has a rate. */
static bool is_save_due(const struct daemon *daemon)
{
	const int64_t age_ns = clock_raw_ns() - daemon->drift_saved_ns;

	return age_ns > DRIFT_SAVE_EVERY_NS ||
	       (daemon->shown.aim.learnt_sigma_ppb != 0 &&
		age_ns > daemon->drift_saved_ns - daemon->started_ns);
}

static void load_drifts(struct daemon *daemon)
{
	struct driftfile_row rows[TIMESYNC_PEERS_MAX];
	struct timesync_config *settings = &daemon->settings;
	uint32_t count = driftfile_load(daemon->drift_path,
					RATE_PAIR_MAX_PPB, rows,
					TIMESYNC_PEERS_MAX);

	for (uint32_t i = 0; i < settings->peer_count; i++)
		for (uint32_t k = 0; k < count; k++)
			if (rows[k].node == settings->peers[i])
				settings->peer_drift_ppb[i] = rows[k].drift_ppb;
}

static void save_drifts(struct daemon *daemon)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	struct driftfile_row rows[TIMESYNC_PEERS_MAX];
	uint32_t count = timesync_peers(daemon->timesync, views);
	uint32_t kept = 0;

	daemon->drift_saved_ns = clock_raw_ns();
	save_rate(daemon);
	for (uint32_t i = 0; i < count; i++)
		if (views[i].answered > 0)
			rows[kept++] = (struct driftfile_row){
				views[i].id, views[i].drift_ppb
			};
	if (kept > 0 &&
	    driftfile_save(daemon->drift_path, rows, kept) != RFS_ERR_OK)
		log_warn("continuing without a drift file");
}

/* -- callbacks of libev -------------------------------------------------- */

static void on_tick(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct daemon *daemon = timer->data;
	struct timesync_event event = { .type = TIMESYNC_EV_TICK };

	(void)loop;
	(void)events;
	step_core(daemon, &event);
}

static void on_look(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct daemon *daemon = timer->data;

	(void)events;
	step_poll_clocks(daemon);
	step_poll_consensus(daemon);
	if (daemon->meshed)
		step_poll_mesh(daemon);
	if (demand_poll(&daemon->demand, daemon->watch.page,
			daemon->last.raw_ns))
		step_core(daemon, &(struct timesync_event){
					  .type = TIMESYNC_EV_DEMAND,
					  .busy = daemon->demand.busy});
	if (daemon->demand.has_readers || daemon->clockbound.segment != NULL)
		polling_note_reader(daemon->timesync, POLLING_READER_S,
				    daemon->last.raw_ns);
	if (shown_look(&daemon->shown, timesync_clock(daemon->layers.timeline)))
		step_publish(daemon);
	if (daemon->steer.sysclock.hurry)
		step_steer(daemon);
	if (!ev_is_active(&daemon->breaks))
		return;
	timer->repeat = watch_is_calm(&daemon->watch) && !daemon->steer.on
				? LOOK_CALM_S
				: LOOK_S;
	ev_timer_again(loop, timer);
}

static void on_break(struct ev_loop *loop, ev_io *io, int events)
{
	uint64_t count;

	(void)loop;
	(void)events;
	(void)!read(io->fd, &count, sizeof(count));
	step_poll_clocks(io->data);
}

/* Said once: what would have come, has come by then. */
static void look_for_paths(struct daemon *daemon)
{
	if (daemon->paths_told || daemon->alone ||
	    clock_raw_ns() - daemon->started_ns < PATHS_PATIENCE_NS)
		return;
	daemon->paths_told = true;
	if (daemon->paths.rows == NULL)
		log_notice("rtt_tcp probe missing: cannot detect delays that "
			   "affect time packets only");
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct daemon *daemon = timer->data;

	/* This wake-up serves for a look too, which saves the next one. */
	if (ev_is_active(&daemon->breaks))
		on_look(loop, &daemon->look, events);
	process_notify("WATCHDOG=1");
	refusals_tell();
	history_add(&daemon->history, clock_raw_ns(), clock_wall_ns(),
		    daemon->timesync, shown_clock(&daemon->shown),
		    shown_lacks_utc(&daemon->shown));
	if (shown_wants_guarantee(&daemon->shown,
				  timesync_clock(daemon->layers.timeline),
				  clock_raw_ns()))
		peers_ask_shift(daemon->peers, daemon->watch.leader);
	look_for_paths(daemon);
	tiers_second(daemon->tiers);
	standalone_look(daemon);
	references_look(daemon->references);
	step_switch_steering(daemon);
	step_keep_date(daemon);
	if (daemon->alone)
		complaints_look(&daemon->complaints, clock_raw_ns(),
				daemon->timesync, peers_counters(daemon->peers),
				&daemon->settings.story);
	if (is_save_due(daemon))
		save_drifts(daemon);
}

static void on_wake(struct ev_loop *loop, ev_check *check, int events)
{
	(void)check;
	(void)events;
	if (stop_asked)
		ev_break(loop, EVBREAK_ALL);
}

/* A flag, and the end of whatever wait it interrupts: a signal that comes just
 * before the wait is seen at the next look, a fraction of a second later. */
static void on_signal(int number)
{
	(void)number;
	stop_asked = 1;
}

static void catch_signals(void)
{
	struct sigaction action = { .sa_handler = on_signal };

	sigemptyset(&action.sa_mask);
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGINT, &action, NULL);
}

/* -- life ---------------------------------------------------------------- */

static void name_source(const struct daemon *daemon, uint32_t id,
			char name[SOURCE_NAMES_BYTES])
{
	struct references_row rows[REFERENCES_ROWS_MAX];

	if (reference_is_id(id))
		source_names_of_reference(
			id, rows, references_rows(daemon->references, rows),
			name);
	else
		snprintf(name, SOURCE_NAMES_BYTES, "relay %s",
			 tiers_source_name(daemon->tiers, id));
}

static void story_line(void *ctx, const char *text)
{
	struct source_mention mention;
	char name[SOURCE_NAMES_BYTES];

	if (!source_names_find(text, &mention)) {
		log_notice("%s", text);
		return;
	}
	name_source(ctx, mention.id, name);
	log_notice("%.*s%s%s", mention.start, text, name, text + mention.end);
}

static void start_watchers(struct daemon *daemon)
{
	struct ev_loop *loop = daemon->loop;

	ev_init(&daemon->tick, on_tick);
	daemon->tick.data = daemon;
	ev_timer_init(&daemon->look, on_look, 0,
		      !daemon->alone ? LOOK_S : LOOK_ALONE_S);
	daemon->look.data = daemon;
	ev_timer_start(loop, &daemon->look);
	ev_timer_init(&daemon->second, on_second, 1, 1);
	daemon->second.data = daemon;
	ev_timer_start(loop, &daemon->second);
	ev_check_init(&daemon->wake, on_wake);
	ev_check_start(loop, &daemon->wake);
	if (daemon->alone)
		return;
	supervised_watch(&daemon->supervised, loop);
	ev_io_init(&daemon->breaks, on_break, stamps_open_breaks(), EV_READ);
	daemon->breaks.data = daemon;
	if (daemon->breaks.fd >= 0)
		ev_io_start(loop, &daemon->breaks);
}

static void open_data_dir(struct daemon *daemon)
{
	char dir[CONFIG_PATH_MAX + 16];

	snprintf(dir, sizeof(dir), "%s/timesyncd", daemon->config.data_dir);
	if (process_make_dir(dir) != RFS_ERR_OK)
		log_warn("drifts will not be saved");
	snprintf(daemon->drift_path, sizeof(daemon->drift_path),
		 "%s/timesyncd/drift", daemon->config.data_dir);
	snprintf(daemon->rate_path, sizeof(daemon->rate_path), "%s/rate", dir);
	step_open_date(daemon, dir);
	load_rate(daemon);
	load_drifts(daemon);
	daemon->drift_saved_ns = clock_raw_ns();
}

static void open_mesh(struct daemon *daemon)
{
	uint32_t ids[CONFIG_NODES_MAX];

	daemon->meshed = daemon->alone && daemon->followed == NULL;
	if (!daemon->meshed)
		return;
	for (uint32_t i = 0; i < daemon->config.node_count; i++)
		ids[i] = daemon->config.nodes[i].id;
	carrier_init(&daemon->carrier, config_self(&daemon->config)->id, ids,
		     daemon->config.node_count, clock_raw_ns(),
		     daemon->settings.story);
	snprintf(daemon->epoch_path, sizeof(daemon->epoch_path),
		 "%s/timesyncd/epoch", daemon->config.data_dir);
	daemon->epoch_saved = epochfile_load(daemon->epoch_path);
	carrier_recall(&daemon->carrier, daemon->epoch_saved);
}

static enum rfs_err open_references(struct daemon *daemon)
{
	const struct references_host references = {
		.ctx = daemon,
		.replied = host_replied,
		.failed = host_refused,
		.changed = host_references_changed,
		.clock = host_clock,
	};

	daemon->references =
		references_new(daemon->loop, &daemon->config, &references);
	if (daemon->references == NULL)
		return RFS_ERR_NOMEM;
	references_settings(daemon->references, &daemon->settings);
	return RFS_ERR_OK;
}

static int64_t host_pace_ppb(void *ctx)
{
	const struct daemon *daemon = ctx;

	return daemon->steer.on ? sysclock_pace_ppb(&daemon->steer.sysclock) : 0;
}

static struct timesync_clock host_pledged(void *ctx, int64_t raw_ns)
{
	struct daemon *daemon = ctx;
	struct timesync_clock clock = pledging_clock(&daemon->pledging, raw_ns);

	clock.leap = daemon->steer.on ? daemon->steer.sysclock.leap
				      : shown_clock(&daemon->shown)->leap;
	return clock;
}

static void open_clockbound(struct daemon *daemon)
{
	const bool of_cluster = daemon->config.time_sync.clockbound_cluster;
	const struct pledging_host pledging = {
		.ctx = daemon,
		.clock = host_timeline,
		.timeline = daemon->layers.timeline,
		.aim = &daemon->shown.aim,
		.peers = daemon->peers,
	};
	const struct clockbound_host clockbound = {
		.ctx = daemon,
		.clock = host_shown_utc,
		.pace_ppb = host_pace_ppb,
		.pledged = of_cluster ? host_pledged : NULL,
	};

	if (of_cluster && daemon->followed == NULL)
		pledging_start(&daemon->pledging, daemon->loop, &pledging);
	clockbound_open(&daemon->clockbound, daemon->loop,
			daemon->config.time_sync.clockbound,
			(uint16_t)daemon->config.time_sync.clockbound_version,
			&clockbound);
}

static enum rfs_err open_outside(struct daemon *daemon)
{
	const struct ntpserve_host ntpserve = {
		.ctx = daemon,
		.clock = host_ntp_clock,
		.identify = host_identify,
	};
	uint16_t port = daemon->config.time_sync.serve_ntp;

	open_clockbound(daemon);
	if (port == 0)
		return RFS_ERR_OK;
	daemon->ntpserve =
		ntpserve_new(daemon->loop, config_self(&daemon->config)->address,
			     port, &ntpserve);
	return daemon->ntpserve != NULL ? RFS_ERR_OK : RFS_ERR_IO;
}

static enum rfs_err open_tiers(struct daemon *daemon,
			       const struct peers_host *exchanges)
{
	struct tiers_host host = {
		.loop = daemon->loop,
		.key = daemon->key,
		.peers = daemon->peers,
		.timesync = daemon->timesync,
		.timeline = daemon->timeline,
		.seed = ~daemon->settings.seed,
		.exchanges = *exchanges,
		.shown = host_shown,
		.served_timeline = host_served_timeline,
		.fallback = &daemon->shown.fallback,
		.tick = step_tick,
	};

	host.exchanges.clock = host_served_clock;
	host.exchanges.hears = host_tells_followers;
	host.exchanges.guarantee = host_served_guarantee;
	daemon->tiers = tiers_new(&host);
	if (daemon->tiers == NULL)
		return RFS_ERR_NOMEM;
	tiers_configure(daemon->tiers,
			daemon->followed ? daemon->followed : &daemon->config,
			&daemon->settings);
	if (daemon->roll_fd > 0)
		tiers_set_roll_link(daemon->tiers, daemon->roll_fd);
	if (daemon->followed != NULL)
		timesync_configure(daemon->timesync, &daemon->settings);
	return RFS_ERR_OK;
}

static bool has_reference(const struct daemon *daemon)
{
	return daemon->config.time_sync.reference != CONFIG_REFERENCE_CLUSTER;
}

static enum rfs_err open_layers(struct daemon *daemon)
{
	struct layers *layers = &daemon->layers;

	if (layers_init(layers, &daemon->settings, has_reference(daemon),
			clock_raw_ns()) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	daemon->timesync = layers->utc != NULL ? layers->utc : layers->timeline;
	daemon->timeline = layers->timeline;
	if (daemon->followed != NULL)
		daemon->timeline = tierline_new(layers->timeline, clock_raw_ns());
	if (daemon->timeline == NULL)
		return RFS_ERR_NOMEM;
	open_mesh(daemon);
	daemon->shown.plain = daemon->meshed;
	return RFS_ERR_OK;
}

static enum rfs_err open_all(struct daemon *daemon)
{
	const struct peers_host host = {
		.ctx = daemon,
		.clock = host_timeline,
		.utc = has_reference(daemon) ? host_clock : NULL,
		.hears = host_hears,
		.asked_by = host_asked_by,
		.ballot = host_ballot,
		.voted = host_voted,
		.warns = host_warns,
		.warned_by = host_warned_by,
		.reader_s = host_reader_s,
		.read_for = host_read_for,
		.replied = host_replied,
		.refined = host_refined,
		.wants_follow_up = host_wants_follow_up,
		.followed_up = host_followed_up,
		.served = host_served,
		.guarantee = host_guarantee,
		.learn = host_learn,
		.timed_out = host_timed_out,
	};
	char path[CONFIG_PATH_MAX + 32];

	daemon_settings(&daemon->settings, &daemon->config);
	if (open_references(daemon) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	daemon->settings.has_leases = !daemon->alone;
	daemon->settings.precision_ns = stamps_precision_ns();
	daemon->settings.story =
		(struct story){ .line = story_line, .ctx = daemon };
	randombytes_buf(&daemon->settings.seed, sizeof(daemon->settings.seed));
	stamps_read(&daemon->last);
	open_data_dir(daemon);
	if (open_layers(daemon) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	step_switch_steering(daemon);
	daemon->peers =
		peers_open(daemon->loop, &daemon->config, daemon->key, &host);
	if (daemon->peers == NULL || open_tiers(daemon, &host) != RFS_ERR_OK)
		return RFS_ERR_IO;
	if (open_outside(daemon) != RFS_ERR_OK)
		return RFS_ERR_IO;
	if (daemon->alone && !standalone_has_unix_sockets())
		return standalone_publish(daemon);
	snprintf(path, sizeof(path), "%s/%s", daemon->config.run_dir,
		 SOCKETS_TIMESYNCD);
	daemon->control = control_server_new(daemon->loop, path,
					     control_answer_status, daemon);
	if (daemon->control == NULL)
		return RFS_ERR_IO;
	/* A leaf binds any port: only this socket shows that it runs once. */
	return daemon->alone ? standalone_publish(daemon) : RFS_ERR_OK;
}

void daemon_close(struct daemon *daemon)
{
	if (daemon->loop == NULL)
		return;
	clockbound_close(&daemon->clockbound);
	if (daemon->timesync != NULL) {
		steer_leave(&daemon->steer);
		save_drifts(daemon);
		if (daemon->ready)
			datefile_keep(&daemon->datefile, &daemon->shown.date, 0);
	}
	if (ev_is_active(&daemon->breaks))
		close(daemon->breaks.fd);
	names_stop();
	control_server_free(daemon->control);
	ntpserve_free(daemon->ntpserve);
	references_free(daemon->references);
	tiers_free(daemon->tiers);
	peers_close(daemon->peers);
	if (daemon->timeline != daemon->layers.timeline)
		timesync_free(daemon->timeline);
	layers_fini(&daemon->layers);
	watch_fini(&daemon->watch);
	shown_fini(&daemon->shown);
	paths_fini(&daemon->paths);
	demand_close(&daemon->demand);
	publish_fini(&daemon->publish);
	boundlog_close(&daemon->boundlog);
	ev_loop_destroy(daemon->loop);
}

bool daemon_open(struct daemon *daemon, const struct node_key *key)
{
	/* UTC is one epoch for ever, and nobody's: see core/reference.h. */
	struct timesync_event utc = { .type = TIMESYNC_EV_EPOCH,
				      .epoch = { .epoch = REFERENCE_EPOCH } };
	struct timesync_event first = { .type = TIMESYNC_EV_TICK };

	daemon->key = key;
	daemon->started_ns = clock_raw_ns();
	paths_init(&daemon->paths);
	/* Not the default loop: that one listens for signals by a pipe. */
	daemon->loop = ev_loop_new(EVFLAG_AUTO);
	if (daemon->loop == NULL) {
		log_error("cannot create an event loop");
		return false;
	}
	if (daemon->followed != NULL)
		lookups_watch(daemon->loop);
	else if (daemon->alone)
		names_serve(daemon->loop, NULL, NULL);
	if (open_all(daemon) != RFS_ERR_OK)
		return false;
	demand_open(&daemon->demand, daemon->config.run_dir);
	start_watchers(daemon);
	log_notice("serving cluster time on %s port %u, %s stamps",
		   config_self(&daemon->config)->address,
		   config_self(&daemon->config)->time_port,
		   peers_kernel_stamps(daemon->peers) ? "kernel" : "user");
	step_core(daemon, &first);
	if (has_reference(daemon))
		step_core(daemon, &utc);
	/* A page that says UNSYNCED is an answer too. */
	step_publish(daemon);
	return true;
}

int daemon_run(struct daemon *daemon, const struct node_key *key)
{
	int code = 1;

	catch_signals();
	if (daemon_open(daemon, key)) {
		/* Alone it may run anywhere, even in a simulator. There it has
		 * no control socket. */
		if (!daemon->alone || (config_is_solo(&daemon->config) &&
				       daemon->control != NULL))
			calls_confine_timesyncd(&daemon->config);
		else if (daemon->followed != NULL)
			calls_confine_follower(&daemon->config);
		process_notify("READY=1\nSTATUS=unsynced, just started");
		daemon->ready = true;
		ev_run(daemon->loop, 0);
		process_notify("STOPPING=1");
		code = 0;
	}
	daemon_close(daemon);
	return code;
}
