/* Limits the rate at which this node adds bytes to the log, with a token
 * bucket. The "debt" is the bytes sent beyond that rate. It is measured as the
 * time that the allowed rate needs to send them. */
#include "storaged/core/copies/log_budget.h"

#include <sys/param.h>

#define COMMAND_BYTES 160u /* approximate size of an entry without data */

#define AMPLE_NS (250 * NS_PER_MS)
/* Commands are delayed when the debt exceeds this. */
#define BURST_NS (750 * NS_PER_MS)

#define SCARCE_AFTER_NS	     (1500 * NS_PER_MS)
#define SCARCE_FOR_NS	     (3600 * NS_PER_SEC)
#define SCARCE_BYTES_PER_SEC (8 * MIB)

/* Limits for the file data in one log entry while the node sends more than its
 * allowed rate (is in debt). Larger writes are stored as chunks, outside the
 * log.
 *
 * The limit is INLINE_FIRST_BYTES when the debt reaches AMPLE_NS. It halves
 * with each further INLINE_STEP_NS of debt, at most INLINE_STEPS times. At the
 * smallest limit, storing a chunk takes about as long as sending the data over
 * a slow link.
 */
#define INLINE_FIRST_BYTES (16 * KIB)
#define INLINE_STEP_NS	   (100 * NS_PER_MS)
#define INLINE_STEPS	   4

static uint64_t bytes_in(const struct log_budget *budget, int64_t ns)
{
	return budget->bytes_per_sec * (uint64_t)ns / (uint64_t)NS_PER_SEC;
}

static int64_t debt_ns(const struct log_budget *budget)
{
	if (budget->bytes_per_sec == 0)
		return 0;
	return (int64_t)(budget->debt_bytes * (uint64_t)NS_PER_SEC /
			 budget->bytes_per_sec);
}

/* Returns the highest value that the debt may reach. The debt is the time
 * needed, at the allowed rate, for the bytes that were sent beyond that rate.
 * Commands are delayed only by a debt above BURST_NS, and so only if
 * slows_writers is set. */
static int64_t debt_max_ns(const struct log_budget *budget)
{
	return BURST_NS + (budget->slows_writers ? LOG_BUDGET_DELAY_MAX_NS : 0);
}

void log_budget_update(struct log_budget *budget, uint64_t bytes_per_sec,
		       bool slows_writers, int64_t now_raw_ns)
{
	const int64_t passed_ns = MIN(MAX(now_raw_ns - budget->paid_raw_ns, 0),
				      BURST_NS + LOG_BUDGET_DELAY_MAX_NS);

	budget->debt_bytes -=
		MIN(bytes_in(budget, passed_ns), budget->debt_bytes);
	budget->paid_raw_ns = now_raw_ns;
	/* The debt is the bytes sent beyond the allowed rate. At a lower rate,
	 * these bytes would take longer to pay off, and commands would be
	 * delayed. So when the rate falls, the debt is reduced to take the same
	 * time as at the old rate. */
	const int64_t owed_ns = debt_ns(budget);
	const bool falls = bytes_per_sec < budget->bytes_per_sec;

	budget->bytes_per_sec = bytes_per_sec;
	budget->slows_writers = slows_writers;
	if (falls || owed_ns > debt_max_ns(budget))
		budget->debt_bytes = MIN(
			budget->debt_bytes,
			bytes_in(budget, MIN(owed_ns, debt_max_ns(budget))));
	if (debt_ns(budget) < AMPLE_NS)
		budget->ample_raw_ns = now_raw_ns;
	if (bytes_per_sec > SCARCE_BYTES_PER_SEC)
		budget->scarce_until_raw_ns = 0;
	else if (now_raw_ns - budget->ample_raw_ns > SCARCE_AFTER_NS)
		budget->scarce_until_raw_ns = now_raw_ns + SCARCE_FOR_NS;
}

uint64_t log_budget_inline_bytes(const struct log_budget *budget)
{
	const int64_t excess_ns = debt_ns(budget) - AMPLE_NS;

	if (excess_ns < 0)
		return UINT64_MAX;
	return INLINE_FIRST_BYTES >>
	       MIN(excess_ns / INLINE_STEP_NS, INLINE_STEPS);
}

int64_t log_budget_spend(struct log_budget *budget, uint64_t data_bytes)
{
	const int64_t delay_ns = MAX(debt_ns(budget) - BURST_NS, 0);

	budget->debt_bytes =
		MIN(budget->debt_bytes + COMMAND_BYTES + data_bytes,
		    bytes_in(budget, debt_max_ns(budget)));
	return delay_ns;
}

bool log_budget_is_scarce(const struct log_budget *budget)
{
	return budget->bytes_per_sec != 0 &&
	       budget->paid_raw_ns < budget->scarce_until_raw_ns;
}
