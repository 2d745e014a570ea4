/* Makes and lists undo points. An undo point is a state of the file tree that
 * is kept for a limited time, so that a restore can be undone. Undo points are
 * read and removed by their names, like snapshots. Not part of the interface of
 * libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_UNDO_POINTS_H
#define RAFTFS_CLIENT_LIB_UNDO_POINTS_H

#include "client/lib/snapshot.h"
#include "common/undo_point.h"

struct undo_point {
	const char *name;
	int64_t time_ns, end_ns; /* cluster time */
	uint64_t index;
	/* The space that removing the undo point would free, as the node last
	 * counted it. */
	struct snapshot_size size;
};

/* Keeps the present tree as an undo point for life_ns, and writes its name to
 * `name`. FULL, RANGE and PERM mean that a limit for users was reached, which
 * raftfs_reason() names. */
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
