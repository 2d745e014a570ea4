/* Raft's messages and entries as protobuf, and back. */
#include "raftd/convert.h"

#include <string.h>

#include "common/check.h"
#include "raftd/disk/wal.h"

void convert_entry(const struct raft_entry *entry, DistributedFs__LogEntry *out)
{
	distributed_fs__log_entry__init(out);
	out->index = entry->index;
	out->term = entry->term;
	out->epoch = entry->stamp.epoch;
	out->ts_ns = entry->stamp.ts_ns;
	out->kind = entry->kind;
	out->data.data = (uint8_t *)entry->data;
	out->data.len = entry->bytes;
}

size_t convert_entry_bytes(const struct raft_entry *entry)
{
	/* Tags, five varints or fixed fields of up to 10 bytes, lengths. */
	return (size_t)entry->bytes + 64;
}

void convert_meta(const struct raft_snapshot_meta *meta,
		  DistributedFs__SnapshotMeta *out)
{
	distributed_fs__snapshot_meta__init(out);
	out->index = meta->index;
	out->term = meta->term;
	out->epoch = meta->stamp.epoch;
	out->ts_ns = meta->stamp.ts_ns;
}

void convert_parse_meta(const DistributedFs__SnapshotMeta *in,
			struct raft_snapshot_meta *meta)
{
	*meta = (struct raft_snapshot_meta){
		.index = in->index,
		.term = in->term,
		.stamp = { .epoch = in->epoch, .ts_ns = in->ts_ns },
	};
}

static void convert_append(const struct raft_message *m,
			   struct convert_out *out)
{
	DistributedFs__RaftMessage *to = &out->message;

	CHECK(m->append.count <= RAFT_ENTRIES_MAX);
	to->previous_index = m->append.previous_index;
	to->previous_term = m->append.previous_term;
	to->previous_ts_ns = m->append.previous_ts_ns;
	to->commit_index = m->append.commit_index;
	to->round = m->append.round;
	to->rank = m->append.rank;
	to->renewal_ns = m->append.renewal_ns;
	to->rest_ns = m->append.rest_ns;
	to->needed_index = m->append.needed_index;
	to->budget_bytes_per_sec = m->append.budget.bytes_per_sec;
	to->budget_slows = m->append.budget.slows_writers;
	to->interval_ns = m->append.interval_ns;
	to->catching_up = m->append.catching_up;
	for (uint32_t i = 0; i < m->append.count; i++) {
		convert_entry(&m->append.entries[i], &out->entry[i]);
		out->entries[i] = &out->entry[i];
	}
	to->n_entries = m->append.count;
	to->entries = out->entries;
}

static void convert_time(const struct raft_time *time,
			 DistributedFs__RaftMessage *to)
{
	to->time_question = time->question;
	to->time_knows = time->knows;
	to->time_answers = time->answers;
	to->time_trust = time->trust;
	to->time_epoch = time->epoch;
	to->time_low_ns = time->low_ns;
	to->time_high_ns = time->high_ns;
	to->time_wall_ns = time->wall_ns;
}

static struct raft_time parse_time(const DistributedFs__RaftMessage *in)
{
	return (struct raft_time){
		.question = in->time_question,
		.knows = in->time_knows,
		.answers = in->time_answers,
		.trust = (enum raft_trust)in->time_trust,
		.epoch = in->time_epoch,
		.low_ns = in->time_low_ns,
		.high_ns = in->time_high_ns,
		.wall_ns = in->time_wall_ns,
	};
}

void convert_message(const struct raft_message *m, struct convert_out *out)
{
	DistributedFs__RaftMessage *to = &out->message;

	distributed_fs__raft_message__init(to);
	to->type = m->type;
	to->term = m->term;
	to->lineage = m->lineage;
	convert_time(&m->time, to);
	switch (m->type) {
	case RAFT_MSG_VOTE:
		to->pre = m->vote.pre;
		to->transfer = m->vote.transfer;
		to->promises = true;
		to->last_index = m->vote.last_index;
		to->last_term = m->vote.last_term;
		break;
	case RAFT_MSG_VOTE_REPLY:
		to->pre = m->vote_reply.pre;
		to->granted = m->vote_reply.granted;
		to->supported_term = m->vote_reply.supported_term;
		to->promise_age_ns = m->vote_reply.promise_age_ns;
		break;
	case RAFT_MSG_APPEND:
		convert_append(m, out);
		break;
	case RAFT_MSG_APPEND_REPLY:
		to->accepted = m->append_reply.accepted;
		to->match_index = m->append_reply.match_index;
		to->hint_index = m->append_reply.hint_index;
		to->hint_term = m->append_reply.hint_term;
		to->round = m->append_reply.round;
		to->condition = m->append_reply.condition;
		to->hung_ns = m->append_reply.hung_ns;
		to->lost = m->append_reply.lost;
		to->lost_after = m->append_reply.lost_after;
		to->idle = m->append_reply.idle;
		to->patience_ns = m->append_reply.patience_ns;
		to->bound_ns = m->append_reply.bound_ns;
		to->full = m->append_reply.full;
		to->filling = m->append_reply.filling;
		to->budget_bytes_per_sec = m->append_reply.budget.bytes_per_sec;
		to->budget_slows = m->append_reply.budget.slows_writers;
		to->reads = true;
		to->promises = true;
		to->renewal_ns = m->append_reply.renewal_ns;
		to->session = m->append_reply.session;
		to->received_index = m->append_reply.received_index;
		break;
	case RAFT_MSG_SNAPSHOT:
		convert_meta(&m->snapshot, &out->snapshot);
		to->snapshot = &out->snapshot;
		break;
	case RAFT_MSG_READ_INDEX:
		to->id = m->read_index.id;
		to->is_patient = m->read_index.is_patient;
		to->session = m->read_index.session;
		to->raw_ns = m->read_index.raw_ns;
		to->received_index = m->read_index.received_index;
		break;
	case RAFT_MSG_READ_INDEX_REPLY:
		to->id = m->read_index_reply.id;
		to->err = m->read_index_reply.err;
		to->index = m->read_index_reply.index;
		to->in_limbo = m->read_index_reply.in_limbo;
		to->session = m->read_index_reply.session;
		to->raw_ns = m->read_index_reply.raw_ns;
		to->remaining_ns = m->read_index_reply.remaining_ns;
		break;
	case RAFT_MSG_TIMEOUT_NOW:
		to->force = m->timeout_now.force;
		to->pause_ns = m->timeout_now.pause_ns;
		break;
	case RAFT_MSG_FOUNDING:
		to->phase = m->founding.phase;
		to->round = m->founding.round;
		to->answers = m->founding.answers;
		to->ask = m->founding.ask;
		break;
	}
}

static enum rfs_err parse_append(const DistributedFs__RaftMessage *in,
				 struct raft_entry *entries,
				 struct raft_message *m)
{
	if (in->n_entries > RAFT_ENTRIES_MAX)
		return RFS_ERR_INVALID;
	m->append.previous_index = in->previous_index;
	m->append.previous_term = in->previous_term;
	m->append.previous_ts_ns = in->previous_ts_ns;
	m->append.commit_index = in->commit_index;
	m->append.round = in->round;
	m->append.rank = in->rank;
	m->append.renewal_ns = in->renewal_ns;
	m->append.rest_ns = in->rest_ns;
	m->append.needed_index = in->needed_index;
	m->append.budget.bytes_per_sec = in->budget_bytes_per_sec;
	m->append.budget.slows_writers = in->budget_slows;
	m->append.interval_ns = in->interval_ns;
	m->append.catching_up = in->catching_up;
	m->append.entries = entries;
	m->append.count = (uint32_t)in->n_entries;
	for (uint32_t i = 0; i < m->append.count; i++) {
		const DistributedFs__LogEntry *from = in->entries[i];

		/* In sequence, and none from the future. */
		if (from->index != in->previous_index + 1 + i ||
		    from->term == 0 || from->term > in->term ||
		    from->kind > RAFT_ENTRY_LAST ||
		    from->data.len > WAL_BODY_BYTES_MAX)
			return RFS_ERR_INVALID;
		entries[i] = (struct raft_entry){
			.index = from->index,
			.term = from->term,
			.stamp = { .epoch = from->epoch,
				   .ts_ns = from->ts_ns },
			.kind = (enum raft_entry_kind)from->kind,
			.data = from->data.data,
			.bytes = (uint32_t)from->data.len,
		};
	}
	return RFS_ERR_OK;
}

enum rfs_err convert_parse(const DistributedFs__RaftMessage *in, uint32_t from,
			   uint32_t to,
			   struct raft_entry entries[RAFT_ENTRIES_MAX],
			   struct raft_message *m)
{
	memset(m, 0, sizeof(*m));
	m->type = (enum raft_message_type)in->type;
	m->from = from;
	m->to = to;
	m->term = in->term;
	m->lineage = in->lineage;
	m->time = parse_time(in);
	switch (in->type) {
	case RAFT_MSG_VOTE:
		m->vote.pre = in->pre;
		m->vote.transfer = in->transfer;
		m->vote.last_index = in->last_index;
		m->vote.last_term = in->last_term;
		return RFS_ERR_OK;
	case RAFT_MSG_VOTE_REPLY:
		m->vote_reply.pre = in->pre;
		m->vote_reply.granted = in->granted;
		m->vote_reply.supported_term = in->supported_term;
		m->vote_reply.promise_age_ns = in->promise_age_ns;
		return RFS_ERR_OK;
	case RAFT_MSG_APPEND:
		return parse_append(in, entries, m);
	case RAFT_MSG_APPEND_REPLY:
		m->append_reply.accepted = in->accepted;
		m->append_reply.match_index = in->match_index;
		m->append_reply.hint_index = in->hint_index;
		m->append_reply.hint_term = in->hint_term;
		m->append_reply.round = in->round;
		m->append_reply.condition = in->condition;
		m->append_reply.hung_ns = in->hung_ns;
		m->append_reply.lost = in->lost;
		m->append_reply.lost_after = in->lost_after;
		m->append_reply.idle = in->idle;
		m->append_reply.patience_ns = in->patience_ns;
		m->append_reply.bound_ns = in->bound_ns;
		m->append_reply.full = in->full;
		m->append_reply.filling = in->filling;
		m->append_reply.budget.bytes_per_sec = in->budget_bytes_per_sec;
		m->append_reply.budget.slows_writers = in->budget_slows;
		m->append_reply.renewal_ns = in->renewal_ns;
		m->append_reply.session = in->session;
		m->append_reply.received_index = in->received_index;
		return RFS_ERR_OK;
	case RAFT_MSG_SNAPSHOT:
		if (in->snapshot == NULL)
			return RFS_ERR_INVALID;
		convert_parse_meta(in->snapshot, &m->snapshot);
		return RFS_ERR_OK;
	case RAFT_MSG_READ_INDEX:
		m->read_index.id = in->id;
		m->read_index.is_patient = in->is_patient;
		m->read_index.session = in->session;
		m->read_index.raw_ns = in->raw_ns;
		m->read_index.received_index = in->received_index;
		return RFS_ERR_OK;
	case RAFT_MSG_READ_INDEX_REPLY:
		m->read_index_reply.id = in->id;
		m->read_index_reply.err = (enum rfs_err)in->err;
		m->read_index_reply.index = in->index;
		m->read_index_reply.in_limbo = in->in_limbo;
		m->read_index_reply.session = in->session;
		m->read_index_reply.raw_ns = in->raw_ns;
		m->read_index_reply.remaining_ns = in->remaining_ns;
		return RFS_ERR_OK;
	case RAFT_MSG_TIMEOUT_NOW:
		m->timeout_now.force = in->force;
		m->timeout_now.pause_ns = in->pause_ns;
		return RFS_ERR_OK;
	case RAFT_MSG_FOUNDING:
		m->founding.phase = (enum raft_founding_phase)in->phase;
		m->founding.round = in->round;
		m->founding.answers = in->answers;
		m->founding.ask = in->ask;
		return in->phase <= RAFT_PHASE_LAST ? RFS_ERR_OK :
						      RFS_ERR_INVALID;
	}
	return RFS_ERR_INVALID;
}
