/* Answers requests that change nothing: lookups, attributes, listings, data.
 *
 * A read first waits until this node's state is up to date (read barrier).
 * Reads of a backup's frozen state skip that wait, and so do polls for removed
 * open files or for lock events. Each answer comes from one version of the
 * state.
 */
#ifndef RAFTFS_STORAGED_SERVER_READ_H
#define RAFTFS_STORAGED_SERVER_READ_H

#include "storaged/request/request.h"

struct read_deps {
	struct state *state;
	struct cluster *cluster;
	const struct members *members;
	struct downloads *downloads;
	struct read_barrier *read_barrier;
	struct readfile *readfile;
	struct ticketing *ticketing;
	struct recalls *recalls;
	struct lockwatch *lockwatch;
	const struct space_deps *space;
	struct snapshot_dirs_deps *snapshot_dirs;
};

/* Carries out the request and answers it, perhaps from inside this call. `deps`
 * is borrowed until the answer is sent. */
void read_start(struct read_deps *deps, struct request *request);

#endif
