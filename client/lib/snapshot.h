/* Lists the snapshots, each with the space that removing only that snapshot
 * would free. Also controls the window: the recent period for which the cluster
 * keeps earlier states of the tree. */
#ifndef RAFTFS_CLIENT_LIB_SNAPSHOT_H
#define RAFTFS_CLIENT_LIB_SNAPSHOT_H

#include "client/lib/raftfs.h"

struct snapshot_size {
	bool is_known;
	/* frees_bytes is not an estimate, and was counted after
	 * snapshot_list_get() began. */
	bool is_exact;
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

/* Lists the snapshots. Waits at most wait_ns for the node to count their sizes;
 * with 0, the node is not asked to count. Errors are as for raftfs_snapshots().
 */
RFS_MUST_USE enum rfs_err snapshot_list_get(struct raftfs *fs, int64_t wait_ns,
					    struct snapshot_list *list);
void snapshot_list_free(struct snapshot_list *list);

#define SNAPSHOT_DEFAULT_WINDOW_NS (INT64_C(7) * 24 * 3600 * 1000000000)
/* By default, the cluster keeps one earlier state of the tree per this
 * interval. The value ensures that a file which has existed for a second
 * appears in at least one kept state. That holds even with -o fast, where a
 * mount sends a change up to 200 ms late. */
#define SNAPSHOT_DEFAULT_STEP_NS INT64_C(500000000)

struct snapshot_window {
	struct raftfs_history history;
	/* True if the period for which earlier trees are kept (the window) is
	 * the built-in default, and no administrator has chosen one. The
	 * default period shrinks when writers need the disk space. */
	bool is_default;
	/* With is_default: the size of the file data that only the earlier
	 * trees still need. */
	uint64_t bytes;
	uint64_t limit_bytes; /* the limit of `bytes`; 0 if there is none */
};

/* Gets the period for which the cluster keeps earlier trees, and the space that
 * they take. Errors are as for raftfs_history(). */
RFS_MUST_USE enum rfs_err snapshot_window_get(struct raftfs *fs,
					      struct snapshot_window *window);

/* Sets for how long, and at which interval, the cluster keeps earlier trees.
 * Unlike raftfs_set_window(), it lets the cluster shorten that period when
 * room is short (snapshot_window.is_default), or when the earlier trees keep
 * more than limit_bytes of file data. 0 is no limit. Returns NOTSUP if the
 * cluster's version is too old for a limit, or for so many steps. */
RFS_MUST_USE enum rfs_err snapshot_window_set_default(struct raftfs *fs,
						      int64_t window_ns,
						      int64_t step_ns,
						      uint64_t limit_bytes);

/* Keeps the earlier tree that has the inode `ino`, until the session ends or
 * this is called again. keeps_later adds all later trees; with `ino` 0 these
 * are all trees. The cluster still drops them if a writer needs their room. A
 * failure changes nothing but that risk, so it is not reported. */
void snapshot_window_pin(struct raftfs *fs, uint64_t ino, bool keeps_later);

/* Drops all earlier trees that the cluster has kept automatically, whether for
 * the default period or for a chosen one. The cluster goes on keeping new ones.
 * Snapshots, and the trees saved for undoing a restore, stay. Returns PERM if
 * the caller is not root, and NOTSUP if the cluster's version is too old. */
RFS_MUST_USE enum rfs_err snapshot_window_forget(struct raftfs *fs);

#endif
