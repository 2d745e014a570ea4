/* Status for `raftfs clock`: what is published, why, each peer's row, and the
 * history of all that. */
#include <string.h>
#include <time.h>

#include "common/os/clock.h"
#include "common/os/confine.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "proto/activity.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/daemon.h"
#include "timesyncd/net/stamps.h"

static const char *const quality_names[] = {
	[TIMESYNC_UNSYNCED] = "UNSYNCED",
	[TIMESYNC_HOLDOVER] = "HOLDOVER",
	[TIMESYNC_SYNCED] = "SYNCED",
	[TIMESYNC_DISRUPTED] = "DISRUPTED",
};

static const char *const leap_names[] = {
	[TIMESYNC_LEAP_NONE] = "none",
	[TIMESYNC_LEAP_INSERT] = "insert",
	[TIMESYNC_LEAP_DELETE] = "delete",
};

#define ROWS_MAX (TIMESYNC_PEERS_MAX + REFERENCES_ROWS_MAX)

/* The reply points to this until the next call. */
struct answer {
	DistributedFs__TimesyncStatus status;
	DistributedFs__TimesyncPeer rows[ROWS_MAX];
	DistributedFs__TimesyncPeer *row_pointers[ROWS_MAX];
	struct references_row references[REFERENCES_ROWS_MAX];
};

static void fill_row(DistributedFs__TimesyncPeer *row,
		     const struct timesync_peer_view *view,
		     const struct config *config, int64_t raw_ns)
{
	const struct config_node *node = config_node(config, view->id);

	distributed_fs__timesync_peer__init(row);
	if (node != NULL) {
		row->name = (char *)node->name;
		row->authentication = "key";
		row->time_address = (char *)node->address;
		row->time_port = node->time_port;
	}
	row->node = view->id;
	row->reach = view->reach;
	row->truechimer = view->truechimer;
	row->falseticker = view->falseticker;
	row->offset_ns = view->offset_ns;
	row->delay_ns = view->delay_ns;
	row->jitter_ns = view->jitter_ns;
	row->drift_ppb = view->drift_ppb;
	row->age_ns = view->last_heard_ns != 0 ? raw_ns - view->last_heard_ns :
						 -1;
	row->asked = view->asked;
	row->answered = view->answered;
	row->timeouts = view->timeouts;
	row->rejected = view->rejected;
	row->why = (char *)view->why;
	row->withheld = view->withheld;
	row->refined = view->refined;
	row->floor_ns = view->floor_ns;
	row->chosen = view->chosen;
	row->points = view->points;
	row->span_ns = view->span_ns;
	row->skew_ppb = view->skew_ppb;
	row->claims = view->claims;
	row->claim_low_ns = view->claim.low_ns;
	row->claim_high_ns = view->claim.high_ns;
	row->tcp_rtt_ns = view->tcp_rtt_ns;
	row->doubtful = view->doubtful_path;
	row->drifting = view->drifting;
	row->doubt_ns = view->doubt_ns;
	row->doubted = view->doubted;
	row->served = view->served;
}

/* The core compares its peers with its own clock, which is arbitrary while it
 * has no bound. Returns how far that clock is then ahead of the time that this
 * host shows: cluster time, or else the wall clock. */
static int64_t core_lead_ns(const struct daemon *daemon, int64_t raw_ns)
{
	const struct timesync_clock *core = timesync_clock(daemon->timesync);
	const struct interval shown =
		timesync_clock_at(shown_clock(&daemon->shown), raw_ns);

	if (!interval_is_empty(timesync_clock_at(core, raw_ns)))
		return 0;
	if (interval_is_empty(shown))
		return raw_ns + core->offset_ns - clock_wall_ns();
	return raw_ns + core->offset_ns - shown.low_ns -
	       (shown.high_ns - shown.low_ns) / 2;
}

static void shift_claim(struct timesync_peer_view *view, int64_t by_ns)
{
	if (!view->claims)
		return;
	view->offset_ns += by_ns;
	view->claim.low_ns += by_ns;
	view->claim.high_ns += by_ns;
}

/* Servers that are no peers of the core get rows of their own. Returns the new
 * number of rows. */
static uint32_t fill_references(struct answer *answer, uint32_t count,
				const struct references *references)
{
	uint32_t known = references_rows(references, answer->references);

	for (uint32_t i = 0; i < known; i++) {
		struct references_row *from = &answer->references[i];
		DistributedFs__TimesyncPeer *row = answer->rows;

		while (row < answer->rows + count &&
		       (from->id == 0 || row->node != from->id))
			row++;
		if (row == answer->rows + count) {
			distributed_fs__timesync_peer__init(row);
			row->age_ns = -1;
			answer->row_pointers[count++] = row;
		}
		row->name = (char *)from->name;
		row->authentication = from->nts ? "NTS" : "none";
		row->server_address = from->address;
		row->nts_cookies = from->cookies;
		if (from->why[0] != '\0' && !row->truechimer && !row->claims)
			row->why = from->why;
	}
	return count;
}

/* As a reader of the page finds it: a sample may have ended. */
static char *quality_at(const struct timesync_clock *clock, int64_t raw_ns)
{
	const bool ended = clock->quality != TIMESYNC_DISRUPTED &&
			   interval_is_empty(timesync_clock_at(clock, raw_ns));

	return (char *)quality_names[ended ? TIMESYNC_UNSYNCED : clock->quality];
}

static void fill_timeline(DistributedFs__TimesyncStatus *status,
			  const struct timesync_clock *clock, int64_t raw_ns)
{
	const struct interval now = timesync_clock_at(clock, raw_ns);

	status->timeline_quality = quality_at(clock, raw_ns);
	if (interval_is_empty(now))
		return;
	status->timeline_bound_ns = (now.high_ns - now.low_ns) / 2;
	status->timeline_ns = now.low_ns + status->timeline_bound_ns;
}

static void fill_clock(DistributedFs__TimesyncStatus *status,
		       const struct daemon *daemon, int64_t raw_ns)
{
	const struct timesync_clock *clock = shown_clock(&daemon->shown);
	struct interval now = timesync_clock_at(clock, raw_ns);

	status->quality = quality_at(clock, raw_ns);
	status->why = (char *)shown_why(&daemon->shown, &daemon->layers);
	status->epoch = clock->epoch;
	status->leader = daemon->watch.leader;
	status->offset_ns = clock->offset_ns;
	status->drift_ppb = clock->drift_ppb;
	status->growth_ppb = clock->growth_ppb;
	status->part_delay_ns = clock->part_delay_ns;
	status->part_dispersion_ns = clock->part_dispersion_ns;
	status->part_drift_ns = clock->part_drift_ns;
	status->part_unslewed_ns = clock->part_unslewed_ns;
	status->confined = (char *)confine_text();
	status->disruptions = publish_disruptions(&daemon->publish, clock);
	status->age_ns = raw_ns - clock->asof_ns;
	status->stratum = clock->stratum;
	status->leap = (char *)leap_names[clock->leap];
	if (interval_is_empty(now))
		return;
	status->bound_ns = (now.high_ns - now.low_ns) / 2;
	/* The growth of the bound since asof counts as age, too. */
	status->part_drift_ns += status->bound_ns - clock->bound_ns;
	status->cluster_ns = now.low_ns + (now.high_ns - now.low_ns) / 2;
}

/* After fill_clock(), and with the rows of the references. The fields describe
 * cluster time, so a fall-back is UNSYNCED even beside a wide bound to UTC. */
static void fill_utc(DistributedFs__TimesyncStatus *status,
		     const struct daemon *daemon, int64_t raw_ns)
{
	const struct timesync_clock *utc = shown_utc_clock(&daemon->shown);
	const bool is_shown = !shown_lacks_utc(&daemon->shown);

	if (daemon->layers.utc == NULL && utc->epoch != REFERENCE_EPOCH)
		return;
	status->utc_quality = is_shown ? quality_at(utc, raw_ns) : "UNSYNCED";
	status->utc_why = (char *)timesync_why(daemon->timesync);
	status->utc_bound_ns =
		is_shown && status->cluster_ns != 0 ? status->bound_ns : -1;
	for (size_t i = 0; i < status->n_peers; i++)
		status->utc_sources +=
			reference_is_id(status->peers[i]->node) &&
			status->peers[i]->truechimer;
}

/* After steer_status(), which knows the offset only of a steered clock. */
static void fill_host_offset(DistributedFs__TimesyncStatus *status,
			     const struct timesync_clock *clock)
{
	struct stamps now;

	stamps_read(&now);
	const struct interval time = timesync_clock_at(clock, now.raw_ns);

	if (status->host_offset_ns == 0 && !interval_is_empty(time))
		status->host_offset_ns = now.wall_ns - time.low_ns -
					 (time.high_ns - time.low_ns) / 2;
}

static void fill_corrections(DistributedFs__TimesyncStatus *status,
			     const struct daemon *daemon, int64_t raw_ns)
{
	struct timesync_corrections corrections =
		timesync_corrections(daemon->timesync, raw_ns);

	status->corrected_ns = corrections.spent_ns;
	status->corrections_held = corrections.held_back;
	status->max_correction_ns = daemon->settings.max_correction_ns;
}

static void fill_cost(DistributedFs__TimesyncStatus *status,
		      const struct daemon *daemon, int64_t raw_ns)
{
	struct timespec cpu;

	status->uptime_ns = raw_ns - daemon->started_ns;
	if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) == 0)
		status->cpu_ns = cpu.tv_sec * NS_PER_SEC + cpu.tv_nsec;
}

static void fill_packets(DistributedFs__TimesyncStatus *status,
			 const struct daemon *daemon)
{
	const struct peers_counters *counters = peers_counters(daemon->peers);

	status->packets_in = counters->packets_in;
	status->packets_out = counters->packets_out;
	status->refused_mac = counters->refused_mac;
	status->refused_replay = counters->refused_replay;
	status->refused_rate = counters->refused_rate;
	status->refused_other = counters->refused_other;
	status->timestamping =
		peers_kernel_stamps(daemon->peers) ? "kernel" : "user";
	status->poll_ns = timesync_poll_ns(daemon->timesync);
}

/* A history reply points to this until the next call. */
struct history_answer {
	DistributedFs__TimesyncHistory history;
	DistributedFs__TimesyncPoint points[HISTORY_POINTS_MAX];
	DistributedFs__TimesyncPoint *point_pointers[HISTORY_POINTS_MAX];
	DistributedFs__TimesyncPeerPoint peers[HISTORY_POINTS_MAX]
					      [TIMESYNC_PEERS_MAX];
	DistributedFs__TimesyncPeerPoint *peer_pointers[HISTORY_POINTS_MAX]
						       [TIMESYNC_PEERS_MAX];
};

static void fill_point(struct history_answer *answer, uint32_t index,
		       const struct history_point *from, int64_t raw_ns)
{
	DistributedFs__TimesyncPoint *point = &answer->points[index];

	answer->point_pointers[index] = point;
	distributed_fs__timesync_point__init(point);
	point->age_ns = raw_ns - from->raw_ns;
	point->quality = (char *)quality_names[from->quality];
	point->to_wall_ns = from->to_wall_ns;
	point->bound_ns = from->bound_ns;
	point->drift_ppb = from->drift_ppb;
	point->n_peers = from->peer_count;
	point->peers = answer->peer_pointers[index];
	for (uint32_t i = 0; i < from->peer_count; i++) {
		DistributedFs__TimesyncPeerPoint *peer =
			&answer->peers[index][i];

		answer->peer_pointers[index][i] = peer;
		distributed_fs__timesync_peer_point__init(peer);
		peer->node = from->peers[i].node;
		peer->offset_ns = from->peers[i].offset_ns;
		peer->delay_ns = from->peers[i].delay_ns;
		peer->drift_ppb = from->peers[i].drift_ppb;
		peer->truechimer = from->peers[i].truechimer;
	}
}

static void answer_history(const struct history *history,
			   DistributedFs__ControlReply *reply)
{
	static struct history_answer answer;
	int64_t raw_ns = clock_raw_ns();

	distributed_fs__timesync_history__init(&answer.history);
	answer.history.every_ns = history->every_ns > 0 ? history->every_ns :
							  HISTORY_EVERY_NS;
	for (uint32_t i = 0; i < history->count; i++)
		fill_point(&answer, i, &history->points[i], raw_ns);
	answer.history.n_points = history->count;
	answer.history.points = answer.point_pointers;
	reply->history = &answer.history;
}

enum rfs_err control_answer_status(void *ctx,
				   const DistributedFs__ControlRequest *request,
				   DistributedFs__ControlReply *reply)
{
	static struct answer answer;
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	struct daemon *daemon = ctx;
	int64_t raw_ns = clock_raw_ns();
	const int64_t lead_ns = core_lead_ns(daemon, raw_ns);
	uint32_t count;

	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_HISTORY) {
		answer_history(&daemon->history, reply);
		return RFS_ERR_OK;
	}
	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_TREE)
		return tiers_survey(daemon->tiers, daemon->control);
	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_SET_DATE) {
		if (daemon->meshed && !carrier_has_majority(&daemon->carrier))
			return RFS_ERR_NO_QUORUM;
		reply->reason = (char *)standalone_set_date(
			daemon, request->date_epoch, request->date_by_ns);
		return reply->reason != NULL ? RFS_ERR_INVALID : RFS_ERR_OK;
	}
	if (request->kind != DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS)
		return RFS_ERR_NOTSUP;

	distributed_fs__timesync_status__init(&answer.status);
	answer.status.node = daemon->config.self;
	answer.status.meshed = daemon->meshed;
	fill_clock(&answer.status, daemon, raw_ns);
	fill_timeline(&answer.status, &daemon->ordering.shown, raw_ns);
	fill_packets(&answer.status, daemon);
	fill_corrections(&answer.status, daemon, raw_ns);
	fill_cost(&answer.status, daemon, raw_ns);
	count = timesync_peers(daemon->timesync, views);
	for (uint32_t i = 0; i < count; i++) {
		shift_claim(&views[i], lead_ns);
		fill_row(&answer.rows[i], &views[i], &daemon->config, raw_ns);
		answer.row_pointers[i] = &answer.rows[i];
	}
	answer.status.probed = daemon->paths.rows != NULL;
	answer.status.n_peers =
		fill_references(&answer, count, daemon->references);
	answer.status.peers = answer.row_pointers;
	fill_utc(&answer.status, daemon, raw_ns);
	answer.status.vmclock_fault = (char *)vmclock_fault();
	answer.status.clockbound_fault =
		(char *)clockbound_fault(&daemon->clockbound);
	steer_status(&daemon->steer, &daemon->shown.aim,
		     shown_utc_clock(&daemon->shown)->epoch == REFERENCE_EPOCH,
		     &answer.status);
	tiers_status(daemon->tiers, &answer.status);
	fill_host_offset(&answer.status, shown_clock(&daemon->shown));
	answer.status.date_is_guess = shown_is_guess(&daemon->shown);
	reply->timesync = &answer.status;
	reply->activity = activity_begin();
	reply->activity->exchange_rtt =
		activity_durations(&daemon->exchange_rtt);
	return RFS_ERR_OK;
}
