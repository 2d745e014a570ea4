/* A ring of the appends that are not committed yet. */
#include "raftd/committime.h"

static struct committime_append *append_at(struct committime *times,
					   uint32_t position)
{
	return &times->ring[position % COMMITTIME_APPENDS];
}

static void note_append(struct committime *times, uint64_t first_index,
			uint64_t last_index, int64_t raw_ns)
{
	if (times->tail - times->head == COMMITTIME_APPENDS)
		append_at(times, times->tail - 1)->last_index = last_index;
	else
		*append_at(times, times->tail++) = (struct committime_append){
			first_index, last_index, raw_ns};
}

void committime_step(struct committime *times, const struct raft_view *was,
		     const struct raft_view *view, int64_t raw_ns)
{
	if (view->role != RAFT_LEADER) {
		times->head = times->tail;
		return;
	}
	if (view->last_index > was->last_index)
		note_append(times, was->last_index + 1, view->last_index,
			    raw_ns);
	while (times->head != times->tail) {
		struct committime_append *oldest =
			append_at(times, times->head);

		if (oldest->next_index > view->commit_index)
			break;
		latency_add(&times->latency, raw_ns - oldest->raw_ns);
		if (oldest->next_index++ == oldest->last_index)
			times->head++;
	}
}
