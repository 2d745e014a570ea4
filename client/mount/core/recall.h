/* The holder's side of a recall, for all kinds of delegation and leases.
 *
 * A session that has a delegation keeps one poll open (OP_RECALLS). Its
 * node answers when another session wants the delegation, or with nothing after
 * a second. It repeats the recall at each poll until the delegation is
 * returned. The holder flushes, returns the delegation, and takes none for a
 * pause.
 *
 * Pure: recall_listener.h drives it, and the simulator drives single kinds.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RECALL_H
#define RAFTFS_CLIENT_MOUNT_CORE_RECALL_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/core/call.h"
#include "common/err.h"
#include "common/units.h"
#include "proto/files.pb-c.h"

/* The time limit of a poll. */
#define RECALL_POLL_LIMIT_NS (5 * NS_PER_SEC)

enum recall_kind { RECALL_LOCKS = 0, RECALL_HOLDS, RECALL_LEASE, RECALL_FILES };
#define RECALL_KINDS 4u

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

/* Make an initialized request a poll for this kind alone. It has no sequence
 * number. */
void recall_request(const struct recall *recall,
		    DistributedFs__FileRequest *request);

/* Take the result of a poll; reply counts only with RFS_ERR_OK. Returns how
 * long to wait before the next poll, after acting on *notice. */
int64_t recall_heard(struct recall *recall, enum rfs_err err,
		     const DistributedFs__FileReply *reply,
		     struct recall_notice *notice);

/* --- all kinds together; a set of kinds has a bit for each --- */

/* Polls that were replaced stay open until their answer. */
#define RECALL_POLLS_MAX (2 * RECALL_KINDS)

struct recall_polls {
	struct recall kinds[RECALL_KINDS];
	int64_t paused_until_ns[RECALL_KINDS];
	struct recall_poll {
		bool is_open;
		unsigned int kinds; /* 0: it was replaced */
	} polls[RECALL_POLLS_MAX];
};

void recall_polls_init(struct recall_polls *all);

/* If no open poll asks for one of the wanted kinds: makes the initialized
 * request a poll, and returns its index. Else -1. Call it until then. */
int recall_polls_next(struct recall_polls *all, unsigned int wanted,
		      DistributedFs__FileRequest *request);

/* Takes the result of that poll. Returns the kind of *notice. A kind must not
 * be wanted before its paused_until_ns. */
enum recall_kind recall_polls_ended(struct recall_polls *all, int index,
				    const struct call *call, int64_t now_ns,
				    struct recall_notice *notice);

/* --- the pause after a return --- */

struct recall_pause {
	int64_t min_ns;
	int64_t max_ns;
	int64_t last_ns; /* 0 at first */
};

/* A delegation is recalled after held_ns. Returns for how long to take none.
 * The pause doubles while delegations last no longer than its maximum. */
int64_t recall_pause_ns(struct recall_pause *pause, int64_t held_ns);

#endif
