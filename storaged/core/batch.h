/* Several commands in one entry of the log: what a client did under a hold
 * (delegations.h), in order.
 *
 * The data of a COMMAND_BATCH is a row of parts:
 *
 *	u32 bytes of the image; u64 number of the inode that it makes, or 0;
 *	u64 time; image of a command of the same session, with a BATCH_SEQ
 *
 * Each part has the effect of a command of its own at that time. The client has
 * acknowledged it already, so the first part that fails ends the batch, and the
 * hold takes no more: nothing may happen after something that did not.
 *
 * With COMMAND_HOLD_REMOTE the client is not trusted. Its parts may have a
 * user, whose permissions then count. A new inode needs a number that no inode
 * has had, because others may still name a removed file by its number.
 *
 * With COMMAND_HOLD_LATE the hold has lapsed, or lapses now (lapsed.h). Each
 * part then waits for others' holds and leases, as a command of its own would.
 * The batch fails with HOLD_LOST once another session has changed an inode of
 * the hold.
 *
 * With COMMAND_HOLD_STORED, a part whose chunk can no longer be named gives
 * NOT_STORED. The earlier parts count, and the hold goes on: the client stores
 * the data again.
 *
 * A batch without parts renews the holder's lease (delegations.h).
 */
#ifndef RAFTFS_STORAGED_CORE_BATCH_H
#define RAFTFS_STORAGED_CORE_BATCH_H

#include "common/bytes.h"
#include "storaged/core/apply.h"

#define BATCH_HEAD_BYTES 20u

/* Mounts before 0.16 mark a part that relies on locks of the hold's session. It
 * fails in a late batch of another session. */
#define BATCH_SEQ_PLAIN	 1u
#define BATCH_SEQ_FENCED 2u

struct batch_part {
	union {
		uint64_t new_ino;
		/* Of a chunk's receipt, from a remote client to its node. */
		uint64_t signature;
	};
	int64_t ts_ns;
	struct bytes image; /* a view */
};

/* The part at *at, which moves behind it. False: there is none, or no whole
 * one. */
bool batch_next(struct bytes data, size_t *at, struct batch_part *part);

/* Append a part; w.bad: it does not fit. */
void batch_put(struct writer *w, const struct batch_part *part);

/* May a part be this command? */
bool batch_takes(const struct command *command);

/* Carry out the part at a->part_at. More to come: effects.next_part is set. */
enum rfs_err batch_run(struct apply *a);

#endif
