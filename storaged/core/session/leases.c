/* Grants, recalls and ends leases. */
#include "storaged/core/session/leases.h"

#include <sys/param.h>

#include "storaged/core/command_fields.h"

struct hold_run leases_read_run(struct reader *r)
{
	struct hold_run run;

	run.first = reader_u64le(r);
	run.last = reader_u64le(r);
	return run;
}

bool leases_find(struct kv *kv, uint64_t session, struct hold *lease)
{
	lease->number = 0;
	while (hold_records_next(kv, lease))
		if (lease->shared && lease->session == session)
			return true;
	return false;
}

uint64_t leases_oldest_recall(struct kv *kv)
{
	struct hold lease = {.number = 0};
	uint64_t oldest = 0;

	while (hold_records_next(kv, &lease))
		if (lease.shared && lease.recalled &&
		    (oldest == 0 || lease.recall_index < oldest))
			oldest = lease.recall_index;
	return oldest;
}

void leases_recall(struct apply *a, struct hold *lease, uint64_t wanted)
{
	if (lease->recalled && wanted != 0)
		return;
	if (!lease->recalled)
		lease->recall_index = a->index;
	lease->recalled = true;
	lease->wanted = wanted;
	hold_records_save(a, lease);
	a->effects->holds_recalled = true;
}

/* Take the numbers of an exclusive hold out of the runs that were just added.
 */
static void leave_held(struct apply *a, struct hold *lease, uint64_t hold)
{
	struct hold_run held;
	struct reader r;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		struct hold_run run = leases_read_run(&r);

		while (run.first <= run.last &&
		       hold_records_run(a->kv, hold, run.first, &held) &&
		       held.first <= run.last) {
			lease->row_count += (uint64_t)hold_records_remove(
				a, lease->number, held);
			run.first = held.last + 1;
		}
	}
}

enum rfs_err leases_take(struct apply *a)
{
	const uint64_t session = a->command->session;
	struct hold lease, other = {.number = 0};
	struct reader r;

	if (!leases_find(a->kv, session, &lease)) {
		lease = (struct hold){
			.number = a->index, .session = session, .shared = true};
		a->meta.hold_count++;
	}
	if (lease.row_count >= LEASES_ROWS_MAX)
		return RFS_ERR_LIMIT;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		struct hold_run run = leases_read_run(&r);

		/* A command that makes an inode does not name its number. */
		run.last = MIN(run.last, a->meta.next_ino - 1);
		if (run.first <= run.last)
			lease.row_count += (uint64_t)hold_records_add(
				a, lease.number, run);
	}
	while (hold_records_next(a->kv, &other))
		if (!other.shared && other.session != HOLD_ENDED &&
		    other.session != session)
			leave_held(a, &lease, other.number);
	hold_records_save(a, &lease);
	return RFS_ERR_OK;
}

enum rfs_err leases_return(struct apply *a)
{
	struct hold lease;
	struct reader r;

	if (!leases_find(a->kv, a->command->session, &lease))
		return RFS_ERR_OK;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0)
		lease.row_count += (uint64_t)hold_records_remove(
			a, lease.number, leases_read_run(&r));
	if (a->command->flags & COMMAND_HOLD_END) {
		hold_records_end(a, lease.number);
		return RFS_ERR_OK;
	}
	if (lease.wanted != 0 &&
	    !hold_records_overlap(
		    a->kv, lease.number,
		    &(struct hold_run){lease.wanted, lease.wanted}))
		lease.recalled = false;
	hold_records_save(a, &lease);
	return RFS_ERR_OK;
}

bool leases_next_overdue(struct kv *kv, uint64_t index, struct hold *lease)
{
	while (hold_records_next(kv, lease))
		if (lease->shared && lease->recalled &&
		    lease->recall_index <= index)
			return true;
	return false;
}

enum rfs_err leases_break(struct apply *a)
{
	struct hold lease = {.number = 0};

	while (leases_next_overdue(a->kv, command_log_index(a->command),
				   &lease)) {
		hold_records_end(a, lease.number);
		a->result->value++;
	}
	return RFS_ERR_OK;
}
