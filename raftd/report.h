/* Texts for operators: log lines about changes of this node's Raft state, and
 * the status line that the supervisor shows. */
#ifndef RAFTFS_RAFTD_REPORT_H
#define RAFTFS_RAFTD_REPORT_H

#include <stddef.h>

#include "raftd/core/raft.h"

struct loop;

/* Returns the role as a word, such as "follower". */
const char *report_role(enum raft_role role);

/* Logs that the leader's entries replace uncommitted entries in this node's
 * log. Such entries are left over from a network partition. */
void report_conflict(const struct raft_effects *effects);

/* Logs the changes of this node's Raft state in the last step of the raft core.
 * `was` is the state before that step, and loop->view is the state after it. */
void report_changes(const struct loop *loop, const struct raft_view *was);

/* Writes raftd's status line for the supervisor: the Raft role, or what an
 * operator has to do. */
void report_status(const struct loop *loop, char *text, size_t bytes);

#endif
