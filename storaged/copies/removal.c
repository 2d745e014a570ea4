/* Chooses how much the other nodes verify, and applies copy_count.h to the
 * result.
 */
#include "storaged/copies/removal.h"

#include "storaged/core/query.h"

/* The successor of a witness may be one too, and then fetches nothing. */
static bool hands_data_on(const struct bad_chunks_collect *collect,
			  uint32_t leaving, bool is_replaced)
{
	return is_replaced && bad_chunks_collect_answers(collect, leaving) &&
	       !bad_chunks_collect_is_witness(collect, leaving);
}

void removal_begin(struct bad_chunks_collect *collect, uint32_t leaving,
		   bool is_replaced)
{
	bad_chunks_collect_verify(
		collect,
		bad_chunks_collect_answers(collect, leaving) &&
				!hands_data_on(collect, leaving, is_replaced)
			? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_RECENT
			: DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_LEDGER,
		leaving);
}

struct copy_count_removal removal_judge(struct bad_chunks_collect *collect,
					struct kv *kv, uint32_t leaving,
					bool is_replaced, bool is_unlinked)
{
	bad_chunks_collect_refresh(collect);
	struct copy_count copy_count = *bad_chunks_collect_copies(collect, kv);

	for (uint32_t i = 0; i < copy_count.count; i++)
		if (copy_count.nodes[i].id == leaving)
			copy_count.nodes[i].is_unlinked = is_unlinked;
	struct copy_count_removal removal =
		copy_count_judge_removal(&copy_count, leaving);
	struct query_state state;

	if ((hands_data_on(collect, leaving, is_replaced) &&
	     !removal.needs_store) ||
	    (removal.verdict == COPY_COUNT_MUST_STAY &&
	     query_state(kv, &state) == RFS_ERR_OK && state.chunk_count == 0))
		removal.verdict = COPY_COUNT_MAY_LEAVE;
	/* Its next answer may say that it is empty. */
	if (removal.verdict == COPY_COUNT_MUST_STAY && is_unlinked &&
	    bad_chunks_collect_answers(collect, leaving) &&
	    !bad_chunks_collect_is_fresh(collect, leaving))
		removal.verdict = COPY_COUNT_WAIT;
	return removal;
}
