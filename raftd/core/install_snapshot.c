/* Sends and installs snapshots, and drops the log entries that they cover.
 *
 * This follows figure 13 of the Raft paper, but the core sends only a header.
 * The leader's host streams the body when it sees that header, and the
 * follower's host reports when the snapshot is installed. If the log has an
 * entry with the snapshot's index and term, the later entries are kept (rule
 * 6). Otherwise the whole log is discarded (rule 7).
 */
#include "raftd/core/internal.h"

#include <sys/param.h>

#include "common/check.h"

/* The message with a snapshot's header may be lost, so it is repeated after
 * this many election timeouts. That does no harm: the host ignores the header
 * while it streams the body. */
#define SNAPSHOT_AGAIN_TIMEOUTS 4

void snapshot_send(struct raft *raft, uint32_t to, struct progress *p)
{
	struct raft_message *m = raft_send(raft, RAFT_MSG_SNAPSHOT, to);

	m->snapshot = raft->snapshot;
	if (p->snapshot_index != raft->snapshot.index)
		raft_story(raft, "%u is too far behind -> snapshot at %llu", to,
			   (unsigned long long)raft->snapshot.index);
	p->snapshot_index = raft->snapshot.index;
	p->snapshot_again_raw_ns =
		raft->now.raw_ns +
		SNAPSHOT_AGAIN_TIMEOUTS * rtt_election_timeout_ns(raft);
}

static void snapshot_answer(struct raft *raft, uint64_t match)
{
	struct raft_message *reply =
		raft_send(raft, RAFT_MSG_APPEND_REPLY, raft->leader);

	reply->append_reply.accepted = true;
	reply->append_reply.match_index = match;
	if (raft->membership.count > 0)
		reply->append_reply.round = raft->leader_round;
	repair_tell(raft, reply);
}

void snapshot_receive(struct raft *raft, const struct raft_message *m)
{
	if (raft->role == RAFT_LEADER) {
		raft->counters.messages_dropped++;
		return;
	}
	if (raft->role != RAFT_FOLLOWER || raft->leader != m->from)
		become_follower(raft, m->term, m->from);
	peer_meet(raft, m->from)->lost = false;
	peer_meet(raft, m->from)->led_term = m->term;
	raft->leader_heard_raw_ns = raft->now.raw_ns;
	election_timer_reset(raft);
	if (going_back_contradicts(raft, &m->snapshot, m->snapshot.index))
		return;
	/* The header was repeated, but this node already has all that the
	 * snapshot covers. Tell the leader. */
	if (m->snapshot.index <= raft->commit_index &&
	    m->snapshot.index <= raft->durable_index)
		snapshot_answer(raft, m->snapshot.index);
}

/* Returns the index up to which entries may leave the memory. Some entries
 * after it (the margin) stay although the snapshot covers them. They serve
 * followers that are a moment behind, and readers of the log. */
static uint64_t snapshot_margin_base(const struct raft *raft)
{
	const uint64_t end = raft->snapshot.index;
	uint64_t high = end;
	uint64_t low = end - MIN(raft->config.margin_entries,
				 end - raft->log.base.index);

	while (low < high) {
		const uint64_t middle = low + (high - low) / 2;

		if (log_bytes_between(&raft->log, middle + 1, end + 1) >
		    raft->config.margin_bytes)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Returns the index up to which entries may now leave the disk, or 0 if there
 * are no new ones. The snapshot must cover those entries, and they must be
 * durable.
 *
 * Until they are durable, a truncation may still be queued for the disk. The
 * entries are then needed to tell the truncated records from the new ones.
 */
uint64_t snapshot_disk_compaction(struct raft *raft)
{
	uint64_t index = raft->snapshot.index;

	if (index < raft->disk_first_index || index > raft->durable_index)
		return 0;
	raft->disk_first_index = index + 1;
	return index;
}

void snapshot_taken(struct raft *raft, const struct raft_snapshot_meta *meta)
{
	uint64_t index = meta->index;
	const bool was_full = raft_is_full(raft);

	if (index <= raft->snapshot.index || index > raft->commit_index ||
	    log_term_at(&raft->log, index) != meta->term) {
		raft->counters.messages_dropped++;
		return;
	}
	configure_compacted(raft, index);
	setting_compacted(raft, index);
	raft->snapshot = (struct raft_snapshot_meta){
		.index = index,
		.term = meta->term,
		.stamp = log_stamp_at(&raft->log, index),
	};
	log_compact(&raft->log, snapshot_margin_base(raft));
	raft->log.entries_max = raft->config.log_entries_max;
	raft->log.bytes_max = raft->config.log_bytes_max;
	if (was_full && raft->role == RAFT_FOLLOWER &&
	    raft->leader != RAFT_NOBODY)
		append_accept(raft);
	raft_story(raft, "snapshot at %llu  log starts at %llu",
		   (unsigned long long)raft->snapshot.index,
		   (unsigned long long)log_first_index(&raft->log));
}

void snapshot_installed(struct raft *raft,
			const struct raft_snapshot_meta *meta,
			const struct raft_membership *membership,
			const struct raft_window *window)
{
	if (membership && configure_was_forgotten(raft, membership)) {
		raft->counters.messages_dropped++;
		return;
	}
	if (meta->index > raft->commit_index) {
		raft->snapshot = *meta;
		if (meta->index <= log_last_index(&raft->log) &&
		    log_term_at(&raft->log, meta->index) == meta->term) {
			log_compact(&raft->log, meta->index);
		} else {
			/* A leader never gets here: it holds every committed
			 * entry. */
			CHECK(raft->role != RAFT_LEADER);
			log_reset(&raft->log, meta, raft->now.raw_ns);
			raft->durable_index = meta->index;
			raft->disk_first_index = meta->index + 1;
			raft->reset_log = true;
		}
		configure_rebased(raft, membership);
		setting_rebased(raft, window);
		if (raft->verified_index < meta->index)
			raft->verified_index = meta->index;
		raft_set_commit(raft, meta->index);
		raft_story(raft, "installed snapshot  commit %llu",
			   (unsigned long long)meta->index);
	} else if (meta->index > raft->snapshot.index) {
		/* This node's log has already committed the entries that the
		 * snapshot covers. Only storaged needed the snapshot. So keep
		 * the log, as after a snapshot of our own. */
		snapshot_taken(raft, meta);
	}
	append_answer_durable(raft);
}

void snapshot_failed(struct raft *raft, uint32_t peer)
{
	struct peer *to = peer_find(raft, peer);

	if (!to || raft->role != RAFT_LEADER ||
	    to->progress.state != PROGRESS_SNAPSHOT)
		return;

	/* The peer still needs a snapshot. Wait before the next attempt,
	 * because it may fail again. */
	to->progress.snapshot_again_raw_ns =
		raft->now.raw_ns + rtt_election_timeout_ns(raft);
}
