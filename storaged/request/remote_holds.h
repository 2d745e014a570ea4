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
 *  recalled   The node takes batches, but gives the client no other directory.
 *  overdue    RETURN_NS has passed since the recall, or the client has sent
 *             RETURN_BYTES. The node refuses batches until the cluster has
 *             ended the hold by force, because its holder seems silent.
 *  ended      For PAUSE_NS, the client still gets no directory. In that time,
 *             other clients repeat the requests that had to wait.
 *
 * Two hosts may use a directory in turns, each for a whole job, and should not
 * pause at each turn. So the pause is waived if a hold has made many changes,
 * and ends within PAUSE_NS of its recall. A client has at most WAIVERS such
 * waivers in stock, and gains one in each WAIVER_NS. If another request keeps
 * waiting, the client soon uses them up.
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

/* The most directory delegations (holds) that one remote client may have at a
 * time. */
#define REMOTE_HOLDS_MAX	 32u
#define REMOTE_HOLDS_NUMBERS_MAX 4096u
#define REMOTE_HOLDS_RETURN_NS	 (30 * NS_PER_SEC)
/* The time that a remote client gets for returning a recalled delegation that
 * "guards". Other sessions wait for the holder of such a delegation even after
 * the cluster has ended it by force, but snapshots and backups do not (H23).
 *
 * This time is shorter than REMOTE_HOLDS_RETURN_NS, so that the default time
 * limit of a snapshot covers both this time and DELEGATIONS_SILENCE_NS, after
 * which a silent holder loses the delegation.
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

/* Call it after applying a log entry that may have asked a client to return a
 * directory delegation (hold). */
void remote_holds_recalled(struct remote_holds *holds);

/* Returns OK if the remote client may enlarge a directory delegation (hold) by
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

/* Returns OK if this batch of delegated changes may go into the log. Returns
 * HOLD_LOST if the client has not returned its recalled delegation in time.
 *
 * The function recalls the delegation if the disk is full, or if a directory
 * has left the client's export. A batch is "late" if the cluster has already
 * ended its delegation by force. A late batch gets NOSPC if the disk is full,
 * and HOLD_LOST if a directory has left the export.
 */
RFS_MUST_USE enum rfs_err
remote_holds_may_send(struct remote_holds *holds, struct kv *kv,
		      const struct command *batch,
		      const struct remote_batch *parts);

#endif
