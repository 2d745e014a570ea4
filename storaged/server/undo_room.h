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
	const char *cause;    /* of its removal */
	uint64_t lack_bytes;  /* of the last refused fallocate */
	uint64_t roomy_index; /* applied when this disk last had room */
	/* Each of these states lasts until the given time. */
	int64_t refusing_raw_ns;  /* a writer has found no room */
	int64_t pausing_raw_ns;	  /* no upload is tried */
	int64_t freeing_raw_ns;	  /* enough space is on its way */
	int64_t sparing_raw_ns;	  /* that space can spare the next point */
	int64_t hoping_raw_ns;	  /* writers wait */
	int64_t extending_raw_ns; /* space on its way prolongs their wait */
	int64_t points_raw_ns;	/* the space of an undo point may still come */
	int64_t emptied_raw_ns; /* the default window was just emptied */
};

/* A change has found no room. True: undo points or the default window may
 * free some, so the writer must try again. command may be NULL. */
bool undo_room_make(struct undo_room *room, const struct command *command);

/* True: the writer must try again, without an upload. Each failed upload would
 * leave garbage on the disks that have room. */
bool undo_room_delays_data(struct undo_room *room);

/* True: the command asks for an undo point beyond its owner's limit. Another
 * one gives way, and the client must try again. */
bool undo_room_delays_point(struct undo_room *room,
			    const struct command *command);

/* Once a second. */
void undo_room_tick(struct undo_room *room);

#endif
