/* Carries out the steps of give_way.h, and runs thinning.h in short slices. */
#include "storaged/server/window_room.h"

#include <sys/param.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/state.h"
#include "storaged/log/submit.h"

#define SLICE_NS  NS_PER_MS
#define PAUSE_SEC 0.002
#define REST_TIMES                                                             \
	20 /* of the time of a search that has found nothing more              \
	    */
#define OLD_NS	   (600 * NS_PER_SEC)
#define PATIENT_NS NS_PER_SEC
#define EMPTIED_NS NS_PER_SEC
#define JUDGED_NS  (2 * NS_PER_MS)
#define PRESSED_NS NS_PER_SEC
#define GIVING_NS  (10 * NS_PER_SEC) /* for a checkpoint, and the deletion */
#define FREEING_NS (2 * NS_PER_SEC)  /* until the peers have freed it too */
#define MUCH_SHARE 8u		     /* of the room of a nearly full disk */

static void advance(struct window_room *room);

static bool lasts(int64_t until_raw_ns)
{
	return clock_raw_ns() < until_raw_ns;
}

/* --- the decision --- */

static uint64_t nearly_full_bytes(const struct space_deps *space)
{
	const uint64_t own_bytes =
		space_is_witness(space) ? 0 : space_chunk_disk_bytes(space);
	const uint64_t others_bytes = peer_space_least_disk_bytes(space->peers);

	return give_way_nearly_full_bytes(
		own_bytes > 0 ? MIN(own_bytes, others_bytes) : others_bytes);
}

static enum give_way_writer writer_of(const struct window_room *room)
{
	if (lasts(room->need.refused_raw_ns))
		return GIVE_WAY_WRITER_IS_REFUSED;
	return lasts(room->pressed_raw_ns) ? GIVE_WAY_WRITER_IS_NEAR
					   : GIVE_WAY_NO_WRITER;
}

static void judge(struct window_room *room, struct kv *kv,
		  const struct meta *meta)
{
	const bool was_worth = give_way_is_worth(room->facts.whole_bytes);
	struct give_way_facts facts =
		window_facts_gather(&room->facts, kv, meta, writer_of(room));
	const bool was_shorter = room->way.step == GIVE_WAY_SHORTER;

	facts.wanted_bytes = room->need.wanted_bytes;
	facts.has_old_undo_point = room->need.has_old_undo_point;
	/* Other changes may give the window a new past at any time. */
	if (lasts(room->emptied_raw_ns) && thinning_is_last(kv, meta))
		facts.has_past = false;
	room->way = give_way_choose(&facts);
	const bool is_worth = give_way_is_worth(room->facts.whole_bytes);

	if (was_worth &&
	    (!is_worth || room->since_ns != meta->history.since_ns))
		room->lost_raw_ns = clock_raw_ns() + FREEING_NS;
	room->since_ns = meta->history.since_ns;
	room->has_past = facts.has_undo_point || is_worth;
	room->is_clearing = history_is_clearing(kv, meta);
	if (room->way.step == GIVE_WAY_SHORTER && !was_shorter)
		room->patient_raw_ns = clock_raw_ns() + PATIENT_NS;
	if (room->way.step == GIVE_WAY_SHORTER && room->way.node != 0)
		room->giving_raw_ns = clock_raw_ns() + GIVING_NS;
	if (lasts(room->giving_raw_ns) &&
	    room->facts.leaving_bytes >=
		    nearly_full_bytes(room->facts.space) / MUCH_SHARE)
		room->freeing_raw_ns = clock_raw_ns() + FREEING_NS;
}

/* --- coarser --- */

static bool is_old_due(const struct window_room *room, const struct meta *meta)
{
	return room->leads && history_is_default(meta) &&
	       !lasts(room->old_raw_ns) &&
	       room->old_tag != meta->history.last_tag;
}

/* Begins the search that the decision asks for. A search that has just ended
 * would find little. Returns false if no search runs. */
static bool keep_searching(struct window_room *room, const struct meta *meta)
{
	static const enum thinning_reach reaches[] = {
		[GIVE_WAY_NOTHING] = THINNING_OLD,
		[GIVE_WAY_COARSER] = THINNING_GENTLY,
		[GIVE_WAY_SHORTER] = THINNING_AT_ONCE,
	};
	const enum thinning_reach reach = reaches[room->way.step];

	if (reach == THINNING_AT_ONCE && !lasts(room->patient_raw_ns))
		return false;
	if (room->is_searching && room->thinning.reach == reach)
		return history_is_default(meta);
	if (reach == THINNING_OLD
		    ? !is_old_due(room, meta)
		    : lasts(room->resting_raw_ns) ||
			      room->searched_index == meta->applied_index)
		return false;
	thinning_begin(&room->thinning, reach);
	room->busy_ns = 0;
	return true;
}

static enum thinning_result search(struct window_room *room, struct kv *kv,
				   const struct meta *meta)
{
	const int64_t begun_raw_ns = clock_raw_ns();
	enum thinning_result result;

	do
		result = thinning_step(&room->thinning, kv, meta);
	while (result == THINNING_BUSY && !kv->failed &&
	       lasts(begun_raw_ns + SLICE_NS));
	room->busy_ns += clock_raw_ns() - begun_raw_ns;
	if (result != THINNING_DONE)
		return result;
	room->is_searching = false;
	if (room->thinning.reach == THINNING_OLD) {
		room->old_raw_ns = clock_raw_ns() + OLD_NS;
		room->old_tag = meta->history.last_tag;
	} else {
		room->resting_raw_ns =
			clock_raw_ns() + REST_TIMES * room->busy_ns;
		room->searched_index = meta->applied_index;
	}
	return result;
}

/* --- shorter --- */

/* The cause is recorded once the cluster's version allows that. */
static struct command shorten(struct window_room *room, struct kv *kv,
			      const struct meta *meta)
{
	const struct cluster *cluster = room->facts.space->peers->cluster;

	if (thinning_is_last(kv, meta))
		room->emptied_raw_ns = clock_raw_ns() + EMPTIED_NS;
	window_facts_note_shortening(&room->facts, room->way.cause);
	return (struct command){
		.op = cluster_version(cluster) >= COMMAND_VERSION_PINS
			      ? COMMAND_SHORTEN_WINDOW
			      : COMMAND_THIN_WINDOW,
		.offset = (uint64_t)thinning_shortened_ns(kv, meta),
		.target = room->way.cause,
		.node = room->way.node};
}

/* --- the steps --- */

/* Returns false if there is no command now. */
static bool choose(struct window_room *room, struct kv *kv,
		   const struct meta *meta, struct command *command)
{
	const enum give_way_step step = room->way.step;

	room->has_chosen = false;
	room->is_searching =
		step <= GIVE_WAY_SHORTER && keep_searching(room, meta);
	if (step == GIVE_WAY_PINS) {
		*command = (struct command){.op = COMMAND_SHORTEN_WINDOW,
					    .flags = COMMAND_END_PINS};
		return true;
	}
	/* Only further entries free what the ended moments have kept. */
	if (room->is_clearing) {
		*command = (struct command){.op = COMMAND_THIN_WINDOW};
		return room->is_searching || step >= GIVE_WAY_SHORTER;
	}
	const enum thinning_result result =
		room->is_searching ? search(room, kv, meta) : THINNING_DONE;

	room->has_chosen = result == THINNING_CHOSEN;
	if (room->has_chosen)
		*command = thinning_command(&room->thinning);
	else if (result == THINNING_DONE && step == GIVE_WAY_SHORTER)
		*command = shorten(room, kv, meta);
	else
		return false;
	return true;
}

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct window_room *room = ctx;

	room->is_submitting = false;
	room->is_searching &= err == RFS_ERR_OK;
	if (err != RFS_ERR_OK)
		return;
	if (room->has_chosen)
		thinning_applied(&room->thinning, result->value);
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
	struct ev_loop *loop = room->facts.space->rt->loop;

	/* The pause must also follow a slice that waited for a disk. */
	ev_now_update(loop);
	ev_timer_init(&room->next_slice, on_slice, PAUSE_SEC, 0.);
	room->next_slice.data = room;
	ev_timer_start(loop, &room->next_slice);
}

static void advance(struct window_room *room)
{
	struct state *state = room->facts.space->state;
	const bool is_free =
		!room->is_submitting && !ev_is_active(&room->next_slice);
	struct command command;
	bool submits = false;
	struct meta meta;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	if (meta_load(&kv, &meta) == RFS_ERR_OK) {
		judge(room, &kv, &meta);
		submits = is_free && choose(room, &kv, &meta, &command);
	}
	submits &= !kv.failed;
	room->is_searching &= !kv.failed;
	state_end_read(state, &kv);
	room->is_submitting |= submits;
	if (submits)
		submit_command(room->submit, &command, on_applied, room);
	else if (is_free && room->is_searching)
		pause_briefly(room);
}

void window_room_tick(struct window_room *room, bool leads)
{
	room->leads = leads;
	if (!space_is_witness(room->facts.space))
		snapshot_sizes_tick(room->facts.space->sizes);
	advance(room);
}

void window_room_stop(struct window_room *room)
{
	if (room->facts.space != NULL)
		ev_timer_stop(room->facts.space->rt->loop, &room->next_slice);
}

bool window_room_make(struct window_room *room,
		      const struct window_room_need *need)
{
	room->need = *need;
	advance(room);
	return room->way.step == GIVE_WAY_UNDO_POINTS && !room->is_clearing;
}

bool window_room_is_freeing(const struct window_room *room)
{
	return room->way.frees_room || lasts(room->lost_raw_ns);
}

/* A cache slows its writers by itself. */
bool window_room_delays_data(struct window_room *room)
{
	const struct space_deps *space = room->facts.space;

	if (!room->facts.is_default || lasts(room->judged_raw_ns))
		return room->facts.is_default && room->delays_data;
	room->judged_raw_ns = clock_raw_ns() + JUDGED_NS;
	room->delays_data = false;
	if (peer_space_least_room_bytes(space->peers,
					space_own_room_bytes(space)) >=
	    nearly_full_bytes(space))
		return false;
	room->pressed_raw_ns = clock_raw_ns() + PRESSED_NS;
	advance(room);
	room->delays_data =
		!room->facts.is_cache &&
		(lasts(room->freeing_raw_ns) ||
		 (room->way.step == GIVE_WAY_SHORTER && room->way.node != 0));
	return room->delays_data;
}
