/* Computes the "shift" at each log entry: the offset from the log's internal
 * time to cluster time, which users see. Also applies the commands that steer
 * the shift. */
#include "storaged/core/time/entrytime.h"

#include <stdlib.h>

#include "storaged/core/command_fields.h"

void entrytime_advance(struct apply *a, const struct machine_entry *entry)
{
	const int64_t elapsed_ns = entry->ts_ns - a->meta.ts_ns;
	struct filetime *time = &a->meta.filetime;

	if (entry->epoch == a->meta.epoch) {
		*time = filetime_advance(*time, elapsed_ns);
	} else {
		*time = filetime_enter_epoch(*time, elapsed_ns);
		a->effects->time_shifted = true;
	}
}

enum rfs_err entrytime_shift(struct apply *a)
{
	if (command_time_epoch(a->command) != a->meta.epoch)
		return RFS_ERR_STALE;
	filetime_aim(&a->meta.filetime, command_time_shift_ns(a->command),
		     a->command->flags & COMMAND_STEP_BACK);
	a->effects->time_shifted = true;
	return RFS_ERR_OK;
}

enum rfs_err entrytime_steer(struct apply *a)
{
	struct filetime_order order;
	enum rfs_err err = filetime_order_decode(a->command->data, &order);

	if (err)
		return err;
	if (command_time_epoch(a->command) != a->meta.epoch)
		return RFS_ERR_STALE;
	a->effects->time_shifted = true;
	return filetime_steer(&a->meta.filetime, a->ts_ns, &order);
}

void entrytime_follow(struct meta *meta, const struct machine_entry *entry)
{
	struct machine_effects effects = {.time_shifted = false};
	struct command command;
	struct apply a = {.meta = *meta,
			  .command = &command,
			  .ts_ns = entry->ts_ns,
			  .effects = &effects};

	entrytime_advance(&a, entry);
	if (entry->command.bytes == 0 ||
	    command_decode(entry->command.data, entry->command.bytes,
			   &command) != RFS_ERR_OK)
		command.op = COMMAND_NOOP;
	if (command.op == COMMAND_SHIFT_TIME)
		(void)entrytime_shift(&a);
	if (command.op == COMMAND_STEER_TIME)
		(void)entrytime_steer(&a);
	meta->filetime = a.meta.filetime;
	meta->applied_index = entry->index;
	meta->epoch = entry->epoch;
	meta->ts_ns = entry->ts_ns;
}

/* The offset from log time to cluster time may follow a piecewise linear
 * function, time->line. Its last segment has only the long-term rate. The
 * earlier segments also slew an error away. So take the offset's change from
 * now until the last segment begins, and subtract what the long-term rate
 * contributes. The rest is the error that remains to be slewed. */
int64_t entrytime_unslewed_ns(const struct filetime *time)
{
	const struct shiftline *line = &time->line;
	const int64_t end_ns = line->bend_ts_ns[SHIFTLINE_BENDS - 1];

	if (line->serial == 0 || end_ns <= time->ts_ns)
		return llabs(time->target_ns - time->shift_ns);
	const int64_t cruised_ns = (end_ns - time->ts_ns) / NS_PER_MS *
				   line->rate_ppb[SHIFTLINE_BENDS] /
				   (PPB / NS_PER_MS);

	return llabs(shiftline_at(line, end_ns) - time->shift_ns - cruised_ns);
}
