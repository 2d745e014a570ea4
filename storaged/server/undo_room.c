/* Keeps writers waiting while the past frees room, and removes one undo point
 * at a time until enough chunks wait for deletion. */
#include "storaged/server/undo_room.h"

#include <string.h>
#include <sys/param.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/undo_point.h"
#include "common/units.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/submit.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"

#define REFUSING_NS (2 * NS_PER_SEC)
#define ASKING_NS   NS_PER_SEC /* until the peers have reported their disks */
#define PAUSING_NS  NS_PER_SEC
#define FREEING_NS  (3 * NS_PER_SEC) /* all nodes measure their disks again */
#define SPARING_NS  (10 * NS_PER_SEC)
/* Longer than compaction waits, and shorter than a client's time limit. */
#define HOPING_NS    (20 * NS_PER_SEC)
#define EXTENDING_NS (300 * NS_PER_SEC)

static void advance(struct undo_room *room);

static bool lasts(int64_t until_raw_ns)
{
	return clock_raw_ns() < until_raw_ns;
}

/* --- the commands; after a failure, the session expires --- */

static void on_done(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct undo_room *room = ctx;

	room->is_submitting = false;
	if (err == RFS_ERR_OK && result->op == COMMAND_END_SESSION)
		advance(room);
}

static void on_removed(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct undo_room *room = ctx;
	const struct command command = {.op = COMMAND_END_SESSION,
					.session = room->session};

	room->is_submitting = err == RFS_ERR_OK;
	if (!room->is_submitting)
		return;
	if (result->err == RFS_ERR_OK)
		log_notice("undo point %s: ended early, because %s",
			   room->oldest.name, room->cause);
	room->sparing_raw_ns = clock_raw_ns() + SPARING_NS;
	submit_command(room->submit, &command, on_done, room);
}

static void on_opened(void *ctx, enum rfs_err err,
		      const struct machine_result *result)
{
	struct undo_room *room = ctx;
	const char *name = room->oldest.name;
	struct command command = {
		.op = COMMAND_REMOVE_SNAPSHOT,
		.seq = 1,
		.name = {(const uint8_t *)name, strlen(name)},
	};

	room->is_submitting = err == RFS_ERR_OK && result->err == RFS_ERR_OK;
	if (!room->is_submitting)
		return;
	command.session = room->session = result->value;
	submit_command(room->submit, &command, on_removed, room);
}

static void remove_oldest(struct undo_room *room, const char *cause)
{
	const struct runtime *rt = room->space->rt;
	char label[ACCESS_LABEL_BYTES];

	access_label(&(struct command_user){.uid = 0}, label);
	const struct command command = {
		.op = COMMAND_OPEN_SESSION,
		.node = runtime_self(rt),
		.lease_ns = rt->config->storage.session_timeout_ns,
		.name = {(const uint8_t *)label, strlen(label)},
	};

	room->cause = cause;
	submit_command(room->submit, &command, on_opened, room);
}

/* --- the decision --- */

/* The set is in the order of the ends, and lives differ. */
static bool find_oldest(struct kv *kv, struct moment *oldest)
{
	struct moment point;
	int64_t end_ns = 0;

	oldest->ts_ns = INT64_MAX;
	while ((end_ns = moment_after(kv, KEY_EXPIRING, end_ns)) != 0 &&
	       moment_of_member(kv, KEY_EXPIRING, end_ns, &point) == RFS_ERR_OK)
		if (point.ts_ns < oldest->ts_ns)
			*oldest = point;
	return oldest->ts_ns != INT64_MAX;
}

/* How long a writer may hope for room after the last thing has ended that could
 * free some; 0: there is no such thing. Parts of chunks wait for compaction. */
static int64_t hope_ns(struct undo_room *room, struct kv *kv)
{
	const bool has_points = moment_after(kv, KEY_EXPIRING, 0) != 0;

	if (has_points)
		room->points_raw_ns = clock_raw_ns() + EXTENDING_NS;
	if (!window_room_is_freeing(room->window))
		return 0;
	return has_points || snapshot_sizes_of_window(room->space->sizes, kv)
				       .partial_bytes
		       ? HOPING_NS
		       : FREEING_NS;
}

/* All nodes see a moment end, whichever node has removed it. */
static void observe(struct undo_room *room, int64_t hope_ns, bool is_reaping)
{
	const struct config *config = room->space->rt->config;
	const int64_t now_ns = clock_raw_ns();

	if (chunk_gc_waiting_bytes(room->chunk_gc) >
	    MAX(room->lack_bytes, config->storage.reserve_bytes / 4))
		room->freeing_raw_ns = now_ns + FREEING_NS;
	if (hope_ns > 0) {
		room->hoping_raw_ns =
			MAX(room->hoping_raw_ns, now_ns + hope_ns);
		room->extending_raw_ns = now_ns + EXTENDING_NS;
	} else if (lasts(room->hoping_raw_ns) &&
		   lasts(room->extending_raw_ns) &&
		   (is_reaping || lasts(room->freeing_raw_ns))) {
		room->hoping_raw_ns =
			MAX(room->hoping_raw_ns, now_ns + FREEING_NS);
	}
}

static bool needs_more(struct undo_room *room)
{
	if (!lasts(room->refusing_raw_ns) && !*room->space->disk_full) {
		room->sparing_raw_ns = clock_raw_ns() + SPARING_NS;
		room->lack_bytes = room->wanted_bytes = 0;
		return false;
	}
	return !lasts(room->freeing_raw_ns) || !lasts(room->sparing_raw_ns);
}

static struct window_room_need need_of(struct undo_room *room, struct kv *kv)
{
	const bool has_point = !room->is_submitting
				       ? find_oldest(kv, &room->oldest)
				       : moment_after(kv, KEY_EXPIRING, 0) != 0;

	return (struct window_room_need){
		.refused_raw_ns = room->refusing_raw_ns,
		.wanted_bytes = room->wanted_bytes,
		.has_old_undo_point = has_point && *room->space->disk_full &&
				      room->oldest.index < room->roomy_index,
	};
}

static void advance(struct undo_room *room)
{
	struct state *state = room->space->state;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	const struct window_room_need need = need_of(room, &kv);

	state_end_read(state, &kv);
	const bool may_end_point = window_room_make(room->window, &need);

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	observe(room, hope_ns(room, &kv), moment_after(&kv, KEY_ENDED, 0) != 0);
	state_end_read(state, &kv);
	if (room->is_submitting || !needs_more(room) || !may_end_point)
		return;
	room->is_submitting = true;
	remove_oldest(room, "a disk is full");
}

/* A peer's disk may have filled since its last report. So the first refusal
 * after a time without any waits for new reports, if there is a past to drop.
 */
static bool awaits_reports(struct undo_room *room)
{
	if (!lasts(room->lacking_raw_ns) &&
	    window_room_has_past(room->window)) {
		room->asking_raw_ns = clock_raw_ns() + ASKING_NS;
		peer_space_ask(room->space->peers);
	}
	room->lacking_raw_ns = clock_raw_ns() + REFUSING_NS;
	return lasts(room->asking_raw_ns);
}

static bool keep_waiting(struct undo_room *room)
{
	room->refusing_raw_ns = clock_raw_ns() + REFUSING_NS;
	advance(room);
	if (awaits_reports(room) || lasts(room->hoping_raw_ns))
		return true;
	room->refusing_raw_ns = 0;
	return false;
}

/* An fallocate goes by the figures of df, which count the default window as
 * free unless a disk is full. They lack data that no count has seen yet, and
 * chunks that await their deletion; for those it only has to wait. */
static bool delays_fallocate(struct undo_room *room, uint64_t bytes)
{
	struct kv kv;

	if (state_begin_read(room->space->state, &kv) != RFS_ERR_OK)
		return false;
	const struct holders_space space = space_now(room->space, &kv);
	const struct snapshot_sizes_window window =
		snapshot_sizes_of_window(room->space->sizes, &kv);
	const uint64_t coming_bytes =
		window.uncounted_bytes + chunk_gc_waiting_bytes(room->chunk_gc);
	const bool may_fit = lasts(room->points_raw_ns) ||
			     moment_after(&kv, KEY_EXPIRING, 0) ||
			     bytes <= window.bytes + coming_bytes;

	state_end_read(room->space->state, &kv);
	if (bytes <= space.free_bytes + coming_bytes)
		return true;
	if (!may_fit || bytes > space.total_bytes)
		return false;
	room->lack_bytes = bytes - space.free_bytes;
	room->wanted_bytes = bytes;
	return keep_waiting(room);
}

/* Failed disks refuse data like full ones, but no free space mends them. */
static bool lacks_only_disks(const struct space_deps *space)
{
	return peer_space_lacks_disks(space->peers,
				      chunks_are_out(space->chunks)) &&
	       !peer_space_is_short(space->peers, UINT64_MAX,
				    *space->disk_full);
}

bool undo_room_make(struct undo_room *room, const struct command *command)
{
	if (lacks_only_disks(room->space))
		return false;
	if (command != NULL && command->op == COMMAND_FALLOCATE)
		return delays_fallocate(room, command->length);
	room->pausing_raw_ns = clock_raw_ns() + PAUSING_NS;
	return keep_waiting(room);
}

bool undo_room_delays_data(struct undo_room *room)
{
	const struct space_deps *space = room->space;

	if (window_room_delays_data(room->window))
		return true;
	if (!lasts(room->refusing_raw_ns))
		return false;
	return peer_space_is_short(space->peers, UINT64_MAX, *space->disk_full)
		       ? keep_waiting(room)
		       : lasts(room->pausing_raw_ns);
}

/* The owner's point that ends first, if there is no place for another. Restores
 * prolong the points that they use. */
static bool find_surplus(struct kv *kv, uint64_t owner, struct moment *point)
{
	char name[UNDO_POINT_NAME_BYTES];
	const struct bytes own = {(const uint8_t *)name,
				  undo_point_name(owner, 0, name)};
	int64_t end_ns = 0;

	if (moment_count_names(kv, own, UNDO_POINT_USER_MAX) <
	    UNDO_POINT_USER_MAX)
		return false;
	while ((end_ns = moment_after(kv, KEY_EXPIRING, end_ns)) != 0 &&
	       moment_of_member(kv, KEY_EXPIRING, end_ns, point) == RFS_ERR_OK)
		if (strncmp(point->name, name, own.bytes) == 0)
			return true;
	return false;
}

bool undo_room_delays_point(struct undo_room *room,
			    const struct command *command)
{
	struct moment point;
	struct kv kv;

	if (command->op != COMMAND_UNDO_POINT || command->target == 0 ||
	    command->name.bytes > 0 || command->lease_ns > UNDO_POINT_LIFE_NS ||
	    state_begin_read(room->space->state, &kv) != RFS_ERR_OK)
		return false;
	const bool is_at_limit = find_surplus(&kv, command->target, &point);

	state_end_read(room->space->state, &kv);
	if (is_at_limit && !room->is_submitting) {
		room->is_submitting = true;
		room->oldest = point;
		remove_oldest(room, "its owner has too many");
	}
	return is_at_limit;
}

void undo_room_tick(struct undo_room *room)
{
	if (!*room->space->disk_full)
		room->roomy_index = state_applied(room->space->state);
	advance(room);
}
