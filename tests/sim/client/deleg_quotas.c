/* An administrator who sets quotas, and the checks of their usage. */
#include "tests/sim/client/deleg_quotas.h"

#include <inttypes.h>
#include <sys/param.h>

#include "common/list.h"
#include "storaged/core/record/overdraft.h"

#define SET_EVERY_NS (12 * NS_PER_SEC)

static struct world *world_of(const struct deleg_quotas *quotas)
{
	return quotas->history->world;
}

static bool load(const struct deleg_quotas *quotas, struct kv *kv, uint32_t at,
		 struct quota_usage *ledger)
{
	struct inode dir;

	return inode_load(kv, quotas->tops[at], &dir) == RFS_ERR_OK &&
	       quota_usage_of(kv, &dir, ledger) == RFS_ERR_OK;
}

/* --- setting --- */

static void set_one(void *ctx);

static void on_set(void *ctx, struct call *call)
{
	struct deleg_quotas *quotas = ctx;

	(void)call;
	port_after(quotas->admin->library->port,
		   world_exponential(world_of(quotas), SET_EVERY_NS), set_one,
		   quotas);
}

/* A limit is a little above or below the usage, so that programs reach it. */
static void limit_dir(struct deleg_quotas *quotas,
		      DistributedFs__FileRequest *request)
{
	struct world *world = world_of(quotas);
	const int64_t at = world_between(world, 0, quotas->top_count - 1);
	const struct quota_usage *seen = &quotas->seen[at];
	const int64_t files =
		(int64_t)seen->files + world_between(world, -2, 48);
	uint64_t *least = &quotas->least_files[at];

	request->ino = quotas->tops[at];
	request->length = (uint64_t)MAX(files, 1);
	request->offset = seen->bytes + (uint64_t)world_between(world, 0, 160);
	*least = *least ? MIN(*least, request->length) : request->length;
}

/* The owner of an object is the number of the change that made it. */
static void set_one(void *ctx)
{
	struct deleg_quotas *quotas = ctx;
	struct world *world = world_of(quotas);

	if (!quotas->admin->group->stalls)
		return;
	struct call *call = library_call(quotas->admin->library,
					 DISTRIBUTED_FS__FILE_OP__OP_SET_QUOTA);

	if (world_chance(world, 0.85)) {
		limit_dir(quotas, &call->request);
	} else {
		call->request.uid = quotas->history->change_count +
				    (uint32_t)world_between(world, 1, 8);
		call->request.offset = 2 * sizeof(uint32_t);
	}
	library_run(call, on_set, quotas);
}

void deleg_quotas_start(struct deleg_quotas *quotas)
{
	if (world_chance(world_of(quotas), 0.5))
		return;
	const bool is_shared = world_chance(world_of(quotas), 0.7);

	quotas->top_count = is_shared ? 1 : DELEG_QUOTA_DIRS;
	for (uint32_t at = 0; at < quotas->top_count; at++)
		quotas->tops[at] =
			is_shared ? RAFTFS_ROOT_INO : quotas->dirs[at];
	set_one(quotas);
}

/* --- checks --- */

/* The files or the bytes of a quota, now and at the last look. */
struct measure {
	uint64_t max, used, reserved, debt;
	uint64_t used_before, debt_before;
};

static bool is_beyond(struct measure m)
{
	const uint64_t new_debt = m.debt - MIN(m.debt, m.debt_before);

	return m.max > 0 && m.used + m.reserved > m.max + m.debt &&
	       (m.reserved > 0 || m.used > m.used_before + new_debt);
}

static bool is_exceeded(struct deleg_quotas *quotas, struct kv *kv, uint32_t at,
			const struct quota_usage *now)
{
	const struct quota_usage *seen = &quotas->seen[at];
	const struct measure files = {
		now->files_max,	     now->files,
		now->reserved.files, overdraft_sum(kv, now, OVERDRAFT_FILES),
		seen->files,	     quotas->file_debts[at]};
	const struct measure bytes = {
		now->bytes_max,	     now->bytes,
		now->reserved.bytes, overdraft_sum(kv, now, OVERDRAFT_BYTES),
		seen->bytes,	     quotas->byte_debts[at]};

	quotas->file_debts[at] = files.debt;
	quotas->byte_debts[at] = bytes.debt;
	return is_beyond(files) || is_beyond(bytes);
}

/* Usage may be above a limit that was lowered, and rise while it is counted. */
void deleg_quotas_inspect(struct deleg_quotas *quotas, struct kv *kv)
{
	struct quota_usage now;

	for (uint32_t at = 0; at < quotas->top_count; at++) {
		struct quota_usage *seen = &quotas->seen[at];

		if (!load(quotas, kv, at, &now))
			continue;
		if (seen->number == 0 || quota_usage_is_counting(seen) ||
		    seen->files_max != now.files_max ||
		    seen->bytes_max != now.bytes_max)
			*seen = now;
		if (is_exceeded(quotas, kv, at, &now))
			world_violate(world_of(quotas), 0, "quota-exceeded",
				      "directory %" PRIu64 " uses or reserves "
				      "more than its limit",
				      now.ino);
		*seen = now;
	}
}

static bool lies_in(const struct deleg_object *object, uint64_t top)
{
	return top == RAFTFS_ROOT_INO || top == object->dir;
}

/* Changes that may have taken a file out of the quota after the refusal. */
static uint64_t late_removals(const struct deleg_history *history, uint64_t top,
			      const struct deleg_change *refused)
{
	const struct deleg_change *change;
	uint64_t count = 0;

	for (uint32_t i = 0; i < history->object_count; i++)
		DL_FOREACH (history->objects[i].changes, change)
			count += lies_in(&history->objects[i], top) &&
				 change->kind >= DELEG_MOVE &&
				 (change->ended > refused->begun ||
				  change->err == RFS_ERR_UNKNOWN);
	return count;
}

/* Removals that were acknowledged before, and that wait in an outbox. */
static bool has_held_removal(const struct deleg_quotas *quotas, struct kv *kv,
			     uint64_t top, const struct deleg_change *refused)
{
	const struct deleg_history *history = quotas->history;
	const struct deleg_change *change;

	for (uint32_t i = 0; i < history->object_count; i++) {
		const struct deleg_object *object = &history->objects[i];

		DL_FOREACH (object->changes, change)
			if (lies_in(object, top) &&
			    change->kind == DELEG_REMOVE && change->was_held &&
			    change->err == RFS_ERR_OK &&
			    change->ended < refused->begun &&
			    deleg_mount_withholds(quotas->admin->group, kv,
						  object->dir, object->name))
				return true;
	}
	return false;
}

void deleg_quotas_refused(const struct deleg_quotas *quotas,
			  const struct deleg_object *object,
			  const struct deleg_change *change)
{
	struct world *world = world_of(quotas);
	struct quota_usage ledger;
	uint32_t node, at = 0;
	struct kv kv;

	world_cover(world, COVER_QUOTA_REFUSALS);
	while (at < quotas->top_count && !lies_in(object, quotas->tops[at]))
		at++;
	if (change->kind != DELEG_MAKE || !deleg_begin_read(world, &node, &kv))
		return;
	if (at == quotas->top_count || !load(quotas, &kv, at, &ledger) ||
	    ledger.files + late_removals(quotas->history, quotas->tops[at],
					 change) <
		    quotas->least_files[at] ||
	    has_held_removal(quotas, &kv, quotas->tops[at], change))
		world_violate(world, 0, "false-quota",
			      "%s cannot make %s, although there is room",
			      change->client, object->name);
	port_node_end_read(world, node, &kv);
}
