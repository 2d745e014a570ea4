/* Limits how long a remote client can delay others by its directory delegations
 * (rule X9, STORAGE.md). Such a delegation, or "hold", is an exclusive right to
 * some directories. The holder changes them locally, and sends the changes in
 * batches. A "recall" asks it to return the hold.
 *
 * The state machine lets a recalled hold live as long as its holder sends
 * batches, and grants the next one at once. That suits a mount on a node, which
 * is trusted. For a remote client, each node also keeps these states:
 *
 *	held -> recalled -> overdue -> ended -> forgotten
 *
 *	recalled   batches are taken; the client gets no other directory
 *	overdue    after RETURN_NS or RETURN_BYTES; only late batches are
 *	           taken, so the hold lapses, or breaks by its silence
 *	ended      for PAUSE_NS the client still gets no directory: the requests
 *	           that waited are repeated in that time
 *
 * Hosts may take turns with whole jobs. So a hold that has made many changes,
 * and ends within PAUSE_NS of its recall, is forgotten at once, without the
 * pause. A client has at most WAIVERS such exemptions in stock, and gains one
 * in each WAIVER_NS. If another request keeps waiting, the client soon uses
 * them up.
 *
 * Every node counts from its own apply of the recall, so a client gains no time
 * by changing nodes. A client is known by the label of its sessions.
 */
#ifndef RAFTFS_STORAGED_REQUEST_REMOTE_HOLDS_H
#define RAFTFS_STORAGED_REQUEST_REMOTE_HOLDS_H

#include <stddef.h>
#include <stdint.h>

#include "common/units.h"
#include "storaged/request/remote_batch.h"
#include "storaged/runtime.h"

/*
 * The most directory delegations (holds) that one remote client may have at a
 * time.
 */
#define REMOTE_HOLDS_MAX	 32u
#define REMOTE_HOLDS_NUMBERS_MAX 4096u
#define REMOTE_HOLDS_RETURN_NS	 (30 * NS_PER_SEC)
/*
 * Replaces REMOTE_HOLDS_RETURN_NS, the time allowed for returning a recalled
 * delegation, if the delegation "guards": other sessions' changes wait for its
 * holder even after it is broken. This limit is shorter because the lookup
 * before such a change is a read, which waits for at most 30 s.
 * DELEGATIONS_SILENCE_NS can still pass after this limit.
 */
#define REMOTE_HOLDS_GUARD_RETURN_NS (15 * NS_PER_SEC)
#define REMOTE_HOLDS_RETURN_BYTES    (UINT64_C(8) << 20)
#define REMOTE_HOLDS_PAUSE_NS	     (250 * NS_PER_MS)
#define REMOTE_HOLDS_WAIVERS	     4
#define REMOTE_HOLDS_WAIVER_NS	     (2 * NS_PER_SEC)

struct remote_holds;

struct remote_holds_deps {
	const struct runtime *rt;
	struct state *state;
	struct recalls *recalls;
	const bool *is_majority_full;
	int64_t (*now_raw_ns)(void);
};

/* Returns NULL if out of memory. */
struct remote_holds *remote_holds_new(const struct remote_holds_deps *deps);
void remote_holds_free(struct remote_holds *holds); /* may be NULL */

/*
 * Call it after applying a log entry that may have asked a client to return a
 * directory delegation (hold).
 */
void remote_holds_recalled(struct remote_holds *holds);

/*
 * Returns OK if the remote client may enlarge a directory delegation (hold) by
 * a directory, by inode numbers or by reserved quota. `section` is the client's
 * index in config->clients, and `label` is the label of its sessions.
 *
 * Errors: HELD if one of its delegations is recalled, or just was; LIMIT if it
 * has too many delegations, or wants too many inode numbers; BUSY if it asks
 * too often.
 */
RFS_MUST_USE enum rfs_err remote_holds_may_grow(struct remote_holds *holds,
						struct kv *kv, size_t section,
						const char *label,
						const struct command *command);

/*
 * Returns OK if this batch of delegated changes may go into the log. Returns
 * HOLD_LOST if the client has not returned its recalled delegation in time.
 *
 * If the disk is full, or a directory has left the client's export, the
 * delegation is recalled. A batch that comes after its delegation was broken (a
 * late batch) is refused in these two cases, with NOSPC and HOLD_LOST
 * respectively.
 */
RFS_MUST_USE enum rfs_err
remote_holds_may_send(struct remote_holds *holds, struct kv *kv,
		      const struct command *batch,
		      const struct remote_batch *parts);

#endif
