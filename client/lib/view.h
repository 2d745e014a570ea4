/* Reads backup views: the file tree as it was at one log index. These calls
 * extend raftfs_view_open() for the programs of raftfs. */
#ifndef RAFTFS_CLIENT_LIB_VIEW_H
#define RAFTFS_CLIENT_LIB_VIEW_H

#include "client/lib/raftfs.h"

enum view_need {
	VIEW_NEEDS_ALL_DATA,
	/* The view opens even if the node lacks some file data. The node then
	 * reads that data from its peers. The peers do not know of the view, so
	 * they may delete the data meanwhile. */
	VIEW_NEEDS_NAMES,
};

/* Like raftfs_view_open(), and sets *stamp_ns to the time of the view's log
 * entry on the cluster's internal clock. That time always rises with the log,
 * whereas the cluster time that users see can be set back. */
RFS_MUST_USE enum rfs_err view_open_stamped(struct raftfs *fs,
					    enum view_need need,
					    struct raftfs_view *view,
					    int64_t *stamp_ns);

/* Like raftfs_read(), with or without a view. The node does not wait for an
 * unreachable peer or object store, but answers IO. */
RFS_MUST_USE enum rfs_err view_read_briefly(struct raftfs *fs, uint64_t ino,
					    uint64_t offset, void *data,
					    size_t bytes, size_t *got);

#define VIEW_STRETCHES_MAX 64u

/* The first ranges of data that end after `offset`. */
struct view_stretches {
	uint64_t offset;
	size_t count;
	bool is_last; /* the file has no further data */
	struct raftfs_stretch all[VIEW_STRETCHES_MAX];
};

/* Gets about `wanted` ranges, with or without a view. It gets at least one, if
 * the file has one. */
RFS_MUST_USE enum rfs_err view_stretches(struct raftfs *fs, uint64_t ino,
					 uint64_t offset, uint32_t wanted,
					 struct view_stretches *part);

/* Like raftfs_next_data(). Returns false if `part` does not tell. */
bool view_next_data(const struct view_stretches *part, uint64_t offset,
		    struct raftfs_stretch *next);

#define VIEW_HASH_BYTES 32

/* Says that `bytes` bytes of a file at `offset` are stored at chunk_offset in a
 * chunk, an immutable piece of file data. */
struct view_extent {
	uint64_t offset;
	uint32_t bytes;
	uint32_t chunk_offset;
	uint8_t chunk[VIEW_HASH_BYTES]; /* the SHA-256 of the whole chunk */
};

/* Gets the extents of a file in the open view, in order, for a range of at most
 * RAFTFS_WINDOW_BYTES. The rest of the range is holes. *list must be NULL at
 * first, and the caller frees it even after an error. */
RFS_MUST_USE enum rfs_err view_extents(struct raftfs *fs, uint64_t ino,
				       struct raftfs_stretch range,
				       struct view_extent **list,
				       size_t *count);

#endif
