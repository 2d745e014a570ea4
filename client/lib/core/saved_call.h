/* Records the progress of one change, in memory that outlives the process.
 * After a crash, the next process uses the record to make that change exactly
 * once (rule P7, MOUNT.md).
 *
 *	        sent              carried out
 *	UNDONE ------> IN_FLIGHT -------------> DONE
 *	   ^              | |     given up
 *	   +-- refused ---+ +-----------------> UNKNOWN
 *
 * IN_FLIGHT is stored before the request leaves, and the outcome before the
 * cluster may forget its answer. The record is correct after every single write
 * to it.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_SAVED_CALL_H
#define RAFTFS_CLIENT_LIB_CORE_SAVED_CALL_H

#include "client/lib/core/checked_word.h"

/* These values are stored in memory that a later process reads, so they must
 * not change. */
enum saved_call_state {
	SAVED_CALL_UNDONE = 0,
	SAVED_CALL_IN_FLIGHT = 1,
	SAVED_CALL_DONE = 2,
	/* The outcome is unknown. A damaged record also reads as this state. */
	SAVED_CALL_UNKNOWN = 3,
};

struct saved_call {
	struct checked_word state;
	/* session and seq are valid while the state is IN_FLIGHT. */
	struct checked_word session;
	struct checked_word seq;
	/* In the state SAVED_CALL_DONE: the inode number in the change's
	 * result; 0 if it has none. */
	struct checked_word ino;
};

static inline void saved_call_reset(struct saved_call *saved)
{
	checked_word_set(&saved->state, SAVED_CALL_UNDONE);
}

static inline void saved_call_send(struct saved_call *saved, uint64_t session,
				   uint64_t seq)
{
	checked_word_set(&saved->session, session);
	checked_word_set(&saved->seq, seq);
	checked_word_set(&saved->state, SAVED_CALL_IN_FLIGHT);
}

static inline void saved_call_complete(struct saved_call *saved, uint64_t ino)
{
	checked_word_set(&saved->ino, ino);
	checked_word_set(&saved->state, SAVED_CALL_DONE);
}

static inline void saved_call_give_up(struct saved_call *saved)
{
	checked_word_set(&saved->state, SAVED_CALL_UNKNOWN);
}

static inline enum saved_call_state
saved_call_state(const struct saved_call *saved)
{
	const uint64_t state = checked_word_get(&saved->state);

	if (state == SAVED_CALL_UNDONE)
		return SAVED_CALL_UNDONE;
	if (state == SAVED_CALL_IN_FLIGHT &&
	    checked_word_get(&saved->session) != CHECKED_WORD_DAMAGED &&
	    checked_word_get(&saved->seq) != CHECKED_WORD_DAMAGED)
		return SAVED_CALL_IN_FLIGHT;
	if (state == SAVED_CALL_DONE &&
	    checked_word_get(&saved->ino) != CHECKED_WORD_DAMAGED)
		return SAVED_CALL_DONE;
	return SAVED_CALL_UNKNOWN;
}

#endif
