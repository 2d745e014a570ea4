/* The snapshots, with what the removal of each one alone would free. */
#ifndef RAFTFS_CLIENT_LIB_SNAPSHOT_H
#define RAFTFS_CLIENT_LIB_SNAPSHOT_H

#include "client/lib/raftfs.h"

struct snapshot_size {
	bool is_known;
	bool is_exact; /* not an estimate, and counted after the call began */
	uint64_t frees_bytes;
};

struct snapshot_list {
	struct raftfs_snapshot *snapshots;
	struct snapshot_size *sizes;
	size_t count;
	bool is_counting;   /* the node has not finished in time */
	int64_t counted_ns; /* the sizes are of this cluster time; 0: none */
};

/* It waits at most wait_ns for the node's count; with 0 it asks for none.
 * Errors: as raftfs_snapshots(). */
RFS_MUST_USE enum rfs_err snapshot_list_get(struct raftfs *fs, int64_t wait_ns,
					    struct snapshot_list *list);
void snapshot_list_free(struct snapshot_list *list);

#endif
