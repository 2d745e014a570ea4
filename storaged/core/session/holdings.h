/* Lists what sessions hold or wait for: locks, open deleted files, and
 * directories.
 *
 * The cluster's records say what is held. The clients' reports, called notes
 * (notes.h), say by which process. If a mount manages a file's locks itself (a
 * lock delegation), its note is the only source.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLDINGS_H

#include "common/claims.h"
#include "storaged/core/record/inode.h"

/* These numbers are sent to clients, so they must not change. */
enum holding_kind {
	HOLDING_RANGE = 0,
	HOLDING_FLOCK = 1,
	/* A mount manages the file's locks itself, and has not reported them.
	 */
	HOLDING_DELEGATION = 2,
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
	/* When the listing reaches a file whose locks one session manages
	 * itself (a lock delegation), it stores that session here. */
	uint64_t borrower;
};

#define HOLDINGS_STAGE_DELETED 2u /* the last stage of a listing */

/* The position in a listing; all zero at the start. */
struct holdings_cursor {
	uint8_t stage;
	uint64_t first;
	uint64_t second;
};

/* Lists the locks of one inode, the mount that owns it (-o exclusive), and the
 * changes that wait there for a delegation. */
void holdings_of(struct holdings *list, uint64_t ino);

/* Continues the listing of all holdings, file by file, until list->work reaches
 * work_max. Returns true when the listing is complete. */
bool holdings_go_on(struct holdings *list, struct holdings_cursor *cursor,
		    uint32_t work_max);

/* Returns true if the session has a lock, a lock delegation, an open file that
 * the cluster keeps for it (a pin), or a broken delegation that delays others.
 */
bool holdings_any(struct kv *kv, uint64_t session);

#endif
