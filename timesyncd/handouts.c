/* Handouts of the supervisor: configuration, our page, raftd's page. */
#include <string.h>

#include "common/os/log.h"
#include "timesyncd/daemon.h"
#include "timesyncd/step.h"

void daemon_settings(struct timesync_config *settings,
		     const struct config *config)
{
	const struct config_node *self = config_self(config);

	settings->self = self->id;
	settings->peer_count = 0;
	memset(settings->peer_gap_ns, 0, sizeof(settings->peer_gap_ns));
	memset(settings->peer_poll_ns, 0, sizeof(settings->peer_poll_ns));
	memset(settings->peer_public, 0, sizeof(settings->peer_public));
	for (uint32_t i = 0; i < config->node_count; i++)
		if (config->nodes[i].id != self->id)
			settings->peers[settings->peer_count++] =
				config->nodes[i].id;
	settings->sync_interval_ns = config->time_sync.sync_interval_ns;
	settings->public_interval_ns =
		config->time_sync.sync_interval_set
			? config->time_sync.sync_interval_ns
			: 0;
	settings->min_peers = config->time_sync.min_peers;
	settings->max_peers = config->time_sync.max_peers;
	settings->timeout_ns = config->time_sync.timeout_ns;
	settings->drift_threshold = config->time_sync.drift_threshold;
	settings->adjustment_rate = config->time_sync.adjustment_rate;
	settings->history_size = config->time_sync.history_size;
	settings->burst = config->time_sync.burst;
	settings->max_rate_ppb =
		(uint32_t)(config->time_sync.max_rate_ppm * 1000);
	settings->growth_ppb =
		(uint32_t)(config_bound_growth_ppm(config) * 1000);
	settings->max_slew_ppb =
		(uint32_t)(config->time_sync.max_slew_ppm * 1000);
	settings->max_correction_ns = config->time_sync.max_correction_ns;
	settings->target_bound_ns = config->time_sync.target_bound_ns;
	settings->busy_bound_ns = config->time_sync.busy_bound_ns;
	settings->void_after_ns = config->time_sync.void_after_ns;
	settings->max_rtt_ns = config->time_sync.max_rtt_ns;
	settings->utc_never_void = !config->time_sync.void_after_set;
	settings->utc_at_any_rtt = !config->time_sync.max_rtt_set;
}

/* Between two steps. Nodes that stay keep their history, new ones are asked,
 * and the clock goes on. */
static void reload(void *ctx, const struct config *config)
{
	struct daemon *daemon = ctx;
	const struct config_node *was = config_self(&daemon->config);
	const struct config_node *is = config_self(config);

	if (was->id != is->id) {
		log_warn("self changed: takes effect at the next start");
		return;
	}
	if (strcmp(was->address, is->address) != 0 ||
	    was->time_port != is->time_port)
		log_warn("this node's address changed: still listening on %s "
			 "port %u until the next start",
			 was->address, was->time_port);
	if (peers_configure(daemon->peers, config, daemon->key) != RFS_ERR_OK)
		return; /* logged */
	daemon->config = *config;
	daemon_settings(&daemon->settings, &daemon->config);
	references_configure(daemon->references);
	references_settings(daemon->references, &daemon->settings);
	memset(daemon->settings.peer_drift_ppb, 0,
	       sizeof(daemon->settings.peer_drift_ppb));
	tiers_configure(daemon->tiers,
			daemon->followed ? daemon->followed : &daemon->config,
			&daemon->settings);
	layers_configure(&daemon->layers, &daemon->settings);
	log_notice("configuration reloaded, %u other nodes",
		   daemon->config.node_count - 1);
}

static bool take(void *ctx, const struct handout *handout, int fd)
{
	struct daemon *daemon = ctx;
	enum rfs_err err = RFS_ERR_OK;

	switch ((enum handout_kind)handout->kind) {
	case HANDOUT_CLOCK_WRITER:
		err = publish_init(&daemon->publish, fd, handout->generation,
				   daemon->config.run_dir);
		break;
	case HANDOUT_CONS_READER:
		err = watch_page(&daemon->watch, fd);
		break;
	case HANDOUT_SHIFT_READER:
		err = shown_take_page(&daemon->shown, fd);
		break;
	case HANDOUT_ROLL:
		if (daemon->tiers != NULL)
			tiers_set_roll_link(daemon->tiers, fd);
		else
			daemon->roll_fd = fd;
		return true;
	case HANDOUT_PATHS:
		paths_take(&daemon->paths, fd);
		break;
	default:
		break;
	}
	if (err != RFS_ERR_OK)
		log_error("handout %u: %s", handout->kind, rfs_err_text(err));
	return false;
}

static void stop(void *ctx)
{
	struct daemon *daemon = ctx;

	ev_break(daemon->loop, EVBREAK_ALL);
}

const struct supervised_events daemon_supervised_events = {
	.reloaded = reload,
	.handed = take,
	.handed_all = step_tick,
	.left = stop,
};
