/* Keeps the default window small, and out of the way of writers (STORAGE.md,
 * V13).
 *
 * Free space is no part of the replicated state. So each node compares the
 * window with its own disks, and proposes COMMAND_THIN_WINDOW. It does so long
 * before a disk is full. If one fills all the same, undo_room.h makes writers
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
	bool is_default; /* the cluster had the default window at the last look
			  */
	bool is_thinning;
	bool is_submitting;
	bool has_chosen; /* that command is from thinning_command() */
	struct thinning thinning;
	int64_t busy_ns;       /* the time that this thinning has taken */
	uint64_t spared_index; /* applied at the last THINNING_SPARED */
	struct ev_timer next_slice;
	bool delays_data;
	/* Each of these states lasts until the given time. */
	int64_t judged_raw_ns;	/* delays_data is up to date */
	int64_t pressed_raw_ns; /* a writer has found little room */
	int64_t giving_raw_ns;	/* the window frees space for writers */
	int64_t freeing_raw_ns; /* much of that space is on its way */
	int64_t resting_raw_ns; /* no search for moments without worth begins */
};

/* Once a second. */
void window_room_tick(struct window_room *room, bool leads);
/* Before the loop or the state ends. A zeroed room is ignored. */
void window_room_stop(struct window_room *room);

/* True: the disks are nearly full, and the window is freeing space. The writer
 * must try again, so that they do not fill meanwhile. */
bool window_room_delays_data(struct window_room *room);

/* The most that the end of the window may free; 0: it is not worth a wait. */
uint64_t window_room_hope_bytes(const struct space_deps *space, struct kv *kv);

/* The limit of the window's data, by the last reports of the peers; 0: not
 * known. */
uint64_t window_room_limit_bytes(const struct space_deps *space);

#endif
