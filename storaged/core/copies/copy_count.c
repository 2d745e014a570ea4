/* Counts the sound copies of chunks. Each node lists the chunks of which it has
 * no sound copy, and each such chunk is looked up in all lists. */
#include "storaged/core/copies/copy_count.h"

#include <string.h>

static bool lists(struct copy_count_list list, uint64_t chunk)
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

/* Returns true if one of the first `count` nodes lists the chunk as bad. */
static bool any_lists(const struct copy_count *copy_count, uint32_t count,
		      uint64_t chunk)
{
	for (uint32_t i = 0; i < count; i++)
		if (lists(copy_count->nodes[i].bad, chunk))
			return true;
	return false;
}

/* Calls visit once for each chunk that some bad-chunk list names. */
static void each_listed(const struct copy_count *copy_count,
			void (*visit)(const struct copy_count *copy_count,
				      uint64_t chunk, void *ctx),
			void *ctx)
{
	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_list bad = copy_count->nodes[i].bad;

		for (size_t at = 0; at < bad.count; at++)
			if (!any_lists(copy_count, i, bad.ids[at]) &&
			    copy_count->needs_nodes(copy_count->ctx,
						    bad.ids[at]))
				visit(copy_count, bad.ids[at], ctx);
	}
}

static bool knows_its_copies(const struct copy_count_node *node)
{
	return !node->is_witness && node->answers && node->is_complete &&
	       !node->is_behind;
}

uint32_t copy_count_full(const struct copy_count *copy_count)
{
	uint32_t copies = 0;

	for (uint32_t i = 0; i < copy_count->count; i++)
		copies += !copy_count->nodes[i].is_witness;
	return copies;
}

bool copy_count_has_doubts(const struct copy_count *copy_count)
{
	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_node *node = &copy_count->nodes[i];

		if (node->is_witness)
			continue;
		if (!knows_its_copies(node) || node->bad.count > 0 ||
		    node->awaited.count > 0)
			return true;
	}
	return false;
}

bool copy_count_confirms(const struct copy_count_node *node, uint64_t chunk)
{
	return knows_its_copies(node) && !lists(node->bad, chunk) &&
	       !id_spans_has(&node->awaited, chunk);
}

uint32_t copy_count_of(const struct copy_count *copy_count, uint64_t chunk)
{
	uint32_t copies = 0;
	bool may_exist = false;

	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_node *node = &copy_count->nodes[i];

		if (lists(node->lost, chunk))
			return 0;
		may_exist |= !lists(node->bad, chunk);
		copies += copy_count_confirms(node, chunk);
	}
	return copies > 0 ? copies : may_exist;
}

static void count_chunk(const struct copy_count *copy_count, uint64_t chunk,
			void *ctx)
{
	uint64_t *chunks = ctx;

	chunks[copy_count_of(copy_count, chunk)]++;
}

void copy_count_sum(const struct copy_count *copy_count,
		    uint64_t chunks[COPY_COUNT_NODES_MAX + 1])
{
	memset(chunks, 0, (COPY_COUNT_NODES_MAX + 1) * sizeof(*chunks));
	each_listed(copy_count, count_chunk, chunks);
}

bool copy_count_is_unreachable(const struct copy_count *copy_count,
			       uint64_t chunk)
{
	bool may_exist = false;

	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_node *node = &copy_count->nodes[i];

		if (lists(node->bad, chunk))
			continue;
		if (node->answers && !node->is_witness)
			return false;
		may_exist |= !node->answers;
	}
	return may_exist && any_lists(copy_count, copy_count->count, chunk) &&
	       copy_count_of(copy_count, chunk) > 0;
}

static void note_unreachable(const struct copy_count *copy_count,
			     uint64_t chunk, void *ctx)
{
	*(bool *)ctx |= copy_count_is_unreachable(copy_count, chunk);
}

bool copy_count_has_unreachable(const struct copy_count *copy_count)
{
	bool has_one = false;

	each_listed(copy_count, note_unreachable, &has_one);
	return has_one;
}

/* --- removal --- */

static bool gives_evidence(const struct copy_count_node *node, uint32_t leaving)
{
	return node->id != leaving && node->is_voter && node->answers &&
	       node->is_complete && !node->is_working && !node->is_witness;
}

static uint32_t copies_elsewhere(const struct copy_count *copy_count,
				 uint32_t leaving, uint64_t chunk)
{
	uint32_t copies = 0;

	for (uint32_t i = 0; i < copy_count->count; i++)
		copies += gives_evidence(&copy_count->nodes[i], leaving) &&
			  !lists(copy_count->nodes[i].bad, chunk);
	return copies;
}

/* Returns true if the node that is leaving may still be useful for repairing
 * the chunk. Even a damaged copy is useful, because it may have the last sound
 * blocks. The result is false only if that node is reachable, and a repair has
 * failed anyway. */
static bool may_supply(const struct copy_count *copy_count, uint32_t leaving,
		       uint64_t chunk)
{
	bool is_lost = false;

	for (uint32_t i = 0; i < copy_count->count; i++) {
		if (copy_count->nodes[i].id == leaving &&
		    !copy_count->nodes[i].answers)
			return true;
		is_lost |= lists(copy_count->nodes[i].lost, chunk);
	}
	return !is_lost;
}

bool copy_count_is_last_copy(const struct copy_count *copy_count,
			     uint32_t leaving, uint64_t chunk)
{
	return copies_elsewhere(copy_count, leaving, chunk) == 0 &&
	       may_supply(copy_count, leaving, chunk) &&
	       copy_count->needs_nodes(copy_count->ctx, chunk);
}

/* Returns true if the leaving node keeps a copy of every chunk in the object
 * store, and no other voter is known to do so. Such a node may leave only while
 * the object store is intact (N8). */
static bool is_last_keeper(const struct copy_count *copy_count,
			   uint32_t leaving)
{
	bool keeps_all = false;

	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_node *node = &copy_count->nodes[i];

		if (node->id == leaving)
			keeps_all = node->keeps_all;
		else if (node->keeps_all && gives_evidence(node, leaving) &&
			 node->bad.count == 0)
			return false;
	}
	return keeps_all;
}

struct judging {
	uint32_t leaving;
	struct copy_count_removal removal;
};

static void judge_chunk(const struct copy_count *copy_count, uint64_t chunk,
			void *ctx)
{
	struct judging *j = ctx;
	const uint32_t copies = copies_elsewhere(copy_count, j->leaving, chunk);

	if (copies >= j->removal.needed_copies ||
	    !may_supply(copy_count, j->leaving, chunk))
		return;
	j->removal.short_count++;
	j->removal.last_count += copies == 0;
}

struct copy_count_removal
copy_count_judge_removal(const struct copy_count *copy_count, uint32_t leaving)
{
	struct judging j = {.leaving = leaving};
	bool answers = false, others_work = false, is_a_copy = true;
	bool is_unlinked = false, is_empty = false;
	uint32_t voter_count = 0, data_count = 0;

	for (uint32_t i = 0; i < copy_count->count; i++) {
		const struct copy_count_node *node = &copy_count->nodes[i];

		if (node->id == leaving) {
			answers = node->answers;
			is_unlinked = node->is_unlinked;
			is_empty = node->is_empty;
			is_a_copy = node->is_voter && !node->is_witness;
			continue;
		}
		voter_count += node->is_voter;
		if (node->is_witness)
			continue;
		data_count += node->is_voter;
		j.removal.answer_count += node->is_voter && node->answers;
		others_work |= node->is_voter && node->is_working;
		j.removal.complete_count += gives_evidence(node, leaving);
	}
	j.removal.needed_copies =
		answers && !is_unlinked ? voter_count / 2 + 1 : 1;
	/* A node that has no data, and no link to the leader, may always leave.
	 * Its removal lowers no count of copies (E4d). */
	if (answers && is_unlinked && is_empty) {
		j.removal.verdict = COPY_COUNT_MAY_LEAVE;
		return j.removal;
	}
	/* Normally each chunk needs copies on a majority of the nodes. But
	 * there may be fewer data nodes than a majority. A witness or learner
	 * may still leave then, because that removes no data node. It is enough
	 * that each data node has a copy. */
	if (!is_a_copy && data_count > 0 &&
	    data_count < j.removal.needed_copies)
		j.removal.needed_copies = data_count;
	each_listed(copy_count, judge_chunk, &j);
	j.removal.needs_store =
		copy_count->doubts_store && is_last_keeper(copy_count, leaving);
	const bool is_enough =
		!j.removal.needs_store &&
		j.removal.complete_count >= j.removal.needed_copies &&
		j.removal.short_count == 0;

	/* Wait while other nodes still check or repair their copies. If the
	 * leaving node answers, it must stay as a source for those repairs. */
	if (others_work && (answers || !is_enough))
		j.removal.verdict = COPY_COUNT_WAIT;
	else
		j.removal.verdict =
			is_enough ? COPY_COUNT_MAY_LEAVE : COPY_COUNT_MUST_STAY;
	return j.removal;
}
