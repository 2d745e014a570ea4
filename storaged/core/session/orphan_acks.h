/* Acknowledgements of orphans (inodes without a name) by tracking sessions,
 * which keep files open without log entries. The code also says "keeper" and
 * "settle" for tracking session and acknowledge.
 *
 * A mount opens and closes files without a log entry. So an inode that loses
 * its last name stays until each tracking session of that time has acknowledged
 * the log index of the removal. To do so, the session reads the list of orphans
 * (query_orphans()) and pins those that it has open. One COMMAND_SETTLE
 * acknowledges any number of orphans.
 *
 * A new session counts as having acknowledged everything up to the entry that
 * opened it. A session that ends acknowledges the rest.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H

#include "storaged/core/apply.h"

/* Makes the session that this entry opens a tracking session. */
void orphan_acks_add(struct apply *a, uint64_t session);

/* Call this when any session ends, whether it is a tracking session or not. */
void orphan_acks_remove(struct apply *a, uint64_t session);

/* Applies COMMAND_SETTLE. Returns NO_SESSION if the session has ended. Returns
 * INVALID if it is no tracking session, or if the index is not before this
 * entry. */
enum rfs_err orphan_acks_settle(struct apply *a);
/* Like orphan_acks_settle(), for this session and the log index `target`. */
enum rfs_err orphan_acks_advance(struct apply *a, uint64_t session,
				 uint64_t target);

/* Returns true if every tracking session has acknowledged this log index, or if
 * there is no tracking session. */
RFS_MUST_USE bool orphan_acks_have_settled(struct kv *kv, uint64_t index);

/* Gets the log index up to which the session has acknowledged orphans. Returns
 * NOENT if it is no tracking session. */
RFS_MUST_USE enum rfs_err orphan_acks_settled(struct kv *kv, uint64_t session,
					      uint64_t *index);

#endif
