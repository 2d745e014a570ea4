/*
 * Texts for operators: log lines about changes of this node's Raft state, and
 * the status line that the supervisor shows.
 */
#ifndef RAFTFS_RAFTD_REPORT_H
#define RAFTFS_RAFTD_REPORT_H

#include <stddef.h>

#include "raftd/core/raft.h"

struct loop;

/* Returns the role as a word, such as "follower". */
const char *report_role(enum raft_role role);

/* Logs that the leader's entries replace uncommitted ones, which a partition
 * has left here. */
void report_conflict(const struct raft_effects *effects);

/* Logs what has changed between `was`, the view before the step, and
 * loop->view. */
void report_changes(const struct loop *loop, const struct raft_view *was);

/*
 * Writes raftd's status line for the supervisor: the Raft role, or what an
 * operator has to do.
 */
void report_status(const struct loop *loop, char *text, size_t bytes);

#endif
