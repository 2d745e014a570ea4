/* One loop for HTTP, timers and the supervisor; one thread for the survey, and
 * one for the history, so that a hung disk delays no answer. */
#include "services/monitor/monitor.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "services/monitor/assets.h"
#include "services/monitor/calls.h"
#include "services/monitor/fault_log.h"
#include "services/monitor/http.h"
#include "services/monitor/overview.h"
#include "services/monitor/survey.h"
#include "services/monitor/trend.h"
#include "common/os/clock.h"
#include "common/os/confine.h"
#include "common/os/log.h"
#include "common/config/ports.h"
#include "common/os/process.h"
#include "common/os/refusals.h"
#include "common/os/work.h"
#include "common/units.h"
#include "health/alarms.h"
#include "proto/supervised.h"

/* A survey answers requests for this long after its end. */
#define FRESH_NS (500 * NS_PER_MS)

static struct {
	struct ev_loop *loop;
	struct config config;
	struct supervised supervised;
	struct site site;  /* of `http` */
	struct http *http; /* NULL: the port is not available */
	char status[160];  /* as last told to the supervisor */

	struct work_pool *pool;
	bool surveying; /* a thread owns `survey` */
	int64_t fresh_until_raw_ns;
	struct survey survey;
	struct trend trend;
	bool is_in_doubt; /* whether a fault has begun or ended */

	bool recording; /* a thread owns the next three */
	struct fault_history *history;
	struct verdict recorded;
	int64_t recorded_wall_ns;

	ev_timer interval;
	ev_timer heartbeat;
	ev_signal terminated;
} monitor;

/* --- the history --- */

static void run_record(struct work *work)
{
	(void)work;
	fault_history_record(monitor.history, &monitor.recorded,
			     monitor.recorded_wall_ns);
}

static void on_recorded(struct work *work)
{
	(void)work;
	monitor.recording = false;
}

static void begin_record(void)
{
	static struct work work = {.run = run_record, .done = on_recorded};

	if (monitor.recording || monitor.surveying)
		return;
	monitor.recording = true;
	monitor.recorded = monitor.survey.verdict;
	monitor.recorded_wall_ns = monitor.survey.nodes.wall_ns;
	work_submit(monitor.pool, &work);
}

/* --- surveys --- */

static void restart_interval(void)
{
	int64_t interval_ns = monitor.config.metrics.interval_ns;

	if (monitor.is_in_doubt && interval_ns > ALARMS_STEP_NS)
		interval_ns = ALARMS_STEP_NS;
	monitor.interval.repeat = (double)interval_ns / 1e9;
	ev_timer_again(monitor.loop, &monitor.interval);
}

static void run_survey(struct work *work)
{
	(void)work;
	survey_refresh(&monitor.survey);
}

static void on_surveyed(struct work *work)
{
	(void)work;
	monitor.surveying = false;
	monitor.fresh_until_raw_ns = clock_raw_ns() + FRESH_NS;
	trend_add(&monitor.trend, &monitor.survey.nodes, monitor.survey.raw_ns);
	monitor.is_in_doubt = fault_log_take(&monitor.survey);
	restart_interval();
	if (monitor.http != NULL)
		http_refreshed(monitor.http);
	begin_record(); /* last: the answers above read the history */
}

static void begin_survey(void)
{
	static struct work work = {.run = run_survey, .done = on_surveyed};

	if (monitor.surveying)
		return;
	monitor.surveying = true;
	survey_aim(&monitor.survey, &monitor.config);
	work_submit(monitor.pool, &work);
}

/* --- HTTP --- */

static bool prepare(void)
{
	if (clock_raw_ns() >= monitor.fresh_until_raw_ns)
		begin_survey();
	return !monitor.surveying;
}

static void write_metrics(FILE *out)
{
	survey_print_metrics(&monitor.survey, out);
}

static void write_overview(FILE *out)
{
	overview_print(&monitor.config, &monitor.survey, &monitor.trend,
		       monitor.recording ? NULL : monitor.history, out);
}

static const struct http_document documents[] = {
	{"/", "text/html; charset=utf-8", .text = assets_html},
	{"/page.css", "text/css; charset=utf-8", .text = assets_style},
	{"/page.js", "text/javascript; charset=utf-8", .text = assets_script},
	{"/charts.js", "text/javascript; charset=utf-8", .text = assets_charts},
	{"/elements.js", "text/javascript; charset=utf-8",
	 .text = assets_elements},
	{"/page.json", "application/json", .write = write_overview},
	{"/metrics", "text/plain; version=0.0.4; charset=utf-8",
	 .write = write_metrics},
};

static const struct http_content content = {
	.documents = documents,
	.count = sizeof(documents) / sizeof(documents[0]),
	.prepare = prepare,
};

/* To the log and the supervisor, once for each change. obstacle: NULL, or why
 * the monitor does not listen there. */
static void report_site(const struct site *site, const char *obstacle)
{
	char status[sizeof(monitor.status)];

	if (obstacle == NULL)
		snprintf(status, sizeof(status), "STATUS=%s", site->url);
	else
		snprintf(status, sizeof(status),
			 "STATUS=cannot listen on %.45s port %u: %s",
			 site->host, site->port, obstacle);
	if (strcmp(status, monitor.status) == 0)
		return;
	memcpy(monitor.status, status, sizeof(status));
	if (obstacle == NULL)
		log_notice("status page at %s", site->url);
	else if (monitor.http != NULL)
		log_warn("%s; the status page stays at %s",
			 status + strlen("STATUS="), monitor.site.url);
	else
		log_warn("%s; no status page and no /metrics until it is free, "
			 "or metrics.port or metrics.address is changed",
			 status + strlen("STATUS="));
}

static void close_site(void)
{
	http_free(monitor.http);
	monitor.http = NULL;
}

/* Returns NULL, or why the monitor stays where it was. */
static const char *move_to(const struct site *site)
{
	/* With one port, the two addresses may exclude each other. */
	const bool makes_way =
		monitor.http != NULL && site->port == monitor.site.port;

	if (makes_way)
		close_site();
	struct http *http = http_new(monitor.loop, site, &content);
	const int error = errno;

	if (http == NULL && makes_way)
		monitor.http = http_new(monitor.loop, &monitor.site, &content);
	if (http == NULL)
		return strerror(error);
	close_site();
	monitor.http = http;
	monitor.site = *site;
	return NULL;
}

/* False: it cannot listen where the configuration says. */
static bool open_site(void)
{
	const struct site site = site_of(&monitor.config);
	const char *obstacle = site_conflict(&site, &monitor.config);

	if (monitor.http != NULL &&
	    site_conflict(&monitor.site, &monitor.config) != NULL)
		close_site();
	if (obstacle == NULL && !ports_address_is_local(site.address))
		obstacle = "this host does not have the address";
	if (obstacle == NULL &&
	    (monitor.http == NULL || strcmp(site.url, monitor.site.url) != 0))
		obstacle = move_to(&site);
	report_site(&site, obstacle);
	return obstacle == NULL;
}

/* --- timers, signals, the supervisor --- */

/* The status goes with every message, because one may be lost. */
static void notify(const char *state)
{
	char text[sizeof(monitor.status) + 16];

	snprintf(text, sizeof(text), "%s\n%s", state, monitor.status);
	process_notify(text);
}

static void on_heartbeat(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	notify("WATCHDOG=1");
	refusals_tell();
}

static void on_interval(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	open_site();
	begin_survey();
}

static void on_terminated(struct ev_loop *loop, ev_signal *watcher, int events)
{
	(void)watcher;
	(void)events;
	ev_break(loop, EVBREAK_ALL);
}

static void on_reloaded(void *ctx, const struct config *fresh)
{
	(void)ctx;
	monitor.config = *fresh;
	restart_interval();
	if (open_site())
		supervised_tell_applied(&monitor.supervised, NULL);
	else if (!names_is_pending(fresh->metrics.address))
		supervised_tell_applied(&monitor.supervised,
					monitor.status + strlen("STATUS="));
}

static void on_supervisor_left(void *ctx)
{
	(void)ctx;
	ev_break(monitor.loop, EVBREAK_ALL);
}

static void watch(void)
{
	static const struct supervised_events events = {
		.reloaded = on_reloaded,
		.left = on_supervisor_left,
	};

	/* A terminal sends these to the supervisor too, which acts on them. */
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	ev_signal_init(&monitor.terminated, on_terminated, SIGTERM);
	ev_signal_start(monitor.loop, &monitor.terminated);
	ev_timer_init(&monitor.heartbeat, on_heartbeat, 1., 1.);
	ev_timer_start(monitor.loop, &monitor.heartbeat);
	ev_init(&monitor.interval, on_interval);
	restart_interval();
	supervised_attend(&monitor.supervised, &events, NULL);
	supervised_watch(&monitor.supervised, monitor.loop);
}

int monitor_run(void)
{
	process_harden();
	keys_init();
	if (supervised_begin(&monitor.supervised, &monitor.config) !=
	    RFS_ERR_OK)
		return EXIT_FAILURE;
	umask(027); /* the daemons' group may read the history */
	monitor.history = fault_history_open(monitor.config.run_dir,
					     monitor.config.data_dir);
	confine_files((const struct confine_path[]){{.path = NULL}});
	monitor.loop = ev_loop_new(EVFLAG_NOENV);
	if (monitor.history == NULL || monitor.loop == NULL) {
		log_error("cannot start: out of memory or descriptors");
		return EXIT_FAILURE;
	}
	monitor.pool = work_pool_new(monitor.loop, 2);
	if (monitor.pool == NULL)
		return EXIT_FAILURE;
	watch();
	calls_confine_monitor();
	open_site();
	notify("READY=1");
	ev_run(monitor.loop, 0);
	return EXIT_SUCCESS;
}
