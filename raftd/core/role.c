/* The change to the follower role, and the election timer. Any part of the core
 * may use these; election.c has the other changes of role. All deadlines are on
 * the raw clock, so a wrong cluster clock cannot affect them (I12). */
#include "raftd/core/internal.h"

#include "common/check.h"

static const char *role_name(enum raft_role role)
{
	static const char *const names[] = {
		[RAFT_FOLLOWER] = "follower",
		[RAFT_PRECANDIDATE] = "precandidate",
		[RAFT_CANDIDATE] = "candidate",
		[RAFT_LEADER] = "leader",
	};

	return names[role];
}

void role_set(struct raft *raft, enum raft_role role, const char *why)
{
	if (raft->role != role)
		raft_story(raft, "%s -> %s  term %llu%s%s",
			   role_name(raft->role), role_name(role),
			   (unsigned long long)raft->term, *why ? ", " : "",
			   why);
	raft->role = role;
}

/* Returns how long a candidate waits for votes. Voters must write their votes
 * to disk, so the timeout allows for twice the write time of our own disk. Each
 * failed candidacy doubles the timeout. */
static int64_t candidate_timeout_ns(const struct raft *raft)
{
	int64_t base_ns = rtt_election_timeout_ns(raft);
	int64_t disks_ns = 2 * rtt_high_ns(&raft->disk.usual);

	if (base_ns < disks_ns)
		base_ns = disks_ns;
	if (base_ns > raft->config.election_timeout_max_ns)
		base_ns = raft->config.election_timeout_max_ns;
	for (uint32_t i = 1; i < raft->campaigns; i++) {
		if (base_ns >= raft->config.election_timeout_max_ns / 2)
			return raft->config.election_timeout_max_ns;
		base_ns *= 2;
	}
	return base_ns;
}

void election_timer_reset(struct raft *raft)
{
	int64_t base_ns = raft->role == RAFT_CANDIDATE
				  ? candidate_timeout_ns(raft)
				  : rtt_election_timeout_ns(raft);
	int64_t wait_ns;

	if (!slots_wait_ns(raft, base_ns, &wait_ns))
		wait_ns = (int64_t)prng_below(&raft->prng, (uint64_t)base_ns);
	raft->election_deadline_raw_ns = raft->now.raw_ns + base_ns + wait_ns;
}

/* Starts the election timer. The only voter of a cluster has nobody to wait
 * for, and stands at once. */
void election_timer_start(struct raft *raft)
{
	election_timer_reset(raft);
	if (members_is_alone(&raft->members, raft->config.self))
		raft->election_deadline_raw_ns = raft->now.raw_ns;
}

/* Before any round trip is measured, the timer is set to the longest timeout.
 * This shortens it once measurements are there. */
void election_measured(struct raft *raft)
{
	if (raft->role == RAFT_FOLLOWER && raft->leader == RAFT_NOBODY &&
	    !members_is_alone(&raft->members, raft->config.self) &&
	    raft->election_deadline_raw_ns - raft->now.raw_ns >
		    2 * rtt_election_timeout_ns(raft))
		election_timer_reset(raft);
}

void transfer_end(struct raft *raft)
{
	raft->fitness.forced = RAFT_NOBODY;
	raft->fitness.passed_pause_ns = 0;
	raft->transfer_to = RAFT_NOBODY;
	raft->transfer_sent = false;
	raft->transfer_deadline_raw_ns = RAFT_NEVER;
}

static void leader_lay_down(struct raft *raft)
{
	/* While we led, our own clock defined cluster time. Keep its exact
	 * present value, to judge the age of our entries later. */
	int64_t ts_ns = timestamp_at(&raft->timeline, raft->now.raw_ns);

	lease_clock_note(&raft->clock, raft->timeline.epoch, raft->now.raw_ns,
			 (struct interval){ts_ns, ts_ns});
	raft->timeline = (struct timeline){0};
	raft->c1_deadline_raw_ns = RAFT_NEVER;
	raft->readers_deadline_raw_ns = RAFT_NEVER;
	for (uint32_t i = 0; i < raft->peer_count; i++)
		raft->peers[i].left_index = 0;
	transfer_end(raft);
}

void become_follower(struct raft *raft, uint64_t term, uint32_t leader)
{
	bool led = raft->role == RAFT_LEADER;
	bool news = term > raft->term || leader != raft->leader || led;

	CHECK(term >= raft->term);
	if (led)
		leader_lay_down(raft);
	if (term > raft->term) {
		raft->term = term;
		raft->voted_for = RAFT_NOBODY;
		raft->hard_state_changed = true;
	}
	role_set(raft, RAFT_FOLLOWER, "");
	raft->votes = 0;
	if (!news)
		return;
	if (leader != RAFT_NOBODY)
		raft_story(raft, "follows %u  term %llu", leader,
			   (unsigned long long)term);
	raft->leader = leader;
	/* Even committed entries are compared with the new leader's log,
	 * because a majority may have forgotten them (E7). */
	raft->verified_index = 0;
	raft->leader_round = 0;
	raft->renewal.echo_ns = 0;
	raft->answered_match = 0;
	readers_begin_session(raft);
	reads_fail(raft);
	if (led)
		election_timer_reset(raft);
}
