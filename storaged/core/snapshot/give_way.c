/* Finds the step that each disk and each limit asks for, and takes the boldest.
 * Then it checks whether the window can take that step. */
#include "storaged/core/snapshot/give_way.h"

#include <sys/param.h>

#include "common/units.h"

#define AMPLE_SHARE 5u /* with a fifth of a disk free, the last day stays */
/* The margin is a twentieth of a disk, beyond the reserve. A small disk has a
 * larger one, because a writer fills that within a second. */
#define MARGIN_SHARE	   20u
#define SMALL_MARGIN_SHARE 8u
#define SMALL_MARGIN_BYTES GIB
#define NEARLY_FULL_SHARE  6u
#define NEARLY_FULL_BYTES  (256 * MIB)
/* The past is next to nothing if it is less than this many bytes, or less than
 * this share of what it is compared with. */
#define LITTLE_BYTES (256 * KIB)
#define LITTLE_SHARE 8u

#define RECORDS_MAX_BYTES GIB
/* A record takes several times its size in LMDB, and the present tree needs the
 * rest of the map. */
#define MAP_SHARE 8u

bool give_way_is_worth(uint64_t past_bytes)
{
	return past_bytes >= LITTLE_BYTES;
}

uint64_t give_way_nearly_full_bytes(uint64_t total_bytes)
{
	return MIN(total_bytes / NEARLY_FULL_SHARE, NEARLY_FULL_BYTES);
}

static uint64_t margin_bytes(uint64_t total_bytes)
{
	return MAX(total_bytes / MARGIN_SHARE,
		   MIN(total_bytes / SMALL_MARGIN_SHARE, SMALL_MARGIN_BYTES));
}

static uint64_t beyond(uint64_t bytes, uint64_t limit)
{
	return bytes - MIN(bytes, limit);
}

/* --- one disk, as it is with free_bytes free --- */

/* The past must matter beside the room that is left, or beside the room that is
 * lacking on a full disk. */
static bool frees_little(const struct give_way_disk *disk, uint64_t free_bytes)
{
	const uint64_t distance_bytes =
		beyond(free_bytes, disk->reserve_bytes) +
		beyond(disk->reserve_bytes, free_bytes);

	return !give_way_is_worth(disk->past_bytes) ||
	       disk->past_bytes < distance_bytes / LITTLE_SHARE;
}

/* A report from a peer may be a moment old, so a nearly full disk counts. */
static bool refuses(const struct give_way_facts *facts,
		    const struct give_way_disk *disk, uint64_t free_bytes,
		    uint64_t wanted_bytes)
{
	const uint64_t room_bytes = beyond(free_bytes, disk->reserve_bytes);
	const uint64_t least_bytes = MAX(
		give_way_nearly_full_bytes(disk->total_bytes), wanted_bytes);

	return room_bytes == 0 ||
	       (facts->writer == GIVE_WAY_WRITER_IS_REFUSED &&
		room_bytes < least_bytes);
}

static enum give_way_step step_for_disk(const struct give_way_facts *facts,
					const struct give_way_disk *disk,
					uint64_t free_bytes)
{
	const bool is_ample = free_bytes > disk->total_bytes / AMPLE_SHARE;
	const bool is_in_margin = beyond(free_bytes, disk->reserve_bytes) <
				  margin_bytes(disk->total_bytes);

	if (frees_little(disk, free_bytes))
		return GIVE_WAY_NOTHING;
	/* An fallocate has counted the window as free already. */
	if (refuses(facts, disk, free_bytes, 0))
		return GIVE_WAY_SHORTER;
	/* A cache fills its disk on purpose, and evicts by itself. */
	if (disk->kind == GIVE_WAY_UNSENT)
		return is_in_margin && disk->slows_writers &&
				       disk->past_bytes >= facts->unsent_bytes /
								   LITTLE_SHARE
			       ? GIVE_WAY_SHORTER
			       : GIVE_WAY_NOTHING;
	if (is_in_margin && (!is_ample || facts->writer != GIVE_WAY_NO_WRITER))
		return GIVE_WAY_SHORTER;
	return is_ample ? GIVE_WAY_NOTHING : GIVE_WAY_COARSER;
}

/* The size of undo points and of pinned trees is not known. They end only for a
 * disk with file data that refuses writers. An undo point that is newer than a
 * full disk has not filled it, so only a writer ends that point. */
static bool needs_all(const struct give_way_facts *facts,
		      const struct give_way_disk *disk, uint64_t free_bytes)
{
	const bool may_end =
		facts->writer == GIVE_WAY_WRITER_IS_REFUSED
			? facts->has_undo_point ||
				  (facts->is_pinned && !facts->has_past)
			: facts->has_old_undo_point;

	return may_end && disk->holds_data &&
	       refuses(facts, disk, free_bytes, facts->wanted_bytes);
}

/* --- all together --- */

static struct give_way for_limits(const struct give_way_facts *facts)
{
	const bool is_much = give_way_is_worth(facts->data_bytes);

	if (facts->record_bytes >
	    MIN(RECORDS_MAX_BYTES, facts->map_bytes / MAP_SHARE))
		return (struct give_way){.step = GIVE_WAY_SHORTER,
					 .cause = GIVE_WAY_RECORDS};
	if (facts->limit_bytes > 0 && facts->data_bytes > facts->limit_bytes)
		return (struct give_way){.step = GIVE_WAY_SHORTER,
					 .cause = GIVE_WAY_LIMIT};
	if (facts->bucket_is_short && is_much)
		return (struct give_way){.step = GIVE_WAY_SHORTER,
					 .cause = GIVE_WAY_BUCKET};
	if (facts->has_bucket && is_much &&
	    facts->data_bytes > facts->present_bytes)
		return (struct give_way){.step = GIVE_WAY_COARSER,
					 .cause = GIVE_WAY_BUCKET};
	return (struct give_way){.step = GIVE_WAY_NOTHING};
}

/* The window shares data with the undo points, so it goes before them, however
 * small it is. */
static enum give_way_step possible_step(const struct give_way_facts *facts,
					struct give_way wanted)
{
	const bool is_refused = facts->writer == GIVE_WAY_WRITER_IS_REFUSED;

	if (wanted.step >= GIVE_WAY_SHORTER && facts->is_pinned) {
		if (is_refused && wanted.node != 0)
			return GIVE_WAY_PINS;
		return facts->has_past ? GIVE_WAY_COARSER : GIVE_WAY_NOTHING;
	}
	if (facts->has_past)
		return MIN(wanted.step, GIVE_WAY_SHORTER);
	return wanted.step == GIVE_WAY_UNDO_POINTS ? GIVE_WAY_UNDO_POINTS
						   : GIVE_WAY_NOTHING;
}

static enum give_way_step wanted_step(const struct give_way_facts *facts,
				      const struct give_way_disk *disk,
				      uint64_t free_bytes)
{
	return needs_all(facts, disk, free_bytes)
		       ? GIVE_WAY_UNDO_POINTS
		       : step_for_disk(facts, disk, free_bytes);
}

struct give_way give_way_choose(const struct give_way_facts *facts)
{
	struct give_way way = for_limits(facts);

	for (size_t i = 0; i < facts->disk_count; i++) {
		const struct give_way_disk *disk = &facts->disks[i];
		const enum give_way_step step = wanted_step(
			facts, disk, disk->free_bytes + disk->leaving_bytes);

		way.frees_room |= wanted_step(facts, disk, disk->free_bytes) >=
				  GIVE_WAY_SHORTER;
		if (step == GIVE_WAY_NOTHING || step < way.step)
			continue;
		way.step = step;
		way.cause = disk->kind;
		way.node = disk->node;
	}
	way.step = possible_step(facts, way);
	return way;
}
