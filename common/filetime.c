/* How the shift of file time moves. */
#include "common/filetime.h"

struct filetime filetime_advance(struct filetime time, int64_t elapsed_ns)
{
	const int64_t most_ns = elapsed_ns / (PPB / FILETIME_SLEW_PPB);
	const int64_t left_ns = time.target_ns - time.shift_ns;

	if (most_ns <= 0)
		return time;
	if (left_ns > most_ns)
		time.shift_ns += most_ns;
	else if (left_ns < -most_ns)
		time.shift_ns -= most_ns;
	else
		time.shift_ns = time.target_ns;
	return time;
}

/* At a cold start the stamps jump to the wall clock. A positive shift would
 * then count twice, so the gap between the stamps uses it up. If there was no
 * jump, file time is late until the new leader steps it forward. */
struct filetime filetime_enter_epoch(struct filetime time, int64_t elapsed_ns)
{
	int64_t used_ns = elapsed_ns - 1;

	if (time.shift_ns <= 0)
		return filetime_advance(time, elapsed_ns);
	if (used_ns > time.shift_ns)
		used_ns = time.shift_ns;
	time.shift_ns -= used_ns;
	time.target_ns = time.shift_ns;
	return time;
}

void filetime_aim(struct filetime *time, int64_t target_ns, bool step_back)
{
	time->target_ns = target_ns;
	if (step_back || target_ns - time->shift_ns > FILETIME_STEP_NS)
		time->shift_ns = target_ns;
}

int64_t filetime_at(struct filetime time, int64_t asof_ts_ns, int64_t ts_ns)
{
	time = filetime_advance(time, ts_ns - asof_ts_ns);
	return units_add_sat(ts_ns, time.shift_ns);
}
