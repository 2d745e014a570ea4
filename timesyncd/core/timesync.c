/* The core's step function. It takes an event, and gives the published clock
 * and a list of peers to ask.
 *
 * After an event, judge_clock() decides whom to believe (select.h), and
 * publishes the clock. Then the peers that are due are asked.
 *
 * The clock's quality changes as follows (all in judge_clock() and
 * forget_clock()):
 *
 *	UNSYNCED --witnesses--> HOLDOVER --enough of them--> SYNCED
 *	SYNCED --too few agree--> HOLDOVER --void_after--> UNSYNCED
 *	any --new epoch--> UNSYNCED		(HOLDOVER where it is carried)
 *	any --own clock broke--> DISRUPTED --a majority agrees--> as above
 */
#include "timesyncd/core/timesync.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/asking.h"
#include "timesyncd/core/forget.h"
#include "timesyncd/core/judge.h"
#include "timesyncd/core/pace.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

static void take_settings(struct timesync *t,
			  const struct timesync_config *config)
{
	t->config = *config;
	t->limits = (struct exchange_limits){
		.rho_ppb = exchange_effective_rho_ppb(
			MAX(config->max_rate_ppb, config->growth_ppb)),
		.precision_ns = config->precision_ns,
		.max_rtt_ns = config->max_rtt_ns,
		.utc_at_any_rtt = config->utc_at_any_rtt,
	};
	t->steady_ns = config->sync_interval_ns;
	t->pace.others_ns = config->sync_interval_ns;
	for (uint32_t i = 0; i < TIMESYNC_PEERS_MAX; i++)
		t->peers[i].schedule.round = config->burst;
	discipline_configure(&t->discipline, config->adjustment_rate,
			     config->max_slew_ppb, RATE_PAIR_MAX_PPB,
			     config->max_correction_ns);
}

struct timesync *timesync_new(const struct timesync_config *config,
			      int64_t raw_ns)
{
	struct timesync *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return NULL;
	CHECK(config->peer_count <= TIMESYNC_PEERS_MAX);
	take_settings(t, config);
	t->peer_count = config->peer_count;
	t->trust_since_ns = raw_ns;
	t->why = "just started";
	t->clock.asof_ns = raw_ns;
	t->clock.void_after_ns = raw_ns;
	t->choose_ns = raw_ns;
	t->denied = -1;
	ageing_forget(t);
	prng_seed(&t->prng, config->seed);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		peer_init(&t->peers[i], config->peers[i], config->history_size,
			  config->peer_drift_ppb[i], raw_ns);
		t->peers[i].schedule.round = config->burst;
	}
	return t;
}

static bool is_listed(const struct timesync_config *config, uint32_t id)
{
	for (uint32_t i = 0; i < config->peer_count; i++)
		if (config->peers[i] == id)
			return true;
	return false;
}

static void swap_peers(struct timesync *t, uint32_t a, uint32_t b)
{
	struct peer held = t->peers[a];

	t->peers[a] = t->peers[b];
	t->peers[b] = held;
}

/* Makes t->peers match the configuration's list, in its order. A peer that
 * stays keeps its state, and a new peer is asked at once. */
static void take_peers(struct timesync *t, const struct timesync_config *config)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (is_listed(config, t->peers[i].id))
			swap_peers(t, kept++, i);
	for (uint32_t i = 0; i < config->peer_count; i++) {
		uint32_t at = i;

		while (at < kept && t->peers[at].id != config->peers[i])
			at++;
		if (at == kept)
			peer_init(&t->peers[kept++], config->peers[i],
				  config->history_size,
				  config->peer_drift_ppb[i], t->clock.asof_ns);
		swap_peers(t, i, at);
	}
	t->peer_count = kept;
	t->choose_ns = t->clock.asof_ns;
	CHECK(t->peer_count == config->peer_count);
}

static void note_gaps(struct timesync *t, const struct timesync_config *config)
{
	for (uint32_t i = 0; i < config->peer_count; i++) {
		struct peer *peer = state_peer(t, config->peers[i]);

		if (peer != NULL && config->peer_public[i])
			polling_gap_changed(
				t, peer, t->config.peer_gap_ns[peer - t->peers],
				config->peer_gap_ns[i]);
	}
}

void timesync_configure(struct timesync *t,
			const struct timesync_config *config)
{
	bool resized = config->history_size != t->config.history_size;

	CHECK(config->self == t->config.self);
	CHECK(config->peer_count <= TIMESYNC_PEERS_MAX);
	note_gaps(t, config);
	take_peers(t, config);
	take_settings(t, config);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct filter *filter = &t->peers[i].filter;

		if (resized)
			filter_init(filter, config->history_size,
				    filter_drift_ppb(filter));
		schedule_hurry(&t->peers[i].schedule, t->clock.asof_ns);
	}
}

void timesync_free(struct timesync *timesync)
{
	free(timesync);
}

/* -- events -------------------------------------------------------------- */

/* Begins a burst of requests if the last exchange was far from the estimate. A
 * clock's rate or the path has then changed, and the burst learns the new state
 * quickly. */
static void heed_surprise(const struct timesync *t, struct peer *peer,
			  int64_t raw_ns)
{
	bool surprised = peer->filter.surprised;

	peer->filter.surprised = false;
	if (surprised && state_is_news(t, raw_ns, peer))
		schedule_hurry(&peer->schedule, raw_ns);
}

/* Returns true if most peers have just contradicted their own earlier answers.
 * One peer's clock may have jumped, but if most seem to jump at once, ours has.
 * A peer whose clock keeps breaking does not count. References alone prove
 * nothing about our raw clock, because UTC itself may step. Public servers are
 * asked too rarely to count. */
static bool contradicted_by_most(const struct timesync *t, int64_t raw_ns)
{
	uint32_t count = 0, nodes = 0, asked = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		if (t->config.peer_public[i])
			continue;
		asked++;
		if (!peer_just_contradicted(&t->peers[i], raw_ns) ||
		    relapse_is_habit(&t->peers[i].relapse, raw_ns))
			continue;
		count++;
		nodes += t->config.peer_gap_ns[i] == 0;
	}
	return nodes > 0 && asked > 1 && 2 * count > asked;
}

/* Records that a peer's clock has jumped or restarted, or seems to have.
 * Returns true if this should be logged, and false once it happens repeatedly.
 */
static bool note_break(const struct timesync *t, int64_t raw_ns,
		       struct peer *peer)
{
	if (relapse_note(&peer->relapse, raw_ns))
		story(&t->config.story,
		      "node %" PRIu32 ": its clock is disrupted repeatedly",
		      peer->id);
	return state_is_news(t, raw_ns, peer);
}

static void on_contradiction(struct timesync *t, int64_t raw_ns,
			     struct peer *peer, struct interval held,
			     struct interval met)
{
	if (note_break(t, raw_ns, peer))
		story(&t->config.story,
		      "node %" PRIu32 " contradicts itself: offset was in [%"
		      PRId64 ", %" PRId64 "], is in [%" PRId64 ", %" PRId64 "]",
		      peer->id, held.low_ns, held.high_ns, met.low_ns,
		      met.high_ns);
	if (t->config.peer_public[peer - t->peers])
		state_hurry_public(peer, raw_ns);
	else if (contradicted_by_most(t, raw_ns))
		forget_clock(t, raw_ns, "most peers contradict this node's "
					   "raw clock");
	else if (state_is_news(t, raw_ns, peer))
		state_hurry(t, raw_ns);
}

static void tell_patterns(struct timesync *t, int64_t raw_ns, struct peer *peer)
{
	patterns_watch(&peer->patterns, &peer->filter,
		       t->config.drift_threshold * 1e6, raw_ns, peer->id,
		       &t->config.story);
	patterns_watch_path(&peer->patterns, peer->way.on, peer->delay_ns,
			    peer->tcp_rtt_ns, raw_ns, peer->id,
			    &t->config.story);
}

static bool hears_reference(const struct timesync *t, int64_t raw_ns)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_gap_ns[i] > 0 &&
		    (t->peers[i].misses == 0 || t->utc.backed) &&
		    peer_bears_witness(&t->peers[i], t->epoch.number, raw_ns))
			return true;
	return false;
}

/* Asks the silent references again. Called when the first reference answers
 * after an outage. The other references may be back as well, so each gets two
 * more requests before the first one decides alone. */
static void recall_silent(struct timesync *t, int64_t raw_ns)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];

		if (t->config.peer_gap_ns[i] == 0 ||
		    peer->misses < REFERENCE_SILENT_MISSES)
			continue;
		peer->misses = REFERENCE_SILENT_MISSES - 2;
		schedule_hurry(&peer->schedule, raw_ns);
		state_hurry_public(peer, raw_ns);
	}
}

/* Counts a request that brought no usable time. If one more miss would mark
 * this reference as silent, the other references are asked at once. Their
 * answers are needed, because a silent reference leaves the vote only after
 * another one has answered (state_has_vote()). */
static void note_miss(struct timesync *t, int64_t raw_ns, struct peer *peer)
{
	if (peer->misses++ == 0)
		peer->missed_ns = peer->schedule.sent_ns;
	if (peer->misses != REFERENCE_SILENT_MISSES - 1 || peer->heard_ns == 0 ||
	    t->config.peer_gap_ns[peer - t->peers] == 0)
		return;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *other = &t->peers[i];

		if (t->config.peer_gap_ns[i] == 0 || other->misses > 0 ||
		    other->heard_ns >= peer->missed_ns)
			continue;
		other->schedule.next_ns = MIN(other->schedule.next_ns, raw_ns);
		other->polling.urgent = true;
	}
}

/* Gives the leader three more requests before it counts as silent (vote.h). */
static void await_leader(struct timesync *t)
{
	struct peer *leader = state_peer(t, t->epoch.leader);

	if (leader != NULL)
		leader->misses = 0;
}

static void count_misses(struct timesync *t, int64_t raw_ns, struct peer *peer,
			 bool had_reference)
{
	if (peer->refusal != NULL || !peer->claim.valid) {
		note_miss(t, raw_ns, peer);
		return;
	}
	bool ends_outage =
		t->config.peer_gap_ns[peer - t->peers] > 0 && !had_reference;

	/* The leader may be back as well, and just answer later. */
	if (peer->misses >= REFERENCE_SILENT_MISSES)
		await_leader(t);
	peer->misses = 0;
	if (ends_outage)
		recall_silent(t, raw_ns);
}

static void on_reply(struct timesync *t, int64_t raw_ns,
		     const struct timesync_exchange *exchange)
{
	struct peer *peer = state_peer(t, exchange->peer);
	struct interval held, met;

	if (peer == NULL || !peer->schedule.outstanding)
		return;

	bool had_reference = hears_reference(t, raw_ns);

	peer->refusal = NULL;
	switch (peer_take(peer, exchange, &t->limits, t->trust_since_ns, raw_ns,
			  &held, &met)) {
	case PEER_REFUSED:
		peer->refusal = peer->why;
		if (reference_is_id(peer->id) && peer->told_refusal != peer->why)
			story(&t->config.story, "node %" PRIu32 ": %s", peer->id,
			      peer->why);
		peer->told_refusal = peer->why;
		break;
	case PEER_TAKEN:
		tell_patterns(t, raw_ns, peer);
		break;
	case PEER_RESTARTED:
		if (note_break(t, raw_ns, peer))
			story(&t->config.story,
			      "node %" PRIu32 " has a new clock", peer->id);
		break;
	case PEER_CONTRADICTED:
		on_contradiction(t, raw_ns, peer, held, met);
		break;
	}
	count_misses(t, raw_ns, peer, had_reference);
	if (peer->refusal == NULL)
		dispute_note_answer(t, peer, exchange->t1_ns, raw_ns);
	if (reference_is_id(peer->id) && peer->contradicted_ns == raw_ns &&
	    !peer->party.dissents)
		ageing_doubt(t);
	patterns_watch_proofs(&peer->patterns, &peer->filter,
			      t->config.drift_threshold * 1e6, peer->id,
			      &t->config.story);
	heed_surprise(t, peer, raw_ns);
	if (peer->id == t->epoch.leader && !t->epoch.carried &&
	    peer->clock.quality == TIMESYNC_DISRUPTED &&
	    peer->clock.epoch == t->epoch.number)
		t->epoch.broken = true;

	bool wanting = t->epoch.number != 0 && !t->epoch.carried &&
		       peer->id == t->epoch.leader &&
		       (!peer->claim.valid ||
			peer->claim.epoch != t->epoch.number ||
			state_suspects_carrier(t, raw_ns));
	schedule_answered(&peer->schedule, raw_ns, pace_interval_ns(t, peer),
			  wanting, &t->prng);
}

/* Processes an earlier exchange again, because the peer has sent a more exact
 * time for the departure of its answer (T3). Returns true if the exchange now
 * contradicts the peer's other samples. The caller must then recompute the
 * clock at once, without waiting for the next reply. */
static bool on_refined(struct timesync *t, int64_t raw_ns,
		       const struct timesync_exchange *exchange)
{
	struct peer *peer = state_peer(t, exchange->peer);
	struct interval held, met;

	if (peer == NULL)
		return false;
	if (peer_refine(peer, exchange, &t->limits, t->trust_since_ns, raw_ns,
			&held, &met) == PEER_CONTRADICTED) {
		on_contradiction(t, raw_ns, peer, held, met);
		return true;
	}
	heed_surprise(t, peer, raw_ns);
	return false;
}

static bool on_served(struct timesync *t, int64_t raw_ns,
		      const struct timesync_exchange *exchange)
{
	struct peer *peer = state_peer(t, exchange->peer);
	struct interval held, met;

	if (peer == NULL)
		return false;
	if (peer_take_served(peer, exchange, &t->limits, t->trust_since_ns,
			     raw_ns, &held, &met) == PEER_CONTRADICTED) {
		on_contradiction(t, raw_ns, peer, held, met);
		return true;
	}
	heed_surprise(t, peer, raw_ns);
	return false;
}

static void on_timeout(struct timesync *t, int64_t raw_ns, uint32_t id,
		       const char *refusal)
{
	struct peer *peer = state_peer(t, id);

	if (peer == NULL ||
	    !schedule_timed_out(&peer->schedule, raw_ns, &t->prng))
		return;
	note_miss(t, raw_ns, peer);
	peer->refusal = refusal;
	peer->rejected += refusal != NULL;
}

static void begin_epoch(struct timesync *t, uint64_t number)
{
	t->epoch = (struct epoch){ .number = number };
	forget_truth(t);
	discipline_restart(&t->discipline);
}

static void on_epoch(struct timesync *t, const struct timesync_event *event)
{
	uint32_t leader = event->epoch.leader;
	bool new_epoch = event->epoch.epoch > t->epoch.number;
	bool new_leader = leader != t->epoch.leader;

	if (new_epoch)
		begin_epoch(t, event->epoch.epoch);
	t->epoch.leader = leader;
	t->epoch.meshed = event->epoch.meshed;
	/* After a restart, raftd may report an older epoch for a while. We then
	 * stay in the newer epoch that we know, but this node does not count as
	 * its leader. */
	t->epoch.leads = event->epoch.self && event->epoch.epoch != 0 &&
			 event->epoch.epoch == t->epoch.number;

	if (t->epoch.leads && !t->epoch.carried) {
		t->epoch.carried = true;
		t->rate = rate_within(t->limits.rho_ppb);
		t->epoch.offset_ns = event->epoch.anchor_ts_ns -
				     event->epoch.anchor_raw_ns;
		t->majority_ns = event->raw_ns;
		/* The anchor is the raw time at which the leader fixed the
		 * cluster's time to its raw clock. If our raw clock has jumped,
		 * only an anchor from after that jump makes our time valid
		 * again. */
		if (event->epoch.anchor_raw_ns >= t->trust_since_ns)
			t->disrupted = false;
	}
	if ((new_epoch || new_leader) && !t->epoch.carried) {
		await_leader(t);
		state_hurry(t, event->raw_ns);
	}
}

void timesync_step(struct timesync *t, const struct timesync_event *event,
		   struct timesync_effects *effects)
{
	int64_t raw_ns = event->raw_ns;
	bool news = event->type != TIMESYNC_EV_TICK;

	*effects = (struct timesync_effects){ 0 };
	switch (event->type) {
	case TIMESYNC_EV_TICK:
		break;
	case TIMESYNC_EV_REPLY:
		on_reply(t, raw_ns, &event->reply);
		break;
	case TIMESYNC_EV_REFINED:
		news = on_refined(t, raw_ns, &event->reply);
		break;
	case TIMESYNC_EV_FOLLOW_UP:
		(void)on_refined(t, raw_ns, &event->reply);
		break;
	case TIMESYNC_EV_DEMAND:
		t->pace.busy = event->busy;
		break;
	case TIMESYNC_EV_SERVED:
		news = on_served(t, raw_ns, &event->reply);
		break;
	case TIMESYNC_EV_TIMEOUT:
		on_timeout(t, raw_ns, event->peer, event->refusal);
		break;
	case TIMESYNC_EV_EPOCH:
		on_epoch(t, event);
		break;
	case TIMESYNC_EV_DISRUPTION:
		forget_clock(t, raw_ns, "suspend, pause or clock step");
		polling_note_pause(t, raw_ns);
		break;
	case TIMESYNC_EV_ASK_ALL:
		t->asks_all = event->all;
		t->choose_ns = raw_ns;
		break;
	case TIMESYNC_EV_HURRY:
		for (uint32_t i = 0; i < t->peer_count; i++)
			if (!reference_is_id(t->peers[i].id))
				schedule_hurry(&t->peers[i].schedule, raw_ns);
		break;
	}

	if (news || raw_ns >= t->refresh_ns) {
		judge_clock(t, raw_ns);
		effects->publish = true;
	}
	asking_due(t, raw_ns, effects);
	effects->clock = t->clock;
	effects->deadline_ns = asking_deadline_ns(t);
}
