/* Serves the clock's metrics. Every request needs timesyncd's answer, so the
 * loop itself waits for that. */
#include "services/monitor/exporter.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "services/monitor/calls.h"
#include "services/monitor/http.h"
#include "health/metrics.h"
#include "common/os/clock.h"
#include "common/os/confine.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/os/refusals.h"

#define FRESH_NS     (500 * NS_PER_MS)
#define DEFAULT_PORT 7103

static struct {
	struct config config;
	struct collect_nodes nodes;
	struct http *http;
	struct ev_loop *loop;
	ev_timer refresh;
	int64_t fresh_until_raw_ns;
} exporter;

static void on_refresh(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	collect_nodes_free(&exporter.nodes);
	collect_add_config(&exporter.nodes, &exporter.config);
	(void)collect_all(&exporter.nodes);
	exporter.fresh_until_raw_ns = clock_raw_ns() + FRESH_NS;
	http_refreshed(exporter.http);
	refusals_tell();
}

static bool prepare(void)
{
	if (clock_raw_ns() < exporter.fresh_until_raw_ns)
		return true;
	ev_timer_start(exporter.loop, &exporter.refresh);
	return false;
}

static void write_metrics(FILE *out)
{
	metrics_print_clock(&exporter.nodes.node[0], out);
}

static struct site find_site(struct config *config)
{
	if (!config->is_client)
		config->metrics.port = config_metrics_port(config);
	if (config->metrics.port == 0)
		config->metrics.port = DEFAULT_PORT;
	/* Look up metrics.address, and no other host. */
	config->is_client = false;
	config->node_count = 0;
	names_await(config);
	return site_of(config);
}

static bool listen_at(const struct site *site)
{
	static const struct http_document document = {
		"/metrics", "text/plain; version=0.0.4; charset=utf-8",
		.write = write_metrics};
	static const struct http_content content = {&document, 1, prepare};

	if (site->fault == NULL)
		exporter.http = http_new(exporter.loop, site, &content);
	if (exporter.http == NULL)
		log_error("cannot listen on %s port %u: %s; change "
			  "metrics.address or metrics.port",
			  site->host, site->port,
			  site->fault != NULL ? site->fault : strerror(errno));
	return exporter.http != NULL;
}

int exporter_run(const char *config_path)
{
	struct config *config = &exporter.config;

	process_harden();
	keys_init();
	if (config_load_any(config_path, &config_errors_log, config) !=
	    RFS_ERR_OK)
		return EXIT_FAILURE;
	log_set_node(config->self);
	log_set_level(config->log_level);
	if (!config->metrics.enabled) {
		log_warn("no metrics: metrics.enabled is false in %s",
			 config_path);
		return EXIT_SUCCESS;
	}
	const struct site site = find_site(config);

	exporter.loop = ev_loop_new(EVFLAG_NOENV);
	if (exporter.loop == NULL) {
		log_error("cannot start: out of memory or descriptors");
		return EXIT_FAILURE;
	}
	ev_timer_init(&exporter.refresh, on_refresh, 0., 0.);
	confine_files((const struct confine_path[]){{.path = NULL}});
	calls_confine_monitor();
	if (!listen_at(&site))
		return EXIT_FAILURE;
	log_notice("metrics at %smetrics", site.url);
	ev_run(exporter.loop, 0);
	return EXIT_SUCCESS;
}
