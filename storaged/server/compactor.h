/* Compaction: the leader rewrites windows of files that waste space or are slow
 * to read. core/compaction/agenda.h says which; this part reads them, stores
 * the copy as any write does, and proposes the command. Followers only keep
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
/* Begin nothing more. Both take NULL. */
void compactor_stop(struct compactor *compactor);
/* Once no answer of a worker, a peer or the log can come. Saves the agenda,
 * and blocks for that. */
void compactor_free(struct compactor *compactor);

/* As state_events.changes. */
void compactor_changes(struct compactor *compactor,
		       const struct machine_effects *effects, uint64_t index);

/* Every second. */
void compactor_tick(struct compactor *compactor);

/* This node leads, and has places to look at. */
bool compactor_has_work(const struct compactor *compactor);

#endif
