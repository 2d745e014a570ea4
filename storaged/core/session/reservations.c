/* Reserves room in quotas for directory delegations ("holds"), and subtracts
 * each delegated change from that room. Recalls the delegations when another
 * command needs the room. */
#include "storaged/core/session/reservations.h"

#include <sys/param.h>

#include "storaged/core/command_fields.h"
#include "storaged/core/query.h"
#include "storaged/core/record/deferred.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/session/delegations.h"

/* --- which directories may be delegated while quotas exist --- */

bool reservations_are_counting(const struct apply *a)
{
	return a->meta.quota_count > 0 &&
	       (!a->meta.bounded || deferred_has(a->kv, DEFERRED_DIR) ||
		deferred_has(a->kv, DEFERRED_USER) ||
		deferred_has(a->kv, DEFERRED_RECOUNT));
}

struct search {
	struct kv *kv;
	uint64_t quota;
	uint32_t left;
	bool found;
};

static bool look_at_name(void *ctx, const struct query_name *name)
{
	struct search *search = ctx;
	struct inode inode;

	search->found =
		inode_load(search->kv, name->ino, &inode) == RFS_ERR_OK &&
		!inode_is(&inode, INODE_TYPE_DIR) &&
		quota_usage_number(search->kv, &inode) != search->quota;
	return !search->found && --search->left > 0;
}

bool reservations_has_foreign_file(struct kv *kv, const struct inode *dir,
				   uint64_t cookie)
{
	struct search search = {.kv = kv,
				.quota = quota_usage_number(kv, dir),
				.left = DELEGATIONS_NAMES_MAX};
	bool end;

	return query_readdir(kv, dir->ino, cookie, look_at_name, &search,
			     &end) == RFS_ERR_OK &&
	       search.found;
}

static enum rfs_err refuse(struct apply *a, enum reservations_obstacle obstacle)
{
	a->result->value = obstacle;
	return RFS_ERR_NOTSUP;
}

enum rfs_err reservations_admit_hold(struct apply *a)
{
	const uint64_t names_max =
		MAX(DELEGATIONS_DIR_MAX, command_reach(a->command).names_max);
	struct inode dir;

	if (inode_load(a->kv, a->command->ino, &dir) != RFS_ERR_OK ||
	    !inode_is(&dir, INODE_TYPE_DIR))
		return RFS_ERR_OK;
	if (dir.size_bytes > names_max)
		return refuse(a, RESERVATIONS_TOO_MANY_NAMES);
	if (reservations_are_counting(a))
		return refuse(a, RESERVATIONS_COUNTING);
	if (a->meta.quota_count > 0 &&
	    reservations_has_foreign_file(a->kv, &dir,
					  command_cookie(a->command)))
		return refuse(a, RESERVATIONS_FOREIGN_FILE);
	return RFS_ERR_OK;
}

/* --- reserving --- */

/* The figures of a quota and of a request for one resource: files or bytes. */
struct measure {
	uint64_t max; /* the quota's limit; 0 if there is none */
	uint64_t taken;
	uint64_t needed;
	uint64_t step;
	/* The amount that is reported as granted if there is no limit. */
	uint64_t any;
};

/* Computes how much room to reserve for a delegation. Returns false if less
 * room is left than is needed. Half of the free room stays for other sessions,
 * so that they must recall the delegation only when the quota is nearly full.
 */
static bool grant(const struct measure *m, bool is_first, uint64_t *granted)
{
	const uint64_t room = m->max > m->taken ? m->max - m->taken : 0;

	*granted = 0;
	if (m->max == 0 || (m->needed == 0 && !is_first))
		return true;
	*granted = MAX(m->needed, MIN(room / 2, m->step));
	return m->needed <= room && m->needed < m->any;
}

static enum rfs_err reserve(struct apply *a, struct quota_usage *ledger)
{
	const uint64_t hold = a->command->target;
	const struct command_need need = command_need(a->command);
	struct quota_usage_reserved *reserved = &ledger->reserved;
	const struct measure files = {
		ledger->files_max, ledger->files + reserved->files, need.files,
		RESERVATIONS_STEP_FILES, RESERVATIONS_ANY_FILES};
	const struct measure bytes = {
		ledger->bytes_max, ledger->bytes + reserved->bytes, need.bytes,
		RESERVATIONS_STEP_BYTES, RESERVATIONS_ANY_BYTES};
	struct reservation left = {ledger->kind, ledger->number, 0, 0};
	const bool is_first = !reservation_load(a->kv, hold, &left);
	uint64_t more_files, more_bytes;

	if (a->ts_ns < reserved->closed_until_ts_ns ||
	    !grant(&files, is_first, &more_files) ||
	    !grant(&bytes, is_first, &more_bytes))
		return RFS_ERR_DQUOT;
	if (is_first && reservation_count(a->kv, hold) == RESERVATIONS_MAX)
		return RFS_ERR_NOSPC;
	left.files += more_files;
	left.bytes += more_bytes;
	reservation_save(a->kv, hold, &left);
	reserved->files += more_files;
	reserved->bytes += more_bytes;
	reserved->hold_count += is_first;
	reserved->closed_until_ts_ns = 0;
	quota_usage_save(a->kv, ledger);
	a->result->value = (files.max ? more_files : files.any)
				   << RESERVATIONS_BYTES_BITS |
			   (bytes.max ? more_bytes : bytes.any);
	return RFS_ERR_OK;
}

enum rfs_err reservations_make(struct apply *a)
{
	const struct command *command = a->command;
	const enum quota_usage_kind kind = command->flags & COMMAND_QUOTA_USER
						   ? QUOTA_USAGE_USER
						   : QUOTA_USAGE_DIR;
	struct quota_usage ledger;
	uint64_t done;
	enum rfs_err err = delegations_check(a->kv, command->target,
					     command->session, &done);

	if (err)
		return err;
	err = quota_usage_load(a->kv, kind, command_need(command).quota,
			       &ledger);
	if (err != RFS_ERR_NOENT)
		return err ? err : reserve(a, &ledger);
	a->result->value = UINT64_MAX;
	return RFS_ERR_OK;
}

/* --- paying --- */

/* Loads the quota that *amount names into *ledger. Sets amount->files to 0 if
 * that quota does not limit files, and likewise amount->bytes. Returns false if
 * the quota does not exist, or if both amounts are now 0. */
static bool limit(struct kv *kv, struct reservation *amount,
		  struct quota_usage *ledger)
{
	if (quota_usage_load(kv, amount->kind, amount->number, ledger))
		return false;
	if (ledger->files_max == 0)
		amount->files = 0;
	if (ledger->bytes_max == 0)
		amount->bytes = 0;
	return amount->files > 0 || amount->bytes > 0;
}

static bool can_pay(struct kv *kv, uint64_t hold,
		    struct reservation_price *price)
{
	struct quota_usage ledger;

	for (size_t i = 0; i < price->count; i++)
		if (limit(kv, &price->amounts[i], &ledger) &&
		    !reservation_covers(kv, hold, &price->amounts[i]))
			return false;
	return true;
}

static void pay(struct kv *kv, uint64_t hold, struct reservation *amount)
{
	struct reservation left = *amount;
	struct quota_usage ledger;

	if (!limit(kv, amount, &ledger) || !reservation_load(kv, hold, &left))
		return;
	left.files -= amount->files;
	left.bytes -= amount->bytes;
	reservation_save(kv, hold, &left);
	ledger.reserved.files -= amount->files;
	ledger.reserved.bytes -= amount->bytes;
	quota_usage_save(kv, &ledger);
}

enum rfs_err reservations_run_part(struct apply *a, uint64_t hold)
{
	if (a->meta.quota_count == 0)
		return a->run(a);
	struct reservation_price price =
		reservation_price_of(a->kv, a->command);

	a->is_prepaid = price.grows && can_pay(a->kv, hold, &price);
	const enum rfs_err err = a->run(a);

	for (size_t i = 0; a->is_prepaid && !err && i < price.count; i++)
		pay(a->kv, hold, &price.amounts[i]);
	a->is_prepaid = false;
	return err;
}

/* --- recalling --- */

static bool recall_named(struct apply *a, uint64_t dir, struct bytes name)
{
	struct dirent_place place;

	return dirent_find(a->kv, dir, name, &place) == RFS_ERR_OK &&
	       delegations_recall_own(a, place.ino);
}

enum rfs_err reservations_admit_move(struct apply *a)
{
	const struct command *command = a->command;
	struct inode from, to;

	if (command->op != COMMAND_RENAME || a->meta.hold_count == 0 ||
	    a->meta.quota_count == 0 ||
	    inode_load(a->kv, command->ino, &from) != RFS_ERR_OK ||
	    inode_load(a->kv, command->target, &to) != RFS_ERR_OK ||
	    quota_usage_number(a->kv, &from) == quota_usage_number(a->kv, &to))
		return RFS_ERR_OK;
	return recall_named(a, from.ino, command->name) ||
			       recall_named(a, to.ino, command->target_name)
		       ? RFS_ERR_HELD
		       : RFS_ERR_OK;
}

static void recall_from(struct apply *a, enum quota_usage_kind kind,
			uint64_t number)
{
	const struct reservation any = {.kind = kind, .number = number};
	struct quota_usage ledger;
	uint64_t hold = 0;

	if (number == 0 || quota_usage_load(a->kv, kind, number, &ledger))
		return;
	ledger.reserved.closed_until_ts_ns = a->ts_ns + RESERVATIONS_PAUSE_NS;
	quota_usage_save(a->kv, &ledger);
	while (reservation_next_hold(a->kv, &hold))
		if (reservation_covers(a->kv, hold, &any))
			delegations_recall_one(a, hold);
}

void reservations_recall(struct apply *a)
{
	recall_from(a, QUOTA_USAGE_DIR, a->awaited_quota);
	recall_from(a, QUOTA_USAGE_USER, a->awaited_uid);
}
