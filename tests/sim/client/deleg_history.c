/* Evidence about each change from reads, and the checks against its fate. */
#include "tests/sim/client/deleg_history.h"

#include <inttypes.h>
#include <stdlib.h>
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

static bool is_in(const struct deleg_change *change, uint64_t dir)
{
	return dir == change->object->dir ||
	       (change->kind == DELEG_MOVE && dir == change->object->new_dir);
}

/* --- reads --- */

static bool was_shown(const struct deleg_change *change,
		      const struct deleg_read *read)
{
	return read->client == change->client && change->known < read->begun;
}

static void note(struct deleg_history *history, const struct deleg_read *read,
		 struct deleg_change *change, bool seen)
{
	const uint64_t now = deleg_history_now(history);

	if (read->is_final)
		change->fate = seen ? DELEG_PRESENT : DELEG_ABSENT;
	if (!seen && was_shown(change, read))
		violate(history, "went-back", change, "is missed by", "itself");
	if (!seen && read->begun > change->committed)
		violate(history, read->is_final ? "durable" : "stale-read",
			change, "is committed, and missed by", read->client);
	if (!seen && read->begun > change->missed) {
		change->missed = read->begun;
		change->missed_by = read->client;
	}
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
		else if ((change->committed < read->begun ||
			  was_shown(change, read)) &&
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
		for (size_t at = 0; at + step <= bytes && !seen; at += step) {
			seen = memcmp(data + at, &change->number, step) == 0;
			if (seen && read->is_final)
				change->offset = at;
		}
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
	if (err == RFS_ERR_NOENT)
		saw_no_name(history, &read);
}

void deleg_history_synced(struct deleg_history *history, const char *client,
			  uint64_t begun)
{
	struct deleg_sync *sync = malloc(sizeof(*sync));

	CHECK(sync != NULL);
	*sync = (struct deleg_sync){.client = client, .begun = begun};
	DL_APPEND(history->syncs, sync);
	world_trace(history->world, 0, "%s: sync succeeds", client);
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

static bool is_part_of(const struct deleg_change *change, uint64_t hold)
{
	return change->part.hold == hold && !change->is_cached &&
	       change->err == RFS_ERR_OK;
}

void deleg_history_arrived(struct deleg_history *history,
			   struct deleg_part next)
{
	const uint64_t now = deleg_history_now(history);

	for (uint32_t i = 0; i < history->change_count; i++) {
		struct deleg_change *change = &history->changes[i];

		if (is_part_of(change, next.hold) &&
		    change->part.index < next.index)
			change->committed = MIN(change->committed, now);
	}
}

void deleg_history_took(struct deleg_history *history, uint64_t hold,
			uint64_t dir)
{
	struct deleg_taking *taking = malloc(sizeof(*taking));

	CHECK(taking != NULL);
	*taking = (struct deleg_taking){
		.hold = hold, .dir = dir, .when = deleg_history_now(history)};
	DL_APPEND(history->takings, taking);
}

bool deleg_history_meets(const struct deleg_history *history, uint64_t hold,
			 const struct deleg_change *change)
{
	const struct deleg_taking *taking;

	/* The attributes of a subdirectory are held for themselves. */
	if (change->kind == DELEG_CHOWN && change->object->is_dir)
		return false;
	DL_FOREACH (history->takings, taking)
		if (taking->hold == hold && taking->when < change->begun &&
		    is_in(change, taking->dir))
			return true;
	return false;
}

void deleg_history_overtaken(struct deleg_history *history,
			     struct deleg_part first,
			     const struct deleg_change *rival)
{
	for (uint32_t i = 0; i < history->change_count; i++) {
		struct deleg_change *change = &history->changes[i];

		if (!is_part_of(change, first.hold) ||
		    change->part.index < first.index || change->rival != NULL)
			continue;
		change->rival = rival;
		world_cover(history->world, COVER_CHANGES_OVERTAKEN);
	}
}

void deleg_history_stopped(struct deleg_history *history,
			   struct deleg_stop stop)
{
	struct deleg_stop *kept = malloc(sizeof(*kept));

	CHECK(kept != NULL);
	*kept = stop;
	kept->when = deleg_history_now(history);
	DL_APPEND(history->stops, kept);
}

/* --- the final checks --- */

/* Data in the cache of an open file has no order, as on a local disk. */
static void check_loss(const struct deleg_history *history,
		       const struct deleg_change *lost)
{
	const struct deleg_sync *sync;

	world_cover(history->world, COVER_HELD_CHANGES_LOST);
	for (uint32_t i = lost->number; i < history->change_count; i++) {
		const struct deleg_change *later = &history->changes[i];

		if (!lost->is_cached && later->client == lost->client &&
		    later->begun > lost->ended && later->fate == DELEG_PRESENT)
			violate(history, "prefix", lost,
				"is lost, but not a later",
				kind_names[later->kind]);
	}
	DL_FOREACH (history->syncs, sync)
		if (sync->client == lost->client && sync->begun > lost->ended)
			violate(history, "synced", lost, "is lost, but",
				"a sync succeeded");
}

static void check_present(const struct deleg_history *history,
			  const struct deleg_change *change)
{
	const struct deleg_change *rival = change->rival;

	if (!change->is_late && !change->is_cached &&
	    change->missed > change->known)
		violate(history, "stale-read", change,
			"took effect, but was missed by", change->missed_by);
	if (change->missed_early_by != NULL)
		violate(history, "guarded-read", change,
			"was missed while its session lived, by",
			change->missed_early_by);
	if (rival != NULL && rival->fate == DELEG_PRESENT &&
	    change->offset >= change->known_bytes)
		violate(history, "overtaken", change,
			"took effect after a change by", rival->client);
}

static bool explains(const struct deleg_change *change,
		     const struct deleg_stop *stop)
{
	bool is_inside = false;

	for (uint32_t i = 0; i < DELEG_DIRS; i++)
		is_inside |= is_in(change, stop->dirs[i]);
	return is_inside && change->client != stop->client &&
	       !was_refused(change) && change->fate != DELEG_ABSENT &&
	       change->begun < stop->when && change->committed > stop->since;
}

static void check_stop(const struct deleg_history *history,
		       const struct deleg_stop *stop)
{
	for (uint32_t i = 0; i < history->change_count; i++)
		if (explains(&history->changes[i], stop))
			return;
	world_violate(history->world, 0, "needless-stop",
		      "%s has stopped, although others have only read",
		      stop->client);
}

void deleg_history_check(struct deleg_history *history)
{
	const struct deleg_stop *stop;

	for (uint32_t i = 0; i < history->change_count; i++) {
		const struct deleg_change *change = &history->changes[i];

		if (change->fate == DELEG_PRESENT)
			check_present(history, change);
		if (change->fate == DELEG_ABSENT && change->err == RFS_ERR_OK)
			check_loss(history, change);
	}
	DL_FOREACH (history->stops, stop)
		check_stop(history, stop);
}
