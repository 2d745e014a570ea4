/* Lets a quota exceed its limit for changes that a mount has already accepted.
 * The excess is an "overdraft" (rule Q10, MOUNT.md).
 *
 * A mount accepts a program's change if it fits into the room that a node has
 * reported, and sends the change later. The room may be gone by then. Such a
 * command has the flag COMMAND_ACCEPTED. A quota counts the command, but
 * neither refuses nor delays it.
 *
 * The cluster cannot check that the flag is justified. So the amount that does
 * not fit is recorded as a *debt* of the sender. With the flag COMMAND_METERED,
 * that debt has a limit. A sender is identified by the label (client name) of
 * its sessions, so a new session keeps the old debt. A quota forgets its debts
 * when a limit changes. It also forgets them when its usage, once back within
 * the limit, exceeds the limit again.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_OVERDRAFT_H
#define RAFTFS_STORAGED_CORE_RECORD_OVERDRAFT_H

#include "storaged/core/record/quota_usage.h"

/* The most that one sender of COMMAND_METERED commands may add beyond the limit
 * of one quota. For comparison, a mount has at most 256 MiB in its write
 * caches, and 16 MiB of unsent changes under directory delegations. */
#define OVERDRAFT_BYTES_MAX (UINT64_C(1) << 30)
#define OVERDRAFT_FILES_MAX (UINT64_C(1) << 18)

/* The most senders with a debt in one quota. All senders without
 * COMMAND_METERED count as one. */
#define OVERDRAFT_SENDERS_MAX 1024u

/* These numbers are part of stored keys, so they must not change. */
enum overdraft_unit {
	OVERDRAFT_BYTES = 0,
	OVERDRAFT_FILES = 1,
};

/* Call overdraft_begin() before a session's command runs. `label` is the name
 * of the session's client. After the command has succeeded, call
 * overdraft_book(), which records how far the command has exceeded quotas. The
 * label must stay valid until then. */
void overdraft_begin(struct apply *a, struct bytes label);
void overdraft_book(struct apply *a);

/* Returns true if the command may add these files and bytes even beyond the
 * quota's limit. overdraft_book() later records the excess as the sender's
 * debt. Returns false if the command lacks COMMAND_ACCEPTED, or if that debt
 * would be too large. */
RFS_MUST_USE bool overdraft_take(struct apply *a, enum quota_usage_kind kind,
				 uint64_t number, uint64_t files,
				 uint64_t bytes);

/* Returns the sum of the quota's debts: the amounts by which clients have
 * exceeded its limit. */
uint64_t overdraft_sum(struct kv *kv, const struct quota_usage *ledger,
		       enum overdraft_unit unit);

/* Returns true if this directory quota exceeds its limit of bytes and has a
 * debt of bytes. */
bool overdraft_is_open(struct kv *kv, uint64_t quota);

/* Delete the quota's debts. Call it when a limit changes, or the quota ends. */
void overdraft_forget(struct kv *kv, const struct quota_usage *ledger);

#endif
