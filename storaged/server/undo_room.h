/* Makes writers wait while the past frees room for them, and removes undo
 * points early (STORAGE.md, V10 and V11). An undo point keeps the tree as it
 * was before a `raftfs snapshot restore`. It ends early if its owner has too
 * many, or if give_way.h says so for a full disk.
 *
 * Free space is not part of the replicated state. So the node that lacks room
 * removes an undo point as root would, in a short session of its own. Writers
 * get BUSY meanwhile, and their library repeats the request.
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
	/* a text that says why the undo point `oldest` is being removed */
	const char *cause;
	/* the bytes that the last refused fallocate asked for, and lacked */
	uint64_t wanted_bytes, lack_bytes;
	/* The applied log index when this disk last had room. */
	uint64_t roomy_index;
	/* Each field below is the raw time until which its condition holds. */
	int64_t lacking_raw_ns;	 /* a writer has recently found no room */
	int64_t refusing_raw_ns; /* likewise, and that writer waits */
	int64_t asking_raw_ns;	 /* new reports of the peers are awaited */
	/* Until then, writers must not send their chunks to the nodes. */
	int64_t pausing_raw_ns;
	/* Until then, enough space is being freed. */
	int64_t freeing_raw_ns;
	/* A short pause after an undo point (a state saved before a snapshot
	 * restore) was removed. Until this raw time, no further undo point is
	 * removed, provided that enough space is being freed. */
	int64_t sparing_raw_ns;
	int64_t hoping_raw_ns; /* writers wait for room instead of failing */
	/* Writers wait for room until hoping_raw_ns, which moves later whenever
	 * space is being freed. It moves only until this raw time, so that the
	 * total wait is limited. */
	int64_t extending_raw_ns;
	/* Until this raw time, the node assumes that removed undo points may
	 * still free space. */
	int64_t points_raw_ns;
};

/* Call it when a change has failed for lack of disk space. Returns true if room
 * may be freed by dropping old states of the tree. These are the states saved
 * before a snapshot restore (undo points), and the history that the cluster
 * keeps by default. The writer must then try again. `command` may be NULL. */
bool undo_room_make(struct undo_room *room, const struct command *command);

/* Returns true while room is being freed, and a writer must not send its chunks
 * to the nodes but try again later. Each failed attempt would leave unused
 * chunks on the disks that have room. */
bool undo_room_delays_data(struct undo_room *room);

/* Returns true if the command would give a user more undo points (states saved
 * before a snapshot restore) than allowed. An earlier undo point is then
 * removed, and the client must try again. */
bool undo_room_delays_point(struct undo_room *room,
			    const struct command *command);

/* Call it once a second. */
void undo_room_tick(struct undo_room *room);

#endif
