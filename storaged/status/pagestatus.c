/* Turns the consensus page and the clock page into status messages. */
#include "storaged/status/pagestatus.h"

#include "common/os/clock.h"
#include "common/units.h"

static DistributedFs__RaftStatus raft;
static DistributedFs__RaftPeer peer[CONFIG_NODES_MAX];
static DistributedFs__RaftPeer *peers[CONFIG_NODES_MAX];
static DistributedFs__TimesyncStatus timesync;

static void fill_members(const struct runtime *rt,
			 const struct members *members)
{
	const struct member *self = members_find(members, runtime_self(rt));

	raft.members_index = members->index;
	raft.standing = (char *)(self == NULL  ? "removed"
				 : self->voter ? "voter"
					       : "learner");
	raft.peers = peers;
	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];
		DistributedFs__RaftPeer *to = &peer[raft.n_peers];

		if (member == self)
			continue;
		distributed_fs__raft_peer__init(to);
		to->node = member->node.id;
		to->name = (char *)member->node.name;
		to->learner = !member->voter;
		peers[raft.n_peers++] = to;
	}
}

DistributedFs__RaftStatus *pagestatus_raft(const struct runtime *rt,
					   const struct members *members)
{
	static const char *const roles[] = {
		[CONSPAGE_FOLLOWER] = "follower",
		[CONSPAGE_PRECANDIDATE] = "pre-candidate",
		[CONSPAGE_CANDIDATE] = "candidate",
		[CONSPAGE_LEADER] = "leader",
	};
	const struct member *leader;
	struct cons_sample sample;

	if (!runtime_read_cons(rt, &sample))
		return NULL;
	distributed_fs__raft_status__init(&raft);
	raft.from_page = true;
	raft.node = (char *)rt->config->self;
	raft.role = (char *)roles[sample.role];
	raft.term = sample.term;
	raft.leader = sample.leader;
	leader = members_find(members, sample.leader);
	if (leader != NULL)
		raft.leader_name = (char *)leader->node.name;
	raft.commit_index = sample.commit_index;
	raft.lease_valid = sample.lease_valid;
	fill_members(rt, members);
	return &raft;
}

static void fill_time(const struct runtime *rt, struct interval now)
{
	timesync.bound_ns = (now.high_ns - now.low_ns) / 2;
	timesync.cluster_ns = now.low_ns + timesync.bound_ns;
	timesync.host_offset_ns = clock_wall_ns() - timesync.cluster_ns;
	if (rt->config->time_sync.discipline_system_clock &&
	    !interval_contains(interval_widen(now, NS_PER_SEC),
			       clock_wall_ns()))
		timesync.steer_fault = "it is over a second off";
}

DistributedFs__TimesyncStatus *pagestatus_clock(const struct runtime *rt)
{
	static const char *const qualities[] = {
		[CLOCK_UNSYNCED] = "UNSYNCED",
		[CLOCK_HOLDOVER] = "HOLDOVER",
		[CLOCK_SYNCED] = "SYNCED",
		[CLOCK_DISRUPTED] = "DISRUPTED",
	};
	struct clock_sample sample;
	struct interval now;

	if (!runtime_read_clock(rt, &sample))
		return NULL;
	const bool has_rival = sample.has_rival;
	const bool is_guess = sample.date.is_guess;

	sample = clock_sample_second(&sample);
	now = clock_sample_at(&sample, clock_raw_ns());
	const bool has_utc = sample.epoch == CLOCKPAGE_UTC_EPOCH;
	const bool wants_utc =
		rt->config->time_sync.reference != CONFIG_REFERENCE_CLUSTER;

	if (now.low_ns > now.high_ns && sample.quality != CLOCK_DISRUPTED)
		sample.quality = CLOCK_UNSYNCED;
	distributed_fs__timesync_status__init(&timesync);
	timesync.node = (char *)rt->config->self;
	timesync.quality = (char *)qualities[sample.quality];
	timesync.date_is_guess = is_guess;
	if (now.low_ns <= now.high_ns)
		fill_time(rt, now);
	if (has_rival)
		timesync.steer_fault =
			"another program steers it too; stop "
			"chronyd, ntpd or systemd-timesyncd there";
	if (wants_utc) {
		timesync.utc_quality = has_utc ? timesync.quality : "UNSYNCED";
		timesync.utc_bound_ns = has_utc && !interval_is_empty(now)
						? timesync.bound_ns
						: -1;
	}
	return &timesync;
}
