/* Ends undo points early: when disks are full, or when their owner has too many
 * (STORAGE.md, V10 and V11). On full disks, the default window goes first, from
 * its oldest part on (V13).
 *
 * Free space is no part of the replicated state. So the node that lacks room
 * removes a point as root would, in a short session of its own. Writers get
 * BUSY meanwhile, and their library repeats the request.
 */
#ifndef RAFTFS_STORAGED_SERVER_UNDO_ROOM_H
#define RAFTFS_STORAGED_SERVER_UNDO_ROOM_H

#include "storaged/core/snapshot/moment.h"
#include "storaged/server/window_room.h"

struct undo_room {
	const struct space_deps *space;
	struct submit *submit;
	struct chunk_gc *chunk_gc;
	struct window_room *window;

	/* The rest is zero at first. */
	bool is_submitting;
	uint64_t session;
	struct moment oldest;
	const char *cause; /* why `oldest` is being removed */
	/* the bytes that the last refused fallocate lacked */
	uint64_t lack_bytes;
	/* The applied log index when this disk last had room. */
	uint64_t roomy_index;
	/* Each field below is the raw time until which its condition holds. */
	int64_t refusing_raw_ns; /* a writer has recently found no room */
	int64_t pausing_raw_ns;	 /* writers try no upload */
	int64_t freeing_raw_ns;	 /* enough space is being freed */
	/* While space is being freed, the next undo point is spared. */
	int64_t sparing_raw_ns;
	int64_t hoping_raw_ns; /* writers wait for room instead of failing */
	/* Space that is being freed extends hoping_raw_ns. */
	int64_t extending_raw_ns;
	/* Removing an undo point may still free space. */
	int64_t points_raw_ns;
	int64_t emptied_raw_ns; /* the default window was just emptied */
};

/* Call it when a change has found no room. Returns true if removing undo points
 * or shortening the default window may free room; the writer must then try
 * again. `command` may be NULL. */
bool undo_room_make(struct undo_room *room, const struct command *command);

/* Returns true if the writer must try again later, and must not upload now.
 * Each failed upload would leave garbage on the disks that have room. */
bool undo_room_delays_data(struct undo_room *room);

/* Returns true if the command asks for an undo point beyond its owner's limit.
 * An earlier undo point is then removed, and the client must try again. */
bool undo_room_delays_point(struct undo_room *room,
			    const struct command *command);

/* Call it once a second. */
void undo_room_tick(struct undo_room *room);

#endif
