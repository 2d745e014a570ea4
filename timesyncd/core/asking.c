/* Chooses the peers to ask for the time: the nearest ones by round trip, and
 * one from each range of longer round trips. */
#include "timesyncd/core/asking.h"

#include <stdlib.h>
#include <sys/param.h>

#include "timesyncd/core/judge.h"
#include "timesyncd/core/refclock.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/schedule.h"

#define AGAIN_NS (50 * NS_PER_MS)

static int by_distance(const void *a, const void *b)
{
	const struct asking_candidate *x = a, *y = b;

	return (x->rtt_ns > y->rtt_ns) - (x->rtt_ns < y->rtt_ns);
}

/* Shuffles the candidates before they are sorted. Peers of equal distance then
 * come in random order, so that not all nodes ask the same peers. */
static void shuffle(struct asking_candidate *candidates, uint32_t count,
		    struct prng *prng)
{
	for (uint32_t i = count; i > 1; i--) {
		uint32_t other = (uint32_t)prng_below(prng, i);
		struct asking_candidate held = candidates[i - 1];

		candidates[i - 1] = candidates[other];
		candidates[other] = held;
	}
}

uint32_t asking_draw(struct asking_candidate *candidates, uint32_t count,
		     uint32_t *chosen, uint32_t places, struct prng *prng)
{
	uint32_t near_count, far_count, taken = 0;

	shuffle(candidates, count, prng);
	if (count > 0) /* else candidates may be NULL */
		qsort(candidates, count, sizeof(*candidates), by_distance);
	if (places > count)
		places = count;
	near_count = (places + 1) / 2;
	far_count = places - near_count;
	while (taken < near_count) {
		chosen[taken] = candidates[taken].id;
		taken++;
	}
	for (uint32_t i = 0; i < far_count; i++) {
		uint32_t rest = count - near_count;
		uint32_t from =
			near_count + (uint32_t)((uint64_t)rest * i / far_count);
		uint32_t to = near_count +
			      (uint32_t)((uint64_t)rest * (i + 1) / far_count);

		chosen[taken++] =
			candidates[from + prng_below(prng, to - from)].id;
	}
	return taken;
}

static int64_t distance_ns(const struct peer *peer)
{
	return peer->schedule.reach == 0 ? 0 : guard_path_floor_ns(&peer->path);
}

static bool is_silent(const struct peer *peer)
{
	return peer->schedule.timeouts > 0 &&
	       !schedule_is_reachable(&peer->schedule);
}

static void mark(struct peer *peers, uint32_t count, const uint32_t *ids,
		 uint32_t id_count)
{
	for (uint32_t i = 0; i < count; i++)
		for (uint32_t k = 0; k < id_count; k++)
			peers[i].chosen |= peers[i].id == ids[k];
}

void asking_choose(const struct asking_rules *rules, struct peer *peers,
		   uint32_t count, struct prng *prng)
{
	struct asking_candidate candidates[TIMESYNC_PEERS_MAX] = {0};
	uint32_t ids[TIMESYNC_PEERS_MAX] = {0};
	uint32_t others = 0, places = rules->places;

	for (uint32_t i = 0; i < count; i++) {
		bool leads = peers[i].id == rules->leader;
		bool silent = is_silent(&peers[i]);

		peers[i].chosen = leads || silent || rules->gap_ns[i] > 0;
		if (leads && !silent && places > 0)
			places--;
		if (!peers[i].chosen)
			candidates[others++] = (struct asking_candidate){
				.id = peers[i].id,
				.rtt_ns = distance_ns(&peers[i]),
			};
	}
	/* If the limit allows asking all candidates, no random draw is needed.
	 */
	if (others <= places)
		for (uint32_t i = 0; i < count; i++)
			peers[i].chosen = true;
	else
		mark(peers, count, ids,
		     asking_draw(candidates, others, ids, places, prng));
}

static uint32_t silent_nodes(const struct timesync *t)
{
	uint32_t silent = 0;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_gap_ns[i] == 0 && is_silent(&t->peers[i]))
			silent |= UINT32_C(1) << i;
	return silent;
}

/* Returns how many nodes may be asked for the time; normally max_peers. While
 * some node does not answer, the clock counts as SYNCED only if a majority of
 * all nodes agrees (state.c). The result is then high enough to ask that
 * majority. Without the leader, only half of all nodes can narrow the bound
 * (select.h), and this node is not among them. */
static uint32_t places_now(const struct timesync *t)
{
	uint32_t others = state_majority(t) - 1;

	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->peers[i].id == t->epoch.leader &&
		    is_silent(&t->peers[i]))
			others = (state_voters(t) + 1) / 2;
	if (t->asks_all)
		return t->peer_count;
	return others > t->config.max_peers ? others : t->config.max_peers;
}

/* Chooses the peers to ask, if there are more than max_peers. The choice is
 * renewed each sync_interval, when the leader changes, and when a node stops
 * answering or answers again. */
static void choose_whom(struct timesync *t, int64_t raw_ns)
{
	struct asking_rules rules = {
		.leader = t->epoch.carried ? 0 : t->epoch.leader,
		.gap_ns = t->config.peer_gap_ns,
	};
	uint32_t silent = silent_nodes(t);

	if (raw_ns < t->choose_ns && rules.leader == t->chosen_leader &&
	    silent == t->chosen_silent)
		return;
	t->choose_ns = raw_ns + t->config.sync_interval_ns;
	t->chosen_leader = rules.leader;
	t->chosen_silent = silent;
	rules.places = places_now(t);
	asking_choose(&rules, t->peers, t->peer_count, &t->prng);
}

/* Chooses further peers to ask, beyond the limit max_peers. This node always
 * asks its "relay", the node from which it gets UTC (utc.h). To find a relay,
 * it asks all nodes. It does so while no reference confirms its UTC, and while
 * it polls the public NTP servers itself. */
static void choose_relays(struct timesync *t)
{
	bool seeks =
		state_keeps_utc(t) && (!t->utc.backed || t->polling.asking);

	for (uint32_t i = 0; i < t->peer_count; i++)
		t->peers[i].chosen |= seeks || t->peers[i].id == t->utc.relay;
}

/* The clock is in HOLDOVER when too few sources agree. Some nodes may have
 * answered without a usable time for the current leader's epoch, and may have
 * synchronised since. This function asks those nodes again early. The wait
 * doubles with each try, as it does for a node that does not answer. */
static void ask_again_soon(struct timesync *t, int64_t raw_ns)
{
	if (t->clock.quality != TIMESYNC_HOLDOVER) {
		t->lacking_ns = 0;
		return;
	}
	if (t->lacking_ns == 0)
		t->lacking_ns = raw_ns;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct schedule *schedule = &t->peers[i].schedule;
		int64_t wait_ns = schedule->sent_ns - t->lacking_ns;

		if (t->config.peer_gap_ns[i] > 0 || schedule->missed > 0 ||
		    peer_bears_witness(&t->peers[i], t->epoch.number, raw_ns))
			continue;
		wait_ns = MIN(MAX(wait_ns, AGAIN_NS), SCHEDULE_RETRY_MAX_NS);
		schedule->next_ns =
			MIN(schedule->next_ns, schedule->sent_ns + wait_ns);
	}
}

void timesync_recheck(struct timesync *t, int64_t raw_ns)
{
	state_hurry_all(t, raw_ns);
}

void timesync_asked_by(struct timesync *t, uint32_t id, bool unsynced)
{
	struct peer *peer = state_peer(t, id);

	if (peer == NULL)
		return;
	peer->asked_us_ns = t->clock.asof_ns;
	/* The peer has no usable time, and our raw clock defines the cluster's
	 * time. The cause may be a jump of our own clock. Only an answer from
	 * the peer can show such a jump, so ask the peer now. */
	if (unsynced && t->epoch.meshed && t->epoch.carried)
		peer->schedule.next_ns =
			MIN(peer->schedule.next_ns, t->clock.asof_ns);
}

/* The leader seldom asks the other nodes, but they ask the leader often enough
 * to keep their error within target_bound. If a node stops asking, the leader
 * asks that node at once. The node may be down, and must then stop counting as
 * one of the min_peers nodes that agree. */
static void ask_who_stopped_asking(struct timesync *t, int64_t raw_ns)
{
	for (uint32_t i = 0; t->epoch.leads && i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];
		int64_t usual_ns = schedule_steady_ns(
			peer->delay_ns / 2, t->limits.rho_ppb,
			t->config.target_bound_ns, t->config.sync_interval_ns);

		if (peer->asked_us_ns == 0 ||
		    raw_ns - peer->asked_us_ns <
			    usual_ns + usual_ns / 8 + JUDGE_REFRESH_NS)
			continue;
		peer->asked_us_ns = 0;
		peer->schedule.next_ns = MIN(peer->schedule.next_ns, raw_ns);
	}
}

static bool is_server(const struct timesync *t, uint32_t index)
{
	return t->config.peer_gap_ns[index] >= REFERENCE_SERVER_GAP_NS &&
	       !refclock_is_id(t->peers[index].id);
}

/* Returns the shortest allowed time between two requests to the peer. For an
 * NTP server that has stopped answering, each further timeout makes that time a
 * third longer (RFC 5905, section 13). A local reference clock needs no such
 * back-off, because reading it sends no packet. */
static int64_t least_gap_ns(const struct timesync *t, uint32_t index)
{
	const struct peer *peer = &t->peers[index];
	int64_t gap_ns = t->config.peer_gap_ns[index];

	if (!is_server(t, index))
		return gap_ns;
	for (uint32_t i = REFERENCE_SILENT_MISSES;
	     i <= peer->schedule.missed && gap_ns < POLLING_LEAST_NS; i++)
		gap_ns = MIN(gap_ns + gap_ns / 3, POLLING_LEAST_NS);
	return gap_ns;
}

/* Returns the raw time at which the next request to the peer is due. For an
 * external reference, that is at least least_gap_ns() after the last request.
 */
static int64_t due_ns(const struct timesync *t, uint32_t index)
{
	const struct schedule *schedule = &t->peers[index].schedule;
	int64_t gap_ns = least_gap_ns(t, index);

	if (t->config.peer_public[index])
		return polling_due_ns(t, index);
	if (gap_ns == 0 || schedule->asked == 0 ||
	    schedule->next_ns > schedule->sent_ns + gap_ns)
		return schedule->next_ns;
	return schedule->sent_ns + gap_ns;
}

void asking_due(struct timesync *t, int64_t raw_ns,
		struct timesync_effects *effects)
{
	polling_update(t, raw_ns);
	choose_whom(t, raw_ns);
	choose_relays(t);
	ask_again_soon(t, raw_ns);
	ask_who_stopped_asking(t, raw_ns);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];

		if (!peer->chosen || raw_ns < due_ns(t, i) ||
		    peer->schedule.outstanding)
			continue;
		peer->filter.of_server = is_server(t, i);
		if (t->config.peer_public[i])
			polling_sent(peer);
		schedule_sent(&peer->schedule, raw_ns);
		effects->ask[effects->ask_count++] = peer->id;
	}
}

int64_t asking_deadline_ns(const struct timesync *t)
{
	int64_t deadline_ns = t->refresh_ns;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct schedule *schedule = &t->peers[i].schedule;

		if (t->peers[i].chosen && !schedule->outstanding &&
		    due_ns(t, i) < deadline_ns)
			deadline_ns = due_ns(t, i);
	}
	return deadline_ns;
}
