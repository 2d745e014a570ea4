/* Looks each listed chunk up in all ledgers. */
#include "storaged/core/copies/tally.h"

#include <string.h>

static bool lists(struct tally_list list, uint64_t chunk)
{
	size_t low = 0, high = list.count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (list.ids[middle] < chunk)
			low = middle + 1;
		else
			high = middle;
	}
	return low < list.count && list.ids[low] == chunk;
}

/* Of the first `count` nodes. */
static bool any_lists(const struct tally *tally, uint32_t count, uint64_t chunk)
{
	for (uint32_t i = 0; i < count; i++)
		if (lists(tally->nodes[i].bad, chunk))
			return true;
	return false;
}

/* Calls visit once for each chunk that some ledger lists. */
static void each_listed(const struct tally *tally,
			void (*visit)(const struct tally *tally, uint64_t chunk,
				      void *ctx),
			void *ctx)
{
	for (uint32_t i = 0; i < tally->count; i++) {
		const struct tally_list bad = tally->nodes[i].bad;

		for (size_t at = 0; at < bad.count; at++)
			if (!any_lists(tally, i, bad.ids[at]) &&
			    tally->needs_nodes(tally->ctx, bad.ids[at]))
				visit(tally, bad.ids[at], ctx);
	}
}

uint32_t tally_copies(const struct tally *tally, uint64_t chunk)
{
	uint32_t copies = 0;

	for (uint32_t i = 0; i < tally->count; i++) {
		if (lists(tally->nodes[i].lost, chunk))
			return 0;
		copies += !lists(tally->nodes[i].bad, chunk);
	}
	return copies;
}

static void count_chunk(const struct tally *tally, uint64_t chunk, void *ctx)
{
	uint64_t *chunks = ctx;

	chunks[tally_copies(tally, chunk)]++;
}

void tally_count(const struct tally *tally,
		 uint64_t chunks[TALLY_NODES_MAX + 1])
{
	memset(chunks, 0, (TALLY_NODES_MAX + 1) * sizeof(*chunks));
	each_listed(tally, count_chunk, chunks);
}

/* --- removal --- */

static bool gives_evidence(const struct tally_node *node, uint32_t leaving)
{
	return node->id != leaving && node->is_voter && node->answers &&
	       node->is_complete && !node->is_working;
}

static uint32_t copies_elsewhere(const struct tally *tally, uint32_t leaving,
				 uint64_t chunk)
{
	uint32_t copies = 0;

	for (uint32_t i = 0; i < tally->count; i++)
		copies += gives_evidence(&tally->nodes[i], leaving) &&
			  !lists(tally->nodes[i].bad, chunk);
	return copies;
}

/* A damaged copy counts too: its sound blocks may be the last ones. Only a
 * chunk that could not be assembled with the node's help is lost already. */
static bool may_supply(const struct tally *tally, uint32_t leaving,
		       uint64_t chunk)
{
	bool is_lost = false;

	for (uint32_t i = 0; i < tally->count; i++) {
		if (tally->nodes[i].id == leaving && !tally->nodes[i].answers)
			return true;
		is_lost |= lists(tally->nodes[i].lost, chunk);
	}
	return !is_lost;
}

bool tally_is_last_copy(const struct tally *tally, uint32_t leaving,
			uint64_t chunk)
{
	return copies_elsewhere(tally, leaving, chunk) == 0 &&
	       may_supply(tally, leaving, chunk) &&
	       tally->needs_nodes(tally->ctx, chunk);
}

struct judging {
	uint32_t leaving;
	struct tally_removal removal;
};

static void judge_chunk(const struct tally *tally, uint64_t chunk, void *ctx)
{
	struct judging *j = ctx;
	const uint32_t copies = copies_elsewhere(tally, j->leaving, chunk);

	if (copies >= j->removal.needed_copies ||
	    !may_supply(tally, j->leaving, chunk))
		return;
	j->removal.short_count++;
	j->removal.last_count += copies == 0;
}

struct tally_removal tally_judge_removal(const struct tally *tally,
					 uint32_t leaving)
{
	struct judging j = {.leaving = leaving};
	bool answers = false, others_work = false;
	uint32_t voter_count = 0;

	for (uint32_t i = 0; i < tally->count; i++) {
		const struct tally_node *node = &tally->nodes[i];

		if (node->id == leaving) {
			answers = node->answers;
			continue;
		}
		voter_count += node->is_voter;
		j.removal.answer_count += node->is_voter && node->answers;
		others_work |= node->is_voter && node->is_working;
		j.removal.complete_count += gives_evidence(node, leaving);
	}
	j.removal.needed_copies = answers ? voter_count / 2 + 1 : 1;
	each_listed(tally, judge_chunk, &j);
	const bool is_enough =
		j.removal.complete_count >= j.removal.needed_copies &&
		j.removal.short_count == 0;

	/* A node that answers stays until all others have repaired from it. */
	if (others_work && (answers || !is_enough))
		j.removal.verdict = TALLY_WAIT;
	else
		j.removal.verdict =
			is_enough ? TALLY_MAY_LEAVE : TALLY_MUST_STAY;
	return j.removal;
}
