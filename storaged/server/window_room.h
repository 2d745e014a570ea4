/* Keeps the default window small, and out of the way of writers (STORAGE.md,
 * V13).
 *
 * Free space is no part of the replicated state. So each node compares the
 * window with its own disks, and proposes COMMAND_THIN_WINDOW. A node does this
 * long before a disk is full. If a disk fills anyway, undo_room.h makes writers
 * wait, and shortens the window before it ends an undo point.
 */
#ifndef RAFTFS_STORAGED_SERVER_WINDOW_ROOM_H
#define RAFTFS_STORAGED_SERVER_WINDOW_ROOM_H

#include "storaged/core/snapshot/thinning.h"
#include "storaged/server/space.h"

struct window_room {
	const struct space_deps *space;
	struct submit *submit;
	struct chunk_gc *chunk_gc;
	struct packs *packs;

	/* The rest is zero at first. */
	bool leads;
	/* the cluster had the default window at the last check */
	bool is_default;
	bool is_thinning;
	bool is_submitting;
	/* the submitted command came from thinning_command() */
	bool has_chosen;
	struct thinning thinning;
	int64_t busy_ns; /* the time that this thinning has taken */
	/* The applied log index when thinning last ended with
	 * THINNING_SPARED. */
	uint64_t spared_index;
	struct ev_timer next_slice;
	bool delays_data;
	/* Each field below is the raw time until which its condition holds. */
	int64_t judged_raw_ns;	/* delays_data is up to date */
	int64_t pressed_raw_ns; /* a writer has recently found little room */
	int64_t giving_raw_ns;	/* the window is shortened for writers */
	int64_t freeing_raw_ns; /* much of the window's space is being freed */
	/* No new search for moments that are not worth keeping begins. */
	int64_t resting_raw_ns;
};

/* Call it once a second. */
void window_room_tick(struct window_room *room, bool leads);
/* Call it before the loop or the state ends. A zeroed struct is ignored. */
void window_room_stop(struct window_room *room);

/* Returns true if the disks are nearly full, and the window is freeing space.
 * The writer must then try again later, so that the disks do not fill
 * meanwhile. */
bool window_room_delays_data(struct window_room *room);

/* Returns the most that emptying the window may free, or 0 if that is not worth
 * a wait. */
uint64_t window_room_hope_bytes(const struct space_deps *space, struct kv *kv);

/* Returns the limit for the window's data, by the last reports of the peers, or
 * 0 if it is unknown. */
uint64_t window_room_limit_bytes(const struct space_deps *space);

#endif
