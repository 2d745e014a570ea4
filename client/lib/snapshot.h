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
	bool is_counting; /* the node has not finished counting in time */
	/* Cluster time at which the sizes were counted; 0 if there are no
	 * sizes. */
	int64_t counted_ns;
};

/* Waits at most wait_ns for the node to count the sizes; with 0 it asks for no
 * count. Errors are as for raftfs_snapshots(). */
RFS_MUST_USE enum rfs_err snapshot_list_get(struct raftfs *fs, int64_t wait_ns,
					    struct snapshot_list *list);
void snapshot_list_free(struct snapshot_list *list);

#define SNAPSHOT_DEFAULT_WINDOW_NS (INT64_C(24) * 3600 * 1000000000)
/* A fast mount sends a change up to 200 ms late. With this step, a file that
 * has lived for a second still appears in at least one kept tree. */
#define SNAPSHOT_DEFAULT_STEP_NS INT64_C(500000000)

struct snapshot_window {
	struct raftfs_history history;
	/* This is the default window, which shrinks when writers need the
	 * room. */
	bool is_default;
	uint64_t bytes;	      /* data that only the default window keeps */
	uint64_t limit_bytes; /* the limit of `bytes`; 0 if unknown */
};

/* Errors: as raftfs_history(). */
RFS_MUST_USE enum rfs_err snapshot_window_get(struct raftfs *fs,
					      struct snapshot_window *window);

/* As raftfs_set_window(), but the window becomes the default window. Returns
 * NOTSUP if the cluster's version is too old, or has not risen yet in a new
 * cluster. */
RFS_MUST_USE enum rfs_err snapshot_window_set_default(struct raftfs *fs,
						      int64_t window_ns,
						      int64_t step_ns);

/* Drops all earlier trees of the window, default or not, which begins again
 * now. Snapshots and undo points stay. Returns PERM if the caller is not root,
 * and NOTSUP if the cluster's version is too old. */
RFS_MUST_USE enum rfs_err snapshot_window_forget(struct raftfs *fs);

#endif
