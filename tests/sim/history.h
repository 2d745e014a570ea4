/* Checks that what the clients saw is linearizable. The check is exact, and
 * runs while the operations happen.
 *
 * Per key, the writes that took effect have a known order: their position in
 * the log. Give each operation a place: a write has its position, and a read
 * comes just after the write whose state it returned. With the write order
 * given, a history is linearizable if and only if no operation that ended
 * before another began has the greater place. Sorting by place (reads of one
 * state by time) is then a legal order that respects real time, and any other
 * order would contradict what some read returned or the log.
 *
 * So an operation remembers, when it begins, the greatest place any finished
 * operation on its key had (the floor). When it ends, its own place must not be
 * below the floor. A write whose outcome nobody learnt never ends, and may take
 * effect at any later time. history_test.c compares this with an exhaustive
 * search.
 */
#ifndef RAFTFS_TESTS_SIM_HISTORY_H
#define RAFTFS_TESTS_SIM_HISTORY_H

#include <stdint.h>

struct history;

/* One operation under way; the caller keeps it. */
struct history_op {
	uint32_t key;
	/* A lower limit for the log position that this operation may write or
	 * read. It is the greatest position among the operations on this key
	 * that had finished when this one began, or 0 if there were none. */
	uint64_t floor;
};

/* Makes an empty history for the keys 0 .. key_count - 1. Never returns NULL.
 */
struct history *history_new(uint32_t key_count);
void history_free(struct history *history);

/* Records that a write took effect at this log position, and left the key in
 * `state`, which is unique and not 0. The positions of one key must rise. */
void history_committed(struct history *history, uint32_t key, uint64_t position,
		       uint64_t state);

/* Records that an operation on this key begins. Calls must come in the order of
 * time. */
struct history_op history_op_begin(const struct history *history, uint32_t key);

/* Call these when an operation has ended: a write that left the key in `state`,
 * or a read that returned `state`. State 0 means that the key was never
 * written. They return NULL if all is well, or else static text that says why
 * the history is not linearizable. */
const char *history_write_done(struct history *history,
			       const struct history_op *op, uint64_t state);
const char *history_read_done(struct history *history,
			      const struct history_op *op, uint64_t state);

#endif
