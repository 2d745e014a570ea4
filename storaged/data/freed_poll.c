/* Sends one question to all members, and counts their answers. */
#include "storaged/data/freed_poll.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/store/state.h"

#define STUCK_NS (5 * NS_PER_SEC)

/* The members may have changed since the question. */
static bool is_freed_by_majority(const struct freed_poll *poll, size_t at)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < poll->members->count; i++)
		if (poll->answers[i].is_freed[at] &&
		    poll->answers[i].node == poll->members->list[i].node.id)
			set |= 1u << i;
	return members_decide(poll->members, set);
}

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct freed_poll_answer *answer = ctx;
	struct freed_poll *poll = answer->poll;
	size_t freed_count = 0;

	if (status)
		poll->peers_index =
			MAX(poll->peers_index, status->applied_index);
	if (status && poll->chunk_count > 0 &&
	    status->freed_chunks.len == poll->chunk_count)
		memcpy(answer->is_freed, status->freed_chunks.data,
		       poll->chunk_count);
	if (--poll->open_count > 0)
		return;
	for (size_t at = 0; at < poll->chunk_count; at++)
		if (is_freed_by_majority(poll, at))
			poll->chunks[freed_count++] = poll->chunks[at];
	chunk_gc_delete_now(poll->chunk_gc, poll->chunks, freed_count);
}

bool freed_poll_ask(struct freed_poll *poll, const uint64_t *chunks,
		    size_t count)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	CHECK(count <= FREED_POLL_CHUNKS_MAX);
	if (poll->open_count > 0)
		return false;
	if (count > 0)
		memcpy(poll->chunks, chunks, count * sizeof(*chunks));
	request.chunks = poll->chunks;
	request.n_chunks = poll->chunk_count = count;
	memset(poll->answers, 0, sizeof(poll->answers));
	for (uint32_t i = 0; i < poll->members->count; i++) {
		struct freed_poll_answer *answer = &poll->answers[i];

		answer->poll = poll;
		answer->node = poll->members->list[i].node.id;
		poll->open_count +=
			answer->node != runtime_self(poll->rt) &&
			cluster_ask_report(poll->cluster, answer->node,
					   &request, on_answer,
					   answer) == RFS_ERR_OK;
	}
	return true;
}

void freed_poll_tick(struct freed_poll *poll, bool disk_full)
{
	const int64_t now_ns = clock_raw_ns();

	if (!disk_full)
		poll->peers_index = poll->awaited_index = 0;
	else
		(void)freed_poll_ask(poll, NULL, 0);
	if (state_applied(poll->state) >= poll->awaited_index) {
		poll->awaited_index = poll->peers_index;
		poll->awaited_raw_ns = now_ns;
	}
	poll->is_stuck = now_ns - poll->awaited_raw_ns >= STUCK_NS;
}

void freed_poll_answer(struct state *state, const uint64_t *chunks,
		       size_t count, uint8_t *is_freed)
{
	struct kv kv;

	memset(is_freed, 0, count);
	if (count == 0 || state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	for (size_t i = 0; i < count; i++)
		is_freed[i] = chunk_gc_is_freed(&kv, chunks[i]);
	state_end_read(state, &kv);
}
