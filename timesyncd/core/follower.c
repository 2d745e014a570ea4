/* Chooses the time sources of a follower, a host that keeps cluster time but is
 * no node. It grades the possible sources (candidates), picks the best, and
 * adopts the time scale (epoch) that most of them use. */
#include "timesyncd/core/follower.h"

#include <string.h>

#include "common/check.h"
#include "common/units.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"

/* A time source is dropped only after it has been bad for this long. An
 * election, or a restart of a host that the source itself follows, is over by
 * then. */
#define GRACE_NS (2 * NS_PER_SEC)
#define SHUN_NS	 (60 * NS_PER_SEC)
/* Sources may state a lower epoch number (an older time leader's) than ours. We
 * adopt it only after they have stated it for this long. A source that is
 * merely late catches up sooner. A cluster that was created anew keeps its
 * lower number. */
#define BEHIND_NS	 (10 * NS_PER_SEC)
#define SOURCE_MISSES	 3
#define FIRST_PROBES	 3
#define PROBE_GAP_NS	 (500 * NS_PER_MS)
#define PROBE_GAP_MAX_NS (16 * NS_PER_SEC)
/* Candidates whose delays differ by less than this count as equal. */
#define EQUAL_NS (250 * NS_PER_US)

/* -- candidates ------------------------------------------------------------ */

static struct follower_candidate *find(struct follower *f, uint32_t id)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (f->candidates[i].id == id)
			return &f->candidates[i];
	return NULL;
}

static const struct peer *peer_of(const struct timesync *t, uint32_t id)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (t->peers[i].id == id)
			return &t->peers[i];
	return NULL;
}

void follower_init(struct follower *f, uint64_t seed)
{
	memset(f, 0, sizeof(*f));
	prng_seed(&f->prng, seed);
}

static bool is_listed(const struct follower_candidate *list, uint32_t count,
		      const struct follower_candidate *c)
{
	for (uint32_t i = 0; i < count; i++)
		if (list[i].id == c->id && list[i].tag == c->tag)
			return true;
	return false;
}

void follower_configure(struct follower *f,
			const struct follower_config *config,
			const struct follower_candidate *list, uint32_t count,
			int64_t raw_ns)
{
	uint32_t kept = 0;

	CHECK(count <= FOLLOWER_CANDIDATES_MAX);
	f->config = *config;
	for (uint32_t i = 0; i < f->count; i++)
		if (is_listed(list, count, &f->candidates[i]))
			f->candidates[kept++] = f->candidates[i];
	f->count = kept;
	for (uint32_t i = 0; i < count; i++)
		if (find(f, list[i].id) == NULL)
			f->candidates[f->count++] = (struct follower_candidate){
				.id = list[i].id,
				.tag = list[i].tag,
				.lot_ns =
					(int64_t)prng_below(&f->prng, EQUAL_NS),
				.probe_ns = raw_ns,
			};
}

static bool is_below_us(const struct follower *f,
			const struct follower_offer *offer)
{
	for (uint32_t i = 0; i < offer->above_count; i++)
		if (f->config.tag != 0 && offer->above[i] == f->config.tag)
			return true;
	return offer->tier >= FOLLOWER_TIER_MAX;
}

bool follower_heard(struct follower *f, uint32_t id,
		    const struct follower_offer *offer, int64_t rtt_ns)
{
	struct follower_candidate *c = find(f, id);

	if (c == NULL)
		return false;
	c->offer = *offer;
	/* A source states its tier: 1 for a node, and one more for each hop
	 * from the nodes. Do not believe a source that claims to be a node.
	 * Only our own configuration says which sources are nodes; they have
	 * tag 0. */
	if (c->tag == 0)
		c->offer.tier = FOLLOWER_NODE_TIER;
	else if (offer->tier == FOLLOWER_NODE_TIER)
		c->offer.tier++;
	/* Track the round trip. Queues only add delay, so a faster answer is
	 * taken at once, and a slower one has only a quarter of the weight. */
	if (c->heard == 0 || rtt_ns < c->rtt_ns)
		c->rtt_ns = rtt_ns;
	else
		c->rtt_ns += (rtt_ns - c->rtt_ns) / 4;
	c->heard += c->heard < FIRST_PROBES;
	c->missed = 0;
	c->probed = false;
	return !is_below_us(f, offer);
}

void follower_missed(struct follower *f, uint32_t id)
{
	struct follower_candidate *c = find(f, id);

	if (c == NULL)
		return;
	c->probed = false;
	c->missed++;
	if (!c->chosen || c->missed >= SOURCE_MISSES)
		c->heard = 0;
}

void follower_nudged(struct timesync *t, uint32_t id, int64_t raw_ns)
{
	struct peer *peer = state_peer(t, id);

	if (peer != NULL && peer->schedule.next_ns > raw_ns)
		peer->schedule.next_ns = raw_ns;
}

/* -- grades ---------------------------------------------------------------- */

static bool is_second_kind(const struct follower *f,
			   const struct follower_candidate *c)
{
	return (c->tag == 0) == (f->config.tag == 0);
}

static enum follower_grade grade_now(const struct follower *f,
				     const struct follower_candidate *c,
				     uint64_t epoch, int64_t raw_ns)
{
	const struct follower_offer *offer = &c->offer;

	if (c->heard == 0 || raw_ns < c->shunned_until_ns ||
	    is_below_us(f, offer))
		return FOLLOWER_USELESS;
	/* A relay (a host that passes time on) does not choose another relay
	 * that has no source (tier 0). Such relays would only follow one
	 * another. */
	if (offer->tier == 0 && f->config.tag != 0 && !c->chosen)
		return FOLLOWER_USELESS;
	if (offer->quality != TIMESYNC_SYNCED &&
	    offer->quality != TIMESYNC_HOLDOVER)
		return FOLLOWER_WAITING;
	if (offer->tier == 0 || offer->epoch < epoch)
		return FOLLOWER_STALE;
	return offer->quality == TIMESYNC_SYNCED ? FOLLOWER_SYNCED
						 : FOLLOWER_HOLDOVER;
}

/* Returns true once `holds` has been true for limit_ns without a break.
 * *since_ns keeps the raw time at which it became true. */
static bool has_lasted(int64_t *since_ns, bool holds, int64_t limit_ns,
		       int64_t raw_ns)
{
	if (!holds)
		*since_ns = 0;
	else if (*since_ns == 0)
		*since_ns = raw_ns;
	return holds && raw_ns - *since_ns >= limit_ns;
}

/* Returns true if the source contradicts our clock. A source may be in a later
 * epoch, that is, follow a newer leader. It then counts as wrong only while the
 * other sources keep us SYNCED in our epoch. */
static bool is_wrong(const struct timesync *t, const struct peer *peer,
		     int64_t raw_ns)
{
	if (peer == NULL || peer->truechimer ||
	    interval_is_empty(timesync_clock_at(&t->clock, raw_ns)))
		return false;
	if (peer->claim.valid && peer->claim.epoch > t->epoch.number)
		return t->clock.quality == TIMESYNC_SYNCED;
	return peer_bears_witness(peer, t->epoch.number, raw_ns);
}

static void regrade(struct follower *f, struct follower_candidate *c,
		    const struct timesync *t, int64_t raw_ns)
{
	enum follower_grade grade;
	bool worse;

	if (has_lasted(&c->wrong_since_ns,
		       c->chosen && is_wrong(t, peer_of(t, c->id), raw_ns),
		       GRACE_NS, raw_ns))
		c->shunned_until_ns = raw_ns + SHUN_NS;
	grade = grade_now(f, c, t->epoch.number, raw_ns);
	worse = c->chosen && grade < c->grade && grade != FOLLOWER_USELESS;
	if (has_lasted(&c->worse_since_ns, worse, GRACE_NS, raw_ns) || !worse)
		c->grade = grade;
}

/* Decides whether sources of the less preferred ("second") kind are considered.
 * That is so only while no source of the preferred kind gives time. A relay,
 * which passes time on to other hosts, prefers nodes. Any other follower
 * prefers relays. */
static void weigh_kinds(struct follower *f, int64_t raw_ns)
{
	bool listed = false, works = false;

	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_candidate *c = &f->candidates[i];

		listed |= !is_second_kind(f, c);
		works |= !is_second_kind(f, c) && c->grade >= FOLLOWER_HOLDOVER;
	}
	f->second_kind = has_lasted(&f->lacking_since_ns, !works,
				    listed ? GRACE_NS : 0, raw_ns);
	for (uint32_t i = 0; i < f->count && !f->second_kind; i++) {
		struct follower_candidate *c = &f->candidates[i];

		if (!is_second_kind(f, c) || c->chosen)
			continue;
		c->heard = 0;
		c->grade = FOLLOWER_USELESS;
		c->probe_ns = raw_ns;
		c->probe_gap_ns = 0;
	}
}

/* -- the choice ------------------------------------------------------------ */

/* Returns the main sort key for a possible source; less is better. Sources that
 * have a working source themselves come first. The next criterion depends on
 * this host. If it is a relay, which passes time on (config.tag != 0), it
 * prefers sources with fewer hops from the nodes. Otherwise it prefers relays
 * to nodes. */
static uint32_t group_of(const struct follower *f,
			 const struct follower_candidate *c)
{
	uint32_t level =
		c->grade < FOLLOWER_HOLDOVER ? FOLLOWER_HOLDOVER - c->grade : 0;

	return level * FOLLOWER_TIER_MAX +
	       (f->config.tag != 0 ? c->offer.tier % FOLLOWER_TIER_MAX
				   : c->tag == 0);
}

static int64_t distance_ns(const struct follower_candidate *c)
{
	return c->offer.distance_ns + c->rtt_ns / 2;
}

/* Returns the distance by which candidates are compared. A current source
 * counts as nearer, because a change of source loses that source's samples. */
static int64_t cost_ns(const struct follower_candidate *c)
{
	int64_t ns = distance_ns(c) + c->lot_ns;

	return c->chosen ? ns - ns / 8 - EQUAL_NS : ns;
}

/* Returns the second sort key for a possible source; more is better. Being
 * SYNCED counts most, then being the node whose raw clock defines the time, and
 * then being in our site. */
static uint32_t merit_of(const struct follower *f, const struct timesync *t,
			 const struct follower_candidate *c)
{
	return 4u * (c->grade == FOLLOWER_SYNCED) +
	       2u * (c->id == t->epoch.leader || c->id == f->line_carrier) +
	       (f->config.site != 0 && c->offer.site == f->config.site);
}

static bool is_better(const struct follower *f, const struct timesync *t,
		      const struct follower_candidate *a,
		      const struct follower_candidate *b)
{
	if (group_of(f, a) != group_of(f, b))
		return group_of(f, a) < group_of(f, b);
	if (merit_of(f, t, a) != merit_of(f, t, b))
		return merit_of(f, t, a) > merit_of(f, t, b);
	return cost_ns(a) < cost_ns(b);
}

struct choice {
	struct follower_candidate *best[TIMESYNC_PEERS_MAX + 1];
	uint32_t count;
};

static bool has(const struct choice *choice, const struct follower_candidate *c)
{
	for (uint32_t i = 0; i < choice->count; i++)
		if (choice->best[i] == c)
			return true;
	return false;
}

static uint32_t places_of(const struct timesync *t)
{
	CHECK(t->config.min_peers <= TIMESYNC_PEERS_MAX);
	return t->config.min_peers;
}

static void rank(struct follower *f, const struct timesync *t,
		 struct choice *choice)
{
	choice->count = 0;
	for (uint32_t i = 0; i < f->count; i++) {
		struct follower_candidate *c = &f->candidates[i];
		uint32_t at = choice->count;

		if (c->grade == FOLLOWER_USELESS ||
		    (f->config.tag != 0 && c->offer.tier == 0 &&
		     c->grade < FOLLOWER_HOLDOVER))
			continue;
		for (; at > 0 && is_better(f, t, c, choice->best[at - 1]); at--)
			choice->best[at] = choice->best[at - 1];
		choice->best[at] = c;
		choice->count += choice->count < places_of(t);
	}
	while (choice->count > 0 &&
	       group_of(f, choice->best[choice->count - 1]) !=
		       group_of(f, choice->best[0]))
		choice->count--;
}

/* Returns true if this host has no source yet, and must wait for more answers
 * before it chooses. The first candidate that answers must not decide alone,
 * because it may lie. */
static bool is_premature(const struct follower *f, const struct choice *choice,
			 uint32_t places)
{
	for (uint32_t i = 0; i < choice->count; i++)
		if (choice->best[i]->chosen)
			return false;
	for (uint32_t i = 0; i < f->count && choice->count < places; i++)
		if (f->candidates[i].probed && f->candidates[i].missed == 0)
			return true;
	return false;
}

/* Makes a test request (a probe) due at once for each candidate that answers.
 * It is called after a source was lost, because what we know of the others may
 * be a minute old. */
static void probe_all(struct follower *f, int64_t raw_ns)
{
	for (uint32_t i = 0; i < f->count; i++) {
		struct follower_candidate *c = &f->candidates[i];

		if (c->heard > 0 && c->probe_ns > raw_ns)
			c->probe_ns = raw_ns;
	}
}

static bool tell_core(const struct follower *f, struct timesync *t)
{
	struct timesync_config config;
	uint32_t count = 0, known = 0;

	for (uint32_t i = 0; i < f->count; i++) {
		count += f->candidates[i].chosen;
		known += f->candidates[i].chosen &&
			 peer_of(t, f->candidates[i].id) != NULL;
	}
	if (known == count && count == t->peer_count)
		return false;
	config = t->config;
	config.peer_count = 0;
	for (uint32_t i = 0; i < f->count; i++)
		if (f->candidates[i].chosen)
			config.peers[config.peer_count++] = f->candidates[i].id;
	timesync_configure(t, &config);
	/* Make the core redo its source selection at its next step, with the
	 * new peers. */
	t->refresh_ns = t->clock.asof_ns;
	return true;
}

static void choose(struct follower *f, const struct timesync *t, int64_t raw_ns)
{
	struct choice choice;
	bool lost = false;

	rank(f, t, &choice);
	if (is_premature(f, &choice, places_of(t)))
		choice.count = 0;
	for (uint32_t i = 0; i < f->count; i++) {
		struct follower_candidate *c = &f->candidates[i];
		bool chosen = has(&choice, c);

		if (c->chosen && !chosen) {
			lost |= c->grade < FOLLOWER_SYNCED;
			c->probe_ns = raw_ns + PROBE_GAP_NS;
			c->probe_gap_ns = 0;
		}
		c->probed &= !chosen;
		c->chosen = chosen;
	}
	if (lost)
		probe_all(f, raw_ns);
}

/* -- the epoch ------------------------------------------------------------- */

struct tally {
	uint32_t stating, synced, naming;
};

static struct tally count_like(const struct follower *f,
			       const struct timesync *t, uint64_t epoch,
			       uint32_t carrier, int64_t raw_ns)
{
	struct tally tally = {0};

	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_candidate *c = &f->candidates[i];
		const struct peer *peer = c->chosen ? peer_of(t, c->id) : NULL;

		if (peer == NULL || !peer_bears_witness(peer, epoch, raw_ns))
			continue;
		tally.stating++;
		tally.synced += peer->clock.quality == TIMESYNC_SYNCED;
		tally.naming += c->tag == 0 && c->offer.carrier == carrier;
	}
	return tally;
}

/* Finds the epoch (the numbered time scale) that most sources use, puts it into
 * *event, and returns the counts of sources for it. The event's leader is set
 * only if most sources are nodes that name the same leader. Without a majority,
 * *event stays unchanged. */
static struct tally find_majority(const struct follower *f,
				  const struct timesync *t, int64_t raw_ns,
				  struct timesync_event *event)
{
	struct tally found = {0};

	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_offer *offer = &f->candidates[i].offer;
		struct tally tally;

		if (!f->candidates[i].chosen)
			continue;
		tally = count_like(f, t, offer->epoch, offer->carrier, raw_ns);
		if (2 * tally.stating <= t->peer_count ||
		    2 * found.naming > t->peer_count)
			continue;
		found = tally;
		event->epoch.epoch = offer->epoch;
		event->epoch.leader =
			2 * tally.naming > t->peer_count ? offer->carrier : 0;
	}
	return found;
}

static bool adopt_epoch(struct follower *f, struct timesync *t, int64_t raw_ns,
			struct timesync_event *event)
{
	struct tally tally;
	bool earlier, settled;

	*event = (struct timesync_event){.type = TIMESYNC_EV_EPOCH};
	tally = find_majority(f, t, raw_ns, event);
	earlier = tally.stating > 0 && event->epoch.epoch < t->epoch.number;
	/* Each time scale has an epoch number, and UTC has the highest.
	 * Normally this host changes to a lower number only if its sources are
	 * SYNCED. But sources that have lost UTC fall back to the cluster's own
	 * time, and are never SYNCED. So while this host follows UTC, count
	 * such sources as SYNCED too. */
	if (t->epoch.number == REFERENCE_EPOCH)
		tally.synced = tally.stating;
	settled = has_lasted(&f->behind_since_ns,
			     earlier && 2 * tally.synced > t->peer_count,
			     BEHIND_NS, raw_ns);
	if (tally.stating == 0 ||
	    (earlier && !settled && t->clock.quality != TIMESYNC_UNSYNCED))
		return false;
	/* A cluster that was created anew, or has changed its reference, has a
	 * lower epoch number than we do. The clock core accepts only higher
	 * numbers, so reset ours. */
	if (earlier)
		t->epoch.number = 0;
	return event->epoch.epoch != t->epoch.number ||
	       event->epoch.leader != t->epoch.leader;
}

bool follower_step(struct follower *f, struct timesync *t, int64_t raw_ns,
		   struct timesync_event *event)
{
	for (uint32_t i = 0; i < f->count; i++)
		regrade(f, &f->candidates[i], t, raw_ns);
	weigh_kinds(f, raw_ns);
	choose(f, t, raw_ns);
	if (!tell_core(f, t))
		return adopt_epoch(f, t, raw_ns, event);
	*event = (struct timesync_event){.type = TIMESYNC_EV_TICK};
	return true;
}

/* -- probes ---------------------------------------------------------------- */

static int64_t next_gap_ns(struct follower_candidate *c,
			   const struct timesync *t)
{
	if (c->grade >= FOLLOWER_HOLDOVER && c->heard >= FIRST_PROBES &&
	    (c->grade == FOLLOWER_SYNCED ||
	     c->probe_gap_ns >= PROBE_GAP_MAX_NS))
		return t->config.sync_interval_ns;
	if (c->probe_gap_ns < PROBE_GAP_MAX_NS)
		c->probe_gap_ns = c->probe_gap_ns > 0 ? 2 * c->probe_gap_ns
						      : PROBE_GAP_NS;
	if (t->peer_count == 0 && c->probe_gap_ns > SCHEDULE_RETRY_MAX_NS)
		return SCHEDULE_RETRY_MAX_NS;
	return c->probe_gap_ns;
}

uint32_t follower_next_probe(struct follower *f, const struct timesync *t,
			     int64_t raw_ns)
{
	for (uint32_t i = 0; i < f->count; i++) {
		struct follower_candidate *c = &f->candidates[i];
		int64_t gap_ns;

		if (c->chosen || c->probed || raw_ns < c->probe_ns ||
		    (is_second_kind(f, c) && !f->second_kind))
			continue;
		gap_ns = next_gap_ns(c, t);
		c->probe_ns =
			raw_ns + gap_ns -
			(int64_t)prng_below(&f->prng, (uint64_t)gap_ns / 4);
		c->probed = true;
		return c->id;
	}
	return 0;
}

/* -- views ----------------------------------------------------------------- */

static bool agrees(const struct timesync *t, const struct follower_candidate *c)
{
	const struct peer *peer = c->chosen ? peer_of(t, c->id) : NULL;

	return peer != NULL && peer->truechimer;
}

const struct follower_candidate *follower_parent(const struct follower *f,
						 const struct timesync *t)
{
	const struct follower_candidate *parent = NULL;
	uint32_t agreeing = 0;

	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_candidate *c = &f->candidates[i];

		if (!agrees(t, c))
			continue;
		agreeing++;
		if (parent == NULL || is_better(f, t, c, parent))
			parent = c;
	}
	return 2 * agreeing > t->peer_count ? parent : NULL;
}

static void add_above(struct follower_offer *offer, uint32_t tag)
{
	for (uint32_t i = 0; i < offer->above_count; i++)
		if (offer->above[i] == tag)
			return;
	if (tag != 0 && offer->above_count < FOLLOWER_ABOVE_MAX)
		offer->above[offer->above_count++] = tag;
}

struct follower_offer follower_offer(const struct follower *f,
				     const struct timesync *t)
{
	struct follower_offer offer = {.quality = t->clock.quality,
				       .epoch = t->clock.epoch};
	const struct follower_candidate *parent;

	if (f == NULL) {
		offer.tier = FOLLOWER_NODE_TIER;
		offer.carrier = t->epoch.leader;
		return offer;
	}
	offer.site = f->config.site;
	parent = follower_parent(f, t);
	if (parent != NULL && parent->offer.tier != 0) {
		offer.tier = parent->offer.tier + 1;
		offer.distance_ns = distance_ns(parent);
	}
	for (uint32_t i = 0; i < f->count; i++) {
		const struct follower_candidate *c = &f->candidates[i];

		if (!c->chosen)
			continue;
		add_above(&offer, c->tag);
		for (uint32_t k = 0; k < c->offer.above_count; k++)
			add_above(&offer, c->offer.above[k]);
	}
	return offer;
}

bool follower_is_shunned(const struct follower_candidate *c, int64_t raw_ns)
{
	return raw_ns < c->shunned_until_ns;
}

const char *follower_why_not(const struct follower *f,
			     const struct follower_candidate *c, int64_t raw_ns)
{
	if (follower_is_shunned(c, raw_ns))
		return "falseticker: it disagreed with the other sources";
	if (is_second_kind(f, c) && !f->second_kind)
		return c->tag == 0 ? "not asked while a relay gives time"
				   : "not asked while a node gives time";
	if (c->heard == 0)
		return c->missed > 0 ? "does not answer" : "not asked yet";
	if (is_below_us(f, &c->offer))
		return "it follows this relay, or is too far down";
	if (c->grade == FOLLOWER_WAITING)
		return "is not synchronised itself";
	if (c->offer.tier == 0)
		return "has no source itself";
	return "other sources are nearer or better";
}
