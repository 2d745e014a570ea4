/* Compaction: the leader rewrites ranges of files that waste space or are slow
 * to read.
 *
 * core/compaction/agenda.h keeps the list of such ranges, the agenda. This
 * module reads a range, writes the copy as new chunks like any write, and
 * proposes the command that switches the file to the copy. Followers only keep
 * their agendas up to date.
 */
#ifndef RAFTFS_STORAGED_SERVER_COMPACTOR_H
#define RAFTFS_STORAGED_SERVER_COMPACTOR_H

#include <stdbool.h>

#include "storaged/core/machine.h"
#include "storaged/runtime.h"

struct compactor;

struct compactor_deps {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct cluster *cluster;
	struct submit *submit;
	struct chunk_gc *chunk_gc;
	struct chunk_ids *chunk_ids;
	struct uploads *uploads;
	struct readfile *readfile;
	struct counters *counters;
	const bool *disk_full;
	const bool *restoring;
};

struct compactor *compactor_new(const struct compactor_deps *deps);
/* After compactor_stop(), no new work begins. This function and
 * compactor_free() accept NULL. */
void compactor_stop(struct compactor *compactor);
/* Saves the list of file ranges that await compaction, which blocks, and frees
 * the compactor. Call it when no answer of a worker, a peer or the log can come
 * any more. */
void compactor_free(struct compactor *compactor);

/* Notes which file ranges the log entry at `index` has changed, as candidates
 * for compaction. Call it from state_events.changes. */
void compactor_changes(struct compactor *compactor,
		       const struct machine_effects *effects, uint64_t index);

/* Call it once a second. */
void compactor_tick(struct compactor *compactor);

/* Returns true if this node leads, and has file ranges left to check for
 * compaction. */
bool compactor_has_work(const struct compactor *compactor);

#endif
