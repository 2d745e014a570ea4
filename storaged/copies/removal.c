/* Chooses how much the other nodes verify, and applies tally.h to the result.
 */
#include "storaged/copies/removal.h"

#include "storaged/core/query.h"

void removal_begin(struct census *census, uint32_t leaving, bool is_replaced)
{
	census_verify(census,
		      census_answers(census, leaving) && !is_replaced
			      ? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_RECENT
			      : DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_LEDGER,
		      leaving);
}

struct tally_removal removal_judge(struct census *census, struct kv *kv,
				   uint32_t leaving, bool is_replaced)
{
	census_refresh(census);
	struct tally_removal removal =
		tally_judge_removal(census_tally(census, kv), leaving);
	struct query_state state;

	if ((is_replaced && census_answers(census, leaving)) ||
	    (removal.verdict == TALLY_MUST_STAY &&
	     query_state(kv, &state) == RFS_ERR_OK && state.chunk_count == 0))
		removal.verdict = TALLY_MAY_LEAVE;
	return removal;
}
