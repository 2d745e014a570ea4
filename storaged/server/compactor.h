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
/* After compactor_stop(), no new work begins. It and compactor_free() accept
 * NULL. */
void compactor_stop(struct compactor *compactor);
/* Call it when no answer of a worker, a peer or the log can come any more. It
 * saves the agenda, and blocks for that. */
void compactor_free(struct compactor *compactor);

/* The handler for state_events.changes. */
void compactor_changes(struct compactor *compactor,
		       const struct machine_effects *effects, uint64_t index);

/* Call it once a second. */
void compactor_tick(struct compactor *compactor);

/* Returns true if this node leads, and its agenda has places to check. */
bool compactor_has_work(const struct compactor *compactor);

#endif
