/* Sends one question to all members, and counts their answers. */
#include "storaged/data/chunk_poll.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/checkpoint.h"
#include "storaged/disk/state.h"

#define STUCK_NS (5 * NS_PER_SEC)

/* The members may have changed since the question. */
static bool majority_says(const struct chunk_poll *poll, size_t at,
			  bool or_durable)
{
	uint32_t set = or_durable ? members_excused(poll->members) : 0;

	for (uint32_t i = 0; i < poll->members->count; i++) {
		const struct chunk_poll_facts *facts = &poll->answers[i].facts;

		if ((facts->is_freed[at] ||
		     (or_durable && facts->is_durable[at])) &&
		    poll->answers[i].node == poll->members->list[i].node.id)
			set |= 1u << i;
	}
	return or_durable ? members_hold(poll->members, set)
			  : members_decide(poll->members, set);
}

static void ask_about_unwritten(struct chunk_poll *poll)
{
	uint64_t chunks[CHUNK_POLL_CHUNKS_MAX];
	const size_t count = packs_list_unwritten(poll->packs, chunks,
						  CHUNK_POLL_CHUNKS_MAX);

	(void)chunk_poll_ask(poll, chunks, count);
}

static void act_on_answers(struct chunk_poll *poll)
{
	size_t freed_count = 0, given_up_count = 0;

	for (size_t at = 0; at < poll->chunk_count; at++) {
		if (majority_says(poll, at, true) &&
		    packs_give_up(poll->packs, poll->chunks[at]))
			given_up_count++;
		else if (majority_says(poll, at, false))
			poll->chunks[freed_count++] = poll->chunks[at];
	}
	chunk_gc_delete_now(poll->chunk_gc, poll->chunks, freed_count);
	if (given_up_count == CHUNK_POLL_CHUNKS_MAX)
		ask_about_unwritten(poll);
}

static void take_bytes(uint8_t *to, ProtobufCBinaryData from, size_t count)
{
	if (count > 0 && from.len == count)
		memcpy(to, from.data, count);
}

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct chunk_poll_answer *answer = ctx;
	struct chunk_poll *poll = answer->poll;

	if (status) {
		poll->peers_index =
			MAX(poll->peers_index, status->applied_index);
		take_bytes(answer->facts.is_freed, status->freed_chunks,
			   poll->chunk_count);
		take_bytes(answer->facts.is_durable, status->durable_chunks,
			   poll->chunk_count);
	}
	if (--poll->open_count == 0)
		act_on_answers(poll);
}

bool chunk_poll_ask(struct chunk_poll *poll, const uint64_t *chunks,
		    size_t count)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	CHECK(count <= CHUNK_POLL_CHUNKS_MAX);
	if (poll->open_count > 0)
		return false;
	if (count > 0)
		memcpy(poll->chunks, chunks, count * sizeof(*chunks));
	request.chunks = poll->chunks;
	request.n_chunks = poll->chunk_count = count;
	memset(poll->answers, 0, sizeof(poll->answers));
	for (uint32_t i = 0; i < poll->members->count; i++) {
		struct chunk_poll_answer *answer = &poll->answers[i];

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

void chunk_poll_tick(struct chunk_poll *poll, bool disk_full)
{
	const int64_t now_ns = clock_raw_ns();

	if (!disk_full)
		poll->peers_index = poll->awaited_index = 0;
	if (disk_full || packs_least_unwritten(poll->packs) != UINT64_MAX)
		ask_about_unwritten(poll);
	if (state_applied(poll->state) >= poll->awaited_index) {
		poll->awaited_index = poll->peers_index;
		poll->awaited_raw_ns = now_ns;
	}
	poll->is_stuck = now_ns - poll->awaited_raw_ns >= STUCK_NS;
}

/* A record that the state does not name may be of another history. */
static bool has_record(const struct chunk_poll *poll, struct kv *kv,
		       uint64_t chunk)
{
	struct query_chunk known;

	return query_chunk(kv, chunk, &known) == RFS_ERR_OK &&
	       known.state == QUERY_CHUNK_USED &&
	       packs_locate(poll->packs, chunk).bytes == known.bytes &&
	       !bad_chunks_has(poll->bad_chunks, chunk);
}

void chunk_poll_answer(const struct chunk_poll *poll, const uint64_t *chunks,
		       size_t count, struct chunk_poll_facts *facts)
{
	bool wants_sync = false;
	struct kv kv;

	memset(facts, 0, sizeof(*facts));
	if (count == 0 || state_begin_read(poll->state, &kv) != RFS_ERR_OK)
		return;
	for (size_t i = 0; i < count; i++) {
		const bool is_here = has_record(poll, &kv, chunks[i]);

		facts->is_freed[i] = chunk_gc_is_freed(&kv, chunks[i]);
		facts->is_durable[i] =
			is_here ? packs_is_durable(poll->packs, chunks[i])
				: catalog_may_evict(&kv, chunks[i]);
		wants_sync |= is_here && !facts->is_durable[i];
	}
	state_end_read(poll->state, &kv);
	if (wants_sync)
		checkpoint_sync_packs(poll->checkpoint);
}
