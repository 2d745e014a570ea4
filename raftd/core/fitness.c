/* Measures the time of disk writes and the hangs of storaged, judges the leader
 * and chooses its successor. See fitness.h. */
#include "raftd/core/fitness.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "raftd/core/internal.h"

#define FITNESS_LOOK_NS	      (50 * NS_PER_MS)
/* A node is unfit once its clock has been unusable for this long. */
#define FITNESS_CLOCK_NS      (2 * NS_PER_SEC)
/* After a follower's clock has contradicted an entry's timestamp, the follower
 * reports that for this long. */
#define FITNESS_CONTRADICT_NS (1 * NS_PER_SEC)
#define FITNESS_LASTS_NS      (500 * NS_PER_MS)
#define FITNESS_AGAIN_NS      (5 * NS_PER_SEC)
#define FITNESS_PAUSE_MAX_NS  (320 * NS_PER_SEC)
/* A disk whose writes take less time than this never counts as slow. */
#define FITNESS_DISK_MIN_NS   (20 * NS_PER_MS)
#define FITNESS_DISK_FACTOR   4
/* Writes older than this do not prove that a disk is slow. */
#define FITNESS_DISK_STALE_NS (5 * NS_PER_SEC)
/* A peer counts as silent after this many election timeouts. */
#define FITNESS_HEARD_FACTOR  3

/* A node remembers the length of its storaged's recent hangs. The remembered
 * length is at most FITNESS_HANG_ONCE_NS after one hang, and at most
 * FITNESS_HANG_MAX_NS after repeated ones. It halves every
 * FITNESS_HANG_HALVES_NS. */
#define FITNESS_HANG_ONCE_NS   (2500 * NS_PER_MS)
#define FITNESS_HANG_MAX_NS    (10 * NS_PER_SEC)
#define FITNESS_HANG_HALVES_NS (300 * NS_PER_SEC)

/* After a hand-over of leadership, further hand-overs normally pause for a
 * while. These reasons ignore that pause. With such a leader, all writes are
 * stuck, or must pass through a witness (a node without file data, often behind
 * a slow link). */
#define FITNESS_URGENT (RAFT_UNFIT_HOST | RAFT_UNFIT_WITNESS)

void fitness_start_leading(struct raft *raft)
{
	struct fitness *fitness = &raft->fitness;

	fitness->look_raw_ns = raft->now.raw_ns;
	fitness->reasons = 0;
	fitness->since_raw_ns = raft->now.raw_ns;
	fitness->rank = 0;
	fitness->yield_until_raw_ns = 0;
	for (uint32_t i = 0; i < raft->peer_count; i++) {
		raft->peers[i].condition = 0;
		raft->peers[i].disk = (struct fitness_disk){ 0 };
	}
}

/* ---- measurements and reports ---- */

uint32_t fitness_condition(const struct raft *raft)
{
	const struct fitness *fitness = &raft->fitness;
	int64_t now_ns = raft->now.raw_ns;
	uint32_t condition = fitness->host | fitness->role | fitness->links;

	if (fitness->clock_lost_raw_ns != 0 &&
	    now_ns - fitness->clock_lost_raw_ns >= FITNESS_CLOCK_NS)
		condition |= RAFT_UNFIT_CLOCK;
	if (fitness->contradicted_raw_ns != 0 &&
	    now_ns - fitness->contradicted_raw_ns < FITNESS_CONTRADICT_NS)
		condition |= RAFT_CONTRADICTS;
	return condition;
}

void fitness_contradict(struct raft *raft)
{
	raft->counters.stamps_disagreed++;
	raft->fitness.contradicted_raw_ns = raft->now.raw_ns;
}

/* Returns the length of the longest recent hang of this node's storaged that
 * has ended. The length fades with time. */
static int64_t past_hang_ns(const struct raft *raft)
{
	const struct fitness *fitness = &raft->fitness;
	const int64_t halvings = (raft->now.raw_ns - fitness->hung_raw_ns) /
				 FITNESS_HANG_HALVES_NS;

	return fitness->hung_ns >> MIN(halvings, 62);
}

/* Returns how long storaged has been hanging now. The host reports a hang only
 * after it has lasted RAFT_HUNG_NS, so that time is added. */
static int64_t present_hang_ns(const struct raft *raft)
{
	return raft->now.raw_ns - raft->fitness.hangs_raw_ns + RAFT_HUNG_NS;
}

static void end_hang(struct raft *raft)
{
	const int64_t past_ns = past_hang_ns(raft);
	const int64_t most_ns = MIN(MAX(2 * past_ns, FITNESS_HANG_ONCE_NS),
				    FITNESS_HANG_MAX_NS);
	const int64_t hung_ns = MIN(present_hang_ns(raft), most_ns);

	/* The node remembers how long its storaged has hung, and that value
	 * decays with time. Ignore a new hang that is much shorter, because
	 * recording it would restart the decay. */
	if (2 * hung_ns <= past_ns)
		return;
	raft->fitness.hung_ns = MAX(hung_ns, past_ns);
	raft->fitness.hung_raw_ns = raft->now.raw_ns;
}

void fitness_hear_host(struct raft *raft, uint32_t unfit)
{
	struct fitness *fitness = &raft->fitness;

	if (unfit & ~fitness->host & RAFT_UNFIT_HUNG)
		fitness->hangs_raw_ns = raft->now.raw_ns;
	if (fitness->host & ~unfit & RAFT_UNFIT_HUNG)
		end_hang(raft);
	fitness->host = unfit & RAFT_UNFIT_HOST;
	fitness->role = unfit & RAFT_UNFIT_WITNESS;
	fitness->links = unfit & (RAFT_UNFIT_LINK | RAFT_LINKS_GOOD);
}

void fitness_tell(const struct raft *raft, struct raft_message *reply)
{
	reply->append_reply.condition = fitness_condition(raft);
	reply->append_reply.hung_ns = past_hang_ns(raft);
}

static bool is_silent(const struct raft *raft, const struct peer *peer)
{
	return peer->lost ||
	       raft->now.raw_ns - peer->heard_raw_ns >=
		       FITNESS_HEARD_FACTOR * rtt_election_timeout_ns(raft);
}

void fitness_note_contact(struct raft *raft, struct peer *peer)
{
	struct fitness_peer *known = &peer->progress.fitness;

	if (is_silent(raft, peer)) {
		known->back_raw_ns = raft->now.raw_ns;
		known->untimed_index = log_last_index(&raft->log);
		known->missed = true;
	}
	known->answered = true;
}

void fitness_hear(struct raft *raft, struct peer *peer,
		  const struct raft_message *reply)
{
	uint32_t news = reply->append_reply.condition & ~peer->condition;

	peer->condition = reply->append_reply.condition;
	peer->progress.fitness.hung_ns =
		MIN(MAX(reply->append_reply.hung_ns, 0), FITNESS_HANG_MAX_NS);
	/* The target of our transfer has just become unfit, and would not take
	 * over. End the transfer, so that clients stop waiting. */
	if (raft->transfer_to != RAFT_NOBODY &&
	    raft->transfer_to == peer->id &&
	    (news & RAFT_UNFIT_HOST) != 0)
		transfer_end(raft);
}

void fitness_note_disk(const struct raft *raft, struct fitness_disk *disk,
		       uint64_t index)
{
	const int64_t took_ns =
		raft->now.raw_ns - log_received_raw_ns(&raft->log, index);

	rtt_note(&disk->usual, took_ns, 3 * FITNESS_DISK_MIN_NS);
	disk->latest_ns[disk->count++ % FITNESS_DISK_WRITES] = took_ns;
	disk->noted_raw_ns = raft->now.raw_ns;
}

void fitness_note_match(struct raft *raft, struct peer *peer, uint64_t match)
{
	struct fitness_peer *known = &peer->progress.fitness;

	/* A follower that was unreachable has now received the entries that it
	 * missed. Newer entries were queued behind those. So do not use the
	 * delay of the newer entries to measure the follower's disk either. */
	if (known->missed && match >= known->untimed_index) {
		known->untimed_index = log_last_index(&raft->log);
		known->missed = false;
	}
	if (match > peer->progress.match_index &&
	    match > known->untimed_index && match >= raft->term_first_index &&
	    match >= log_first_index(&raft->log))
		fitness_note_disk(raft, &peer->disk, match);
}

/* Returns how long the entry after `index` has waited since this leader
 * appended it; 0 if this term has no such entry in memory. */
static int64_t waited_ns(const struct raft *raft, uint64_t index)
{
	if (raft->role != RAFT_LEADER || index >= log_last_index(&raft->log) ||
	    index + 1 < raft->term_first_index ||
	    index + 1 < log_first_index(&raft->log))
		return 0;
	return raft->now.raw_ns - log_received_raw_ns(&raft->log, index + 1);
}

int64_t fitness_disk_ns(const struct raft *raft)
{
	return MAX(raft->disk.usual.smoothed_ns,
		   waited_ns(raft, raft->durable_index));
}

int64_t fitness_peer_disk_ns(const struct raft *raft, uint32_t position)
{
	const struct peer *peer = &raft->peers[position];

	return MAX(peer->disk.usual.smoothed_ns,
		   waited_ns(raft, peer->progress.match_index));
}

/* Returns a lower bound for the time that the disk needs for a write: the least
 * of its average and its latest writes. Returns 0 if those writes are too old.
 * The average alone would stay high after the disk has recovered. */
static int64_t proven_ns(const struct raft *raft,
			 const struct fitness_disk *disk)
{
	int64_t least_ns = disk->usual.smoothed_ns;

	if (raft->now.raw_ns - disk->noted_raw_ns > FITNESS_DISK_STALE_NS)
		return 0;
	for (uint32_t i = 0; i < FITNESS_DISK_WRITES; i++)
		least_ns = MIN(least_ns, disk->latest_ns[i]);
	return least_ns;
}

/* Returns a lower bound for the time that a peer's disk needs for a write,
 * without the round trip. It is based on recent writes, and on the oldest entry
 * that the peer has not stored yet. That entry counts only once it has waited
 * FITNESS_LASTS_NS, the time after which a leader with a slow disk hands over.
 */
static int64_t peer_proven_ns(const struct raft *raft, const struct peer *peer)
{
	const struct progress *p = &peer->progress;
	const int64_t waited = waited_ns(raft, p->match_index);
	const bool counts = waited >= FITNESS_LASTS_NS &&
			    p->match_index >= p->fitness.untimed_index;

	return MAX(proven_ns(raft, &peer->disk), counts ? waited : 0) -
	       peer->rtt.smoothed_ns;
}

/* ---- the choice of a successor ---- */

/* Returns true if the peer has answered in this term, and lately. A new leader
 * counts silence only from its election, so a short silence alone does not show
 * that the peer is alive. */
static bool is_alive(const struct raft *raft, const struct peer *peer)
{
	return peer->progress.fitness.answered && !is_silent(raft, peer);
}

/* Returns true for a voter other than this node. */
static bool may_lead(const struct raft *raft, uint32_t position)
{
	return position != raft->self_position &&
	       members_votes(&raft->members, position);
}

/* Returns true if the peer is alive, fit and not far behind. Peers that fail
 * this test rank last as successors. */
static bool is_eligible(const struct raft *raft, uint32_t position)
{
	const struct peer *peer = &raft->peers[position];

	return may_lead(raft, position) && is_alive(raft, peer) &&
	       (peer->condition & RAFT_UNFIT_HOST) == 0 &&
	       peer->progress.state != PROGRESS_SNAPSHOT &&
	       !peer->progress.lagging.active;
}

static bool has_clock(const struct raft *raft, uint32_t position)
{
	return (raft->peers[position].condition & RAFT_UNFIT_CLOCK) == 0;
}

static bool is_witness(const struct raft *raft, uint32_t position)
{
	return (raft->peers[position].condition & RAFT_UNFIT_WITNESS) != 0;
}

/* Grades a peer's network links; lower is better. Bad links get 2. Links that
 * are not known to be good get 1 if this leader's own links are bad. All others
 * get 0. */
static uint32_t link_class(const struct raft *raft, uint32_t position)
{
	const uint32_t condition = raft->peers[position].condition;

	if (condition & RAFT_UNFIT_LINK)
		return 2;
	return raft->fitness.links == RAFT_UNFIT_LINK &&
	       (condition & RAFT_LINKS_GOOD) == 0;
}

/* Grades a disk's time in steps of FITNESS_DISK_FACTOR; lower is better. All
 * quick disks get 0. */
static uint32_t disk_class(int64_t disk_ns)
{
	uint32_t class = 0;

	for (; disk_ns > FITNESS_DISK_MIN_NS; disk_ns /= FITNESS_DISK_FACTOR)
		class++;
	return class;
}

/* Returns how far the peer's id is above ours, wrapping around. This breaks
 * ties between successors, so that each leader has a different successor. */
static uint32_t distance(const struct raft *raft, uint32_t position)
{
	return raft->peers[position].id - raft->config.self;
}

/* Returns true if the peer at position a is a better successor than the one at
 * b. */
static bool goes_before(const struct raft *raft, uint32_t a, uint32_t b)
{
	uint64_t commit = raft->commit_index;
	bool alive_a = is_alive(raft, &raft->peers[a]);
	bool alive_b = is_alive(raft, &raft->peers[b]);
	int64_t hung_a_ns = raft->peers[a].progress.fitness.hung_ns;
	int64_t hung_b_ns = raft->peers[b].progress.fitness.hung_ns;
	bool useful_a = is_eligible(raft, a), useful_b = is_eligible(raft, b);
	bool fresh_a = raft->peers[a].progress.match_index >= commit;
	bool fresh_b = raft->peers[b].progress.match_index >= commit;
	uint32_t disk_a = disk_class(fitness_peer_disk_ns(raft, a));
	uint32_t disk_b = disk_class(fitness_peer_disk_ns(raft, b));

	if (alive_a != alive_b)
		return alive_a;
	if (useful_a != useful_b)
		return useful_a;
	if (is_witness(raft, a) != is_witness(raft, b))
		return is_witness(raft, b);
	if ((raft->fitness.host & RAFT_UNFIT_HUNG) && hung_a_ns != hung_b_ns)
		return hung_a_ns < hung_b_ns;
	if (link_class(raft, a) != link_class(raft, b))
		return link_class(raft, a) < link_class(raft, b);
	if (has_clock(raft, a) != has_clock(raft, b))
		return has_clock(raft, a);
	if (disk_a != disk_b)
		return disk_a < disk_b;
	if (fresh_a != fresh_b)
		return fresh_a;
	return distance(raft, a) < distance(raft, b);
}

uint32_t fitness_rank(const struct raft *raft, uint32_t position)
{
	uint32_t rank = 1;

	if (position >= raft->members.count || !may_lead(raft, position))
		return 0;
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != position && may_lead(raft, i) &&
		    goes_before(raft, i, position))
			rank++;
	return rank;
}

static uint32_t first_in_line(const struct raft *raft)
{
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (fitness_rank(raft, i) == 1)
			return i;
	return MEMBERS_NONE;
}

static uint32_t best_position(const struct raft *raft)
{
	uint32_t first = first_in_line(raft);

	return first != MEMBERS_NONE && is_eligible(raft, first) ? first :
								   MEMBERS_NONE;
}

uint32_t fitness_heir(const struct raft *raft)
{
	uint32_t first = first_in_line(raft);

	return first != MEMBERS_NONE && is_alive(raft, &raft->peers[first]) ?
		       raft->peers[first].id :
		       RAFT_NOBODY;
}

uint32_t fitness_successor(const struct raft *raft)
{
	uint32_t best = best_position(raft);

	return best == MEMBERS_NONE ? RAFT_NOBODY : raft->peers[best].id;
}

/* ---- reasons to hand over ---- */

static bool is_much_slower(int64_t ours_ns, int64_t theirs_ns)
{
	return ours_ns > FITNESS_DISK_MIN_NS &&
	       ours_ns > FITNESS_DISK_FACTOR * theirs_ns;
}

static bool most_contradict(const struct raft *raft)
{
	uint32_t bits = 0;

	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i != raft->self_position &&
		    raft->peers[i].condition & RAFT_CONTRADICTS)
			bits |= 1u << i;
	return members_is_quorum(&raft->members, bits);
}

/* Compares the present hang of our storaged with the recent hangs on the
 * successor `best`. Returns true if ours is at least twice as long. So when all
 * nodes are slow, each hand-over of leadership needs a longer hang than the
 * last.
 *
 * A successor without file data (a witness) would soon hand the lead back to
 * this node. In that case the present hang must also be twice as long as this
 * node's own past hangs.
 */
static bool hangs_much_longer(const struct raft *raft, uint32_t best)
{
	int64_t theirs_ns = raft->peers[best].progress.fitness.hung_ns;

	if (is_witness(raft, best))
		theirs_ns = MAX(theirs_ns, past_hang_ns(raft));
	return present_hang_ns(raft) >= 2 * theirs_ns;
}

/* Returns the RAFT_UNFIT_* reasons for which the peer at position `best` would
 * be a better leader. */
static uint32_t reasons_to_go(const struct raft *raft, uint32_t best)
{
	uint32_t reasons = fitness_condition(raft) & ~RAFT_CONTRADICTS;
	const struct peer *peer = &raft->peers[best];
	int64_t ours_ns = MAX(proven_ns(raft, &raft->disk),
			      waited_ns(raft, raft->durable_index));

	if (!hangs_much_longer(raft, best))
		reasons &= ~RAFT_UNFIT_HUNG;
	if (!has_clock(raft, best))
		reasons &= ~RAFT_UNFIT_CLOCK;
	if (most_contradict(raft))
		reasons |= RAFT_UNFIT_CONTRADICTED;
	/* If the successor's disk is much slower than ours, drop most reasons
	 * to hand the lead over. But keep the reason that our network links are
	 * bad. Such links also make the successor's disk look slow, because we
	 * measure it over them. */
	if (is_much_slower(peer_proven_ns(raft, peer), fitness_disk_ns(raft)))
		reasons &= RAFT_UNFIT_HOST | RAFT_UNFIT_LINK;
	if (peer->disk.count > 0 &&
	    is_much_slower(ours_ns, fitness_peer_disk_ns(raft, best)))
		reasons |= RAFT_UNFIT_SLOW_DISK;
	if (link_class(raft, best) != 0)
		reasons &= RAFT_UNFIT_HOST;
	if (!is_witness(raft, best))
		return reasons | raft->fitness.role;
	return reasons &
	       (raft->fitness.role ? ~RAFT_UNFIT_WITNESS : RAFT_UNFIT_HOST);
}

/* Returns true if a hand-over should begin now. A reason must last
 * FITNESS_LASTS_NS first. The RAFT_UNFIT_HOST reasons need not, because the
 * host has already waited before it reported them. */
static bool is_due(const struct raft *raft)
{
	const struct fitness *fitness = &raft->fitness;
	int64_t lasted_ns = raft->now.raw_ns - fitness->since_raw_ns;

	if (raft->transfer_to != RAFT_NOBODY || fitness->reasons == 0 ||
	    raft->now.raw_ns < fitness->again_raw_ns)
		return false;
	if ((fitness->reasons & FITNESS_URGENT) == 0 &&
	    raft->now.raw_ns < fitness->paused_raw_ns)
		return false;
	return (fitness->reasons & RAFT_UNFIT_HOST) != 0 ||
	       lasted_ns >= FITNESS_LASTS_NS;
}

/* Returns the length of the last pause between hand-overs, or 0 if that pause
 * ended long ago. */
static int64_t last_pause_ns(const struct raft *raft)
{
	const struct fitness *fitness = &raft->fitness;

	return raft->now.raw_ns - fitness->paused_raw_ns >
			       2 * FITNESS_PAUSE_MAX_NS ?
		       0 :
		       fitness->pause_ns;
}

void fitness_pause(struct raft *raft, int64_t pause_ns)
{
	struct fitness *fitness = &raft->fitness;

	if (pause_ns <= 0)
		return;
	fitness->pause_ns =
		MIN(MAX(pause_ns, last_pause_ns(raft)), FITNESS_PAUSE_MAX_NS);
	fitness->paused_raw_ns = raft->now.raw_ns + fitness->pause_ns;
}

static void note_hand_over(struct raft *raft, uint32_t to)
{
	struct fitness *fitness = &raft->fitness;
	int64_t now_ns = raft->now.raw_ns;

	fitness->again_raw_ns = now_ns + FITNESS_AGAIN_NS;
	if ((fitness->reasons & FITNESS_URGENT) == 0)
		fitness->passed_pause_ns =
			MAX(2 * last_pause_ns(raft), FITNESS_AGAIN_NS);
	fitness->last = (struct raft_handed_over){
		.to = to, .why = fitness->reasons, .raw_ns = now_ns
	};
	raft->counters.handed_over++;
	raft_story(raft, "should not lead: %s",
		   raft_unfit_text(fitness->reasons));
}

bool fitness_kept(struct raft *raft)
{
	if ((raft->fitness.reasons & RAFT_UNFIT_LINK) &&
	    best_position(raft) != MEMBERS_NONE)
		return false;
	if (raft->fitness.reasons != 0)
		raft->fitness.again_raw_ns = raft->fitness.paused_raw_ns =
			raft->now.raw_ns + FITNESS_LASTS_NS;
	return true;
}

bool fitness_yields(struct raft *raft)
{
	struct fitness *fitness = &raft->fitness;

	if (fitness->links != RAFT_UNFIT_LINK)
		return false;
	if (fitness->yield_until_raw_ns == 0)
		fitness->yield_until_raw_ns =
			raft->now.raw_ns +
			2 * raft->config.election_timeout_max_ns;
	return raft->now.raw_ns < fitness->yield_until_raw_ns;
}

uint32_t fitness_look(struct raft *raft)
{
	struct fitness *fitness = &raft->fitness;
	uint32_t best, reasons;

	CHECK(raft->role == RAFT_LEADER);
	if (raft->now.raw_ns < fitness->look_raw_ns)
		return RAFT_NOBODY;
	fitness->look_raw_ns = raft->now.raw_ns + FITNESS_LOOK_NS;
	best = best_position(raft);
	reasons = best == MEMBERS_NONE ? fitness_condition(raft) :
					 reasons_to_go(raft, best);
	reasons &= ~RAFT_LINKS_GOOD;
	if (fitness->forced_term == raft->term)
		reasons &= RAFT_UNFIT_HOST;
	if (reasons == 0 || (reasons & fitness->reasons) == 0)
		fitness->since_raw_ns = raft->now.raw_ns;
	fitness->reasons = reasons;
	if (best == MEMBERS_NONE || !is_due(raft))
		return RAFT_NOBODY;
	note_hand_over(raft, raft->peers[best].id);
	return raft->peers[best].id;
}

const char *raft_unfit_text(uint32_t unfit)
{
	if (unfit & RAFT_UNFIT_DISK_FULL)
		return "its disk is full";
	if (unfit & RAFT_UNFIT_UNSERVED)
		return "its storaged does not serve";
	if (unfit & RAFT_UNFIT_HUNG)
		return "its storaged hangs";
	if (unfit & RAFT_UNFIT_WITNESS)
		return "it is a witness";
	if (unfit & RAFT_UNFIT_LINK)
		return "its network link is slow or loses packets";
	if (unfit & RAFT_UNFIT_CONTRADICTED)
		return "most of the others' clocks contradict its stamps";
	if (unfit & RAFT_UNFIT_CLOCK)
		return "its clock has no error bound";
	if (unfit & RAFT_UNFIT_SLOW_DISK)
		return "its disk is much slower than another node's";
	return "";
}

/* Returns true if the peer was unreachable, has been back for at least
 * FITNESS_LASTS_NS, and has not caught up with the log yet. */
static bool catches_up(const struct raft *raft, const struct peer *peer)
{
	const struct progress *p = &peer->progress;

	return p->match_index < p->fitness.untimed_index &&
	       raft->now.raw_ns - p->fitness.back_raw_ns >= FITNESS_LASTS_NS;
}

enum raft_transfer raft_transfer_answer(const struct raft *raft, uint32_t peer,
					bool force)
{
	uint32_t at = members_position(&raft->members, peer);

	if (raft->role != RAFT_LEADER)
		return RAFT_TRANSFER_NOT_LEADER;
	if (peer == raft->config.self)
		return RAFT_TRANSFER_SELF;
	if (at == MEMBERS_NONE || !may_lead(raft, at))
		return RAFT_TRANSFER_NO_VOTER;
	if (is_silent(raft, &raft->peers[at]))
		return RAFT_TRANSFER_SILENT;
	if (!is_alive(raft, &raft->peers[at]))
		return RAFT_TRANSFER_EARLY;
	if (raft->peers[at].progress.state == PROGRESS_SNAPSHOT ||
	    raft->peers[at].progress.lagging.active ||
	    (!force && catches_up(raft, &raft->peers[at])))
		return RAFT_TRANSFER_BEHIND;
	if (!is_eligible(raft, at) ||
	    (!force && (raft->peers[at].condition &
			(RAFT_UNFIT_LINK | RAFT_UNFIT_WITNESS))))
		return RAFT_TRANSFER_UNFIT;
	return !force && is_much_slower(peer_proven_ns(raft, &raft->peers[at]),
					fitness_disk_ns(raft)) ?
		       RAFT_TRANSFER_SLOW :
		       RAFT_TRANSFER_OK;
}
