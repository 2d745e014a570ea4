/* Grants, recalls and ends leases. */
#include "storaged/core/session/leases.h"

#include <sys/param.h>

#include "storaged/core/auth/permissions.h"
#include "storaged/core/command_fields.h"

/* Stands for the session of a waiting writer whose command has no session. */
#define NO_SESSION UINT64_MAX

#define AWAITED_LOOKS_MAX 256u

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

bool leases_find_file(struct kv *kv, uint64_t session, uint64_t ino,
		      struct hold *files)
{
	files->number = 0;
	while (hold_records_next(kv, files))
		if (files->of_files && files->session == session)
			return ino == 0 ||
			       hold_records_overlap(
				       kv, files->number,
				       &(struct hold_run){ino, ino});
	return false;
}

static bool awaits_break(const struct hold *hold)
{
	return (hold->shared || hold->of_files) && hold->recalled;
}

uint64_t leases_oldest_recall(struct kv *kv)
{
	struct hold lease = {.number = 0};
	uint64_t oldest = 0;

	while (hold_records_next(kv, &lease))
		if (awaits_break(&lease) &&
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

bool leases_claim(struct apply *a, const struct hold_run *runs, size_t count,
		  bool *yields)
{
	struct hold lease = {.number = 0};
	struct hold_run row;
	bool found = false;

	while (hold_records_next(a->kv, &lease)) {
		if (!lease.shared || lease.session == a->command->session)
			continue;
		for (size_t i = 0; i < count; i++) {
			if (!hold_records_run(a->kv, lease.number,
					      runs[i].first, &row) ||
			    row.first > runs[i].last)
				continue;
			leases_recall(a, &lease, MAX(row.first, runs[i].first));
			found = true;
			if (yields != NULL)
				*yields |= lease.yields;
			break;
		}
	}
	return found;
}

/* --- waiting writers (K16) --- */

static uint64_t writer_session(const struct command *command)
{
	return command_has_seq(command->op) ? command->session : NO_SESSION;
}

/* Advances *writer to the next record of a session that waits to change leased
 * inodes; start with number 0. Returns false at the end. */
static bool next_writer(struct kv *kv, struct hold *writer)
{
	while (hold_records_next(kv, writer))
		if (writer->waits)
			return true;
	return false;
}

static bool find_writer(struct apply *a, struct hold *writer)
{
	writer->number = 0;
	while (next_writer(a->kv, writer))
		if (writer->session == writer_session(a->command))
			return true;
	return false;
}

bool leases_hold_up(struct apply *a, const struct hold_run *runs, size_t count)
{
	struct hold writer;
	bool yields = false;
	const bool found = leases_claim(a, runs, count, &yields);

	if (!yields)
		return found;
	if (!find_writer(a, &writer)) {
		writer = (struct hold){.number = a->index,
				       .session = writer_session(a->command),
				       .waits = true};
		a->meta.hold_count++;
	}
	writer.heard_ts_ns = a->ts_ns;
	hold_records_save(a, &writer);
	for (size_t i = 0; i < count; i++)
		(void)hold_records_add(a, writer.number, runs[i]);
	return true;
}

void leases_let_pass(struct apply *a, const struct hold_run *runs, size_t count)
{
	struct hold writer;
	struct hold_run left;

	if (!find_writer(a, &writer))
		return;
	for (size_t i = 0; i < count; i++)
		(void)hold_records_remove(a, writer.number, runs[i]);
	if (!hold_records_run(a->kv, writer.number, 0, &left))
		hold_records_end(a, writer.number);
}

/* Returns the first inode at or after ino that another session waits for, or
 * UINT64_MAX if there is none. */
static uint64_t first_awaited(struct kv *kv, uint64_t session, uint64_t ino)
{
	struct hold writer = {.number = 0};
	struct hold_run row;
	uint64_t first = UINT64_MAX;

	while (next_writer(kv, &writer))
		if (writer.session != session &&
		    hold_records_run(kv, writer.number, ino, &row))
			first = MIN(first, MAX(row.first, ino));
	return first;
}

size_t leases_awaited(struct kv *kv, const struct hold *lease,
		      uint64_t inos[LEASES_AWAITED_MAX])
{
	struct hold_run row;
	uint64_t from = 0;
	size_t count = 0;

	for (uint32_t i = 0;
	     i < AWAITED_LOOKS_MAX && count < LEASES_AWAITED_MAX; i++) {
		const uint64_t ino = first_awaited(kv, lease->session, from);

		if (ino == UINT64_MAX ||
		    !hold_records_run(kv, lease->number, ino, &row))
			break;
		from = row.first;
		if (from <= ino) {
			inos[count++] = ino;
			from = (ino / LEASES_BLOCK + 1) * LEASES_BLOCK;
		}
	}
	return count;
}

/* --- taking and ending --- */

/* Adds a range of inode numbers to the lease, except those that other sessions
 * wait to change. Those are skipped, not removed afterwards: the lease may
 * include one of them already, and must keep it until the mount returns it. */
static void add_run(struct apply *a, struct hold *lease, struct hold_run run,
		    bool has_writers)
{
	while (run.first <= run.last) {
		const uint64_t awaited =
			has_writers ? first_awaited(a->kv, lease->session,
						    run.first)
				    : UINT64_MAX;
		const uint64_t end = MIN(awaited, run.last + 1);

		if (run.first < end)
			lease->row_count += (uint64_t)hold_records_add(
				a, lease->number,
				(struct hold_run){run.first, end - 1});
		run.first = end + 1;
	}
}

/* The command has just added inode numbers to `lease`. This function removes
 * those of them again that belong to the delegation `hold`. */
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
	const bool has_writers = first_awaited(a->kv, session, 0) != UINT64_MAX;
	struct hold lease, other = {.number = 0};
	struct reader r;

	if (!leases_find(a->kv, session, &lease)) {
		lease = (struct hold){
			.number = a->index, .session = session, .shared = true};
		a->meta.hold_count++;
	}
	if (lease.row_count >= LEASES_ROWS_MAX)
		return RFS_ERR_LIMIT;
	lease.yields |= a->command->yields;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		struct hold_run run = leases_read_run(&r);

		/* Future inode numbers are not leased. A command that creates
		 * an inode does not name its number, so it would recall
		 * nothing. */
		run.last = MIN(run.last, a->meta.next_ino - 1);
		add_run(a, &lease, run, has_writers);
	}
	while (hold_records_next(a->kv, &other))
		if (hold_is_exclusive(&other) && other.session != session)
			leave_held(a, &lease, other.number);
	hold_records_save(a, &lease);
	return RFS_ERR_OK;
}

/* delegations_admit() has already recalled other sessions' leases and
 * delegations of the file.
 *
 * If the session's own file delegation is being recalled, the file is not added
 * to it. The cluster could otherwise take the file away sooner than the session
 * expects.
 */
enum rfs_err leases_take_file(struct apply *a)
{
	const struct command *command = a->command;
	struct inode inode;
	struct hold files;
	enum rfs_err err = inode_load(a->kv, command->ino, &inode);

	if (!err && !inode_is(&inode, INODE_TYPE_REGULAR))
		err = RFS_ERR_INVALID;
	if (!err)
		err = permissions_write(a->kv, &command->user, &inode);
	if (err)
		return err;
	if (!leases_find_file(a->kv, command->session, 0, &files)) {
		files = (struct hold){.number = a->index,
				      .session = command->session,
				      .of_files = true};
		a->meta.hold_count++;
	}
	if (files.recalled)
		return RFS_ERR_LOCKED;
	if (files.row_count >= LEASES_FILE_ROWS_MAX)
		return RFS_ERR_LIMIT;
	files.row_count += (uint64_t)hold_records_add(
		a, files.number, (struct hold_run){inode.ino, inode.ino});
	hold_records_save(a, &files);
	/* Invalidates what other mounts have cached about the file. */
	apply_changed(a, inode.ino);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

enum rfs_err leases_return(struct apply *a)
{
	const uint64_t session = a->command->session;
	struct hold lease;
	struct reader r;

	if (a->command->flags & COMMAND_HOLD_FILES
		    ? !leases_find_file(a->kv, session, 0, &lease)
		    : !leases_find(a->kv, session, &lease))
		return RFS_ERR_OK;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0)
		lease.row_count += (uint64_t)hold_records_remove(
			a, lease.number, leases_read_run(&r));
	if ((a->command->flags & COMMAND_HOLD_END) ||
	    (lease.of_files && lease.row_count == 0)) {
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
		if (awaits_break(lease) && lease->recall_index <= index)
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
