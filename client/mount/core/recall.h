/* The holder's side of a recall, for all kinds of delegation and leases.
 *
 * A session that has a delegation keeps one poll open (OP_LOCK_EVENTS). Its
 * node answers when another session wants the delegation, or with nothing after
 * a second. It repeats the recall at each poll until the delegation is
 * returned. The holder flushes, returns the delegation, and takes none for a
 * pause.
 *
 * A node of an earlier release reports one kind for each poll, so each kind has
 * a struct recall of its own. Pure: recall_listener.h and the simulator drive
 * it.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RECALL_H
#define RAFTFS_CLIENT_MOUNT_CORE_RECALL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/units.h"
#include "proto/files.pb-c.h"

/* The time limit of a poll. */
#define RECALL_POLL_LIMIT_NS (5 * NS_PER_SEC)

enum recall_kind { RECALL_LOCKS = 0, RECALL_HOLDS, RECALL_LEASE, RECALL_FILES };

struct recall_notice {
	/* The inode of a lock table, or the number of a delegation. 0: no news.
	 */
	uint64_t object;
	/* False, for locks only: a lock of the inode may have been granted. */
	bool recalled;
	uint64_t wanted; /* of a file delegation: the file; 0: all */
};

/* Zero at first, except for the kind. */
struct recall {
	enum recall_kind kind;
	uint64_t index;	   /* of the log; lock events up to it are known */
	uint64_t recalled; /* the object, if the last poll recalled one */
};

/* Make an initialized request the next poll. It has no sequence number. */
void recall_request(const struct recall *recall,
		    DistributedFs__FileRequest *request);

/* Take the result of a poll; reply counts only with RFS_ERR_OK. Returns how
 * long to wait before the next poll, after acting on *notice. */
int64_t recall_heard(struct recall *recall, enum rfs_err err,
		     const DistributedFs__FileReply *reply,
		     struct recall_notice *notice);

struct recall_pause {
	int64_t min_ns;
	int64_t max_ns;
	int64_t last_ns; /* 0 at first */
};

/* A delegation is recalled after held_ns. Returns for how long to take none.
 * The pause doubles while delegations last no longer than its maximum. */
int64_t recall_pause_ns(struct recall_pause *pause, int64_t held_ns);

#endif
