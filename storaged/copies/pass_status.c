/* Copies a pass into its message. */
#include "storaged/copies/pass_status.h"

#include "common/os/clock.h"

void pass_status(const struct pass *pass, const struct pass_limits *limits,
		 DistributedFs__ScrubPass *status)
{
	const int64_t wall_ns = clock_wall_ns();

	distributed_fs__scrub_pass__init(status);
	status->number = pass->number;
	status->running = pass->state != PASS_IDLE;
	status->hurried = pass->state == PASS_HURRIED;
	status->done_bytes = pass->done_bytes;
	status->total_bytes = pass->total_bytes;
	status->bad = pass->bad_count;
	status->has_ended = pass->has_ended;
	status->age_ns = pass_age_ns(pass, wall_ns);
	status->took_ns = pass->last_took_ns;
	status->last_bytes = pass->last_bytes;
	status->last_bad = pass->last_bad_count;
	status->interval_ns = limits->interval_ns;
	status->overdue = pass_is_overdue(pass, limits, wall_ns);
}
