/* Keeps a removed file (an orphan) until every mount has had the chance to say
 * that it has the file open.
 *
 * A mount opens and closes files without a log entry. Its session is called a
 * "tracking session" or "keeper". An inode that loses its last name stays until
 * each tracking session of that time has acknowledged ("settled") the log index
 * of the removal. To do so, the session reads the list of orphans
 * (query_orphans()) and pins those that it has open. A pin keeps the inode. One
 * COMMAND_SETTLE acknowledges any number of orphans.
 *
 * A new session counts as having acknowledged everything up to the entry that
 * opened it. A session that ends acknowledges the rest.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H

#include "storaged/core/apply.h"

/* Makes the session that this entry opens a tracking session: one that must
 * acknowledge removed files before they are deleted. */
void orphan_acks_add(struct apply *a, uint64_t session);

/* Stops waiting for the session to acknowledge removed files. Call this when
 * any session ends, whether it is a tracking session or not. */
void orphan_acks_remove(struct apply *a, uint64_t session);

/* Applies COMMAND_SETTLE: the session acknowledges all removals of files up to
 * a log index. Returns NO_SESSION if the session has ended. Returns INVALID if
 * orphan_acks_add() was not called for the session, or if the index is not
 * before this entry. */
enum rfs_err orphan_acks_settle(struct apply *a);
/* Records that `session` has acknowledged all removals up to the log index
 * `target`. The errors are those of orphan_acks_settle(). */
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
