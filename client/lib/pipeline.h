/* Keeps the writes of one file in flight together. Their ranges must not
 * overlap. Only one thread at a time may use a pipeline. */
#ifndef RAFTFS_CLIENT_LIB_PIPELINE_H
#define RAFTFS_CLIENT_LIB_PIPELINE_H

#include "client/lib/change.h"

/* The caller sets the first four fields, and zeroes the rest. */
struct pipeline {
	struct raftfs *fs;
	struct raftfs_who who;
	uint64_t ino;
	/* If true, pipeline_write() copies the data. If false, the data must
	 * stay valid until pipeline_fini(). */
	bool copies;

	struct pipeline_slot {
		struct raftfs_pending *pending;
		void *copy;
	} ring[CHANGE_STREAM_WIDTH];
	uint64_t begun_count, ended_count;
	/* When begun_count reaches this value, the pipeline asks the node how
	 * much free space it has. */
	uint64_t ask_at_count;
	/* How many writes may be in flight, given the node's free space; 0
	 * before the node was asked. */
	uint32_t width;
	int64_t left_raw_ns; /* when pipeline_write() last returned */
};

/* Starts a write without waiting for its commit. A returned error may be that
 * of an earlier write. */
RFS_MUST_USE enum rfs_err pipeline_write(struct pipeline *pipeline,
					 uint64_t offset, const void *data,
					 size_t bytes);

/* Waits until all writes are committed, or one has failed. */
RFS_MUST_USE enum rfs_err pipeline_drain(struct pipeline *pipeline);

/* Waits for the writes that are left after an error. */
void pipeline_fini(struct pipeline *pipeline);

#endif
