/* Judges whether this node keeps its clients waiting (rule F42).
 *
 * A client cannot tell that by itself: some requests wait on purpose, and a
 * node without a disk or a leader still answers others. A node is sick while
 * one of these has lasted a second:
 *
 *	a read waits at the read barrier
 *	commands wait, and none of them is applied
 *	a worker thread does not return from a small read of the disk
 *
 * While a majority of the nodes catches up with the log, waiting commands do
 * not count, and neither do the leader's waiting reads.
 */
#ifndef RAFTFS_STORAGED_SERVER_SICKNESS_H
#define RAFTFS_STORAGED_SERVER_SICKNESS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/os/work.h"
#include "storaged/runtime.h"

struct sickness_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct read_barrier *read_barrier;
	struct submit *submit;
};

/* Zero at first, except for deps. It must outlive the pool's threads. */
struct sickness {
	struct sickness_deps deps;
	/* raw time at which the running test read of the disk began; 0 if none
	 * runs */
	int64_t probe_raw_ns;
};

/* Begins a small test read of the disk, unless one is under way. Call it only
 * while clients wait, so that the disk of an idle node can sleep. */
void sickness_probe_disk(struct sickness *sickness);

/* Starts a new test read of the disk on a worker thread. Calls done() on the
 * event loop when that read has returned. */
void sickness_await_disk(struct sickness *sickness, void (*done)(void *ctx),
			 void *ctx);

bool sickness_is_present(const struct sickness *sickness);
/* Returns true if the node keeps its clients waiting because the test read of
 * its disk does not return. */
bool sickness_is_of_disk(const struct sickness *sickness);

#endif
