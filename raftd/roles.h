/* The rules for roles that concern the members as a whole (STORAGE.md N1 and
 * N6). Roles are part of the members' descriptions, which the core does not
 * read. No function does I/O. */
#ifndef RAFTFS_RAFTD_ROLES_H
#define RAFTFS_RAFTD_ROLES_H

#include "raftd/core/raft.h"

/* Why the leader must refuse this change, for people; NULL: it need not. The
 * text is static. */
const char *roles_refusal(const struct raft_membership *membership,
			  const struct raft_configure *change);

/* For the leader: a witness whose excuse should end, because the data nodes are
 * well again. RAFT_NOBODY: there is none. */
uint32_t roles_needless_excuse(const struct raft_membership *membership,
			       const struct raft_view *view, uint32_t self,
			       int64_t now_raw_ns);

#endif
