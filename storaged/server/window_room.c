/* Compares the window with its limits, and runs thinning.h in short slices. */
#include "storaged/server/window_room.h"

#include <sys/param.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/submit.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/reserve.h"
#include "storaged/disk/state.h"

/* The window's data may take a fifth of the disk for chunks. Its records may
 * take a hundredth of data_dir's disk: the state's file never shrinks. */
#define DATA_SHARE	  5u
#define RECORDS_SHARE	  100u
#define RECORDS_MAX_BYTES GIB
#define MOMENT_BYTES	  200u /* the records of a moment itself */
#define RECORD_COPIES	  4u   /* the state, its base, and room for the next */

/* A moment that shows deleted files also keeps all that was overwritten since.
 * So it may exceed the limit by the size of the present data, and by as much
 * again for the newest moments and for waste that awaits compaction. */
#define PRESENT_COPIES 2u

/* The window leaves a twentieth of a disk free, beyond the reserve. On a small
 * disk it leaves more, because a writer fills that within a second. */
#define MARGIN_SHARE	   20u
#define SMALL_MARGIN_SHARE 8u
#define SMALL_MARGIN_BYTES GIB
/* Writes that are under way when the others begin to wait must still fit. */
#define DELAY_BELOW_BYTES (256 * MIB)
#define DELAY_SHARE	  6u
/* Within that margin, the window may still have an eighth of the free space. */
#define REST_SHARE  8u
#define WORTH_BYTES (256 * KIB) /* no writer waits for less */

#define SLICE_NS   NS_PER_MS
#define PAUSE_SEC  0.002
#define REST_TIMES 20 /* of the time of a search that has spared the rest */
#define JUDGED_NS  (2 * NS_PER_MS)
#define PRESSED_NS NS_PER_SEC
#define GIVING_NS  (10 * NS_PER_SEC) /* for a checkpoint, and the deletion */
#define FREEING_NS (2 * NS_PER_SEC)  /* until the peers have freed it too */

static void advance(struct window_room *room);

static bool lasts(int64_t until_raw_ns)
{
	return clock_raw_ns() < until_raw_ns;
}

/* --- sizes --- */

static uint64_t least_disk_bytes(const struct space_deps *space)
{
	const uint64_t own_bytes =
		space_is_witness(space) ? 0 : space_chunk_disk_bytes(space);
	const uint64_t others_bytes = peer_space_least_disk_bytes(space->peers);

	return own_bytes > 0 ? MIN(own_bytes, others_bytes) : others_bytes;
}

uint64_t window_room_limit_bytes(const struct space_deps *space)
{
	const uint64_t bytes = least_disk_bytes(space);

	return bytes == UINT64_MAX ? 0 : bytes / DATA_SHARE;
}

static uint64_t margin_of(uint64_t disk_bytes)
{
	return MAX(disk_bytes / MARGIN_SHARE,
		   MIN(disk_bytes / SMALL_MARGIN_SHARE, SMALL_MARGIN_BYTES));
}

/* Below this room, writers wait while the window gives way. */
static uint64_t nearly_full_bytes(const struct space_deps *space)
{
	return MIN(least_disk_bytes(space) / DELAY_SHARE, DELAY_BELOW_BYTES);
}

static uint64_t record_bytes(const struct meta *meta)
{
	const struct meta_history *history = &meta->history;

	return history->record_bytes +
	       MOMENT_BYTES * (history->moment_count - history->snapshot_count);
}

uint64_t window_room_hope_bytes(const struct space_deps *space, struct kv *kv)
{
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK || !history_is_default(&meta) ||
	    !thinning_has_past(kv, &meta))
		return 0;
	const struct snapshot_sizes_window window =
		snapshot_sizes_of_window(space->sizes, kv);
	const uint64_t bytes = window.bytes + window.uncounted_bytes +
			       RECORD_COPIES * record_bytes(&meta);

	return bytes >= WORTH_BYTES ? bytes : 0;
}

static uint64_t coming_bytes(const struct window_room *room)
{
	return chunk_gc_waiting_bytes(room->chunk_gc) +
	       packs_leaving_bytes(room->packs);
}

static bool is_much_coming(const struct window_room *room)
{
	return coming_bytes(room) >=
	       nearly_full_bytes(room->space) / REST_SHARE;
}

/* Up to this size, the window loses only moments without worth. The excess over
 * the limit leaves as much room free as it takes, once it doubles the window.
 * The room of a cache says nothing about the object store. */
static uint64_t ceiling_bytes(const struct window_room *room, struct kv *kv,
			      const struct meta *meta, uint64_t limit_bytes)
{
	const uint64_t present_bytes =
		meta->chunk_bytes -
		MIN(meta->chunk_bytes, meta->history.kept_bytes);
	const uint64_t excess_bytes = PRESENT_COPIES * present_bytes;

	if (space_is_cache(room->space, kv))
		return limit_bytes + excess_bytes;
	const uint64_t room_bytes = space_least_room_bytes(room->space);
	const uint64_t soon_bytes =
		MIN(room_bytes, excess_bytes) + coming_bytes(room);

	return limit_bytes + MIN(excess_bytes, MAX(soon_bytes, limit_bytes));
}

/* --- the decision --- */

/* Thinning goes on a little below a limit, so that it is rare. The leader
 * begins first, so that usually one node does the work. */
static uint64_t lowered(const struct window_room *room, uint64_t limit_bytes)
{
	const uint64_t sixteenths = room->is_thinning ? 14 : 16 - room->leads;

	return limit_bytes / 16 * sixteenths;
}

/* The same for a limit that costs moments with worth. Thinning that spares them
 * does not lower it. */
static uint64_t lowered_for_worth(const struct window_room *room,
				  uint64_t limit_bytes)
{
	return room->is_thinning && room->thinning.spares_worth
		       ? limit_bytes
		       : lowered(room, limit_bytes);
}

static bool has_many_records(const struct window_room *room,
			     const struct meta *meta)
{
	const uint64_t disk_bytes =
		disk_total_bytes(state_dir_fd(room->space->state));

	return record_bytes(meta) >
	       lowered_for_worth(room, MIN(disk_bytes / RECORDS_SHARE,
					   RECORDS_MAX_BYTES));
}

static bool exceeds_limit(const struct window_room *room, struct kv *kv)
{
	const uint64_t limit_bytes = window_room_limit_bytes(room->space);

	return limit_bytes > 0 &&
	       snapshot_sizes_of_window(room->space->sizes, kv).bytes >
		       lowered(room, limit_bytes);
}

/* Parts of chunks do not count: their figure may be old, and the present uses
 * these chunks too. */
static bool exceeds_ceiling(const struct window_room *room, struct kv *kv,
			    const struct meta *meta)
{
	const uint64_t bytes =
		MIN(snapshot_sizes_of_window(room->space->sizes, kv).bytes,
		    meta->history.kept_bytes);
	const uint64_t ceiling = ceiling_bytes(
		room, kv, meta, window_room_limit_bytes(room->space));

	return bytes > lowered_for_worth(room, ceiling);
}

/* A search that has just spared the rest would find little. */
static bool rests(const struct window_room *room, const struct meta *meta)
{
	return lasts(room->resting_raw_ns) ||
	       room->spared_index == meta->applied_index;
}

static bool takes_room(const struct window_room *room, struct kv *kv,
		       uint64_t room_bytes, uint64_t margin_bytes)
{
	const uint64_t soon_bytes = room_bytes + coming_bytes(room);

	return lowered_for_worth(room, soon_bytes) < margin_bytes &&
	       window_room_hope_bytes(room->space, kv) >
		       soon_bytes / REST_SHARE;
}

/* A writer has found little room on some node, and less than below_bytes. */
static bool presses_writers(const struct window_room *room, struct kv *kv,
			    uint64_t below_bytes)
{
	const struct space_deps *space = room->space;

	return lasts(room->pressed_raw_ns) && !space_is_cache(space, kv) &&
	       takes_room(room, kv, space_least_room_bytes(space),
			  MIN(below_bytes, nearly_full_bytes(space) * 5 / 4));
}

/* With an object store, the cache fills the margin, and gives way by itself. */
static bool is_in_the_way(const struct window_room *room, struct kv *kv)
{
	const struct space_deps *space = room->space;
	const struct reserve own =
		reserve_on_fullest(space->state, space->rt->config);

	return (!space_is_cache(space, kv) &&
		takes_room(room, kv, own.room_bytes,
			   margin_of(disk_total_bytes(own.disk->fd)))) ||
	       presses_writers(room, kv, margin_of(least_disk_bytes(space)));
}

/* --- thinning --- */

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct window_room *room = ctx;

	room->is_submitting = false;
	if (err != RFS_ERR_OK) {
		room->is_thinning = false;
		return;
	}
	if (room->has_chosen)
		thinning_applied(&room->thinning, result->value);
	if (room->is_thinning)
		advance(room);
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	advance(timer->data);
}

static void pause_briefly(struct window_room *room)
{
	struct ev_loop *loop = room->space->rt->loop;

	/* The pause must also follow a slice that waited for a disk. */
	ev_now_update(loop);
	ev_timer_init(&room->next_slice, on_slice, PAUSE_SEC, 0.);
	room->next_slice.data = room;
	ev_timer_start(loop, &room->next_slice);
}

static void judge(struct window_room *room, struct kv *kv,
		  const struct meta *meta)
{
	room->is_default = history_is_default(meta);
	const bool may_thin = room->is_default && thinning_has_past(kv, meta);
	const bool is_in_margin = may_thin && is_in_the_way(room, kv);
	/* On small disks, writers are pressed before the margin is reached. */
	const bool gives_way =
		is_in_margin ||
		(may_thin && presses_writers(room, kv, UINT64_MAX));
	const bool is_large = may_thin && exceeds_limit(room, kv);
	const bool takes_worth = is_in_margin ||
				 (may_thin && has_many_records(room, meta)) ||
				 (is_large && exceeds_ceiling(room, kv, meta));
	const bool must_thin =
		takes_worth || ((gives_way || is_large) && !rests(room, meta));

	if (gives_way)
		room->giving_raw_ns = clock_raw_ns() + GIVING_NS;
	if (lasts(room->giving_raw_ns) && is_much_coming(room))
		room->freeing_raw_ns = clock_raw_ns() + FREEING_NS;
	if (must_thin && (!room->is_thinning ||
			  room->thinning.spares_worth == takes_worth)) {
		room->thinning = (struct thinning){
			.much_bytes =
				window_room_limit_bytes(room->space) / KIB,
			.spares_worth = !takes_worth};
		room->busy_ns = 0;
	}
	room->is_thinning = must_thin;
}

/* False: there is no command yet. */
static bool choose(struct window_room *room, struct kv *kv,
		   const struct meta *meta, struct command *command)
{
	const int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	enum thinning_result result;

	*command = (struct command){.op = COMMAND_THIN_WINDOW};
	/* Only further entries free what the ended moments have kept. */
	room->has_chosen = false;
	if (history_is_clearing(kv, meta))
		return true;
	do
		result = thinning_step(&room->thinning, kv, meta);
	while (result == THINNING_BUSY && !kv->failed && lasts(until_raw_ns));
	room->busy_ns += clock_raw_ns() - (until_raw_ns - SLICE_NS);
	if (result == THINNING_SPARED) {
		room->resting_raw_ns =
			clock_raw_ns() + REST_TIMES * room->busy_ns;
		room->spared_index = meta->applied_index;
		room->is_thinning = false;
		return false;
	}
	room->has_chosen = result == THINNING_CHOSEN;
	if (room->has_chosen)
		*command = thinning_command(&room->thinning);
	if (result == THINNING_LAST) {
		/* Writers make a new past at once; the next tick judges it. */
		command->offset = (uint64_t)thinning_shortened_ns(kv, meta);
		room->is_thinning = false;
	}
	return result != THINNING_BUSY && !kv->failed;
}

static void advance(struct window_room *room)
{
	struct state *state = room->space->state;
	struct command command;
	struct meta meta;
	struct kv kv;

	if (room->is_submitting || ev_is_active(&room->next_slice) ||
	    state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	if (meta_load(&kv, &meta) == RFS_ERR_OK)
		judge(room, &kv, &meta);
	room->is_submitting = room->is_thinning && !kv.failed &&
			      choose(room, &kv, &meta, &command);
	room->is_thinning &= !kv.failed;
	state_end_read(state, &kv);
	if (room->is_submitting)
		submit_command(room->submit, &command, on_applied, room);
	else if (room->is_thinning)
		pause_briefly(room);
}

void window_room_tick(struct window_room *room, bool leads)
{
	room->leads = leads;
	if (!space_is_witness(room->space))
		snapshot_sizes_tick(room->space->sizes);
	advance(room);
}

void window_room_stop(struct window_room *room)
{
	if (room->space != NULL)
		ev_timer_stop(room->space->rt->loop, &room->next_slice);
}

bool window_room_delays_data(struct window_room *room)
{
	const struct space_deps *space = room->space;

	if (!room->is_default || lasts(room->judged_raw_ns))
		return room->is_default && room->delays_data;
	room->judged_raw_ns = clock_raw_ns() + JUDGED_NS;
	room->delays_data = false;
	if (space_least_room_bytes(space) >= nearly_full_bytes(space))
		return false;
	room->pressed_raw_ns = clock_raw_ns() + PRESSED_NS;
	advance(room);
	room->delays_data = lasts(room->freeing_raw_ns) ||
			    (lasts(room->giving_raw_ns) && room->is_thinning);
	return room->delays_data;
}
