/* A batch is one log entry with several commands: the changes that a client
 * made under a directory delegation (delegations.h), in order.
 *
 * The data of a COMMAND_BATCH is a sequence of parts:
 *
 *	u32 bytes of the image; u64 number of the inode that it makes, or 0;
 *	u64 time; image of a command of the same session, with a BATCH_SEQ
 *
 * Each part acts like a separate command at the part's time. The client has
 * already reported each change as done, and later changes may depend on it. So
 * the first part that fails ends the batch, and the delegation accepts no more
 * parts.
 *
 * With COMMAND_HOLD_REMOTE the client is not trusted. A part may name a user,
 * whose permissions are then checked. A new inode needs a number that no inode
 * has had, because others may still name a removed file by its number.
 *
 * With COMMAND_HOLD_LATE the delegation has lapsed, or lapses now (lapsed.h).
 * Each part then waits for the delegations and leases of other sessions, as a
 * separate command would. The batch fails with HOLD_LOST once another session
 * has changed an inode of the delegation.
 *
 * With COMMAND_HOLD_STORED, a part whose chunk id has become void gives
 * NOT_STORED. The earlier parts stay applied, and the delegation continues. The
 * client sends the deposit again.
 *
 * With COMMAND_HOLD_CREATES, the last part is a CREATE in a directory outside
 * the delegation, for which a program waits (H28). It runs at the entry's time,
 * its result is the batch's result, and its file joins the delegation. It does
 * not count among the delegation's parts, and its failure does not affect the
 * delegation. It never waits: LOCKED means that a plain CREATE must be sent.
 *
 * A batch without parts renews the holder's lease (delegations.h).
 */
#ifndef RAFTFS_STORAGED_CORE_BATCH_H
#define RAFTFS_STORAGED_CORE_BATCH_H

#include "common/bytes.h"
#include "storaged/core/apply.h"

#define BATCH_HEAD_BYTES 20u

/* Values for the field `seq` of a command inside a batch. Logs before 0.16
 * have FENCED for a change that relies on file locks of their session. If the
 * cluster has taken the delegation away by force, such a change is accepted
 * only from that same session. */
#define BATCH_SEQ_PLAIN	 1u
#define BATCH_SEQ_FENCED 2u

struct batch_part {
	union {
		uint64_t new_ino;
		/* Used only between a remote client and its node. A client may
		 * send a command's data in advance, and then gets a signed
		 * receipt. This is the signature from that receipt. */
		uint64_t signature;
	};
	int64_t ts_ns;
	struct bytes image; /* the encoded command; borrowed */
};

/* Read the part at offset *at, and advance *at past it. Returns false if no
 * complete part is there. */
bool batch_next(struct bytes data, size_t *at, struct batch_part *part);

/* Append a part. Sets w->bad if the part does not fit. */
void batch_put(struct writer *w, const struct batch_part *part);

/* Returns true if this command may be a part of a batch. */
bool batch_takes(const struct command *command);

/* Applies one command of the batch a->command: the one at the offset a->part_at
 * in its data. Sets a->effects->next_part if more commands follow. */
enum rfs_err batch_run(struct apply *a);

#endif
