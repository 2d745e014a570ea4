/* The rules for roles that concern the members as a whole. Every majority must
 * have a data node (STORAGE.md N1). An excused witness counts without having a
 * copy, until the data nodes are well again (N6). Roles are part of the
 * members' descriptions, which the core does not read. No function does I/O. */
#ifndef RAFTFS_RAFTD_ROLES_H
#define RAFTFS_RAFTD_ROLES_H

#include "raftd/core/raft.h"

/* Returns a static text for people that says why the leader must refuse this
 * change; NULL if the change is allowed. */
const char *roles_refusal(const struct raft_membership *membership,
			  const struct raft_configure *change);

/* The leader calls this. Returns a witness whose excuse should end, because the
 * data nodes are well again; RAFT_NOBODY if there is none. */
uint32_t roles_needless_excuse(const struct raft_membership *membership,
			       const struct raft_view *view, uint32_t self,
			       int64_t now_raw_ns);

#endif
