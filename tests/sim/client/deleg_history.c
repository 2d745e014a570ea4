/* Evidence about each change from reads, and the checks against its fate. */
#include "tests/sim/client/deleg_history.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"

#define NEVER UINT64_MAX

static const char *const kind_names[DELEG_KINDS] = {"make", "chown", "append",
						    "move", "remove"};

static void violate(const struct deleg_history *history, const char *invariant,
		    const struct deleg_change *change, const char *what,
		    const char *whom)
{
	world_violate(history->world, 0, invariant,
		      "change %" PRIu32 " (%s by %s, %s%s) %s %s",
		      change->number, kind_names[change->kind], change->client,
		      rfs_err_name(change->err),
		      change->was_held ? ", held" : "", what, whom);
}

static bool was_refused(const struct deleg_change *change)
{
	return change->err != RFS_ERR_OK && change->err != RFS_ERR_UNKNOWN;
}

/* The first change of this kind that may take effect. */
static struct deleg_change *find(const struct deleg_object *object,
				 enum deleg_kind kind)
{
	struct deleg_change *change;

	DL_FOREACH (object->changes, change)
		if (change->kind == kind && !was_refused(change))
			return change;
	return NULL;
}

/* --- reads --- */

static void note(struct deleg_history *history, const struct deleg_read *read,
		 struct deleg_change *change, bool seen)
{
	const uint64_t now = deleg_history_now(history);

	if (read->is_final)
		change->fate = seen ? DELEG_PRESENT : DELEG_ABSENT;
	if (!seen && read->begun > change->committed)
		violate(history, read->is_final ? "durable" : "stale-read",
			change, "is committed, and missed by", read->client);
	if (!seen && read->begun > change->missed) {
		change->missed = read->begun;
		change->missed_by = read->client;
	}
	if (!seen && read->client == change->client)
		change->missed_here = MAX(change->missed_here, read->begun);
	if (!seen)
		return;
	if (was_refused(change))
		violate(history, "phantom", change, "is seen by", read->client);
	change->known = MIN(change->known, now);
	if (read->client != change->client)
		change->committed = MIN(change->committed, now);
}

static void note_all(struct deleg_history *history,
		     const struct deleg_read *read, enum deleg_kind kind,
		     bool seen)
{
	struct deleg_change *change;

	DL_FOREACH (read->object->changes, change)
		if (change->kind == kind)
			note(history, read, change, seen);
}

/* A name that is missing was never made, or has gone since. */
static void saw_no_name(struct deleg_history *history,
			const struct deleg_read *read)
{
	const struct deleg_object *object = read->object;
	const struct deleg_change *make = find(object, DELEG_MAKE);
	struct deleg_change *remove = find(object, DELEG_REMOVE);

	if (remove == NULL && find(object, DELEG_MOVE) == NULL) {
		note_all(history, read, DELEG_MAKE, false);
		note_all(history, read, DELEG_CHOWN, false);
		note_all(history, read, DELEG_APPEND, false);
	} else if (remove != NULL && make->committed < read->begun) {
		note(history, read, remove, true);
	}
}

void deleg_history_saw_name(struct deleg_history *history,
			    const struct deleg_read *read,
			    const struct raftfs_attr *attr)
{
	struct deleg_change *change;
	uint64_t appended_bytes = 0;

	if (attr == NULL) {
		saw_no_name(history, read);
		return;
	}
	DL_FOREACH (read->object->changes, change) {
		if (change->kind == DELEG_MAKE)
			note(history, read, change,
			     attr->uid == change->number);
		else if (change->kind == DELEG_CHOWN)
			note(history, read, change,
			     attr->gid == change->number);
		else if (change->kind != DELEG_APPEND)
			note(history, read, change, false);
		else if (change->committed < read->begun &&
			 (appended_bytes += sizeof(uint32_t)) > attr->size)
			violate(history, "stale-read", change,
				"is not in the size that is shown to",
				read->client);
	}
}

/* The final read of the old name has come before. */
void deleg_history_saw_new_name(struct deleg_history *history,
				const struct deleg_read *read, bool found)
{
	const struct deleg_change *make = find(read->object, DELEG_MAKE);

	note_all(history, read, DELEG_MOVE, found);
	if (found || (read->is_final && make && make->fate == DELEG_UNSURE))
		note_all(history, read, DELEG_MAKE, found);
}

void deleg_history_saw_data(struct deleg_history *history,
			    const struct deleg_read *read, const uint8_t *data,
			    size_t bytes)
{
	struct deleg_change *change;
	size_t explained_bytes = 0;

	DL_FOREACH (read->object->changes, change) {
		const size_t step = sizeof(change->number);
		bool seen = false;

		if (change->kind != DELEG_APPEND)
			continue;
		for (size_t at = 0; at + step <= bytes; at += step)
			seen |= memcmp(data + at, &change->number, step) == 0;
		explained_bytes += seen ? step : 0;
		note(history, read, change, seen);
	}
	if (explained_bytes != bytes)
		world_violate(history->world, 0, "phantom",
			      "%s reads %zu bytes of %s; appends explain %zu",
			      read->client, bytes, read->object->name,
			      explained_bytes);
}

/* --- changes --- */

struct deleg_change *deleg_history_begin(struct deleg_history *history,
					 struct deleg_object *object,
					 enum deleg_kind kind,
					 const char *client)
{
	CHECK(history->change_count < DELEG_CHANGES_MAX);
	struct deleg_change *change =
		&history->changes[history->change_count++];

	*change = (struct deleg_change){
		.number = history->change_count,
		.kind = kind,
		.object = object,
		.client = client,
		.begun = deleg_history_now(history),
		.ended = NEVER,
		.known = NEVER,
		.committed = NEVER,
		.err = RFS_ERR_UNKNOWN,
	};
	DL_APPEND(object->changes, change);
	return change;
}

void deleg_history_end(struct deleg_history *history,
		       struct deleg_object *object, struct deleg_change *change,
		       enum rfs_err err, bool was_held)
{
	const struct deleg_read read = {object, change->client, change->begun,
					false};

	change->ended = deleg_history_now(history);
	change->err = err;
	change->was_held = was_held;
	world_trace(history->world, 0, "%s: change %" PRIu32 ", %s %s: %s%s",
		    change->client, change->number, kind_names[change->kind],
		    object->name, rfs_err_name(err), was_held ? ", held" : "");
	world_digest(history->world, change->ended << 8 | err);
	if (err == RFS_ERR_OK)
		change->known = MIN(change->known, change->ended);
	if (err == RFS_ERR_OK && !was_held)
		change->committed = MIN(change->committed, change->ended);
	if (was_refused(change) && change->known != NEVER)
		violate(history, "phantom", change, "was seen", "before");
	if (err == RFS_ERR_EXIST && find(object, DELEG_MAKE) == NULL)
		violate(history, "phantom", change, "finds", "the name taken");
	if (err == RFS_ERR_HOLD_LOST && change->kind != DELEG_APPEND &&
	    change->losses_before == change->losses_after)
		violate(history, "spared", change, "fails for", "an old loss");
	if (err == RFS_ERR_NOENT)
		saw_no_name(history, &read);
}

void deleg_history_synced(struct deleg_history *history, struct deleg_sync sync)
{
	CHECK(history->sync_count < DELEG_SYNCS_MAX);
	sync.ended = deleg_history_now(history);
	history->syncs[history->sync_count++] = sync;
	world_trace(history->world, 0, "%s: sync %s", sync.client,
		    sync.reported ? "reports a loss" : "succeeds");
}

/* --- late batches --- */

void deleg_history_late(struct deleg_history *history, struct deleg_part first)
{
	for (uint32_t i = 0; i < history->change_count; i++) {
		struct deleg_change *change = &history->changes[i];

		change->is_late |= change->part.hold == first.hold &&
				   change->part.index >= first.index;
	}
}

/* NULL: the part has no mark. */
static const struct deleg_change *change_at(const struct deleg_history *history,
					    struct deleg_part part)
{
	for (uint32_t i = 0; i < history->change_count; i++)
		if (history->changes[i].part.hold == part.hold &&
		    history->changes[i].part.index == part.index)
			return &history->changes[i];
	return NULL;
}

void deleg_history_moved(const struct deleg_history *history,
			 struct deleg_part part)
{
	const struct deleg_change *change = change_at(history, part);

	if (change != NULL && change->is_fenced)
		violate(history, "fenced", change, "is applied in",
			"another session");
}

void deleg_history_refused(const struct deleg_history *history,
			   struct deleg_part part, bool has_other_session)
{
	const struct deleg_change *lost = change_at(history, part), *other;

	if (lost == NULL || (lost->is_fenced && has_other_session))
		return;
	DL_FOREACH (lost->object->changes, other)
		if (other->client != lost->client && !was_refused(other) &&
		    other->committed > lost->begun)
			return;
	violate(history, "needless-loss", lost, "is lost, although",
		"nobody else has changed its object");
}

/* --- the final checks --- */

static bool affects(const struct deleg_change *change, uint64_t ino)
{
	return ino == LOSSES_ANY || ino == change->inos[0] ||
	       ino == change->inos[1];
}

/* The first report on this inode after the lost change. opened 0: to any
 * description. */
static uint64_t report_of(const struct deleg_history *history,
			  const struct deleg_change *lost, uint64_t ino,
			  uint64_t opened)
{
	for (uint32_t i = 0; i < history->sync_count; i++) {
		const struct deleg_sync *sync = &history->syncs[i];

		if (sync->client == lost->client && sync->reported &&
		    sync->ino == ino && sync->ended > lost->ended &&
		    (opened == 0 || sync->opened == opened))
			return sync->ended;
	}
	return NEVER;
}

/* The history does not know the process of an fsync, so any counts. */
static bool was_told(const struct deleg_history *history,
		     const struct deleg_change *lost,
		     const struct deleg_change *later)
{
	for (const struct deleg_change *change = lost; change < later; change++)
		if (change->process == lost->process &&
		    change->inos[0] == lost->inos[0] &&
		    change->err == RFS_ERR_HOLD_LOST)
			return true;
	return report_of(history, lost, lost->inos[0], 0) < later->ended;
}

static bool may_follow(const struct deleg_history *history,
		       const struct deleg_change *lost,
		       const struct deleg_change *later)
{
	if (later->losses_after <= lost->losses_after)
		return false;
	if (later->kind != DELEG_APPEND || !affects(lost, later->inos[0]) ||
	    later->losses_before <= lost->losses_after)
		return true;
	return later->opened > lost->ended &&
	       (lost->kind != DELEG_APPEND || later->process != lost->process ||
		was_told(history, lost, later));
}

static void check_loss(const struct deleg_history *history,
		       const struct deleg_change *lost)
{
	world_cover(history->world, COVER_HELD_CHANGES_LOST);
	for (uint32_t i = lost->number; i < history->change_count; i++) {
		const struct deleg_change *later = &history->changes[i];

		if (later->client == lost->client &&
		    later->begun > lost->ended &&
		    later->fate == DELEG_PRESENT &&
		    !may_follow(history, lost, later))
			violate(history, "prefix", lost,
				"is lost, but not a later",
				kind_names[later->kind]);
	}
	for (uint32_t i = 0; i < history->sync_count; i++) {
		const struct deleg_sync *sync = &history->syncs[i];
		const bool was_open = sync->opened < lost->ended;

		if (sync->client == lost->client && !sync->reported &&
		    affects(lost, sync->ino) && sync->begun > lost->ended &&
		    ((was_open && sync->ino != LOSSES_ANY) ||
		     sync->ended < report_of(history, lost, sync->ino,
					     was_open ? sync->opened : 0)))
			violate(history, "synced", lost, "is lost, but",
				"a sync succeeded");
	}
}

/* A make changes an inode whose number the history does not know, so any held
 * change of the same object counts. */
static void check_blame(const struct deleg_history *history,
			const struct deleg_sync *sync)
{
	const struct deleg_change *change;

	if (sync->object == NULL)
		return;
	DL_FOREACH (sync->object->changes, change)
		if (change->client == sync->client &&
		    (change->was_held || change->ended == NEVER))
			return;
	world_violate(history->world, 0, "spared",
		      "%s reports a loss of %s, but held no change of it",
		      sync->client, sync->object->name);
}

void deleg_history_check(struct deleg_history *history)
{
	for (uint32_t i = 0; i < history->change_count; i++) {
		const struct deleg_change *change = &history->changes[i];

		if (change->fate == DELEG_PRESENT &&
		    (change->is_late ? change->missed_here : change->missed) >
			    change->known)
			violate(history, "stale-read", change,
				"took effect, but was missed by",
				change->missed_by);
		if (change->fate == DELEG_ABSENT && change->err == RFS_ERR_OK)
			check_loss(history, change);
	}
	for (uint32_t i = 0; i < history->sync_count; i++)
		if (history->syncs[i].reported)
			check_blame(history, &history->syncs[i]);
}
