/* The entries about leases that a leader appends unasked: a new lease setting
 * (setting.c), and a record of the absent voters (absent.c). */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/units.h"

#define ABSENT_AFTER_NS	 NS_PER_SEC
#define ABSENT_BYTES_MAX (4 * (RAFT_NODES_MAX + 1))

static void record_setting(struct raft *raft)
{
	struct raft_lease next = {.duration_ns = raft->lease_wanted_ns};
	uint8_t image[RAFT_LEASE_BYTES];

	if (raft->window.lease.duration_ns == raft->lease_wanted_ns ||
	    raft->commit_index < raft->term_first_index ||
	    raft->commit_index < raft->window.lease.index ||
	    raft->transfer_to != RAFT_NOBODY ||
	    !log_has_room(&raft->log, RAFT_LEASE_BYTES))
		return;
	next.past_ns = setting_outlasting_ns(raft);
	raft_lease_encode(&next, image);
	/* If the log has no room, the next step tries again. */
	if (raft_append_own(raft, RAFT_ENTRY_LEASE, image, sizeof(image)) !=
	    RFS_ERR_OK)
		raft_story(raft, "no room for the lease setting");
}

static bool is_away(const struct raft *raft, uint32_t at)
{
	const struct peer *peer = &raft->peers[at];
	/* An idle follower answers only when the leader asks for answers, which
	 * it does at intervals. So allow for two such intervals. */
	int64_t after_ns =
		MAX(ABSENT_AFTER_NS, 2 * replicate_round_every_ns(raft));

	return at != raft->self_position && members_votes(&raft->members, at) &&
	       raft->now.raw_ns - peer->heard_raw_ns > after_ns &&
	       peer->progress.reader.until_raw_ns < raft->now.raw_ns;
}

/* Appends a record of the absent voters. `away` has one bit per member
 * position. The record's data begins with 0, which is no node's id, so that a
 * record without voters differs from an empty entry. */
static void append_record(struct raft *raft, uint32_t away)
{
	uint8_t image[ABSENT_BYTES_MAX];
	struct writer w;
	uint32_t count = 1;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, RAFT_NOBODY);
	for (uint32_t i = 0; i < raft->members.count; i++)
		if (away >> i & 1) {
			writer_u32le(&w, raft->members.ids[i]);
			count++;
		}
	CHECK(!w.bad);
	if (raft_append_own(raft, RAFT_ENTRY_EXTEND, image, 4 * count) !=
	    RFS_ERR_OK)
		return;
	raft->absent_own_index = raft->absent_index;
	for (uint32_t i = 0; i < raft->members.count; i++)
		raft->peers[i].progress.absent = away >> i & 1;
	raft_story(raft, "notes who has no lease  entry %llu",
		   (unsigned long long)raft->absent_index);
}

static void record_absent(struct raft *raft)
{
	uint32_t away = 0;
	bool news = false;

	if (raft->window.lease.duration_ns == 0 ||
	    raft->transfer_to != RAFT_NOBODY ||
	    raft->commit_index < raft->term_first_index ||
	    raft->commit_index < raft->absent_own_index ||
	    !log_has_room(&raft->log, ABSENT_BYTES_MAX))
		return;
	for (uint32_t i = 0; i < raft->members.count; i++) {
		const struct progress *p = &raft->peers[i].progress;
		bool is = is_away(raft, i);

		/* A voter that answers again stays on the list of absent voters
		 * until it asks for a reader lease. */
		news |= is != p->absent && (is || p->reader.asks);
		away |= (uint32_t)(is || (p->absent && !p->reader.asks)) << i;
	}
	if (news)
		append_record(raft, away);
}

void lease_records_advance(struct raft *raft)
{
	record_setting(raft);
	record_absent(raft);
}
