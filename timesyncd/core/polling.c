/* Decides which node asks the public servers, and computes the interval between
 * rounds. */
#include "timesyncd/core/polling.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

/* The interval between rounds of requests is at most the time since the first
 * round, divided by this. So the interval grows gradually. */
#define GROWTH_PARTS 8
/* The number of answers, from all public servers together, that should arrive
 * while a measurement stays useful. The polling interval follows from this.
 * ensemble_memory_s() gives that time: the time in which our clock wanders by
 * as much as the network's jitter. */
#define MEMORY_ANSWERS 4.0
/* If the network's jitter is below this, the servers are polled only once in
 * the time for which a measurement stays useful (ensemble_memory_s()). More
 * requests would gain only microseconds. */
#define QUIET_JITTER_NS 10000.0
/* A round is delayed at random by up to the interval divided by this, so that
 * hosts do not stay in step. */
#define JITTER_PARTS 32
/* When the public servers prove this node's error bound wrong, the node puts a
 * warning into its requests to the other nodes. It does so for this long, so
 * that the warning also arrives if a request is lost and repeated. */
#define WARNING_NS (3 * NS_PER_SEC)
/* The requests to each server after a pause of the machine. The first gives the
 * time, and the others give the rate. */
#define PAUSE_REQUESTS 3u

bool polling_is_public_address(const uint8_t *address, size_t bytes)
{
	static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
	static const uint8_t loopback[16] = {[15] = 1};
	const uint8_t *a = address;

	if (bytes == 16 && memcmp(a, mapped, sizeof(mapped)) != 0)
		return (a[0] & 0xfe) != 0xfc &&
		       !(a[0] == 0xfe && (a[1] & 0xc0) == 0x80) &&
		       memcmp(a, loopback, sizeof(loopback)) != 0;
	a += bytes - 4;
	return a[0] != 10 && a[0] != 127 &&
	       !(a[0] == 100 && (a[1] & 0xc0) == 64) &&
	       !(a[0] == 169 && a[1] == 254) &&
	       !(a[0] == 172 && (a[1] & 0xf0) == 16) &&
	       !(a[0] == 192 && a[1] == 168);
}

/* -- which node asks ------------------------------------------------------- */

static bool has_own_majority(const struct timesync *t)
{
	return t->utc.backed && t->utc.relay == 0;
}

static bool another_node_asks(const struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (t->utc.backed && peer->truechimer && state_is_relay(t, i) &&
		    (peer->id < t->config.self || !has_own_majority(t)))
			return true;
	}
	return false;
}

/* Returns true while this node has just started, and still waits to hear
 * whether another node polls the public servers. */
static bool awaits_nodes(const struct timesync *t, int64_t raw_ns)
{
	if (raw_ns - t->trust_since_ns >= t->config.timeout_ns)
		return false;
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_gap_ns[i] == 0 &&
		    t->peers[i].heard_ns < t->trust_since_ns)
			return true;
	return false;
}

/* Stops polling the public servers, and drops their last answers. If those
 * answers were kept, they would age, and keep this node from following the node
 * that polls. */
static void rest(struct timesync *t)
{
	t->polling = (struct polling){.resting = true};
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_public[i]) {
			t->peers[i].claim.valid = false;
			t->peers[i].misses = 0;
			t->peers[i].schedule.reach = 0;
			t->peers[i].polling.early_count = 0;
		}
}

/* Starts to poll the public servers. A node that takes this over from another
 * node also asks all nodes at once, because several of them may take over at
 * the same time. */
static void begin_asking(struct timesync *t, int64_t raw_ns)
{
	bool takes_over = t->polling.resting;

	t->polling = (struct polling){
		.asking = true,
		.since_ns = raw_ns,
		.round_ns = raw_ns,
		.interval_ns = POLLING_LEAST_NS,
	};
	if (!takes_over)
		return;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		schedule_hurry(&t->peers[i].schedule, raw_ns);
		if (!t->config.peer_public[i])
			continue;
		state_hurry_public(&t->peers[i], raw_ns);
		if (t->discipline.started)
			filter_expect_drift(&t->peers[i].filter,
					    t->discipline.coast_ppb);
	}
}

/* -- warnings -------------------------------------------------------------- */

void polling_note_step(struct timesync *t, int64_t raw_ns)
{
	if (!t->polling.asking || relapse_is_habit(&t->utc.steps, raw_ns))
		return;
	t->polling.warns_until_ns = raw_ns + WARNING_NS;
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_gap_ns[i] == 0)
			schedule_hurry(&t->peers[i].schedule, raw_ns);
}

bool polling_warns(const struct timesync *t, int64_t raw_ns)
{
	return raw_ns < t->polling.warns_until_ns;
}

/* Handles a warning from the node that gives us UTC (the relay): its error
 * bound was wrong. Drops the relay's last answer, and asks it again. This node
 * keeps its own last interval of UTC, because the fault may be in the relay's
 * clock. */
bool polling_warned_by(struct timesync *t, uint32_t id, int64_t raw_ns)
{
	struct peer *relay = state_peer(t, id);

	if (relay == NULL || id != t->utc.relay ||
	    (t->utc.warned_ns != 0 &&
	     raw_ns - t->utc.warned_ns < POLLING_LEAST_NS))
		return false;
	t->utc.warned_ns = raw_ns;
	t->refresh_ns = raw_ns;
	relay->claim.valid = false;
	schedule_hurry(&relay->schedule, raw_ns);
	/* Normally a source may contradict our error bound (dispute.h) only if
	 * it has agreed with us before. A public server that has never answered
	 * this node had no chance to agree, so treat it as if it had. */
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_public[i] && t->peers[i].heard_ns == 0)
			t->peers[i].party.agreed = true;
	return true;
}

/* -- pauses and readers ---------------------------------------------------- */

void polling_note_pause(struct timesync *t, int64_t raw_ns)
{
	if (relapse_is_habit(&t->relapse, raw_ns))
		return;
	for (uint32_t i = 0; i < t->peer_count; i++)
		t->peers[i].polling.early_count = PAUSE_REQUESTS;
}

void polling_note_reader(struct timesync *t, uint32_t for_s, int64_t raw_ns)
{
	t->read_until_ns =
		MAX(t->read_until_ns,
		    raw_ns + MIN(for_s, POLLING_READER_S) * NS_PER_SEC);
}

/* Takes a second off, for the way of the request. Otherwise two hosts could
 * keep each other's count from running out. */
uint32_t polling_reader_s(const struct timesync *t, int64_t raw_ns)
{
	return (uint32_t)MAX((t->read_until_ns - raw_ns) / NS_PER_SEC - 1, 0);
}

/* -- the interval ---------------------------------------------------------- */

/* Returns the longest polling interval at which the agreeing public servers can
 * still track the changes of our clock's rate; INT64_MAX if no server agrees.
 * The fewer servers there are, the shorter the interval. */
static int64_t wander_limit_ns(const struct timesync *t)
{
	double log_sum = 0, jitter_ns = 0;
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct ensemble_member *member =
			&t->peers[i].filter.member;

		if (!t->config.peer_public[i] || !member->fitted)
			continue;
		log_sum += log(ensemble_memory_s(member));
		jitter_ns = fmax(jitter_ns, member->jitter_ns);
		count++;
	}
	if (count == 0)
		return INT64_MAX;

	const double part =
		fmax(count / MEMORY_ANSWERS, QUIET_JITTER_NS / jitter_ns);

	return llround(exp(log_sum / count) * fmin(part, 1) * 1e9);
}

static uint32_t nodes_heard(const struct timesync *t)
{
	uint32_t count = 1;

	for (uint32_t i = 0; i < t->peer_count; i++)
		count += t->config.peer_gap_ns[i] == 0 &&
			 schedule_is_reachable(&t->peers[i].schedule);
	return count;
}

/* Returns the time until the next round of requests to the public servers.
 * While the servers give no majority, every node asks them. The interval is
 * then multiplied by the number of nodes, so that the servers' load stays the
 * same. */
static int64_t next_interval_ns(struct timesync *t, int64_t raw_ns)
{
	int64_t interval_ns = (raw_ns - t->polling.since_ns) / GROWTH_PARTS;

	interval_ns = MIN(interval_ns, wander_limit_ns(t));
	if (t->config.public_interval_ns > 0)
		interval_ns = MIN(interval_ns, t->config.public_interval_ns);
	if (raw_ns < t->read_until_ns)
		interval_ns = MIN(interval_ns, POLLING_READ_NS);
	interval_ns = MAX(interval_ns, POLLING_LEAST_NS);
	if (!t->utc.backed)
		interval_ns *= nodes_heard(t);
	interval_ns = MIN(interval_ns, POLLING_MOST_NS);
	return interval_ns +
	       (int64_t)prng_below(&t->prng,
				   (uint64_t)interval_ns / JITTER_PARTS);
}

static bool has_public(const struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->config.peer_public[i])
			return true;
	return false;
}

/* Returns true if the present interval must be shortened at once: the last
 * round has shown that our rate has changed, or a reader has appeared. */
static bool is_too_long(const struct timesync *t, int64_t raw_ns)
{
	const struct polling *polling = &t->polling;

	return polling->interval_ns / 4 >
		       MAX(wander_limit_ns(t), POLLING_LEAST_NS) ||
	       (raw_ns < t->read_until_ns &&
		polling->interval_ns >
			POLLING_READ_NS + POLLING_READ_NS / JITTER_PARTS);
}

void polling_update(struct timesync *t, int64_t raw_ns)
{
	struct polling *polling = &t->polling;

	if (!has_public(t))
		*polling = (struct polling){0};
	else if (another_node_asks(t))
		rest(t);
	else if (!polling->asking && !awaits_nodes(t, raw_ns))
		begin_asking(t, raw_ns);
	if (polling->asking && t->utc.backed && is_too_long(t, raw_ns))
		polling->interval_ns = next_interval_ns(t, raw_ns);
	if (!polling->asking ||
	    raw_ns < polling->round_ns + polling->interval_ns)
		return;
	polling->round_ns = raw_ns;
	polling->interval_ns = next_interval_ns(t, raw_ns);
}

/* -- one server ------------------------------------------------------------ */

static int64_t doubled(int64_t first_ns, uint32_t times, int64_t most_ns)
{
	return MIN(first_ns << MIN(times, 10), most_ns);
}

static int64_t start_wait_ns(const struct peer *peer, int64_t gap_ns)
{
	if (peer->misses > 0 && peer->misses < REFERENCE_SILENT_MISSES)
		return gap_ns;
	return doubled(gap_ns, MAX(peer->polling.start_count, 2) - 2,
		       POLLING_LEAST_NS);
}

/* Returns true if a large step of UTC waits for a second answer (utc.h), and
 * the server has not been asked since the step was seen. */
static bool must_confirm(const struct timesync *t, const struct peer *peer)
{
	return t->utc.wild && peer->misses == 0 &&
	       peer->schedule.sent_ns < t->utc.wild_since_ns &&
	       !relapse_is_habit(&t->utc.steps, t->utc.wild_since_ns);
}

int64_t polling_interval_ns(const struct timesync *t, const struct peer *peer)
{
	int64_t poll_ns = t->config.peer_poll_ns[peer - t->peers];

	return poll_ns > 0 ? poll_ns : t->polling.interval_ns;
}

int64_t polling_due_ns(const struct timesync *t, uint32_t index)
{
	const struct polling *polling = &t->polling;
	const struct peer *peer = &t->peers[index];
	const struct polling_server *server = &peer->polling;
	int64_t gap_ns = t->config.peer_gap_ns[index];
	int64_t poll_ns = t->config.peer_poll_ns[index];
	int64_t sent_ns = peer->schedule.sent_ns;
	int64_t least_ns =
		MAX(MAX(gap_ns, server->kissed_ns), POLLING_LEAST_NS);
	int64_t round_ns = polling->round_ns;

	if (!polling->asking)
		return INT64_MAX;
	if (peer->schedule.asked == 0)
		return polling->since_ns;
	if (server->kissed_ns == 0 &&
	    (server->early_count > 0 || must_confirm(t, peer)))
		return sent_ns + gap_ns;
	if (server->start_count < POLLING_START_REQUESTS &&
	    server->kissed_ns == 0)
		return sent_ns + start_wait_ns(peer, gap_ns);
	if (peer->misses >= REFERENCE_SILENT_MISSES)
		return sent_ns + MAX(least_ns, doubled(2 * POLLING_LEAST_NS,
						       server->silent_count,
						       POLLING_MOST_NS));
	/* The bound grows fast until a third answer has confirmed the rate. */
	if (peer->misses > 0 || server->urgent ||
	    (t->utc.backed && t->ageing.stage == AGEING_TENTATIVE))
		return sent_ns + least_ns;
	/* Servers with the same interval are asked together, even after a
	 * retry. */
	if (poll_ns > 0)
		round_ns = sent_ns + poll_ns -
			   MAX(sent_ns - polling->since_ns, 0) % poll_ns;
	else if (sent_ns >= round_ns)
		round_ns += polling->interval_ns;
	return MAX(round_ns, sent_ns + least_ns);
}

void polling_sent(struct peer *peer)
{
	struct polling_server *server = &peer->polling;

	server->urgent = false;
	server->early_count -= server->early_count > 0;
	if (server->start_count < POLLING_START_REQUESTS)
		server->start_count++;
	else if (peer->misses >= REFERENCE_SILENT_MISSES)
		server->silent_count++;
	else
		server->silent_count = 0;
}

void polling_gap_changed(const struct timesync *t, struct peer *peer,
			 int64_t old_ns, int64_t new_ns)
{
	struct polling_server *server = &peer->polling;
	int64_t was_ns =
		MAX(MAX(server->kissed_ns, polling_interval_ns(t, peer)),
		    POLLING_LEAST_NS);

	if (new_ns > old_ns) {
		server->kissed_ns = MIN(2 * was_ns, 2 * POLLING_MOST_NS);
		server->start_count = POLLING_START_REQUESTS;
	} else if (new_ns <= REFERENCE_SERVER_GAP_NS) {
		server->kissed_ns = 0;
	}
}
