/* Acts when the cluster has dropped entries that were committed here (E7):
 * keeps a note for `raftfs status`, and gives up a log that the leader
 * contradicts.
 *
 * The log is given up by one write of the hard state, which sets a floor and
 * clears the log id. raftd then exits. Each start that finds this state removes
 * the log, so a crash in between does no harm. Term and vote stay. Until the
 * leader has refilled the log up to the floor, the node does not stand for
 * election, and votes only for logs that reach the floor.
 *
 * All calls block. `dir` is raftd's directory.
 */
#ifndef RAFTFS_RAFTD_DROPPED_H
#define RAFTFS_RAFTD_DROPPED_H

#include "raftd/disk/hardstate.h"

struct dropped {
	/* The index of the last entry that was committed on this node, but that
	 * the cluster may have lost since; 0 if no such loss was noted. */
	uint64_t index;
	uint32_t leader; /* the leader whose log lacked that entry */
	int64_t wall_ns; /* when the loss was found */
};

/* Reads the note about lost entries from `dir`. An absent or damaged note gives
 * index 0. */
void dropped_load(const char *dir, struct dropped *dropped);

/* Replace the note, in memory and on the disk. A failure is logged. */
void dropped_note(const char *dir, struct dropped *dropped, uint64_t index,
		  uint32_t leader);

/* Stores in the hard state that the next start must discard the log, and exits.
 * The caller must set state.floor to raft_effects.contradicted_floor. The new
 * log must reach that entry before this node stands for election. */
void dropped_give_up_log(struct hardstate_file *file, struct hardstate state)
	__attribute__((noreturn));

/* Returns true if an earlier run gave the log up. The caller must then remove
 * the log before opening it. */
bool dropped_has_given_up(const struct hardstate *state);

/* Removes the log, and the file snapshot.meta that describes the newest
 * snapshot. Returns IO on failure (logged). */
RFS_MUST_USE enum rfs_err dropped_remove_log(const char *dir);

#endif
