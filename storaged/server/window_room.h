/* Limits the disk space for past states of the tree, so that they take no room
 * that writers need (STORAGE.md, V13). The kept past states are called the
 * "window". This module acts only on the default window, that is, while the
 * administrator has not set how long past states are kept.
 *
 * Free space is not part of the replicated state. So each node compares the
 * window's size with its own disks, and proposes COMMAND_THIN_WINDOW to drop
 * past states. A node does this long before a disk is full. If a disk fills
 * anyway, undo_room.h makes writers wait. That module first shortens the
 * window. Only then does it remove a state that was saved for undoing a
 * restore.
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
	/* At the last check, the administrator had not set how much history is
	 * kept. */
	bool is_default;
	bool is_thinning;
	bool is_submitting;
	/* The log command that is being submitted drops particular past states,
	 * which the search in `thinning` has chosen. */
	bool has_chosen;
	struct thinning thinning;
	/* time spent so far on the present search for past states to drop */
	int64_t busy_ns;
	/* The applied log index at which the last search ended because all
	 * remaining past states were worth keeping (THINNING_SPARED). The
	 * search is not repeated at the same index. */
	uint64_t spared_index;
	struct ev_timer next_slice;
	bool delays_data;
	/* Each field below is the raw time until which its condition holds. */
	int64_t judged_raw_ns;	/* delays_data is up to date */
	int64_t pressed_raw_ns; /* a writer has recently found little room */
	/* past states are dropped to make room for writers */
	int64_t giving_raw_ns;
	/* much space of dropped past states is being freed */
	int64_t freeing_raw_ns;
	/* Until this time, no new search for past states to drop begins. The
	 * last search found that all remaining ones are worth keeping. */
	int64_t resting_raw_ns;
};

/* Call it once a second. */
void window_room_tick(struct window_room *room, bool leads);
/* Stops the work in the background. Call it before the event loop or the state
 * is closed. A zeroed struct is ignored. */
void window_room_stop(struct window_room *room);

/* Returns true if the disks are nearly full, and space is being freed by
 * dropping past states. A writer must then try again later, so that the disks
 * do not fill meanwhile. */
bool window_room_delays_data(struct window_room *room);

/* Returns an upper limit for the space that dropping all past states of the
 * tree would free. Returns 0 if that space is too small for a writer to wait
 * for. Also returns 0 if the administrator has set how long past states are
 * kept. */
uint64_t window_room_hope_bytes(const struct space_deps *space, struct kv *kv);

/* Returns how many bytes of file data the cluster may keep for past states of
 * the tree, as long as the administrator has not set how long they are kept.
 * The limit follows from the disk sizes that the peers last reported. Returns 0
 * if it is unknown. */
uint64_t window_room_limit_bytes(const struct space_deps *space);

#endif
