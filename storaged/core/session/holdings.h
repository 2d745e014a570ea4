/* Lists what sessions hold or wait for: locks, deleted files and directories.
 *
 * The records say what is held, and notes (notes.h) say by which process. Under
 * a lock delegation, the note is the only source.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H

#include "common/claims.h"
#include "storaged/core/record/inode.h"

/* Clients get these numbers. */
enum holding_kind {
	HOLDING_RANGE = 0,
	HOLDING_FLOCK = 1,
	HOLDING_DELEGATION = 2, /* of locks, without a note */
	HOLDING_DELETED = 3,
	HOLDING_OWNER = 4,
	HOLDING_CHANGES = 5, /* a directory delegation that keeps others out */
};

struct holding {
	enum holding_kind kind;
	uint64_t session;
	const struct inode *inode;
	struct claims_head place;
	struct claim claim;
	int64_t age_ns; /* below 0: not known */
};

struct holdings {
	struct kv *kv;
	int64_t now_ts_ns;
	/* It may read the state. The holding is borrowed. */
	void (*each)(void *ctx, const struct holding *holding);
	void *ctx;
	uint32_t work;	   /* records and holdings so far */
	uint64_t borrower; /* of the last file with a lock delegation */
};

#define HOLDINGS_STAGE_DELETED 2u /* the last one */

/* All zero at the start. */
struct holdings_cursor {
	uint8_t stage;
	uint64_t first;
	uint64_t second;
};

/* The locks and the owner of one inode, and the changes that wait for it. */
void holdings_of(struct holdings *list, uint64_t ino);

/* Lists whole files until this much work is done. True: that was all. */
bool holdings_go_on(struct holdings *list, struct holdings_cursor *cursor,
		    uint32_t work_max);

/* Has the session a lock, a lock delegation, a pin or a guard? */
bool holdings_any(struct kv *kv, uint64_t session);

#endif
