/* Makes the default window give way when room is short (STORAGE.md, V13). That
 * window is the history of past states which a cluster keeps unless the
 * administrator has set a fixed one.
 *
 * Free space is not part of the replicated state. So each node measures its own
 * disks, asks give_way.h what to do, and proposes the commands. While a writer
 * finds little room, the writer's node also judges the disks of its peers.
 * undo_room.h makes refused writers wait, and removes undo points.
 */
#ifndef RAFTFS_STORAGED_SERVER_WINDOW_ROOM_H
#define RAFTFS_STORAGED_SERVER_WINDOW_ROOM_H

#include "storaged/core/snapshot/thinning.h"
#include "storaged/server/window_facts.h"

/* The facts about the lack of room that undo_room.h supplies. */
struct window_room_need {
	/* Until this raw time, a writer counts as refused. */
	int64_t refused_raw_ns;
	uint64_t wanted_bytes; /* as in struct give_way_facts, like the next */
	bool has_old_undo_point;
};

struct window_room {
	struct window_facts facts; /* the caller sets its first fields */
	struct submit *submit;

	/* The rest is zero at first. */
	bool leads;
	struct window_room_need need;
	struct give_way way; /* the last decision */
	bool has_past;	     /* there was enough to be worth a writer's wait */
	bool is_clearing;    /* ended past states still had records */
	int64_t since_ns;    /* of struct meta_history */
	bool is_submitting;

	/* The search for past states that a coarser window can drop. */
	bool is_searching;
	bool has_chosen; /* the command under way has its result */
	struct thinning thinning;
	int64_t busy_ns; /* the time that the search has taken so far */
	struct ev_timer next_slice;
	/* The applied log index at which the last search found nothing more.
	 * The search is not repeated at the same index. */
	uint64_t searched_index;
	/* The newest past state's tag when the old states were last searched.
	 * An idle cluster makes no further state, and so needs no search. */
	uint64_t old_tag;

	bool delays_data;
	/* Each field below is the raw time until which its condition holds. */
	int64_t judged_raw_ns;	/* delays_data is up to date */
	int64_t pressed_raw_ns; /* a writer has recently found little room */
	int64_t giving_raw_ns;	/* past states are dropped for a disk */
	/* much space of dropped past states is being freed */
	int64_t freeing_raw_ns;
	int64_t lost_raw_ns; /* some node has just taken much from the window */
	int64_t resting_raw_ns; /* no new search begins */
	int64_t old_raw_ns;	/* no new search of the old states begins */
	/* The search may go on although the window must get shorter. */
	int64_t patient_raw_ns;
	/* The window has lost its last state, and does not do so again. */
	int64_t emptied_raw_ns;
};

/* Call it once a second. */
void window_room_tick(struct window_room *room, bool leads);
/* Stops the work in the background. Call it before the event loop or the state
 * is closed. A zeroed struct is ignored. */
void window_room_stop(struct window_room *room);

/* Decides anew, and begins to drop past states if room is short. Returns true
 * if the window has nothing more to give, and the oldest undo point must end.
 * Do not call it during a read of the state. */
bool window_room_make(struct window_room *room,
		      const struct window_room_need *need);

/* Returns true if the past frees room on a disk that is short, by the last
 * decision. It is also true just after another node has made the window give
 * way, because that room is yet to arrive. */
bool window_room_is_freeing(const struct window_room *room);

/* Returns true if the cluster had a past that could free room on some disk. */
static inline bool window_room_has_past(const struct window_room *room)
{
	return room->has_past;
}

/* Returns true if the disks are nearly full, and space is being freed by
 * dropping past states. A writer must then try again later, so that the disks
 * do not fill meanwhile. */
bool window_room_delays_data(struct window_room *room);

#endif
