/* Makes and lists undo points. They are read and removed by their names, like
 * snapshots. Not part of the interface of libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_UNDO_POINTS_H
#define RAFTFS_CLIENT_LIB_UNDO_POINTS_H

#include "client/lib/snapshot.h"
#include "common/undo_point.h"

struct undo_point {
	const char *name;
	int64_t time_ns, end_ns; /* cluster time */
	uint64_t index;
	struct snapshot_size size; /* from the node's last count */
};

/* Keeps the present tree for life_ns. FULL, RANGE and PERM mean that a limit
 * for users was reached, which raftfs_reason() names. */
RFS_MUST_USE enum rfs_err undo_points_add(struct raftfs *fs, int64_t life_ns,
					  char name[UNDO_POINT_NAME_BYTES]);

/* Keeps the undo point for at least life_ns from now. */
RFS_MUST_USE enum rfs_err
undo_points_prolong(struct raftfs *fs, const char *name, int64_t life_ns);

/* Calls `take` for each undo point, the first to expire first, until `take`
 * returns false. */
RFS_MUST_USE enum rfs_err
undo_points_list(struct raftfs *fs,
		 bool (*take)(void *ctx, const struct undo_point *point),
		 void *ctx);

#endif
