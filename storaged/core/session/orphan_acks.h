/* Acknowledgements of orphans, by sessions that track their open files without
 * log entries ("keeping sessions").
 *
 * A mount opens and closes files without a log entry. Instead, an inode that
 * loses its last name stays until each keeping session of that moment has
 * settled the log index at which it happened: it has looked at the list of such
 * inodes (query_orphans()) and has pinned those that it has open. One
 * COMMAND_SETTLE does so for any number of them.
 *
 * A session starts with everything settled up to the entry that opened it, and
 * settles the rest when it ends.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHAN_ACKS_H

#include "storaged/core/apply.h"

/* The session that this entry opens is one. */
void orphan_acks_add(struct apply *a, uint64_t session);

/* The session ends; it need not be a keeping one. */
void orphan_acks_remove(struct apply *a, uint64_t session);

/* COMMAND_SETTLE. NO_SESSION; INVALID: see there. */
enum rfs_err orphan_acks_settle(struct apply *a);
/* The same for this session, up to the log index `target`. */
enum rfs_err orphan_acks_advance(struct apply *a, uint64_t session,
				 uint64_t target);

/* Has every keeping session settled this index? True when there is none. */
RFS_MUST_USE bool orphan_acks_have_settled(struct kv *kv, uint64_t index);

/* Up to where a session has settled. NOENT: it keeps no files open. */
RFS_MUST_USE enum rfs_err orphan_acks_settled(struct kv *kv, uint64_t session,
					      uint64_t *index);

#endif
