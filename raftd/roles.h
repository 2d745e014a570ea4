/* Checks the rules for the members' roles. A data node keeps file data; a
 * witness votes, but normally keeps no file data.
 *
 * Every majority must contain a data node (STORAGE.md N1). An administrator may
 * excuse a witness, which then counts as a holder of data without having a
 * copy. The excuse ends when the data nodes work again (N6).
 *
 * The checks are here because roles are part of the members' descriptions,
 * which the raft core does not read. No function does I/O.
 */
#ifndef RAFTFS_RAFTD_ROLES_H
#define RAFTFS_RAFTD_ROLES_H

#include "raftd/core/raft.h"

/* Returns a static text for people that says why the leader must refuse this
 * change; NULL if the change is allowed. */
const char *roles_refusal(const struct raft_membership *membership,
			  const struct raft_configure *change);

/* An administrator may "excuse" a witness (a voter without file data), so that
 * it counts as a holder of data without having a copy. Returns a witness whose
 * excuse can end, because the data nodes work again, or RAFT_NOBODY. Only the
 * leader calls this. */
uint32_t roles_needless_excuse(const struct raft_membership *membership,
			       const struct raft_view *view, uint32_t self,
			       int64_t now_raw_ns);

#endif
