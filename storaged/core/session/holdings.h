/* Lists what sessions hold or wait for: locks, deleted files and directories.
 *
 * The records say what is held, and notes (notes.h) say by which process. Under
 * a lock delegation, the note is the only source.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H

#include "common/claims.h"
#include "storaged/core/record/inode.h"

/* These numbers are sent to clients, so they must not change. */
enum holding_kind {
	HOLDING_RANGE = 0,
	HOLDING_FLOCK = 1,
	HOLDING_DELEGATION = 2, /* a lock delegation without a note */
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
	int64_t age_ns; /* time held or waited; negative if unknown */
};

struct holdings {
	struct kv *kv;
	int64_t now_ts_ns;
	/* Called for each holding, which is valid only during the call. The
	 * callback may read the state. */
	void (*each)(void *ctx, const struct holding *holding);
	void *ctx;
	uint32_t work; /* count of records read and holdings reported */
	/* The session with the last lock delegation that was listed. */
	uint64_t borrower;
};

#define HOLDINGS_STAGE_DELETED 2u /* the last stage of a listing */

/* The position in a listing; all zero at the start. */
struct holdings_cursor {
	uint8_t stage;
	uint64_t first;
	uint64_t second;
};

/* Lists the locks and the owner of one inode, and the changes that wait for
 * it. */
void holdings_of(struct holdings *list, uint64_t ino);

/* Continues the listing of all holdings, file by file, until list->work reaches
 * work_max. Returns true when the listing is complete. */
bool holdings_go_on(struct holdings *list, struct holdings_cursor *cursor,
		    uint32_t work_max);

/* Returns true if the session has a lock, a lock delegation, a pin or a
 * guard. */
bool holdings_any(struct kv *kv, uint64_t session);

#endif
