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

#define SNAPSHOT_DEFAULT_WINDOW_NS (INT64_C(24) * 3600 * 1000000000)
/* A fast mount sends a change up to 200 ms late. With this step, a file that
 * has lived for a second is in a moment all the same. */
#define SNAPSHOT_DEFAULT_STEP_NS INT64_C(500000000)

struct snapshot_window {
	struct raftfs_history history;
	bool is_default;      /* the window gives way to writers */
	uint64_t bytes;	      /* of data that only the default window keeps */
	uint64_t limit_bytes; /* of that data; 0: not known */
};

/* Errors: as raftfs_history(). */
RFS_MUST_USE enum rfs_err snapshot_window_get(struct raftfs *fs,
					      struct snapshot_window *window);

/* As raftfs_set_window(), but the window becomes the default window. NOTSUP:
 * the cluster's version is too old, or has not risen yet in a new cluster. */
RFS_MUST_USE enum rfs_err snapshot_window_set_default(struct raftfs *fs,
						      int64_t window_ns,
						      int64_t step_ns);

/* The window, of either kind, loses its past and begins again now. Snapshots
 * and undo points stay. PERM: not root; NOTSUP: as above. */
RFS_MUST_USE enum rfs_err snapshot_window_forget(struct raftfs *fs);

#endif
