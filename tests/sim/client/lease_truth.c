/* Compares the tree after each entry with the tree before it. */
#include "tests/sim/client/lease_truth.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "storaged/core/query.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/hold_records.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/session_record.h"
#include "tests/sim/clocks.h"
#include "tests/unit/storaged/memkv.h"

/* A command that a lease has held up. */
struct lease_wait {
	struct lease_wait *prev, *next;
	uint64_t session;
	uint64_t ino;
	int64_t ts_ns;
	uint32_t lessee_count; /* after the last entry */
};

struct lease_inode {
	struct table_link link;
	struct lease_inode *prev, *next; /* until it is erased */
	uint64_t ino;
	struct inode shown;
	struct lease_history versions;
};

const char *lease_truth_dir_name(uint32_t dir)
{
	static const char *const names[LEASE_DIRS] = {PORT_EXPORT, "d1", "d2"};

	return names[dir];
}

const char *lease_truth_name(uint32_t place)
{
	static const char *const names[LEASE_NAMES] = {"a", "b", "c"};

	return names[place % LEASE_NAMES];
}

/* --- histories --- */

/* False: it has this value already. */
static bool note(struct lease_history *history, uint64_t index, uint64_t value)
{
	const size_t count = history->count;

	if (value == (count > 0 ? history->changes[count - 1].value : 0))
		return false;
	history->changes = realloc(history->changes,
				   (count + 1) * sizeof(*history->changes));
	CHECK(history->changes != NULL);
	history->changes[history->count++] =
		(struct lease_change){index, value};
	return true;
}

static bool had(const struct lease_history *history, uint64_t value,
		uint64_t since)
{
	for (size_t i = history->count; i-- > 0;) {
		if (history->changes[i].value == value)
			return true;
		if (history->changes[i].index <= since)
			return false;
	}
	return value == 0;
}

bool lease_truth_had_version(const struct lease_truth *truth, uint64_t ino,
			     uint64_t version, uint64_t since)
{
	const struct lease_inode *inode = table_find(&truth->inodes, ino);

	return inode != NULL && had(&inode->versions, version, since);
}

bool lease_truth_had_name(const struct lease_truth *truth, uint32_t place,
			  uint64_t ino, uint64_t since)
{
	return had(&truth->names[place], ino, since);
}

/* --- holds of both kinds --- */

/* The session other than this one that has the inode in that way; 0: none. */
static uint64_t other_holder(struct lease_truth *truth, uint64_t ino,
			     uint64_t session, bool shared)
{
	struct hold hold = {.number = 0};

	while (hold_records_next(&truth->kv, &hold))
		if (hold.session != HOLD_ENDED && hold.session != session &&
		    !hold.waits && hold.shared == shared &&
		    delegations_have(&truth->kv, hold.number, ino))
			return hold.session;
	return 0;
}

bool lease_truth_is_held(struct lease_truth *truth, uint64_t ino,
			 uint64_t session)
{
	return other_holder(truth, ino, session, false) != 0;
}

/* Also the numbers that a hold has for new inodes must not be leased. */
static void check_apart(struct lease_truth *truth, const struct hold *hold)
{
	struct hold_run run = {.last = 0};

	while (hold_records_run(&truth->kv, hold->number, run.last + 1, &run)) {
		struct hold lease = {.number = 0};

		while (hold_records_next(&truth->kv, &lease))
			if (lease.shared && lease.session != hold->session &&
			    hold_records_overlap(&truth->kv, lease.number,
						 &run))
				world_violate(
					truth->world, 0, "leased-held",
					"hold %ju and lease %ju share one of "
					"the inodes %ju to %ju",
					(uintmax_t)hold->number,
					(uintmax_t)lease.number,
					(uintmax_t)run.first,
					(uintmax_t)run.last);
	}
}

/* --- waiting writers --- */

/* Leases of other sessions that have the inode. */
static uint32_t count_lessees(struct lease_truth *truth, uint64_t ino,
			      uint64_t session, bool *yields)
{
	struct hold hold = {.number = 0};
	uint32_t count = 0;

	*yields = false;
	while (hold_records_next(&truth->kv, &hold)) {
		if (!hold.shared || hold.session == session ||
		    !delegations_have(&truth->kv, hold.number, ino))
			continue;
		count++;
		*yields |= hold.yields;
	}
	return count;
}

/* Any change of the session that passes may be the one that has waited. */
static bool still_waits(struct lease_truth *truth,
			const struct lease_wait *wait,
			const struct machine_result *result)
{
	struct session session;

	return (result->session != wait->session ||
		result->err == RFS_ERR_HELD) &&
	       result->ts_ns - wait->ts_ns <= HOLD_WRITER_SILENCE_NS &&
	       sessions_load(&truth->kv, wait->session, &session) == RFS_ERR_OK;
}

static void check_waits(struct lease_truth *truth,
			const struct machine_result *result)
{
	struct lease_wait *wait, *next;
	bool yields;

	DL_FOREACH_SAFE (truth->waits, wait, next) {
		if (!still_waits(truth, wait, result)) {
			DL_DELETE(truth->waits, wait);
			free(wait);
			continue;
		}
		const uint32_t count =
			count_lessees(truth, wait->ino, wait->session, &yields);

		if (result->op == COMMAND_LEASE)
			world_cover(truth->world, COVER_WRITERS_FIRST);
		if (count > wait->lessee_count)
			world_violate(truth->world, 0, "writer-passed",
				      "entry %ju leases inode %ju, for which "
				      "session %ju waits",
				      (uintmax_t)truth->index,
				      (uintmax_t)wait->ino,
				      (uintmax_t)wait->session);
		wait->lessee_count = count;
	}
}

static void note_wait(struct lease_truth *truth,
		      const struct machine_entry *entry,
		      const struct machine_result *result)
{
	const struct command *command = &truth->command;
	bool yields;

	if (result->wait != MACHINE_WAIT_LEASE)
		return;
	CHECK(command_decode(entry->command.data, entry->command.bytes,
			     &truth->command) == RFS_ERR_OK);
	const uint32_t count =
		count_lessees(truth, command->ino, command->session, &yields);

	if (!yields)
		return;
	struct lease_wait *wait = malloc(sizeof(*wait));

	CHECK(wait != NULL);
	*wait = (struct lease_wait){.session = command->session,
				    .ino = command->ino,
				    .ts_ns = result->ts_ns,
				    .lessee_count = count};
	DL_APPEND(truth->waits, wait);
}

/* --- entries --- */

/* Access times may be old. */
static bool looks_same(const struct inode *a, const struct inode *b)
{
	return a->version == b->version && a->mode == b->mode &&
	       a->nlink == b->nlink && a->uid == b->uid && a->gid == b->gid &&
	       a->size_bytes == b->size_bytes &&
	       a->allocated_bytes == b->allocated_bytes &&
	       a->mtime_ns == b->mtime_ns && a->ctime_ns == b->ctime_ns &&
	       a->xattr_bytes == b->xattr_bytes && a->traits == b->traits;
}

/* Nothing is lent of an inode without a name, so it may end at any time. */
static bool follow_inode(struct lease_truth *truth, struct lease_inode *inode,
			 const struct machine_result *result)
{
	struct inode now = {.version = 0};

	if (query_getattr(&truth->kv, inode->ino, &now) != RFS_ERR_OK)
		DL_DELETE(truth->living, inode);
	if (looks_same(&now, &inode->shown))
		return false;
	if (inode->shown.nlink > 0 &&
	    other_holder(truth, inode->ino, result->session, true) != 0)
		world_violate(truth->world, 0, "leased-change",
			      "entry %ju (op %d) changes the leased inode %ju",
			      (uintmax_t)truth->index, result->op,
			      (uintmax_t)inode->ino);
	inode->shown = now;
	(void)note(&inode->versions, truth->index, now.version);
	return true;
}

/* The inode that the name means; 0: none. It is followed from now on. */
static uint64_t discover(struct lease_truth *truth, uint64_t dir,
			 const char *name)
{
	struct inode found;

	if (query_lookup(&truth->kv, dir,
			 (struct bytes){(const uint8_t *)name, strlen(name)},
			 &found) != RFS_ERR_OK)
		return 0;
	if (table_find(&truth->inodes, found.ino) != NULL)
		return found.ino;
	struct lease_inode *inode = calloc(1, sizeof(*inode));

	CHECK(inode != NULL);
	inode->ino = found.ino;
	inode->shown = found;
	(void)note(&inode->versions, truth->index, found.version);
	CHECK(table_add(&truth->inodes, inode, &inode->link, &inode->ino));
	DL_APPEND(truth->living, inode);
	return found.ino;
}

static bool follow_tree(struct lease_truth *truth,
			const struct machine_result *result)
{
	struct lease_inode *inode, *next;
	bool changed = false;

	DL_FOREACH_SAFE (truth->living, inode, next)
		changed |= follow_inode(truth, inode, result);
	for (uint32_t dir = 0; dir < LEASE_DIRS; dir++)
		if (truth->dirs[dir] == 0)
			truth->dirs[dir] = discover(
				truth, dir == 0 ? INODE_ROOT : truth->dirs[0],
				lease_truth_dir_name(dir));
	for (uint32_t place = 0; place < LEASE_PLACES; place++)
		changed |=
			note(&truth->names[place], truth->index,
			     discover(truth, truth->dirs[place / LEASE_NAMES],
				      lease_truth_name(place)));
	return changed;
}

/* K6: even the slowest mount has counted its time before its lease is broken.
 */
static void check_break(struct lease_truth *truth,
			const struct machine_result *result)
{
	const uint64_t oldest = leases_oldest_recall(&truth->kv);
	const int64_t age_ns = truth->world->now_ns - truth->recall_ns;

	if (oldest == truth->recall_index)
		return;
	if (result->op == COMMAND_LEASE_BREAK &&
	    age_ns - units_scale_ppb(age_ns, CLOCKS_ODD_PPB) < LEASES_LAPSE_NS)
		world_violate(truth->world, 0, "broken-early",
			      "a lease is broken %jd ns after its recall",
			      (intmax_t)age_ns);
	truth->recall_index = oldest;
	truth->recall_ns = oldest == truth->index ? truth->world->now_ns : 0;
}

static void on_applied(void *ctx, const struct machine_entry *entry)
{
	struct lease_truth *truth = ctx;
	struct machine_entry part = *entry;
	struct machine_effects effects;
	struct machine_result result;
	struct hold hold = {.number = 0};

	if (entry->index <= truth->index)
		return;
	do {
		CHECK(machine_apply(truth->machine, &truth->kv, &part, &result,
				    &effects) == RFS_ERR_OK);
		part.part = effects.next_part;
		part.part_at = effects.next_at;
	} while (part.part != 0);
	truth->index = entry->index;
	world_trace(truth->world, 0, "entry %ju: op %d of session %ju: %s",
		    (uintmax_t)entry->index, result.op,
		    (uintmax_t)result.session, rfs_err_name(result.err));
	if (result.op == COMMAND_LEASE_BREAK)
		world_cover(truth->world, COVER_LEASE_BREAKS);
	check_break(truth, &result);
	check_waits(truth, &result);
	note_wait(truth, entry, &result);
	while (delegations_next(&truth->kv, &hold))
		check_apart(truth, &hold);
	if (follow_tree(truth, &result) || effects.changed_all)
		truth->changed(truth->ctx);
}

void lease_truth_start(struct lease_truth *truth, struct world *world)
{
	truth->world = world;
	truth->memkv = memkv_new_plain();
	memkv_begin(truth->memkv, &truth->kv);
	CHECK(machine_new(&truth->machine) == RFS_ERR_OK);
	port_node_on_apply(world, on_applied, truth);
}
